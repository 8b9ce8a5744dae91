import Control
import KeyStore
import RathenaTree

/// A running `mariadb`, which ends with this object. It may run as root, and therefore opens no file in the
/// node's folders. All methods block.
final class ClientProcess {
  private let name: String
  private let owner: Account = .current
  private let folder: String
  private let process: Subprocess
  private var scratch: TemporaryFolder?

  /// - Parameter input: a descriptor, which the caller closes.
  init(_ words: [String], input: Int32) throws(Fault) {
    let scratch = try TemporaryFolder()
    (self.scratch, folder, name) = (scratch, scratch.path, words[0])
    process = try Tool.start(Tool.tether + words, input: input, log: folder + "/log")
  }

  deinit {
    try? owner.run {
      process.stop(within: .seconds(5))
      scratch = nil
    }
  }

  /// What the program has printed so far.
  func messages() throws(Fault) -> [UInt8] {
    try owner.run { () throws(Fault) in try TreePath.content("log", in: folder, limit: 64 << 20) ?? [] }
  }

  /// Waits for a successful end.
  func finish() throws(Fault) {
    _ = Polling.wait(upTo: Tool.timeLimit, every: .milliseconds(10)) { process.status != nil }
    guard process.status != 0 else { return }
    let reason = process.status.map { "has ended with status \($0)" } ?? "did not finish within \(Tool.timeLimit.shown)"
    let lines = try owner.run { process.failure().evidence }
    // Before its error, the program repeats the statement, whose values may be passwords.
    let errors: [String] = lines.filter { $0.hasPrefix("ERROR ") }
    throw Fault(.programFailed, ["program": name, "reason": reason], evidence: errors.isEmpty ? lines : errors)
  }
}
