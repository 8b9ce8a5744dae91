package import WorldData

/// The maps that a shard's map-server loads, and those of the other shards.
package struct ShardMaps: Sendable {
  package let loaded: [String]
  package let elsewhere: [String]

  /// rAthena takes the map with id 0 for a missing source of an instance, so an ordinary map comes first.
  package init(loaded: [String], among all: [WorldMap], instanceMaps: [MapName]) {
    var ordered: [String] = loaded
    let first: Int? = loaded.firstIndex { MapName($0).map { !$0.isTemplate && !instanceMaps.contains($0) } ?? false }
    if let first { ordered.swapAt(0, first) }
    let own = Set(loaded)
    (self.loaded, elsewhere) = (ordered, all.map(\.name.text).filter { !own.contains($0) })
  }

  /// For the map configuration. The extension reads the other shards' maps from comments.
  package var settings: String {
    (["delmap: all\n"] + loaded.map { "map: \($0)\n" } + elsewhere.map { "// elsewhere: \($0)\n" }).joined()
  }
}

extension World {
  /// An instance copies maps of the map-server that has its entrance, so every shard loads all templates.
  package func loadedMaps(of shard: WorldShard) -> [String] {
    let own = shard.maps.map { maps[$0].name }
    let known = Set(own)
    return (own + instanceTemplates.filter { !known.contains($0) }).map(\.text)
  }
}
