import Control
import Glibc
import KeyStore
import SystemPackage

/// The programs with which backups are made and restored.
enum Tool {
  /// For one step, such as the dump of a large log database.
  static let timeLimit: Duration = .seconds(12 * 3_600)

  /// Before a command: the program ends with this process, so that it cannot disturb a repeated run. Under sudo, the kernel
  /// does not pass this signal to a program of root's.
  static let tether: [String] = ["setpriv", "--pdeathsig", "KILL"]

  /// The ends of a connection to a program. Unlike a pipe, it can be written without the risk of SIGPIPE.
  static func channel() throws(Fault) -> (Int32, Int32) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw Fault(.cannotWrite, ["file": "a socket", "reason": "\(Errno.last)"])
    }
    return (ends[0], ends[1])
  }

  /// The first of these programs that is in `PATH`.
  static func find(_ names: [String]) -> String? {
    let folders = (Environment.variables["PATH"] ?? "/usr/bin:/bin").split(separator: ":")
    return names.first { name in folders.contains { access("\($0)/\(name)", X_OK) == 0 } }
  }

  /// The log begins empty, so that a failure shows only this program's lines.
  static func start(_ words: [String], in folder: String = ".", input: Int32? = nil, log: String) throws(Fault)
    -> Subprocess
  {
    unlink(log)
    return try Subprocess(words, in: folder, input: input, output: .log(log))
  }
}
