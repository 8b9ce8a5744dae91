/// Tells the multiplexer's parts when the replicas of `@bridge` have their writes on disk.
struct CommitTickets {
  private var last: UInt64 = 0
  private(set) var committed: UInt64 = 0
  private var refused: UInt64 = 0

  /// The ticket covers all earlier writes and those of this step, which must write something.
  mutating func take(_ step: inout Step) -> UInt64 {
    last += 1
    step.effects.commitTicket = last
    return last
  }

  /// When the log refuses a write, the open tickets pass so that play goes on. They are then no longer valid.
  mutating func noteCommit(through ticket: UInt64, isRefused: Bool) {
    (committed, refused) = (ticket, isRefused ? ticket : refused)
  }

  func isCommitted(_ ticket: UInt64) -> Bool { ticket <= committed }
  func isValid(_ ticket: UInt64?) -> Bool { ticket ?? 0 > refused }
}
