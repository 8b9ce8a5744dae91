import Wire

/// Limits how many intents one client can make its door report: a burst of 16, then 4 a second.
struct IntentBudget {
  private static let interval: UInt64 = Nanoseconds.milliseconds(250)
  private static let burst: UInt64 = 16

  /// When the budget will be full again.
  private var fullAt: UInt64 = 0

  mutating func take(at now: UInt64) -> Bool {
    let next = max(fullAt, now) &+ IntentBudget.interval
    guard next &- now <= IntentBudget.burst * IntentBudget.interval else { return false }
    fullAt = next
    return true
  }
}
