import RathenaProtocol
import Wire

/// Hands a shard to a standby after its map-server has ended.
///
/// The request is repeated. Among slow hosts, the move can fail, or the shard can reach a host without a map-server.
struct StandbyTakeovers {
  private static let retryPause: UInt64 = Nanoseconds.seconds(5)
  /// A fork of the template serves within a second.
  private static let restartPatience: UInt64 = Nanoseconds.seconds(2)

  private var retryTimes: [ShardID: UInt64] = [:]

  mutating func ask(_ owner: Reign, toYieldTo standby: HostID, at time: UInt64, _ effects: inout RathenaEffects) {
    retryTimes[owner.shard] = time &+ StandbyTakeovers.retryPause
    effects.send(.successor(owner.shard, owner.epoch, standby), to: owner.host)
  }

  /// For a shard that would only come back. Its players then see one loading screen instead of two.
  mutating func askUnlessRestarted(_ shard: ShardID, at time: UInt64) {
    retryTimes[shard] = time &+ StandbyTakeovers.restartPatience
  }

  /// Once a second.
  mutating func advance(_ multiplexer: Multiplexer, at time: UInt64, _ effects: inout RathenaEffects) {
    for (shard, retryTime) in retryTimes.sorted(by: { $0.key < $1.key }) {
      guard let owner = multiplexer.owner(of: shard), !multiplexer.hasLoadedMapServer(owner) else {
        retryTimes[shard] = nil
        continue
      }
      guard time >= retryTime, let standby = multiplexer.standbys(of: shard).first else { continue }
      ask(owner, toYieldTo: standby, at: time, &effects)
    }
  }
}
