import DequeModule

/// Decides when a primary's replies may leave its machine.
///
/// A reply gets a ticket. The log's end is read after that, and the ticket passes once this host's disk and one replica's
/// have the log up to there. Many tickets can wait at once, so each waits for one round trip.
struct ReplyGate {
  /// The newest sequence that has been read.
  private(set) var end: UInt64 = 0
  private var issued: UInt64 = 0
  /// The last ticket that a finished or running read covers.
  private var covered: UInt64 = 0
  private var isMeasuring: Bool = false
  private var waiting: Deque<(ticket: UInt64, sequence: UInt64)> = []
  private var flushed: UInt64 = 0
  private var isFlushing: Bool = false

  /// Tickets rise, and need not be consecutive.
  mutating func add(_ ticket: UInt64) { issued = ticket }

  /// True if the caller must now read the log's end.
  mutating func beginMeasurement(evenIfIdle: Bool) -> Bool {
    guard !isMeasuring, evenIfIdle || issued > covered else { return false }
    (isMeasuring, covered) = (true, issued)
    return true
  }

  mutating func measured(_ sequence: UInt64) {
    (isMeasuring, end) = (false, max(end, sequence))
    if covered > waiting.last?.ticket ?? 0 { waiting.append((covered, end)) }
  }

  /// The sequence that the caller must now flush and record.
  mutating func beginFlush() -> UInt64? {
    guard !isFlushing, end > flushed else { return nil }
    isFlushing = true
    return end
  }

  mutating func flushed(_ sequence: UInt64) { (isFlushing, flushed) = (false, max(flushed, sequence)) }

  /// The last ticket that passes now.
  mutating func release(replicated: UInt64, _ bugs: FailoverBugs) -> UInt64? {
    let confirmed = bugs.breaks(.gateIgnoresOwnDisk) ? replicated : min(replicated, flushed)
    var passed: UInt64?
    while let first = waiting.first, first.sequence <= confirmed { passed = waiting.removeFirst().ticket }
    return passed
  }
}
