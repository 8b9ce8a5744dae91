import Gossip
package import MapShard
package import Wire

extension CertifiedHost {
  /// A dishonest voter could give a shard two owners, so only the operator's own machines are suggested.
  var maySuggestAsVoter: Bool { trustClass == 0 && roles.contains(.host) && !roles.contains(.observer) }
}

/// Finds three voters, so that the first world does not depend on home alone.
extension Node {
  var livingHomes: [HostID] {
    stewardship.living.filter { hosts?.certified($0)?.roles.contains(.home) == true }.sorted()
  }

  /// Before the first world there are no voters to report to. A candidate reports to home instead, which needs its store id
  /// to name it. The report has no weight, so that nothing is placed on a host without a world.
  mutating func offerSeat(_ own: HostReport, now: Now, into effects: inout NodeEffects) {
    guard let hosts, hosts.certified(membership.host)?.maySuggestAsVoter == true else { return }
    let homes = livingHomes
    wantLinks(to: homes, now: now, into: &effects)
    let report = HostReport(weight: 0, resources: own.resources, isDraining: false, world: 0, store: shards.store)
    for home in homes { send(.report(report), to: home, now: now, into: &effects) }
  }

  /// This host and two live candidates, in other networks if possible. Nil if there are fewer.
  package func suggestedVoters(now: Now) -> [VoterSeat]? {
    guard hosts?.certified(membership.host)?.maySuggestAsVoter == true else { return nil }
    var candidates: [(seat: VoterSeat, zone: UInt64?)] = []
    for host in stewardship.living.sorted() where host != membership.host && !stewardship.isDraining(host) {
      guard hosts?.certified(host)?.maySuggestAsVoter == true, let report = stewardship.seatReport(of: host, now: now),
        report.votes != HostReport.neverVotes
      else { continue }
      candidates.append((VoterSeat(host: host, store: report.store), membership.member(host)?.endpoint.prefix))
    }
    guard candidates.count >= 2 else { return nil }
    var chosen = [(seat: VoterSeat(host: membership.host, store: shards.store), zone: membership.endpoint?.prefix)]
    while chosen.count < 3 {
      let zones = chosen.map(\.zone)
      chosen.append(candidates.remove(at: candidates.firstIndex { !zones.contains($0.zone) } ?? 0))
    }
    return chosen.map(\.seat)
  }
}
