package import RathenaProtocol
package import Wire

/// A shard that has left the world, and whose records its heir takes over.
///
/// 1. The shard's map-server plays on with its old files, while the heir's is replaced but not yet admitted.
/// 2. The heir's host asks for the records. The shard's owner stops its map-server, hands in its saves and answers.
/// 3. The heir's owner commits the records, and then writes `@joined/`. A successor without that entry repeats 2 and 3.
/// 4. The bridge admits the heir's map-server, and only now counts the maps as the heir's.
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
