import Control

/// Where this program stands, with the others of its release.
package enum ProgramFolder {
  package static let path: String = PrivateFile.folder(of: Paths.program ?? "")
}
