package import Database
import RathenaTree
import Wire

/// Finds out whether the char-server's database accepts writes, without changing or locking anything while it does.
///
/// All checks use one connection, so a restart between two checks fails the second.
package final class WriteCheck {
  /// The problem of a tree without a database, such as the demo's.
  package static let noDatabase: String = "conf/inter_athena.conf has no char_server_ip"

  /// The messages that `mesh-logs` answers with `run` and with `readMail`.
  package static let (checkRequest, mailRequest): ([UInt8], [UInt8]) = ([0], [1])

  package struct Target {
    fileprivate let address: String
    fileprivate let characterTable: String
    fileprivate let mailTable: String
    fileprivate let connect: () throws(DatabaseFailure) -> any DatabaseConnection

    package init(
      address: String, characterTable: String, mailTable: String,
      connect: @escaping () throws(DatabaseFailure) -> any DatabaseConnection
    ) {
      (self.address, self.characterTable, self.mailTable, self.connect) = (address, characterTable, mailTable, connect)
    }
  }

  package struct Answer: Hashable, Sendable {
    /// Empty if the configuration could not be read.
    package let address: String
    /// `nil` if the database accepts writes.
    package let problem: String?

    package init(address: String, problem: String?) { (self.address, self.problem) = (address, problem) }

    /// The address, and on further lines the problem.
    package init(_ bytes: [UInt8]) {
      let end = bytes.firstIndex(of: 0x0a)
      address = String(decoding: bytes[..<(end ?? bytes.count)], as: UTF8.self)
      problem = end.map { String(decoding: bytes[($0 + 1)...], as: UTF8.self) }
    }

    package var bytes: [UInt8] { Array((address + (problem.map { "\n" + $0 } ?? "")).utf8) }
  }

  private let findTarget: () throws(DatabaseFailure) -> Target
  private var open: (target: Target, connection: any DatabaseConnection)?

  /// - Parameter findTarget: called before each new connection, so a changed password needs no restart.
  package init(findTarget: @escaping () throws(DatabaseFailure) -> Target) { self.findTarget = findTarget }

  deinit { open?.connection.close() }

  package func run() -> Answer {
    var address = open?.target.address ?? ""
    do throws(DatabaseFailure) {
      if open == nil {
        let target = try findTarget()
        address = target.address
        open = (target, try target.connect())
      }
      if let open { try WriteCheck.check(open.target.characterTable, on: open.connection) }
      return Answer(address: address, problem: nil)
    } catch {
      open.take()?.connection.close()
      return Answer(address: address, problem: error.description)
    }
  }

  /// Uses the connection of the last check. Empty if the mail cannot be read.
  package func readMail() -> [UInt8] {
    guard let open, let list = try? open.connection.newestMail(in: Quoting.sqlName(open.target.mailTable)) else {
      return []
    }
    return written(4 + 12 * list.count) { writer in
      writer.u32(UInt32(list.count))
      for (sender, receiver, time) in list { for number in [sender, receiver, time] { writer.u32(number) } }
    }
  }

  /// The senders, receivers and dates in an answer of `readMail`.
  package static func mail(in answer: [UInt8]) -> [(UInt32, UInt32, UInt32)]? {
    answer.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let count = try? reader.u32(), bytes.count == 4 + 12 * Int(count) else { return nil }
      return try? (0..<count).map { _ in try (reader.u32(), reader.u32(), reader.u32()) }
    }
  }

  private static func check(_ table: String, on connection: any DatabaseConnection) throws(DatabaseFailure) {
    let switches = try connection.rows("SELECT @@read_only, @@innodb_read_only").joined()
    if switches.allSatisfy({ $0 == "0" || $0 == "OFF" }) { return }
    // These switches do not stop every account or engine.
    try connection.execute("UPDATE \(Quoting.sqlName(table)) SET char_id = char_id WHERE 0")
  }
}
