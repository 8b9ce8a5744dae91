package import RathenaProtocol
package import Wire

/// A shard that has left the world, and whose records its heir takes over (`docs/internals/distribution.md`).
package struct ShardJoin: Hashable, Sendable {
  package let shard: ShardID
  package let heir: ShardID
  /// The first world without the shard.
  package let version: UInt64
  /// One of the shard's maps. It tells the heir's new map-server from its old one.
  package let map: LinkMapName

  package init(shard: ShardID, heir: ShardID, version: UInt64, map: LinkMapName) {
    (self.shard, self.heir, self.version, self.map) = (shard, heir, version, map)
  }

  /// The entry of the heir's state which says that it has the records.
  var mark: (key: [UInt8], value: [UInt8]) {
    ("@joined/".utf8 + written(8) { $0.shardID(shard) }, written(8) { $0.u64(version) })
  }

  func isDone(_ mesh: any MeshView) -> Bool { mesh.entries(of: heir, prefix: mark.key).first?.value == mark.value }
}
