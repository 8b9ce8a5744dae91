package import MapShard
package import Wire

/// A shard that has failed over stays with its new owner while it has players, who would see a second loading screen.
package enum FailoverRest {
  /// Thousandths of each core. A busier host gives shards away as usual.
  private static let busyLoad: UInt64 = 750

  /// - Parameter reason: of the first record that the steward has seen with the new owner. A later change of the
  ///   replicas may have replaced the true reason.
  static func isFailover(_ reason: ChangeReason, hadOwner: Bool) -> Bool {
    [.death, .mapServer].contains(reason)
      || hadOwner && [.shrink, .expand, .touch, .recover, .unclean].contains(reason)
  }

  package static func apply(to shards: inout [PlacementShard], cores: [HostID: Int], hasFailedOver: (ShardID) -> Bool) {
    var loads: [HostID: UInt64] = [:]
    for shard in shards { if let owner = shard.standing?.owner { loads[owner, default: 0] &+= shard.load } }
    // Slow queries cost players more than a loading screen.
    for (index, shard) in shards.enumerated() where shard.players > 0 && !shard.queriesOften {
      guard hasFailedOver(shard.id), let owner = shard.standing?.owner else { continue }
      if loads[owner, default: 0] < busyLoad * UInt64(cores[owner] ?? 0) { shards[index].staysForGame = true }
    }
  }
}
