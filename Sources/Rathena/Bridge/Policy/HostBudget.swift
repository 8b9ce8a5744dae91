import Wire

/// Lets each host do `burst` things at once, and then one in each `period`.
struct HostBudget {
  private let subject: String
  private let burst: UInt64
  private let period: UInt64
  /// When each host's spending so far would end at the permitted rate.
  private var spentUntil: [HostID: UInt64] = [:]

  init(for subject: String, burst: UInt64, period: UInt64) {
    (self.subject, self.burst, self.period) = (subject, burst, period)
  }

  func allows(_ amount: UInt64, for host: HostID, at time: UInt64) -> Bool {
    end(after: amount, of: host, at: time) <= time &+ burst * period
  }

  /// False if the rest of the budget is too small, and then spends nothing.
  @discardableResult
  mutating func spend(_ amount: UInt64, for host: HostID, at time: UInt64) -> Bool {
    guard allows(amount, for: host, at: time) else { return false }
    spentUntil[host] = end(after: amount, of: host, at: time)
    return true
  }

  /// Adds the hosts that have spent more than half, each with a sentence that says so.
  func addHostsNearLimit(to near: inout [HostID: String], at time: UInt64) {
    for host in spentUntil.keys where !allows(burst / 2, for: host, at: time) {
      near[host] = "half of the budget for \(subject) is spent"
    }
  }

  private func end(after amount: UInt64, of host: HostID, at time: UInt64) -> UInt64 {
    max(spentUntil[host] ?? 0, time) &+ amount * period
  }
}
