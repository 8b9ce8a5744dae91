package import MapShard
package import RathenaProtocol
package import Wire
import WorldData

/// Keeps map-servers off the hosts that may not run their SQL in the operator's database.
///
/// Placement avoids such hosts, but any replica may take a shard over. That host then only keeps the shard's state.
package struct DatabaseAccess {
  private var needs: [ShardID: DatabaseNeed] = [:]

  package init() {}

  package mutating func adopt(_ needs: [ShardID: DatabaseNeed]) { self.needs = needs }

  mutating func adopt(_ world: World) {
    adopt(Dictionary(uniqueKeysWithValues: world.shards.map { ($0.id, DatabaseNeed(of: $0, in: world)) }))
  }

  package func mayRun(_ shard: ShardID, on host: MeshHost) -> Bool {
    (needs[shard] ?? .unused).admits(trustClass: host.trustClass)
  }
}

extension DatabaseNeed {
  init(of shard: WorldShard, in world: World) {
    self = world.isRestricted(shard) ? .restricted : shard.needsOperatorDatabase ? .approved : .unused
  }
}
