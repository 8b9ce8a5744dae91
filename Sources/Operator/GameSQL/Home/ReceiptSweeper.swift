/// Deletes the database's old receipts, some time after new ones were stored.
final class ReceiptSweeper {
  /// Milliseconds. After a long stop of the game, its waiting scripts have this time to ask.
  private static let delay: UInt64 = 600_000
  private static let statement: SQLStatement = SQLStatement(
    "DELETE FROM \(Ticket.table) WHERE stored_at < NOW() - INTERVAL 1 DAY".utf8)

  private unowned let machine: any SQLMachine
  /// By whether it is for the log database.
  private var dueAt: [Bool: UInt64] = [:]

  init(_ machine: any SQLMachine) { self.machine = machine }

  func noteReceipt(isLog: Bool) { dueAt[isLog] = dueAt[isLog] ?? machine.now + ReceiptSweeper.delay }

  func tick() {
    for (isLog, time) in dueAt where machine.now >= time {
      dueAt[isLog] = nil
      let session: any SQLSession = machine.openOperatorSession(isLog: isLog)
      // The next sweep makes up for one that fails.
      session.run(SQLJob(ReceiptSweeper.statement, settings: SessionSettings())) { _ in }
      session.close()
    }
  }
}
