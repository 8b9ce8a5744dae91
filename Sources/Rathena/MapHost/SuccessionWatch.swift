import RathenaProtocol
import Wire

/// Follows the heirs of one shard, so that stalls and changes of load do not move its standby around.
struct SuccessionWatch {
  /// How long a stalled host's standby still counts. Its copy is dropped within a second, but its standby stays loaded.
  private static let absence: UInt64 = Nanoseconds.seconds(15)
  /// How long the heirs must stay the same before a standby moves to the first of them.
  private static let calm: UInt64 = Nanoseconds.seconds(300)

  private var heirs: [HostID] = []
  private var changedAt: UInt64 = 0
  /// The other host that was last seen with a standby.
  private var holder: (host: HostID, seenAt: UInt64)?

  mutating func note(_ entry: ShardPlacement, hasStandby: (HostID) -> Bool, _ mesh: any MeshView) {
    let now = mesh.now.monotonic
    let current = (entry.owner?.host).map(entry.heirs) ?? []
    if current != heirs { (heirs, changedAt) = (current, now) }
    if let host = heirs.first(where: { $0 != mesh.ownHost && hasStandby($0) }) { holder = (host, now) }
    guard let (host, seenAt) = holder else { return }
    let mayReturn = (heirs.contains(host) || entry.absentees.contains(host)) && mesh.isLinked(to: host)
    if !mayReturn || now >= seenAt &+ SuccessionWatch.absence { holder = nil }
  }

  /// Whether the first heir should load a standby.
  func needsStandby(now: UInt64) -> Bool { holder == nil || now >= changedAt &+ SuccessionWatch.calm }
}
