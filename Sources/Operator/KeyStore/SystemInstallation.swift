/// The places that the Debian package uses.
package enum SystemInstallation {
  package static let programs: String = "/usr/lib/athena-mesh/bin"
  package static let folder: String = "/var/lib/athena-mesh"
  package static let user: String = "athena-mesh"

  /// Whether this program is the package's.
  package static var isRunning: Bool { ProgramFolder.path == programs }
}
