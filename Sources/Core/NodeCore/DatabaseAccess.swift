package import MapShard
package import RathenaProtocol
package import Wire
import WorldData

/// Keeps map-servers off the hosts from which their SQL would not reach the operator's database.
///
/// Placement avoids such hosts, but any replica may take a shard over. That host then only keeps the shard's state.
package struct DatabaseAccess {
  private var needs: [ShardID: DatabaseNeed] = [:]
  /// By their last `hello`, so that a lost link changes nothing.
  private var outdated: Set<HostID> = []
  /// At the serving bridge: the host that last served each shard.
  private var servers: [ShardID: HostID] = [:]

  package init() {}

  package mutating func adopt(_ needs: [ShardID: DatabaseNeed]) {
    self.needs = needs
    servers = servers.filter { needs[$0.key] != nil }
  }

  /// Returns whether the host has just turned out to be too old for some shard.
  package mutating func note(_ host: MeshHost) -> Bool {
    if host.revision >= .database { outdated.remove(host.id) }
    // Every link passes through `trust` before the hello.
    guard host.revision > .trust, host.revision < .database else { return false }
    return outdated.insert(host.id).inserted && needs.values.contains { $0 != .unused }
  }

  package func hasProxy(_ host: HostID, bridge: HostID?) -> Bool {
    !outdated.contains(host) && bridge.map(outdated.contains) != true
  }

  package func mayRun(_ shard: ShardID, on host: MeshHost, bridge: HostID?) -> Bool {
    (needs[shard] ?? .unused).admits(
      trustClass: host.trustClass, roles: host.roles, hasProxy: hasProxy(host.id, bridge: bridge))
  }

  /// Whether the serving bridge accepts a map-server. One that may have players from before this bridge or this world
  /// stays until its shard has moved, so that they are saved.
  package mutating func admits(_ shard: ShardID, on host: MeshHost, isOwner: Bool) -> Bool {
    guard mayRun(shard, on: host, bridge: nil) || isOwner && servers[shard] ?? host.id == host.id else { return false }
    if isOwner, needs[shard] != nil { servers[shard] = host.id }
    return true
  }

  mutating func forgetServers() { servers = [:] }
}

extension DatabaseNeed {
  init(of shard: WorldShard, in world: World) {
    self = world.isRestricted(shard) ? .restricted : shard.needsOperatorDatabase ? .approved : .unused
  }
}

extension DatabaseAccess {
  mutating func adopt(_ world: World) {
    adopt(Dictionary(uniqueKeysWithValues: world.shards.map { ($0.id, DatabaseNeed(of: $0, in: world)) }))
  }
}
