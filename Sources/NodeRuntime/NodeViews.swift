package import Control
package import Gossip
import MapShard
import NodeCore
import RathenaBridge
import SecureChannel
package import Wire
package import WorldData

/// Questions about the node that several services ask.
extension Shell {
  package func name(of host: HostID) -> String {
    host == identity.host ? identity.name : identity.roster.certificate(of: host)?.name ?? host.description
  }

  package func hostName(_ host: HostID) -> HostName {
    HostName(id: host.description, name: identity.roster.certificate(of: host)?.name)
  }

  /// `prontera`, or the id of a shard that the active world does not have.
  package func name(of shard: ShardID) -> String {
    if shard == BridgeState.shard { return BridgeState.name }
    let world: World? = node.worlds.store.active?.world
    return world?.shards.first { $0.id == shard }?.name.text ?? world?.joins.first { $0.id == shard }?.name
      ?? shard.description
  }

  package var memberViews: [MemberView] { node.membership.members() }

  package func memberState(of host: HostID) -> MemberState {
    if identity.roster.isRevoked(host) { return .revoked }
    return node.membership.member(host).map { MemberState($0.status) } ?? .dead
  }

  package var networkName: NetworkName {
    NetworkName(name: identity.network.name, id: identity.network.id.description)
  }

  /// The active world and its names. They are computed once per world: a request for one key must not cost as
  /// much as the world has shards.
  package func activeWorld() -> (world: World, names: ShardNames)? {
    guard let active = node.worlds.store.active else { return nil }
    if let known = shardNames, known.mark == active.mark { return (active.world, known.names) }
    let names = ShardNames(active.world)
    shardNames = (active.mark, names)
    return (active.world, names)
  }

  /// The newest that is known here, by name.
  package func owner(of shard: ShardID) -> String { newestOwner(of: shard).map(name(of:)) ?? "nobody just now" }

  private func newestOwner(of shard: ShardID) -> HostID? {
    let told = node.stewardship.directory[shard]
    guard let held = node.shards.view(of: shard)?.rec?.record, held.version >= told?.version ?? 0 else {
      return told?.owner
    }
    return held.owner.host
  }

  /// By the newest that is known here: a host that has left the set is told of later records by the steward alone.
  package func keepsCopy(of shard: ShardID) -> Bool {
    let told = node.stewardship.directory[shard]
    if told?.replicas.contains(identity.host) ?? false { return true }
    if let held = node.shards.view(of: shard)?.rec?.record, held.version >= told?.version ?? 0 {
      return held.members.contains { $0.host == identity.host } || held.learners.contains(identity.host)
    }
    guard let told else { return node.shards.holds(shard) }
    return told.members.contains(identity.host) || told.learners.contains(identity.host)
  }

  package func host(named text: String) throws(Fault) -> HostID {
    if let id = HostID(text), identity.roster.certificate(of: id) != nil { return id }
    var found = identity.roster.hosts.filter { name(of: $0) == text }
    // A replacement may have the name of a revoked host.
    if found.count > 1 { found.removeAll { identity.roster.revocation(of: $0) != nil } }
    guard let host = found.first, found.count == 1 else {
      throw Fault(.hostUnknown, ["name": text.printable(limit: 40)])
    }
    return host
  }

  /// Shards that a host owns, and copies that it holds, as far as this node knows.
  package func holdings(of host: HostID) -> (shards: Int, copies: Int) {
    var shards = 0
    var copies = 0
    for entry in node.stewardship.directory.all {
      if entry.owner == host { shards += 1 }
      if entry.members.contains(host) { copies += 1 }
    }
    return (shards, copies)
  }

  /// What this host tells others about where it is.
  package var ownAddress: Endpoint {
    advertised ?? node.membership.endpoint ?? ports.endpoint
  }

  package var advertised: Endpoint? { addresses.watch?.current }
}

/// Names of the active world's shards and maps.
package struct ShardNames {
  private let world: World
  private let indexOfShard: [String: Int]
  private let shardOfMap: [Int]

  init(_ world: World) {
    self.world = world
    shardOfMap = world.shardOfMap
    indexOfShard = Dictionary(world.shards.enumerated().map { ($1.name.text, $0) }) { first, _ in first }
  }

  /// A shard by its own name, or by that of one of its maps.
  package func find(_ name: String) throws(Fault) -> (id: ShardID, name: String) {
    if let shard = indexOfShard[name] { return (world.shards[shard].id, name) }
    if let map = MapName(name).flatMap(world.index(of:)) {
      let shard = world.shards[shardOfMap[map]]
      return (shard.id, shard.name.text)
    }
    if let join = world.joins.first(where: { $0.name == name }) { return (join.id, name) }
    throw Fault(.mapUnknown, ["name": name.printable(limit: 32)])
  }

  package func maps(of shard: WorldShard) -> [String] { shard.maps.map { world.maps[$0].name.text } }
  package func shard(_ id: ShardID) -> WorldShard? { world.shards.first { $0.id == id } }
}

extension MemberState {
  package init(_ status: Status) {
    switch status {
    case .alive: self = .alive
    case .suspect: self = .suspect
    case .dead: self = .dead
    case .left: self = .left
    case .revoked: self = .revoked
    }
  }
}
