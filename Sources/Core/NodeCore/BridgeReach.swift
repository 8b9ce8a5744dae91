import Gossip
import MapShard
import SecureChannel
import Wire

/// An owner that does not reach the bridge can neither save its players nor let any in. If other hosts do reach it, the
/// owner releases its shards, and placement gives it no new ones.
///
/// The owner acts by itself, because it may not reach the steward or a voter either.
extension Node {
  /// In seconds for which others have heard the bridge and this host has not. If the bridge has failed, they say so
  /// sooner. Seconds in which nobody hears it count negatively, because hosts find a returning bridge one by one.
  private static var bridgePatience: ClosedRange<Int> { -10...3 }

  /// Once a second.
  mutating func watchBridge(now: Now, into effects: inout NodeEffects) {
    guard !hearsBridge(now: now) else {
      health.secondsWithoutBridge = 0
      return
    }
    let (witnesses, patience) = (hostsWithBridge(now: now), Self.bridgePatience)
    let seconds = health.secondsWithoutBridge + (witnesses.isEmpty ? -1 : 1)
    health.secondsWithoutBridge = min(max(seconds, patience.lowerBound), patience.upperBound)
    guard seconds >= patience.upperBound, bridgeHost.flatMap(channel.pathFault) == .cut else { return }
    for entry in stewardship.directory.all where entry.shard != RathenaRoles.bridgeShard {
      guard let record = shards.newestRecord(of: entry.shard), record.owner == shards.me,
        record.members.contains(where: { witnesses.contains($0.host) })
      else { continue }
      shards.handle(.command(.release(entry.shard)), now: now, into: &effects.shards)
    }
  }

  /// For the steward. While it hears no bridge itself, the fault may be the bridge's.
  func markLackOfBridge(in hosts: inout [PlacementHost], now: Now) {
    guard hearsBridge(now: now) else { return }
    for index in hosts.indices where hosts[index].id != membership.host {
      let host: HostID = hosts[index].id
      hosts[index].lacksBridge =
        stewardship.play.current(of: host, now: now)?.lacksBridge == true || channel.pathFault(to: host) == .cut
    }
  }

  private func hostsWithBridge(now: Now) -> [HostID] {
    linkQueues.hosts.filter { host in
      host != bridgeHost && channel.pathFault(to: host) != .cut
        && stewardship.play.current(of: host, now: now)?.lacksBridge == false
    }
  }
}
