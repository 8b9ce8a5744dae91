import RathenaProtocol
import Wire

/// The kept refunds of mail that the replicas of `@bridge` do not have yet.
///
/// Each has a write that waits, so the limits of those apply.
struct UnstoredRefunds {
  struct Entry {
    let answer: KeptAnswer
    /// Whose log has the mail.
    let reign: Reign
    let ticket: UInt64
  }

  /// In the order of their tickets.
  private var entries: [Entry] = []

  /// A mail that the char-server has stored comes back with its id instead of 0.
  static func isRefund(_ frame: Frame) -> Bool {
    frame.command == Command.mirrored(Command.sendMail) && (try? frame.u32(at: 4)) == 0
  }

  mutating func add(_ answer: KeptAnswer, askedIn reign: Reign, until ticket: UInt64) {
    entries.append(Entry(answer: answer, reign: reign, ticket: ticket))
  }

  /// Only the mail's own shard erases it as the refund passes. After a refund elsewhere, the next bridge would repeat
  /// the mail unless it finds the refund.
  func maySend(_ answer: KeptAnswer, to shard: ShardID) -> Bool {
    !entries.contains { $0.answer.number == answer.number && $0.reign.shard != shard }
  }

  mutating func remove(committedIn tickets: CommitTickets) -> [Entry] {
    let committed: [Entry] = Array(entries.prefix(while: { tickets.isCommitted($0.ticket) }))
    entries.removeFirst(committed.count)
    return committed
  }

  /// The writes may be lost. They cannot be repeated later, because another bridge may have given the refund by then.
  mutating func stopServing(_ step: inout Step) {
    for entry in exchange(&entries, with: []) {
      entry.answer.frame.asFrame(step.dialect.toMapServer) {
        PaidRequests.record(unanswered: $0, of: entry.reign, &step)
      }
    }
  }
}
