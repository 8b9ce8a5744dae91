package import Wire

/// Tells whether a shard's standby is only away for a restart. Stopping the serving map-server then would make its players
/// wait for a whole start.
package struct StandbySightings {
  /// Longer than a start on a slow machine, and shorter than `mesh-ctl deploy` waits without progress.
  package static let patience: UInt64 = Nanoseconds.seconds(300)

  private var ready: Set<ShardID> = []
  private var lastSeen: [ShardID: UInt64] = [:]

  package init() {}

  /// - Parameter shards: all that have a loaded standby now.
  package mutating func note(ready shards: Set<ShardID>, at time: UInt64) {
    ready = shards
    lastSeen = lastSeen.filter { time &- $0.value < StandbySightings.patience }
    for shard in shards { lastSeen[shard] = time }
  }

  package func hasStandby(of shard: ShardID) -> Bool { ready.contains(shard) }

  package func expectsStandby(of shard: ShardID) -> Bool { lastSeen[shard] != nil && !ready.contains(shard) }
}
