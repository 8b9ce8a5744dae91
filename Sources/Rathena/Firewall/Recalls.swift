import Wire

/// The volunteers that are near a limit, and whose shards therefore run on class 0 for a while.
struct Recalls {
  /// The other side of a trade is saved by then, and a host that goes straight past its limit is quarantined instead.
  private static let patience: UInt64 = Nanoseconds.seconds(20)
  /// After the host was last near a limit. `Economy` needs two whole periods to learn from the recalled shards.
  private static let duration: UInt64 = Nanoseconds.seconds(1_800)

  private var nearSince: [HostID: UInt64] = [:]
  private var ends: [HostID: UInt64] = [:]

  var hosts: [HostID] { ends.keys.sorted() }

  /// - Parameter near: for each host that is near a limit now, a sentence that says which.
  mutating func review(_ near: [HostID: String], at time: UInt64, into effects: inout [FirewallEffect]) {
    nearSince = nearSince.filter { near[$0.key] != nil }
    for (host, reason) in near.sorted(by: { $0.key < $1.key }) {
      let since: UInt64 = nearSince[host] ?? time
      nearSince[host] = since
      guard time >= since + Recalls.patience else { continue }
      if ends.updateValue(time + Recalls.duration, forKey: host) == nil {
        effects.append(.recall(host, reason: reason))
      }
    }
    for host in ends.filter({ $0.value <= time }).keys.sorted() { end(host, into: &effects) }
  }

  mutating func end(_ host: HostID, into effects: inout [FirewallEffect]) {
    if ends.removeValue(forKey: host) != nil { effects.append(.recall(host, reason: nil)) }
  }
}
