package import Control
import KeyStore
import RathenaTree

/// A running `mariadb` or `mariadb-dump`, which ends with this object. It may run as root, and therefore opens no file in the
/// node's folders. All methods block.
package final class ClientProcess {
  /// A descriptor, which the caller closes.
  package enum Stream {
    case input(Int32)
    case output(Int32)
  }

  private let name: String
  private let owner: Account = .current
  private let folder: String
  private let process: Subprocess
  private var scratch: TemporaryFolder?

  /// - Parameter options: the content of the only option file that the program reads.
  init(_ words: [String], options: [UInt8]?, stream: Stream?) throws(Fault) {
    let scratch = try TemporaryFolder()
    (self.scratch, folder, name) = (scratch, scratch.path, words[0])
    var words = words
    if let options {
      try PrivateFile.replace(folder + "/client.cnf", with: options)
      words.insert("--defaults-file=\(folder)/client.cnf", at: 1)
    }
    let (descriptor, redirection): (Int32?, String) =
      switch stream {
      case .input(let descriptor): (descriptor, "")
      case .output(let descriptor): (descriptor, " >&0 </dev/null")
      case nil: (nil, "")
      }
    process = try Tool.start(
      Tool.tether + ["sh", "-c", #"exec "$@""# + redirection, "sh"] + words, input: descriptor, log: folder + "/log")
  }

  deinit {
    try? owner.run {
      process.stop(within: .seconds(5))
      scratch = nil
    }
  }

  package var hasEnded: Bool { process.status != nil }

  /// What the program has printed so far, apart from its `Stream`.
  package func messages() throws(Fault) -> [UInt8] {
    try owner.run { () throws(Fault) in try TreePath.content("log", in: folder, limit: 64 << 20) ?? [] }
  }

  /// Waits for a successful end.
  package func finish() throws(Fault) {
    _ = Polling.wait(upTo: Tool.timeLimit, every: .milliseconds(10)) { hasEnded }
    guard process.status != 0 else { return }
    let reason = process.status.map { "has ended with status \($0)" } ?? "did not finish within \(Tool.timeLimit.shown)"
    let lines = try owner.run { process.failure().evidence }
    throw Fault(.programFailed, ["program": name, "reason": reason], evidence: lines.filter { !$0.hasPrefix("--") })
  }
}
