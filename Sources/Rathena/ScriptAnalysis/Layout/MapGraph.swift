import WorldData

/// The maps of a world with their expected load, and the ways by which players travel between them.
struct MapGraph {
  struct Edge {
    let one: Int
    let other: Int
    let weight: Int
  }

  static let portalWeight: Int = 128
  /// Divided among the destinations of a map, so that a warper for the whole world says little about each.
  private static let scriptedWarpWeight: Int = 32

  /// Sorted. Maps are otherwise referred to by their index in this list.
  let maps: [MapName]
  let index: [MapName: Int]
  /// An estimate in arbitrary units: players gather in towns, at NPCs and where monsters are.
  private(set) var loads: [Int]
  private(set) var portals: [Edge] = []
  /// Portals, scripted warps and similar names.
  private(set) var edges: [Edge] = []
  /// Each instance template with one of its entrances, whose map-server carries the template's load.
  private(set) var templates: [[Int]] = []
  /// How well a map's name serves as the name of its shard.
  private(set) var prominence: [Int]

  init(
    _ maps: [MapName], _ scripts: LoadedScripts, destinations: [MapName?: Set<MapName>],
    entrances: [MapName: Set<MapName>]
  ) {
    self.maps = maps
    let index = Dictionary(uniqueKeysWithValues: zip(maps, maps.indices))
    self.index = index
    (loads, prominence) = ([], [])
    var npcs = [Int](repeating: 0, count: maps.count)
    for npc in scripts.npcs {
      guard let map = npc.map.flatMap({ index[$0] }) else { continue }
      if npc.destination == nil { npcs[map] += 1 }
      if let other = npc.destination.flatMap({ index[$0] }), other != map {
        portals.append(Edge(one: map, other: other, weight: Self.portalWeight))
      }
    }
    edges = portals
    for (map, name) in maps.enumerated() {
      let isTown = scripts.mapFlags[name]?.contains("town") ?? false
      let monsters = min(scripts.monsters[name] ?? 0, 400)
      loads.append(10 + monsters / 10 + (isTown ? 50 + min(npcs[map], 250) : min(npcs[map], 100) / 4))
      // Prontera is the game's capital and rAthena's default map, whatever the scripts put there.
      prominence.append(name.text == "prontera" ? 1 << 40 : isTown ? 1 << 30 : name.isTemplate ? 0 : 1 << 20)
      prominence[map] += loads[map]
      let others = (destinations[name] ?? []).compactMap { index[$0] }.sorted()
      for other in others where other != map && others.count <= Self.scriptedWarpWeight {
        edges.append(Edge(one: map, other: other, weight: Self.scriptedWarpWeight / others.count))
      }
      if map > 0, maps[map - 1].text.prefix(3) == name.text.prefix(3) {
        edges.append(Edge(one: map, other: map - 1, weight: 1))
      }
      if let entrance = entrances[name]?.min().flatMap({ index[$0] }) {
        templates.append([map, entrance])
      }
    }
    for edge in edges { prominence[edge.other] += min(edge.weight, 8) }
  }
}
