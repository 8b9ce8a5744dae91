import RathenaProtocol
package import Wire

/// Postpones new standbys while a crowd re-enters after a change of owner.
///
/// Loading a map-server takes a core for seconds. In a small mesh the hosts that would load one are home and the new owner,
/// and every re-entry waits for both. A change of the bridge concerns all players, whose unconfirmed saves are written first.
package struct StandbyPause {
  /// Fewer players are back before a map-server has started.
  private static let crowd: Int = 50
  /// About twice what a re-entry takes on a busy machine with two cores.
  static let perPlayer: UInt64 = Nanoseconds.milliseconds(20)
  private static let longest: UInt64 = Nanoseconds.seconds(15)

  /// The owners that were alive at the last call.
  private var owners: [ShardID: HostID] = [:]
  private var end: UInt64 = 0

  package init() {}

  /// - Parameters:
  ///   - current: the shards that have a living owner.
  ///   - now: monotonic time.
  ///   - players: the players of a shard, as last reported.
  package mutating func isActive(owners current: [ShardID: HostID], now: UInt64, players: (ShardID) -> Int) -> Bool {
    let shards = Set(owners.keys).union(current.keys)
    let hasBridgeChanged = owners[.bridge] != current[.bridge]
    let moving = shards.filter { hasBridgeChanged || owners[$0] != current[$0] }.map(players).reduce(0, +)
    owners = current
    if moving >= StandbyPause.crowd {
      end = max(end, now &+ min(UInt64(moving) * StandbyPause.perPlayer, StandbyPause.longest))
    }
    return now < end
  }
}
