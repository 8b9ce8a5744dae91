package import WorldData

/// Groups maps so that ties hold and few portals cross shards.
package struct ScriptGrouper: MapGrouper {
  /// A computed tie is kept if it adds at most this percentage of all load to the largest group that it touches.
  private static let computedTiePercent: Int = 3
  /// Balance is given up until at most this share of the portals crosses shards.
  private static let crossingGoal: Double = 0.05
  /// A preference may gather at most one of so many parts of the load. More would bring all towns together.
  private static let preferenceParts: Int = 24
  /// The factor by which a shard may always outgrow its tied group. With less, towns lose their own houses and fields.
  private static let leastGrowth: Double = 1.15
  /// For the sake of `crossingGoal`, the largest shard may outgrow an average shard by this factor.
  private static let averageGrowth: Double = 1.7
  private static let bisectionSteps: Int = 9

  private let graph: MapGraph
  private let certain: [[Int]]
  /// The maps of each computed tie, smallest first.
  private let computed: [[Int]]
  /// Smallest first. They are kept while the group stays small.
  private let preferred: [[Int]]

  package init(_ ties: ScriptTies) {
    let graph = ties.graph
    func lists(_ sets: some Sequence<Set<MapName>>) -> [[Int]] {
      Set(sets).map { $0.compactMap { graph.index[$0] }.sorted() }.sorted {
        $0.count != $1.count ? $0.count < $1.count : $0.lexicographicallyPrecedes($1)
      }
    }
    self.graph = graph
    certain = lists(ties.ties.filter { $0.isRequired || $0.kind != .computed }.map(\.maps)) + graph.templates
    computed = lists(ties.ties.filter { !$0.isRequired && $0.kind == .computed }.map(\.maps))
    preferred = lists(ties.preferences)
  }

  package func groups(of maps: [MapName], count: Int) -> [[MapName]] {
    let nodes = tiedGroups(among: maps, shardCount: count)
    guard !nodes.isEmpty, count > 0 else { return [] }
    var nodeOfMap: [Int: Int] = [:]
    for (node, members) in nodes.enumerated() {
      for map in members { nodeOfMap[map] = node }
    }
    func betweenNodes(_ edges: [MapGraph.Edge]) -> [MapGraph.Edge] {
      edges.compactMap {
        guard let one = nodeOfMap[$0.one], let other = nodeOfMap[$0.other] else { return nil }
        return MapGraph.Edge(one: one, other: other, weight: $0.weight)
      }
    }
    var neighbours = [[Int: Int]](repeating: [:], count: nodes.count)
    for edge in betweenNodes(graph.edges) where edge.one != edge.other {
      neighbours[edge.one][edge.other, default: 0] += edge.weight
      neighbours[edge.other][edge.one, default: 0] += edge.weight
    }
    let loads = nodes.map { $0.reduce(0) { $0 + graph.loads[$1] } }
    let best = partition(loads, neighbours, count: min(count, nodes.count), portals: betweenNodes(graph.portals))
    return Dictionary(zip(best, nodes), uniquingKeysWith: +).sorted { $0.key < $1.key }.map { part in
      part.value.sorted { (graph.prominence[$1], $0) < (graph.prominence[$0], $1) }.map { graph.maps[$0] }
    }
  }

  /// Bisects for the highest pressure towards equal loads at which few enough portals cross.
  private func partition(_ loads: [Int], _ neighbours: [[Int: Int]], count: Int, portals: [MapGraph.Edge])
    -> [Int]
  {
    let dendrogram = Dendrogram(loads: loads, neighbours: neighbours)
    let total = loads.reduce(0, +)
    let group = Double(loads.max() ?? 0)
    let limit = max(Self.leastGrowth * group, Self.averageGrowth * Double(total / count))
    // At this pressure, all portals weigh as much as the square of all load.
    let unit = Double(max(1, portals.count) * MapGraph.portalWeight) / Double(total * total)
    var (low, high) = (unit / 8, unit * 16 * Double(count))
    var best: (cost: (excess: Double, crossing: Double, largest: Double), parts: [Int])?
    for _ in 0..<Self.bisectionSteps {
      let pressure = (low * high).squareRoot()
      let trial = Partition(dendrogram, count: count, pressure: pressure)
      let crossing =
        Double(portals.count { trial.parts[$0.one] != trial.parts[$0.other] }) / Double(max(1, portals.count))
      let largest = Double(trial.loads.max() ?? 0)
      let cost = (max(0, largest - limit), max(crossing, Self.crossingGoal), largest)
      if best.map({ cost < $0.cost }) ?? true { best = (cost, trial.parts) }
      if largest > limit || crossing <= Self.crossingGoal { low = pressure } else { high = pressure }
    }
    return best?.parts ?? []
  }

  package func newcomers(
    _ maps: [MapName], joining shards: [ShardName: [MapName]]
  ) -> [(maps: [MapName], shard: ShardName?)] {
    guard !maps.isEmpty else { return [] }
    var shardOfMap: [Int: ShardName] = [:]
    for (shard, members) in shards {
      for map in members.compactMap({ graph.index[$0] }) { shardOfMap[map] = shard }
    }
    // One tie outweighs any number of portals.
    var links = [[(maps: [Int], weight: Int)]](repeating: [], count: graph.maps.count)
    let weighted = certain.map { ($0, 1 << 40) } + (computed + preferred).map { ($0, 1 << 20) }
    for link in weighted + graph.edges.map({ ([$0.one, $0.other], $0.weight) }) {
      for map in link.0 { links[map].append(link) }
    }
    let groups = tiedGroups(among: maps, shardCount: shards.count)
    // Strong links first, so that a new dungeon follows its entrance floor by floor, whatever its maps are called.
    for least in [1 << 40, MapGraph.portalWeight, 1] {
      var count = 0
      while shardOfMap.count > count {
        count = shardOfMap.count
        for group in groups where shardOfMap[group[0]] == nil {
          var pull: [ShardName: Int] = [:]
          for link in group.flatMap({ links[$0] }) {
            for shard in Set(link.maps.compactMap { shardOfMap[$0] }) { pull[shard, default: 0] += link.weight }
          }
          guard let best = pull.min(by: { ($1.value, $0.key) < ($0.value, $1.key) }), best.value >= least else {
            continue
          }
          for map in group { shardOfMap[map] = best.key }
        }
      }
    }
    return groups.map { group in (group.map { graph.maps[$0] }, shardOfMap[group[0]]) }
  }

  /// The groups that must not be divided. Certain ties hold whatever load they gather.
  private func tiedGroups(among maps: [MapName], shardCount: Int) -> [[Int]] {
    let wanted = Set(maps.compactMap { graph.index[$0] })
    precondition(wanted.count == maps.count, "the analysis covers every map of the world")
    var sets = DisjointSets(count: graph.maps.count)
    var loads = graph.loads
    let total = loads.reduce(0, +)
    let tiers: [(ties: [[Int]], growth: Int, size: Int)] = [
      (certain, total, total), (computed, total * Self.computedTiePercent / 100, total),
      (preferred, total, total / max(Self.preferenceParts, shardCount)),
    ]
    for (ties, growth, size) in tiers {
      for tie in ties {
        let roots = Set(tie.filter(wanted.contains).map { sets.root($0) })
        let sum = roots.reduce(0) { $0 + loads[$1] }
        guard let first = roots.min(), let largest = roots.map({ loads[$0] }).max() else { continue }
        guard sum - largest <= growth, sum <= size else { continue }
        for root in roots { sets.join(first, root) }
        loads[first] = sum
      }
    }
    return Dictionary(grouping: wanted.sorted()) { sets.root($0) }.values.sorted { $0[0] < $1[0] }
  }
}
