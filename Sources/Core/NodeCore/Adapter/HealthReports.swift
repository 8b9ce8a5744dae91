import Gossip
import MapShard
import RathenaMapHost
import RathenaProtocol
import SecureChannel
package import Wire
import WorldData

/// The hosts send their pulses to the serving bridge, which judges the game's health and tells them the result.
extension Node {
  /// Nil without a game.
  package func gameHealth(now: Now) -> GameHealth? {
    guard let world = worlds.store.active?.world else { return health.recentReport(now: now) }
    // As long as a probe of the char-server may take.
    if let since = rathena.bridgePausedSince, now.monotonic &- since >= Nanoseconds.seconds(2) {
      return GameHealth(troubles: [.noBridge])
    }
    guard var evidence = rathena.healthEvidence else {
      let hasLeft = health.reporter.flatMap(membership.status) == .left
      return (hasLeft ? nil : health.recentReport(now: now))
        ?? (expectsHealthReports ? GameHealth(troubles: [.noBridge]) : nil)
    }
    evidence.shards = world.shards.filter { !$0.maps.isEmpty }.map(\.id)
    evidence.doors = (hosts?.admitted ?? []).filter { host in
      let status = membership.status(of: host)
      return hosts?.certified(host)?.roles.contains(.door) == true
        && (host == membership.host || status == .alive || status == .suspect || status == .dead)
    }
    evidence.pulses = health.recentPulses(now: now)
    evidence.pulses[membership.host] = pulse(now: now)
    return evidence.health
  }

  func hearsBridge(now: Now) -> Bool { rathena.isActive || health.recentReport(now: now) != nil }

  /// Doors exist in meshes without a game too. A host without a duty keeps links only to the voters.
  private var expectsHealthReports: Bool {
    let keepsLink = rathena.duties.isDoor || rathena.bridge.map(stewardship.voters.contains) ?? true
    return rathena.duties.runsMapServers || rathena.duties.bridge != nil || health.hasHeardBridge && keepsLink
  }

  private func pulse(now: Now) -> HostPulse {
    health.meter.pulse(guests: rathena.unsortedGuests, links: rathena.links) {
      shards.acts(for: $0, at: now)
    }
  }

  mutating func exchangeHealth(now: Now, into effects: inout NodeEffects) {
    health.forgetOldPulses(now: now)
    let peers = linkQueues.hosts
    let owners = health.meter.tick(guests: rathena.unsortedGuests, links: rathena.links, echoes: peers.contains)
    for owner in owners { send(.echo(isAnswer: false), to: owner, now: now, into: &effects) }
    if rathena.isActive, let report = gameHealth(now: now) {
      for host in peers { send(.health(report), to: host, now: now, into: &effects) }
    } else if let bridge = rathena.bridge, linkQueues.isLinked(to: bridge), expectsHealthReports {
      send(.pulse(pulse(now: now)), to: bridge, now: now, into: &effects)
    }
    // Without the bridge's counts, `status` adds up the play reports, which are otherwise several seconds old.
    let announced = stewardship.play.current(of: membership.host, now: now)
    if health.isReportLate(now: now) || announced?.lacksBridge == true, playReport(now: now) != announced {
      announcePlay(now: now, into: &effects)
    }
    watchBridge(now: now, into: &effects)
    shards.handle(.command(.lineWorked(at: rathena.playerHeardAt)), now: now, into: &effects.shards)
  }

  mutating func note(_ pulse: HostPulse, from host: HostID, now: Now) {
    if rathena.duties.bridge != nil { health.note(pulse, from: host, now: now) }
  }

  mutating func note(_ report: GameHealth, from host: HostID, now: Now) {
    if host == rathena.bridge, hosts?.certified(host)?.roles.contains(.bridge) == true {
      health.note(report, from: host, now: now)
    }
  }
}
