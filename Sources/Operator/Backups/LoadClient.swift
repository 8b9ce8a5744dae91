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

  /// For a `SELECT` whose values have no tabs or line ends.
  func rows(_ query: String) throws(Fault) -> [[String]] {
    // The first column tells rows from the program's warnings.
    let output = try run { write throws(Fault) in
      try write(Array("SELECT 'row',\(query.trimmingPrefix("SELECT"));\n".utf8))
    }
    return String(decoding: output, as: UTF8.self).split(separator: "\n").filter { $0.hasPrefix("row\t") }.map {
      $0.split(separator: "\t", omittingEmptySubsequences: false).dropFirst().map(String.init)
    }
  }

  func execute(_ statements: [String], in database: String? = nil, then script: [UInt8] = []) throws(Fault) {
    try run(in: database) { write throws(Fault) in try write(statements.flatMap { ($0 + ";\n").utf8 } + script) }
  }

  /// Returns the output.
  @discardableResult
  func run(in database: String? = nil, _ feed: (Writer) throws(Fault) -> Void) throws(Fault) -> [UInt8] {
    let (near, far) = try Tool.channel()
    defer { close(near) }
    let process = try Account.root.run { () throws(Fault) in
      defer { close(far) }
      return try ClientProcess(words + (database.map { ["--database=" + $0] } ?? []), options: nil, stream: .input(far))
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
