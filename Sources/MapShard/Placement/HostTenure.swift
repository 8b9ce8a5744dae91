import Wire

/// Since when each host has been present without a break, as one steward has seen it.
struct HostTenure: Sendable {
  /// Zero for hosts that were there before the steward. Nil before its first decision.
  private var presentSince: [HostID: UInt64]?

  mutating func note(_ hosts: [PlacementHost], now: Now) {
    var present: [HostID: UInt64] = [:]
    for host in hosts where host.presence < .returning {
      present[host.id] = presentSince.map { $0[host.id] ?? now.monotonic } ?? 0
    }
    presentSince = present
  }

  func isSettled(_ host: HostID, for span: UInt64, now: Now) -> Bool {
    presentSince?[host].map { $0 == 0 || now.monotonic >= $0 &+ span } ?? false
  }
}
