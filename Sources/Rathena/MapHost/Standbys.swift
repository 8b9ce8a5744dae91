import RathenaProtocol
import Wire

/// Why this host runs a map-server for a shard.
package struct MapServerSeat: Hashable, Sendable {
  /// The map-server plays. Otherwise it is loaded and stands by.
  package var isOwner: Bool
  /// The shard may not act now.
  package var isHeld: Bool
  /// Players on the shard or waiting for it, as last reported.
  package var players: Int = 0
  /// The shard's owner is silent, and the takeover waits for this standby.
  package var isAwaited: Bool = false

  package static let standby: MapServerSeat = MapServerSeat(isOwner: false, isHeld: false)
}

/// The shards of other hosts for which this host keeps a map-server loaded.
struct Standbys {
  /// How long a map-server is kept for a shard whose planned move does not happen.
  private static let preparedFor: UInt64 = Nanoseconds.seconds(90)
  /// How long a loaded map-server keeps its place after another host has become first in line. Loading one takes seconds.
  private static let grace: UInt64 = Nanoseconds.seconds(60)
  /// How long an heir goes on loading although gossip has nothing against the owner, whose link has closed.
  private static let headStart: UInt64 = Nanoseconds.seconds(6)
  /// Each further heir begins to load this much later, because the first one may be unable to.
  private static let nextHeirDelay: UInt64 = Nanoseconds.seconds(5)

  private var holders: [ShardID: StandbyHolder] = [:]
  /// Shards that this host is about to get, with the end of the wait.
  private var prepared: [ShardID: UInt64] = [:]
  /// Shards whose owner may have failed.
  private var inherited: [ShardID: (owner: HostID, since: UInt64)] = [:]
  /// Shards with a standby, with the end of its grace.
  private var loaded: [ShardID: UInt64] = [:]

  /// Only the owner may ask, because a map-server takes much of a small machine's memory.
  mutating func prepare(_ shard: ShardID, for owner: HostID, _ mesh: any MeshView) {
    guard mesh.placement(of: shard)?.owner?.host == owner else { return }
    prepared = prepared.filter { $0.value > mesh.now.monotonic }
    if mesh.holdsCopy(of: shard) { prepared[shard] = mesh.now.monotonic &+ Standbys.preparedFor }
  }

  /// Starts loading while the suspected owner's leases run out. Returns whether there is anything to load.
  mutating func prepareToInherit(from owner: HostID, _ mesh: any MeshView) -> Bool {
    let shards = mesh.placements.filter {
      $0.owner?.host == owner && $0.heirs(of: owner).contains(mesh.ownHost) && $0.shard != .bridge
    }
    for entry in shards where inherited[entry.shard]?.owner != owner {
      inherited[entry.shard] = (owner, mesh.now.monotonic)
    }
    return shards.contains { loaded[$0.shard] == nil }
  }

  /// The inherited shards that this host must load. An owner with an open link keeps its shard until one heir has.
  private mutating func awaitedShards(hasStandby: (ShardID, HostID) -> Bool?, _ mesh: any MeshView) -> [ShardID] {
    let now = mesh.now.monotonic
    // Over paths that work one way, an owner refutes every suspicion and still cannot serve.
    func isSilent(_ owner: HostID, _ shard: ShardID) -> Bool { !mesh.isAlive(owner) || mesh.hasLeaseLapsed(of: shard) }
    inherited = inherited.filter { shard, failure in
      now < failure.since &+ Standbys.headStart
        || isSilent(failure.owner, shard) && mesh.placement(of: shard)?.owner?.host == failure.owner
    }
    return inherited.compactMap { shard, failure in
      guard let entry = mesh.placement(of: shard), let owner = entry.owner?.host,
        owner == failure.owner || owner == mesh.ownHost
      else { return nil }
      var earlier = Set(entry.heirs(of: failure.owner).prefix { $0 != mesh.ownHost })
      if let holder = holders[shard]?.host { earlier.insert(holder) }
      guard !earlier.isEmpty else { return shard }
      let isDue = now >= failure.since &+ UInt64(earlier.count) * Standbys.nextHeirDelay
      let isProvided = earlier.contains { entry.members.contains($0) && hasStandby(shard, $0) == true }
      return isDue && isSilent(failure.owner, shard) && !isProvided ? shard : nil
    }
  }

  mutating func seats(
    beside owned: [ShardID: MapServerSeat], count: Int, except mapless: Set<ShardID>, mayLoad: Bool,
    hasStandby: (ShardID, HostID) -> Bool?,
    _ mesh: any MeshView
  ) -> [ShardID: MapServerSeat] {
    let (now, standby) = (mesh.now.monotonic, MapServerSeat.standby)
    var seats = owned
    // The move has happened. If the shard leaves again, this host has no reason to load it once more.
    for shard in owned.keys { (prepared[shard], inherited[shard]) = (nil, nil) }
    let expected: [ShardID: UInt64] = prepared.filter { now < $0.value }
    for shard in expected.keys { seats[shard] = standby }
    var candidates: [(priority: Int, shard: ShardID, end: UInt64)] = []
    for entry in mesh.placements where !mapless.contains(entry.shard) && seats[entry.shard] == nil {
      holders[entry.shard, default: StandbyHolder()].note(entry, hasStandby: { hasStandby(entry.shard, $0) }, mesh)
      guard let owner = entry.owner?.host, owner != mesh.ownHost, entry.members.contains(mesh.ownHost) else {
        // This host may be named owner before it can act, or its copy may be out for a moment.
        if let end = loaded[entry.shard], end > now || entry.absentees.contains(mesh.ownHost) {
          candidates.append((end > now ? 0 : 2, entry.shard, end))
        }
        continue
      }
      let heirs = entry.heirs(of: owner)
      guard mayLoad && holders[entry.shard]?.host == nil || loaded[entry.shard] != nil else { continue }
      guard let end = heirs.first == mesh.ownHost ? now &+ Standbys.grace : loaded[entry.shard] else { continue }
      // A map-server past its grace stays only while there is room, and no host ahead of this one has a standby.
      let ahead = heirs.prefix { $0 != mesh.ownHost }
      if end <= now, ahead.contains(where: { hasStandby(entry.shard, $0) == true }) { continue }
      candidates.append((loaded[entry.shard] == nil ? 1 : end > now ? 0 : 2, entry.shard, end))
    }
    let chosen = candidates.sorted { ($0.priority, $0.shard) < ($1.priority, $1.shard) }.prefix(count)
    // Other hosts take a map-server for a planned move as the shard's standby. It becomes one if the move does not happen.
    loaded = expected.merging(chosen.map { ($0.shard, $0.end) }) { $1 }
    for candidate in chosen { seats[candidate.shard] = standby }
    for shard in awaitedShards(hasStandby: hasStandby, mesh) {
      seats[shard] = MapServerSeat(isOwner: false, isHeld: false, isAwaited: true)
    }
    return seats
  }
}
