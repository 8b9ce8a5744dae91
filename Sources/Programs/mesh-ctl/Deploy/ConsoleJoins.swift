import Control
import WorldData

extension Console {
  /// Makes the shards that a running game loses hand their state to the shards that get their maps.
  func passOnState(of running: World, to world: inout World) throws(Fault) {
    let new: [WorldJoin] = world.joins(after: running)
    if !new.isEmpty { try requireOneRelease() }
    world.joins = try unfinished(running.joins) + new
    guard world.areJoinsValid else {
      throw Fault(
        .deployBlocked, ["reason": "the shards of version \(running.version) are still being joined"],
        notes: ["`mesh-ctl status` names the cause, if that takes long."])
    }
  }

  /// The bridge lists a shard until its heir serves its maps.
  private func unfinished(_ joins: [WorldJoin]) throws(Fault) -> [WorldJoin] {
    guard !joins.isEmpty else { return [] }
    let bridge: BridgeReply = try connect().ask(.bridge(.status))
    return joins.filter { join in
      bridge.servers.contains { $0.shard == join.name } || !bridge.servers.contains { $0.shard == join.heir.text }
    }
  }

  /// A host of 0.4.0 would start the heir without the other shards' state.
  private func requireOneRelease() throws(Fault) {
    let members: [MemberReport] = (try connect().ask(.members) as MembersReply).members
    guard let own = members.first(where: \.isSelf),
      let other = members.first(where: {
        [.alive, .suspect].contains($0.state) && ($0.version, $0.commit) != (own.version, own.commit)
      })
    else { return }
    let name: String = (other.name ?? other.id).printable(limit: 31)
    throw Fault(
      .deployBlocked, ["reason": "shards must be joined, but \(name) runs another version of athena-mesh"],
      notes: ["Upgrade all hosts, and repeat the command."])
  }
}
