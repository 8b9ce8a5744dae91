import MapShard
package import NodeCore
import Wire

/// Shards that stopped acting a moment ago. Every takeover and every planned move holds its shard for some milliseconds:
/// people hear only of what lasts, the map-servers of every one.
package struct ShardHolds {
  /// Longer than a planned move needs, and shorter than players wait.
  package static let patience: UInt64 = 1_000_000_000

  private var kept: [ShardID: (event: NodeEvent, since: UInt64)] = [:]

  package init() {}

  /// `true` when `event` says that a shard is held: `lasting` gives it out again if it stays so.
  package mutating func keepsBack(_ event: NodeEvent, at now: UInt64) -> Bool {
    switch event {
    case .shard(.held(let shard, _, _)):
      // Another reason is the same wait.
      kept[shard] = (event, kept[shard]?.since ?? now)
      return true
    case .shard(.acting(let shard, _)), .shard(.lost(let shard, _, _)): kept[shard] = nil
    default: break
    }
    return false
  }

  /// What was held all the time since, each once.
  package mutating func lasting(at now: UInt64) -> [NodeEvent] {
    let due = kept.filter { now >= $0.value.since &+ ShardHolds.patience }
    for shard in due.keys { kept[shard] = nil }
    return due.sorted { $0.key < $1.key }.map(\.value.event)
  }
}
