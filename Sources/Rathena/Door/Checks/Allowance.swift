import Wire

/// A sustained rate, and the burst that may arrive at once.
struct Rate: Sendable {
  let perSecond: Int
  let burst: Int
  /// Nanoseconds for each unit.
  fileprivate let interval: UInt64

  init(_ perSecond: Int, burst: Int) {
    precondition(perSecond > 0 && burst > 0)
    self.perSecond = perSecond
    self.burst = burst
    interval = Nanoseconds.seconds(1) / UInt64(perSecond)
  }

  /// A stalled connection delivers its backlog at once, so the burst is ten seconds' worth.
  init(_ perSecond: Int) { self.init(perSecond, burst: 10 * perSecond) }
}

/// A token bucket in one word.
struct Allowance {
  private var fullAt: UInt64 = 0

  func isFull(at now: UInt64) -> Bool { fullAt <= now }

  /// Takes nothing when too little is left.
  mutating func take(_ count: Int = 1, of rate: Rate, at now: UInt64) -> Bool {
    let next = max(fullAt, now) &+ UInt64(count) &* rate.interval
    guard next &- now <= UInt64(rate.burst) &* rate.interval else { return false }
    fullAt = next
    return true
  }

  /// Takes a quarter of a unit even from an empty bucket. The debt never exceeds one second.
  mutating func fine(_ rate: Rate, at now: UInt64) {
    fullAt = min(fullAt &+ rate.interval / 4, now &+ UInt64(rate.burst) &* rate.interval &+ Nanoseconds.seconds(1))
  }
}
