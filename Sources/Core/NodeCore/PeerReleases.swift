import Gossip
import SecureChannel
package import Wire

/// What follows from the releases that members state in gossip.
///
/// A member that is too old stays in gossip, which also brings the news of its upgrade. Its links and heartbeats reach no
/// core, so its shards fail over.
extension Node {
  /// Absent members count too, because they may return with a replica.
  package var protocolLevel: ProtocolLevel {
    guard let hosts else { return .oldest }
    let members: [HostID] = hosts.admitted.filter {
      !refusedHosts.contains($0) && membership.status(of: $0) != .revoked
    }
    return members.map { hosts.release(of: $0)?.level ?? .oldest }.min() ?? .oldest
  }

  mutating func noteRelease(_ event: MembershipEvent, now: Now, into effects: inout NodeEffects) {
    if case .forgotten(let host) = event { refusedHosts.remove(host) }
    guard case .metadataAdopted(let host, _) = event, let level = hosts?.release(of: host)?.level,
      (level < .oldest) != refusedHosts.contains(host)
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
