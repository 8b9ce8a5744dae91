import WorldData

/// The maps of a tree that get a shard each in the lab. Players start on the first one.
package struct LabTowns {
  /// The types of cell on which nobody can stand: wall and gap.
  private static let obstacles: Set<UInt8> = [1, 5]

  /// Those of `LabPlay.maps` that the tree can load, then its first other maps. Never empty.
  package let names: [String]
  /// Of the first map.
  private let cells: [UInt8]
  private let width: Int

  package init(of root: String) throws {
    let maps = try LabTreeMaps(of: root)
    let search: MapCacheSearch = maps.search
    let usable: [MapName] = maps.names.filter { (map: MapName) -> Bool in
      // Only some builds can load a large map, and nobody can enter an instance's template.
      guard let found = search[map], !found.entry.size.isLarge, !map.isTemplate else { return false }
      return ShardName(map.text) != nil
    }
    let usual: [MapName] = LabPlay.maps.compactMap { (name: String) -> MapName? in usable.first { $0.text == name } }
    let towns: [MapName] = usual + usable.filter { !usual.contains($0) }
    guard let first = towns.first, let found = search[first] else {
      throw LabError("the tree lists no map for players that is in its map index and in a map cache")
    }
    guard let object = try? search.object(found), let decoded = object.withCells({ [UInt8]($0) }) else {
      throw LabError("the cells of \(first) are damaged in the map cache")
    }
    names = towns.prefix(LabPlay.maps.count).map(\.text)
    cells = decoded
    width = Int(object.size.width)
  }

  /// Where the player with this number starts. For 0,0 the map-server chooses a free cell.
  package func start(ofPlayer number: Int) -> (x: Int, y: Int) {
    // In a crowd of more than 20 no cell is free for a step. The others line Prontera's main street.
    let x: Int = number <= 20 ? 156 : 151 + number % 6 * 2
    let y: Int = number <= 20 ? 191 : 34 + number / 6
    let cell: Int = x + y * width
    guard names[0] == LabPlay.maps[0], x < width, cell < cells.count, !LabTowns.obstacles.contains(cells[cell]) else {
      return (0, 0)
    }
    return (x, y)
  }
}
