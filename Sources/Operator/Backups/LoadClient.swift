import Control
import Glibc
import KeyStore

/// Runs statements as the administrator of the server that gets one of a backup's databases. All methods block.
struct LoadClient {
  typealias Writer = ([UInt8]) throws(Fault) -> Void

  private let words: [String]

  /// Without an option file, the client logs in as this process's user, which for root works on Debian's MariaDB.
  init(for database: BackupManifest.Database, clientOptions: String?) throws(Fault) {
    guard let program = Tool.find(["mariadb", "mysql"]) else {
      throw Fault(.restoreBlocked, ["reason": "the program mariadb is missing; install the package mariadb-client"])
    }
    guard database.wasOnThisMachine || clientOptions != nil else {
      throw Fault(
        .restoreBlocked, ["reason": "the database \(database.name.printable()) is on \(database.host.printable())"],
        notes: ["Name that server's administrator account with --client-options FILE."])
    }
    let options = [
      "--batch", "--raw", "--skip-column-names", "--binary-mode", "--comments", "--skip-reconnect",
      "--default-character-set=utf8mb4", "--max-allowed-packet=1G", "--connect-timeout=10",
    ]
    let address: [String] = database.wasOnThisMachine ? [] : ["--host=" + database.host, "--port=\(database.port)"]
    words = [program] + (clientOptions.map { ["--defaults-extra-file=" + $0] } ?? []) + options + address
  }

  /// For `SELECT`s whose values have no tabs or line ends.
  func rows(_ query: String) throws(Fault) -> [[String]] { try rows([query]) }

  func rows(_ queries: [String], in database: String? = nil, settings: String? = nil) throws(Fault) -> [[String]] {
    // The first column tells rows from the program's warnings.
    let statements: [String] =
      (settings.map { ["SET " + $0] } ?? []) + queries.map { "SELECT 'row'," + $0.trimmingPrefix("SELECT") }
    let output: [UInt8] = try execute(statements, in: database)
    return String(decoding: output, as: UTF8.self).split(separator: "\n").filter { $0.hasPrefix("row\t") }.map {
      $0.split(separator: "\t", omittingEmptySubsequences: false).dropFirst().map(String.init)
    }
  }

  @discardableResult
  func execute(_ statements: [String], in database: String? = nil) throws(Fault) -> [UInt8] {
    try run(in: database) { write throws(Fault) in try write(statements.flatMap { ($0 + ";\n").utf8 }) }
  }

  /// Goes on after a statement that fails with one of these codes. Returns the line where each of those begins, counted
  /// from 0, with the server's message.
  func run(_ script: [UInt8], in database: String, tolerating codes: Set<UInt16>) throws(Fault)
    -> [(line: Int, message: String)]
  {
    // With this option, a refused statement does not show in the exit status.
    let output: [UInt8] = try run(in: database, options: ["--force"]) { write throws(Fault) in try write(script) }
    let errors: [Substring] = output.text.split(separator: "\n").filter { $0.hasPrefix("ERROR ") }
    return try errors.map { text throws(Fault) in
      guard let match = text.wholeMatch(of: /ERROR (\d+) \(\w+\) at line (\d+): (.*)/), let line = Int(match.2),
        UInt16(match.1).map(codes.contains) == true
      else {
        throw Fault(
          .programFailed, ["program": words[0], "reason": "has refused a definition"],
          evidence: [String(text).printable(limit: 300)])
      }
      return (line - 1, String(match.3).printable(limit: 300))
    }
  }

  /// Returns the output.
  func run(in database: String?, options: [String] = [], _ feed: (Writer) throws(Fault) -> Void) throws(Fault)
    -> [UInt8]
  {
    let (near, far) = try Tool.channel()
    defer { close(near) }
    let process = try Account.root.run { () throws(Fault) in
      defer { close(far) }
      return try ClientProcess(words + options + (database.map { ["--database=" + $0] } ?? []), input: far)
    }
    try feed { bytes throws(Fault) in
      var rest = bytes[...]
      while !rest.isEmpty {
        let count = rest.withUnsafeBytes { send(near, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
        guard count >= 0 || errno == EINTR else {
          shutdown(near, Int32(SHUT_WR))
          try process.finish()
          throw Fault(.programFailed, ["program": words[0], "reason": "has not read all statements"])
        }
        rest = rest.dropFirst(max(0, count))
      }
    }
    shutdown(near, Int32(SHUT_WR))
    try process.finish()
    return try process.messages()
  }
}
