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

  package init() {}

  package mutating func adopt(_ needs: [ShardID: DatabaseNeed]) { self.needs = needs }

  mutating func adopt(_ world: World) {
    adopt(Dictionary(uniqueKeysWithValues: world.shards.map { ($0.id, DatabaseNeed(of: $0, in: world)) }))
  }

  /// Returns whether the host has just turned out to be too old for some shard.
  package mutating func note(_ host: MeshHost) -> Bool {
    if host.revision >= .version020 { outdated.remove(host.id) }
    // Every link passes through `trust` before the hello.
    guard host.revision > .trust, host.revision < .version020 else { return false }
    return outdated.insert(host.id).inserted && needs.values.contains { $0 != .unused }
  }

  package func hasProxy(_ host: HostID, bridge: HostID?) -> Bool {
    !outdated.contains(host) && bridge.map(outdated.contains) != true
  }

  package func mayRun(_ shard: ShardID, on host: MeshHost, bridge: HostID?) -> Bool {
    (needs[shard] ?? .unused).admits(
      trustClass: host.trustClass, roles: host.roles, hasProxy: hasProxy(host.id, bridge: bridge))
  }
}

extension DatabaseNeed {
  init(of shard: WorldShard, in world: World) {
    self = world.isRestricted(shard) ? .restricted : shard.needsOperatorDatabase ? .approved : .unused
  }
}
