import Control
import WorldData

extension Console {
  /// Makes the shards that a running game loses hand their state to the shards that get their maps.
  func passOnState(of running: World, to world: inout World) throws(Fault) {
    world.joins = try unfinished(running.joins) + world.joins(after: running)
    guard world.areJoinsValid else {
      throw Fault(
        .deployBlocked, ["reason": "the shards of version \(running.version) are still being joined"],
        notes: ["`mesh-ctl status` names the cause, if that takes long."])
    }
  }

  /// The bridge lists a shard until its heir serves its maps.
  private func unfinished(_ joins: [WorldJoin]) throws(Fault) -> [WorldJoin] {
    guard !joins.isEmpty else { return [] }
    let bridge: BridgeReply = try connect().ask(BridgeStatusRequest())
    return joins.filter { join in
      bridge.servers.contains { $0.shard == join.name } || !bridge.servers.contains { $0.shard == join.heir.text }
    }
  }
}
