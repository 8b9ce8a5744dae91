/// Tells the multiplexer's parts when the replicas of `@bridge` have their writes on disk.
struct CommitTickets {
  private var last: UInt64 = 0
  private(set) var committed: UInt64 = 0

  /// The ticket covers all earlier writes and those of this step, which must write something.
  mutating func take(_ step: inout Step) -> UInt64 {
    last += 1
    step.effects.commitTicket = last
    return last
  }

  mutating func noteCommit(through ticket: UInt64) { committed = ticket }

  func isCommitted(_ ticket: UInt64) -> Bool { ticket <= committed }
}
