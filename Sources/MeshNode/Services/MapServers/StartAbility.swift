package import Wire

/// Tells whether this host can start map-servers. A host that cannot offers no cores, so the steward moves its shards.
package struct StartAbility {
  /// Ends in a row before the map-server has loaded.
  package static let endLimit: Int = 3
  /// A shorter obstacle, such as a file that is being copied, moves no shard.
  package static let patience: UInt64 = Nanoseconds.seconds(3)

  private var loading: Set<ShardID> = []
  private var ends: [ShardID: Int] = [:]
  private var obstacleSince: UInt64?
  /// The host keeps starting this shard's map-server after the shard has left, to learn when it can again.
  package private(set) var failure: (shard: ShardID, reason: String)?
  package private(set) var canStart: Bool = true

  package init() {}

  package mutating func started(_ shard: ShardID) { loading.insert(shard) }

  package mutating func refused(_ shard: ShardID, because reason: String) {
    if failure == nil || failure?.shard == shard { failure = (shard, reason) }
  }

  package mutating func ended(_ shard: ShardID, isFailure: Bool) {
    guard loading.remove(shard) != nil, isFailure else { return }
    ends[shard, default: 0] += 1
    if ends[shard, default: 0] >= StartAbility.endLimit { refused(shard, because: "it keeps ending while it loads") }
  }

  /// The map-server has loaded, or its shard no longer exists.
  package mutating func clear(_ shard: ShardID) {
    loading.remove(shard)
    ends[shard] = nil
    if failure?.shard == shard { failure = nil }
  }

  /// Returns whether `canStart` has changed.
  package mutating func update(treeDiffers: Bool, now: UInt64) -> Bool {
    obstacleSince = treeDiffers || failure != nil ? obstacleSince ?? now : nil
    let before = canStart
    canStart = obstacleSince.map { now &- $0 < StartAbility.patience } ?? true
    return canStart != before
  }
}
