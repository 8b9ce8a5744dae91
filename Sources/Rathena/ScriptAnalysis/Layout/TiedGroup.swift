import WorldData

/// The heaviest set of a shard's maps that ties connect, and the lines that do most to connect it.
package struct TiedGroup {
  private static let lineLimit: Int = 5

  /// Its part of the world's expected load, from 0 to 1.
  package let loadShare: Double
  /// The heaviest tie of each script that reaches the most load beyond the scripts before it. Whole scripts are ranked
  /// because a warper ties all towns with one `duplicate` line for each.
  package let lines: [Tie]

  /// Returns `nil` if no tie lies within the shard.
  init?(in shard: Set<MapName>, _ scripts: ScriptTies) {
    let graph = scripts.graph
    func indices(_ maps: Set<MapName>) -> [Int] { maps.compactMap { graph.index[$0] } }
    func load(_ maps: Set<MapName>) -> Int { indices(maps).reduce(0) { $0 + graph.loads[$1] } }
    func reach(_ ties: [Tie]) -> Set<MapName> { ties.reduce(into: []) { $0.formUnion($1.maps) } }
    /// The first of equals, so that the result does not depend on hashing.
    func heaviest(_ lists: some Sequence<[Tie]>, beyond known: Set<MapName> = []) -> [Tie]? {
      let weighed: [(ties: [Tie], load: Int)] = lists.map { ($0, load(reach($0).subtracting(known))) }
      return weighed.filter { $0.load > 0 }.min { one, other in
        one.load != other.load ? one.load > other.load : Tie.precedes(one.ties[0], other.ties[0])
      }?.ties
    }
    let held = scripts.ties.filter { $0.maps.isSubset(of: shard) && indices($0.maps).count > 1 }
    var sets = DisjointSets(count: graph.maps.count)
    for maps in held.map({ indices($0.maps) }) {
      for map in maps { sets.join(maps[0], map) }
    }
    let groups: [Int: [Tie]] = Dictionary(grouping: held) { sets.root(indices($0.maps)[0]) }
    guard let group = heaviest(groups.values) else { return nil }
    let files: [String: [Tie]] = Dictionary(grouping: group) { $0.place.file }
    var lines: [Tie] = []
    var known: Set<MapName> = []
    while lines.count < Self.lineLimit, let file = heaviest(files.values, beyond: known) {
      lines += heaviest(file.map { [$0] }, beyond: known) ?? []
      known.formUnion(reach(file))
    }
    self.lines = lines
    loadShare = Double(load(reach(group))) / Double(graph.loads.reduce(0, +))
  }
}
