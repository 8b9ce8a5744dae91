import Gossip
import SecureChannel
package import Wire

/// What follows from the releases that members state in gossip.
///
/// A member that is too old stays in gossip, which also brings the news of its upgrade. Its links and heartbeats reach no
/// core, so its shards fail over.
extension Node {
  package var protocolLevel: ProtocolLevel { ProtocolLevel(hosts: hosts, except: refusedHosts, in: membership) }

  mutating func noteRelease(_ event: MembershipEvent, now: Now, into effects: inout NodeEffects) {
    if case .forgotten(let host) = event { refusedHosts.remove(host) }
    if case .metadataAdopted(let host, _) = event { reviewRelease(of: host, now: now, into: &effects) }
  }

  /// Once shards are sealed, an owner that cannot read them would lose their saves.
  package func oldestLevel(of host: HostID) -> ProtocolLevel {
    guard sealing.secrets.isInUse, let certificate = hosts?.certified(host), let rules = stewardship.world?.rules,
      certificate.mayOwnMaps(under: rules) || certificate.roles.contains(.bridge)
    else { return .oldest }
    return .sealedShards
  }

  /// Once a second, because a new secret, world or certificate can change a host's oldest level.
  mutating func reviewReleases(now: Now, into effects: inout NodeEffects) {
    guard sealing.secrets.isInUse else { return }
    for host in hosts?.admitted ?? [] where host != membership.host {
      reviewRelease(of: host, now: now, into: &effects)
    }
  }

  private mutating func reviewRelease(of host: HostID, now: Now, into effects: inout NodeEffects) {
    guard let level = hosts?.release(of: host)?.level, (level < oldestLevel(of: host)) != refusedHosts.contains(host)
    else { return }
    refusedHosts.formSymmetricDifference([host])
    // The cores must see each link from its start to its end, or not at all.
    channel.handle(.command(.breakLink(host)), now: now, into: &effects.channel)
  }

  func isRefused(_ event: ChannelEvent) -> Bool {
    switch event {
    case .linkUp(let host), .linkFrame(let host, _, _), .linkReady(let host, _): refusedHosts.contains(host)
    default: false
    }
  }
}

extension ProtocolLevel {
  /// The lowest of a mesh. Absent members count too, because they may return with a replica.
  init(hosts: (any CertifiedHosts)?, except refused: Set<HostID>, in membership: Membership) {
    let members: [HostID] = (hosts?.admitted ?? []).filter {
      !refused.contains($0) && membership.status(of: $0) != .revoked
    }
    self = members.map { hosts?.release(of: $0)?.level ?? .oldest }.min() ?? .oldest
  }
}
