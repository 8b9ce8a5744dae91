import Gossip
import MapShard
package import Wire

/// What a host is to have a map-server of a shard for.
package struct MapServerSeat: Hashable, Sendable {
  /// It plays; else it stands by, loaded and withheld.
  package var isOwner: Bool
  /// Its shard may not act now: nothing that it does would count.
  package var isHeld: Bool
}

extension Node {
  /// For so long a loaded map-server does not make room for another one, although another host is nearer to its shard now:
  /// hosts come and go, and it costs seconds of a processor to load one.
  private static var standbyGrace: UInt64 { Nanoseconds.seconds(60) }

  /// Longer than a takeover takes with any profile.
  private static var headStart: UInt64 { Nanoseconds.seconds(6) }

  /// A host seems to be gone. Who would take its shards and has no standby loads while the promises to it run out.
  mutating func prepareToInherit(from owner: HostID, now: Now, into effects: inout NodeEffects) {
    guard rathena.duties.runsMapServers else { return }
    let inherited = stewardship.directory.all.filter { entry in
      entry.owner == owner && entry.heirs(of: owner).first == membership.host && entry.shard != BridgeState.shard
        && rathena.standbys[entry.shard] == nil
    }
    for entry in inherited {
      rathena.prepared[entry.shard] = max(rathena.prepared[entry.shard] ?? 0, now.monotonic &+ Node.headStart)
    }
    if !inherited.isEmpty { effects.rathena.events.append(.mayInherit) }
  }

  /// The shards that this host should run a map-server for: all that it owns, those that it is about to get, and up to
  /// `standbys` others of which it is the first to take over.
  package mutating func mapServerSeats(standbys: Int, now: Now) -> [ShardID: MapServerSeat] {
    var seats: [ShardID: MapServerSeat] = [:]
    for (shard, seat) in rathena.links.seats { seats[shard] = MapServerSeat(isOwner: true, isHeld: !seat.mayAct) }
    for (shard, end) in rathena.prepared where seats[shard] == nil && now.monotonic < end {
      seats[shard] = MapServerSeat(isOwner: false, isHeld: false)
    }
    // What is loaded stays while there is room, also when another host is nearer by now.
    var candidates: [(priority: Int, shard: ShardID, end: UInt64)] = []
    for entry in stewardship.directory.all where entry.shard != BridgeState.shard && seats[entry.shard] == nil {
      guard let owner = entry.owner, owner != membership.host, entry.members.contains(membership.host) else { continue }
      let isFirst = entry.heirs(of: owner).first == membership.host
      let loaded = rathena.standbys[entry.shard]
      guard isFirst || loaded != nil else { continue }
      let end = isFirst ? now.monotonic &+ Node.standbyGrace : loaded ?? 0
      let priority = loaded == nil ? 1 : end > now.monotonic ? 0 : 2
      candidates.append((priority, entry.shard, end))
    }
    let chosen = candidates.sorted { ($0.priority, $0.shard) < ($1.priority, $1.shard) }.prefix(standbys)
    rathena.standbys = Dictionary(uniqueKeysWithValues: chosen.map { ($0.shard, $0.end) })
    for standby in chosen { seats[standby.shard] = MapServerSeat(isOwner: false, isHeld: false) }
    return seats
  }
}
