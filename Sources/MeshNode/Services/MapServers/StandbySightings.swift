package import Wire

/// Tells whether a shard's standby is only away for a restart. Stopping the serving map-server then would make its players
/// wait for a whole start.
package struct StandbySightings {
  /// Longer than a start on a slow machine, and shorter than `mesh-ctl deploy` waits without progress.
  package static let patience: UInt64 = Nanoseconds.seconds(300)

  private var ready: Set<ShardID> = []
  /// A standby counts as coming until its host says otherwise, because an answer can be late or lost.
  private var sightings: [ShardID: [HostID: (at: UInt64, isComing: Bool)]] = [:]

  package init() {}

  /// - Parameter standbys: the loaded ones of each host that may still load one. Other hosts are forgotten.
  package mutating func note(ready standbys: [HostID: [ShardID]], at time: UInt64) {
    ready = Set(standbys.values.joined())
    sightings = sightings.compactMapValues { hosts in
      let recent = hosts.filter { standbys[$0.key] != nil && time &- $0.value.at < StandbySightings.patience }
      return recent.isEmpty ? nil : recent
    }
    for (host, shards) in standbys {
      for shard in shards { sightings[shard, default: [:]][host] = (time, true) }
    }
  }

  /// An answer never extends the `patience`, so no host can hold up a deploy.
  package mutating func note(isComing: Bool, _ shard: ShardID, at host: HostID) {
    sightings[shard]?[host]?.isComing = isComing
  }

  package func hasStandby(of shard: ShardID) -> Bool { ready.contains(shard) }

  /// Those that have lately had the standby that this shard lacks.
  package func hostsToAsk(about shard: ShardID) -> [HostID] {
    ready.contains(shard) ? [] : sightings[shard]?.keys.sorted() ?? []
  }

  package func expectsStandby(of shard: ShardID) -> Bool {
    !ready.contains(shard) && sightings[shard]?.values.contains { $0.isComing } == true
  }
}
