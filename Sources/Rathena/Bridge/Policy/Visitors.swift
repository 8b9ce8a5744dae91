package import RathenaProtocol
package import Wire

extension Multiplexer {
  /// Whether the player is on the shard, or has left it so recently that a logout script may still be running.
  package func isVisitor(_ ids: PlayerIDs, of shard: ShardID, now: Now) -> Bool {
    let (sessions, grace) = (scene.sessions, Judgement.visitGrace)
    return sessions.presence.row(of: ids).map { $0.reign.shard == shard && ids.names($0.player) } == true
      || sessions.departures.player(ids, whoLeft: shard, within: grace, at: now.monotonic) != nil
      // A new bridge has not seen the player leave.
      || now.monotonic &- sessions.activeSince <= grace && guards.policy.accounts.record(of: ids)?.shard == shard
  }

  /// By the name that the char-server has stated.
  package func isVisitor(named name: [UInt8], of shard: ShardID, now: Now) -> Bool {
    guards.policy.accounts.player(named: name).map { isVisitor(PlayerIDs($0), of: shard, now: now) } ?? false
  }
}
