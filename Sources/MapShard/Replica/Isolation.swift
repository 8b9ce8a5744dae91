import Wire

/// A sole voter can approve its own takeovers. If its own line fails, it must not use that to take the shards of healthy
/// hosts. These rules only delay requests, so safety does not depend on them.
extension ShardHost {
  /// After this long, the other hosts are assumed to have failed together.
  static let isolationLimit: UInt64 = Nanoseconds.seconds(60)

  /// Whether a takeover must wait. The wait outlasts the isolation by a lease, so that every owner can be heard again.
  mutating func isCutOff() -> Bool {
    if hasLostEverybody { sets.cutOffUntil = now &+ settings.give }
    return now < sets.cutOffUntil
  }

  /// Two or more heartbeat partners fell silent together, and nobody has been heard since, not even a player. The loss
  /// of a single partner says nothing about whose line has failed.
  private var hasLostEverybody: Bool {
    guard sets.current?.voters.count == 1, sets.isVoter(me.host) else { return false }
    let lastHeard = peers.all.map(\.lastHeard).max() ?? 0
    guard now >= lastHeard &+ settings.out, now < lastHeard &+ ShardHost.isolationLimit,
      sets.lineWorkedAt < lastHeard &+ settings.hold
    else { return false }
    let lost = peers.all.count { peer in
      let lastBeat = max(peer.answeredAt, peer.given.map { $0.until &- settings.give } ?? 0)
      return lastBeat > 0 && lastBeat &+ settings.hold > lastHeard && peer.advice != .left
    }
    return lost >= 2
  }

  /// Whether this host is a voter, or has just heard one. An owner that hears nobody may still be heard by a voter, and
  /// would drop the only members that could take its shards.
  var mayBlameOthers: Bool {
    sets.current?.voters.contains { voter in
      voter.host == me.host || peers[voter.host].map { now < $0.lastHeard &+ settings.heartbeatPeriod / 2 } == true
    } ?? false
  }

  /// Whether gossip says that the voters are down for everybody, or said so a moment ago. No member could take a
  /// released shard then, and the release would cost its running map-server.
  mutating func areVotersDown() -> Bool {
    let voters = sets.current?.voters ?? []
    if voters.count(where: { peers.advice($0.host) == .alive }) <= voters.count / 2 {
      sets.downUntil = now &+ settings.releaseAfter
    }
    return now < sets.downUntil
  }
}
