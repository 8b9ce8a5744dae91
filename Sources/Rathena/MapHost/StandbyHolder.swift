import RathenaProtocol
import Wire

/// Whether another host has a shard's standby. That host takes over first, whatever its place in the succession.
struct StandbyHolder {
  /// How long a stalled host's standby still counts. Its copy is dropped within a second, and with slow disks it returns
  /// only after many.
  private static let absence: UInt64 = Nanoseconds.seconds(60)

  private var last: (host: HostID, seenAt: UInt64)?

  var host: HostID? { last?.host }

  mutating func note(_ entry: ShardPlacement, hasStandby: (HostID) -> Bool?, _ mesh: any MeshView) {
    let now = mesh.now.monotonic
    let others = entry.succession.filter { $0 != mesh.ownHost && $0 != entry.owner?.host }
    if let host = others.first(where: { hasStandby($0) == true }) { last = (host, now) }
    guard let (host, seenAt) = last else { return }
    let mayReturn = (others.contains(host) || entry.absentees.contains(host)) && mesh.isLinked(to: host)
    if !mayReturn || hasStandby(host) == false || now >= seenAt &+ StandbyHolder.absence { last = nil }
  }
}
