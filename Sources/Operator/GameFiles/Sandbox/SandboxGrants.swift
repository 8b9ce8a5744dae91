import Glibc
package import RathenaTree

/// The options of `mesh-sandbox` that the game's map-servers have in common with a trial without namespaces.
package struct SandboxGrants: Sendable {
  /// Programs, libraries, name resolution, time zones and certificates. Not all of /etc, which holds passwords.
  private static let systemPaths: [String] =
    ["/usr", "/bin", "/lib", "/lib64", "/dev/zero", "/dev/random", "/dev/urandom", "/sys/devices/system/cpu"]
    + ["cpuinfo", "meminfo", "stat"].map { "/proc/" + $0 }
    + [
      "ld.so.cache", "ld.so.preload", "localtime", "nsswitch.conf", "hosts", "host.conf", "resolv.conf", "gai.conf",
      "services", "protocols", "passwd", "group", "ssl/certs", "ssl/openssl.cnf",
    ].map { "/etc/" + $0 }
  private static let inheritedVariables: [String] = [
    "PATH", "TZ", "LANG", "LC_ALL", "LD_LIBRARY_PATH", "MYSQL_UNIX_PORT",
  ]

  /// All that a map-server gets of this process's environment.
  package let environment: [String]
  private let secrets: [String]
  private let homes: [String]

  /// - Parameter variable: looks up this process's environment.
  package init(secrets: [String], variable: (String) -> String?) {
    self.secrets = secrets
    homes = [variable("HOME"), getpwuid(geteuid())?.pointee.pw_dir.map { String(cString: $0) }].compactMap(\.self)
    environment = SandboxGrants.inheritedVariables.compactMap { name in variable(name).map { "\(name)=\($0)" } }
  }

  /// The option for each path, as far as that holds neither a secret nor the user's home.
  package func options(_ option: String, _ paths: [String]) -> [String] {
    Set(paths.flatMap(ProtectedPaths(secrets: secrets, homes: homes).allowedParts)).sorted().flatMap { [option, $0] }
  }

  /// What a program needs to start from a tree. It can write nothing that lasts.
  package func options(forRunning program: String, _ inputs: MapServerInputs, alsoReading paths: [String]) -> [String] {
    let files: [String] = ProgramFiles.of(program, environment: environment)
    // The launcher resolves /proc/self, to its own process.
    return ["--read", "/proc/self", "--write", "/dev/null"]
      + options("--read", SandboxGrants.systemPaths + files + Array(inputs.readable) + paths)
  }
}
