package import MapShard
package import Wire

/// Keeps the shards of volunteers that the bridge has recalled on class 0, until the recall ends.
package struct RecalledShards {
  private var hosts: Set<HostID> = []
  private var heardAt: UInt64 = 0
  /// The volunteer from which each shard was taken.
  private var origins: [ShardID: HostID] = [:]

  package init() {}

  /// The serving bridge repeats its list with each report.
  package mutating func note(_ recalled: [HostID], now: Now) { (hosts, heardAt) = (Set(recalled), now.monotonic) }

  package mutating func apply(to view: inout PlacementView, now: Now) {
    if now.monotonic &- heardAt > Stewardship.reportLife { hosts = [] }
    origins = origins.filter { hosts.contains($0.value) }
    // Without a class 0 host to take them, the shards are better off where they are.
    guard !hosts.isEmpty, view.obstacles().contains(where: { $0.host.trustClass == 0 && $0.unfit.isEmpty }) else {
      return
    }
    var volunteers: Set<HostID> = []
    for index in view.hosts.indices where view.hosts[index].trustClass > 0 && hosts.contains(view.hosts[index].id) {
      view.hosts[index].isRecalled = true
      volunteers.insert(view.hosts[index].id)
    }
    for index in view.shards.indices {
      let shard: ShardID = view.shards[index].id
      if let host = view.shards[index].standing?.owner, volunteers.contains(host) { origins[shard] = host }
      if origins[shard] != nil { view.shards[index].needsClassZero = true }
    }
  }
}
