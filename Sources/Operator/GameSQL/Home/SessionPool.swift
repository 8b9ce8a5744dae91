/// One host's sessions with the operator's database.
///
/// A map-server's connection keeps getting the same session, and so its temporary tables and user variables. It gets a
/// further one only while its first is in use.
final class SessionPool {
  final class Entry {
    let session: any SQLSession
    let connection: UInt64
    let isLog: Bool
    /// Of the last statement, if that was a write with a receipt. The session itself has another `ROW_COUNT()` then.
    var rowCount: Int64?
    fileprivate var isTaken: Bool = false
    fileprivate var isClosing: Bool = false
    fileprivate var usedAt: UInt64 = 0

    fileprivate init(_ session: any SQLSession, for request: HomeRequest) {
      (self.session, connection, isLog) = (session, request.connection, request.isLog)
    }

    func serves(_ request: HomeRequest) -> Bool { connection == request.connection && isLog == request.isLog }
  }

  private unowned let machine: any SQLMachine
  private let limit: Int
  private var entries: [Entry] = []

  init(_ machine: any SQLMachine, limit: Int) { (self.machine, self.limit) = (machine, limit) }

  var hasRoom: Bool { entries.count < limit || entries.contains { !$0.isTaken } }

  func take(for request: HomeRequest) -> Entry {
    assert(hasRoom)
    let free = entries.filter { !$0.isTaken }
    if let entry = free.first(where: { $0.serves(request) }) {
      entry.isTaken = true
      return entry
    }
    if entries.count == limit, let oldest = free.min(by: { $0.usedAt < $1.usedAt }) { giveBack(oldest, closes: true) }
    let entry = Entry(machine.openOperatorSession(isLog: request.isLog), for: request)
    entry.isTaken = true
    entries.append(entry)
    return entry
  }

  /// - Parameter closes: rolls back an open transaction and frees the session's locks.
  func giveBack(_ entry: Entry, closes: Bool) {
    (entry.isTaken, entry.usedAt) = (false, machine.now)
    guard closes || entry.isClosing else { return }
    entry.session.close()
    entries.removeAll { $0 === entry }
  }

  /// - Parameter connection: `nil` for all.
  func close(connection: UInt64?) {
    for entry in entries where entry.connection == connection ?? entry.connection {
      if entry.isTaken { entry.isClosing = true } else { giveBack(entry, closes: true) }
    }
  }
}
