package import Wire

/// A shard of an earlier world whose maps another shard has now. It keeps an owner until its heir has its state.
package struct WorldJoin: Hashable, Sendable {
  package let shard: ShardName
  package let heir: ShardName
  /// The first world without the shard.
  package let version: UInt64
  /// Ascending, and at least one. They are all the heir's.
  package let maps: [MapName]

  package var id: ShardID { ShardID(named: shard) }
  package var heirID: ShardID { ShardID(named: heir) }
  /// For people. The shard's own name usually means a map now.
  package var name: String { shard.text + "@old" }

  package static func encode(_ joins: [WorldJoin]) -> [UInt8] {
    joins.flatMap { join in
      let names = Array(([join.shard.text, join.heir.text] + join.maps.map(\.text)).joined(separator: " ").utf8)
      return written(20 + names.count) { writer in
        writer.varint(join.version)
        writer.varint(UInt64(names.count))
        writer.append(names)
      }
    }
  }

  package static func decode(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> [WorldJoin] {
    var (reader, joins) = (Reader(bytes), [WorldJoin]())
    while !reader.isAtEnd {
      let (version, size) = try (reader.varint(), reader.count(atMost: World.sizeLimit))
      let names = [UInt8](try reader.take(size)).split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
      let maps: [MapName] = names.dropFirst(2).compactMap { MapName($0) }
      guard maps.count == names.count - 2, let shard = ShardName(names[0]), let heir = ShardName(names[1]) else {
        throw .invalid
      }
      joins.append(WorldJoin(shard: shard, heir: heir, version: version, maps: maps))
    }
    return joins
  }
}

extension World {
  /// The shards of an earlier world that this one lacks, and whose remaining maps are all in one of its shards.
  package func joins(after before: World) -> [WorldJoin] {
    let (owners, names) = (shardOfMap, Set(shards.map(\.name)))
    return before.shards.filter { !names.contains($0.name) }.compactMap { shard in
      let kept: [Int] = shard.maps.compactMap { index(of: before.maps[$0].name) }
      guard let first = kept.first, kept.allSatisfy({ owners[$0] == owners[first] }) else { return nil }
      return WorldJoin(
        shard: shard.name, heir: shards[owners[first]].name, version: version, maps: kept.map { maps[$0].name })
    }
  }

  /// Makes one shard of all that have one of these maps. The one with the most maps keeps its name.
  ///
  /// - Returns: the shards concerned, that one first; nothing if there is only one.
  package mutating func joinShards(with tied: some Sequence<MapName>) -> [ShardName] {
    let owners: [Int] = shardOfMap
    let members: [WorldShard] = Set(tied.compactMap(index(of:)).map { owners[$0] }).sorted().map { shards[$0] }
    guard members.count > 1, var heir = members.max(by: { $0.maps.count < $1.maps.count }) else { return [] }
    heir.maps = members.flatMap(\.maps).sorted()
    let others: [ShardName] = members.map(\.name).filter { $0 != heir.name }
    shards = shards.filter { !others.contains($0.name) }.map { $0.name == heir.name ? heir : $0 }
    return [heir.name] + others
  }

  package var areJoinsValid: Bool {
    let ids: [ShardID] = shards.map(\.id) + joins.map(\.id)
    return joins.isEmpty
      || Set(ids).count == ids.count
        && joins.allSatisfy { join in
          guard let heir = shards.first(where: { $0.name == join.heir }), !join.maps.isEmpty else { return false }
          return Set(join.maps.map(index(of:))).isSubset(of: heir.maps)
        }
  }
}
