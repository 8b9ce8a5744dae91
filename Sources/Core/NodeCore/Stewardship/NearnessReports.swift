import Gossip
import MapShard
import Wire

extension Node {
  /// Whether the shell should tell `StewardCommand.playerRoundTrip`.
  package var wantsPlayerRoundTrips: Bool { stewardship.nearness.isFarSite }

  /// Acts once in `Whereabouts.period`.
  mutating func announceNearness(now: Now, into effects: inout NodeEffects) {
    guard now.monotonic &- stewardship.nearness.reportedAt >= Whereabouts.period else { return }
    stewardship.nearness.reportedAt = now.monotonic
    let sites = sites
    var report = SiteReport(hosts: [:], players: stewardship.nearness.measured)
    stewardship.nearness.measured = [:]
    for site in sites where site != membership.host && sites.contains(membership.host) {
      report.hosts[site] = membership.shortRoundTrip(to: site).map {
        UInt16(clamping: $0 / Nanoseconds.milliseconds(1))
      }
    }
    stewardship.nearness.isFarSite = report.hosts.values.contains { $0 >= NearnessRules.leastGain }
    guard stewardship.nearness.isFarSite, let bridge = bridgeHost else { return }
    guard bridge == membership.host else { return sendIfLinked(.site(report), to: bridge, now, &effects) }
    note(report, from: bridge)
    let count = stewardship.nearness.locator.whereabouts(of: playerOrigins(now: now))
    note(count, from: bridge, now: now)
    for voter in stewardship.voters { sendIfLinked(.whereabouts(count), to: voter, now, &effects) }
  }

  mutating func note(_ report: SiteReport, from host: HostID) {
    if servesBridge { stewardship.nearness.locator.note(report, from: host, trusted: sites) }
  }

  mutating func note(_ count: Whereabouts, from host: HostID, now: Now) {
    guard let sender = hosts?.certified(host), sender.roles.contains(.bridge), sender.trustClass == 0 else { return }
    stewardship.nearness.audiences.note(count, now: now)
  }

  private var sites: [HostID] {
    Array((hosts?.admitted ?? []).filter { hosts?.certified($0)?.trustClass == 0 }.prefix(Sites.limit))
  }

  private mutating func sendIfLinked(
    _ message: StewardMessage, to host: HostID, _ now: Now, _ effects: inout NodeEffects
  ) {
    if linkQueues.isLinked(to: host) { send(message, to: host, now: now, into: &effects) }
  }
}
