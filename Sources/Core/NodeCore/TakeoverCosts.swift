import MapShard
import RathenaProtocol
import Wire

/// Compares a takeover with waiting for a silent owner. A stalled host keeps its links open, and a killed process does not.
struct TakeoverCosts {
  /// With the lease before it, this outlasts a stall of 4 s. Even one player would get a loading screen.
  private static let shortest: UInt64 = Nanoseconds.milliseconds(3_500)
  private static let longest: UInt64 = Nanoseconds.seconds(8)

  /// The players of each shard for which some host has a map-server.
  let players: [ShardID: Int]
  /// The shards that this host could serve at once.
  let loaded: Set<ShardID>
  let canServeMaps: Bool
  /// Other hosts reach it.
  var lacksBridge: Bool = false
  let isBridge: Bool
  let bridges: Int

  /// Empty in a mesh without a game.
  var delays: [ShardID: TakeoverDelay] {
    guard !players.isEmpty else { return [:] }
    var delays: [ShardID: TakeoverDelay] = [:]
    let behind: UInt64 = lacksBridge ? 2 : 0
    for (shard, count) in players {
      delays[shard] =
        if loaded.contains(shard) {
          TakeoverDelay(whileLinked: TakeoverCosts.reEntry(of: count), turns: behind)
        } else {
          // The owner's map-server may yet play on, until one is loaded here.
          TakeoverDelay(whileLinked: nil, turns: behind + (canServeMaps ? 1 : 2))
        }
    }
    // A restarted bridge is no member, so another host must take the shard to give it back.
    delays[.bridge] =
      isBridge
      ? TakeoverDelay(whileLinked: TakeoverCosts.reEntry(of: players.values.reduce(0, +)), turns: 0)
      : TakeoverDelay(whileLinked: nil, turns: bridges > 1 ? 1 : 0)
    return delays
  }

  private static func reEntry(of players: Int) -> UInt64 {
    min(shortest + UInt64(players) * StandbyPause.perPlayer, longest)
  }
}
