/// Since the dashboard started.
package struct FailoverCounts: Sendable {
  private(set) var byKind: [Failover.Kind: Int] = [:]
  private(set) var outages: Histogram = Histogram(bounds: [0.5, 1, 2, 3, 5, 10, 30, 60, 300])

  mutating func add(_ failover: Failover) {
    byKind[failover.kind, default: 0] += 1
    if failover.kind != .move, let seconds = failover.outageSeconds { outages.add(seconds) }
  }
}

/// What the dashboard counts of its own work.
package struct DashboardCounts: Sendable {
  package var streams: Int = 0
  /// Connections and streams beyond a limit.
  package var refusals: Int = 0
  package var noticesDelivered: Int = 0
  package var noticesDropped: Int = 0

  package init() {}
}
