import Wire

/// A sum by minute over the last hour, and since the start.
struct Tally {
  private static let minute: UInt64 = Nanoseconds.seconds(60)

  private(set) var total: Int64 = 0
  /// Oldest first.
  private var minutes: [(minute: UInt64, amount: Int64)] = []

  mutating func add(_ amount: Int64, at now: UInt64) {
    guard amount > 0 else { return }
    total = total.saturating(plus: amount)
    let minute = now / Tally.minute
    if let last = minutes.last, last.minute == minute {
      minutes[minutes.count - 1].amount = last.amount.saturating(plus: amount)
    } else {
      minutes.removeAll { $0.minute + UInt64(FirewallSettings.rateMinutes) < minute }
      minutes.append((minute, amount))
    }
  }

  /// The current minute and so many before it.
  func sum(minutes count: Int, at now: UInt64) -> Int64 {
    let minute = now / Tally.minute
    return minutes.reduce(0) { $1.minute + UInt64(count) >= minute ? $0.saturating(plus: $1.amount) : $0 }
  }

  mutating func clearWindow() { minutes.removeAll() }
}

extension Int64 {
  func saturating(plus other: Int64) -> Int64 {
    let (sum, hasOverflowed) = addingReportingOverflow(other)
    return hasOverflowed ? .max : sum
  }

  func saturating(times other: Int64) -> Int64 {
    let (product, hasOverflowed) = multipliedReportingOverflow(by: other)
    return hasOverflowed ? .max : product
  }
}
