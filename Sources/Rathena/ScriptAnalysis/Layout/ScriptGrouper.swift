package import WorldData

/// Groups maps so that ties hold and few portals cross shards. Maps that need class 0 get shards of their own.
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
  /// To spare players crossings, maps that volunteers could run join those on class 0 until these have this percentage
  /// of all maps with monsters.
  private static let trustedMonsterPercent: Int = 25

  private let graph: MapGraph
  /// Each set of maps needs class 0, unless its group has all the targets.
  private let needs: [(maps: [Int], targets: [Int])]
  private let monsterMaps: Set<Int>
  private let certain: [[Int]]
  /// The maps of each computed tie, smallest first.
  private let computed: [[Int]]
  /// Smallest first. They are kept while the group stays small.
  private let preferred: [[Int]]

  /// - Parameter queries: the maps with SQL of their own.
  package init(_ ties: ScriptTies, trust: ScriptTrust? = nil, queries: Set<MapName> = []) {
    let graph = ties.graph
    func lists(_ sets: some Sequence<Set<MapName>>) -> [[Int]] {
      Set(sets).map { $0.compactMap { graph.index[$0] }.sorted() }.sorted {
        $0.count != $1.count ? $0.count < $1.count : $0.lexicographicallyPrecedes($1)
      }
    }
    self.graph = graph
    func indices(_ maps: Set<MapName>?) -> [Int] { (maps ?? []).compactMap { graph.index[$0] } }
    let causes: [ScriptTrust.Need] = trust?.needs ?? []
    needs = causes.map { (indices($0.maps), indices($0.targets)) } + [(indices(queries), [])]
    monsterMaps = Set(indices(trust?.monsterMaps))
    let reaching: [Set<MapName>] = causes.filter { !$0.targets.isEmpty }.compactMap { $0.maps?.union($0.targets) }
    certain = lists(ties.ties.filter { $0.isRequired || $0.kind != .computed }.map(\.maps)) + graph.templates
    computed = lists(ties.ties.filter { !$0.isRequired && $0.kind == .computed }.map(\.maps) + reaching)
    preferred = lists(ties.preferences)
  }

  package func groups(of maps: [MapName], count: Int) -> [[MapName]] {
    let nodes = tiedGroups(among: maps, shardCount: count)
    guard !nodes.isEmpty, count > 0 else { return [] }
    let isTrusted: [Bool] = count > 1 ? trustedNodes(among: nodes) : []
    let own: [[Int]] = zip(nodes, isTrusted).filter { $1 }.map(\.0)
    guard !own.isEmpty, own.count < nodes.count else { return groups(ofNodes: nodes, count: count) }
    let free: [[Int]] = zip(nodes, isTrusted).filter { !$1 }.map(\.0)
    let share = Double(own.map(load).reduce(0, +)) / Double(nodes.map(load).reduce(0, +))
    let wanted: Int = max(1, Int((share * Double(count)).rounded()), count - free.count)
    let ownCount: Int = min(wanted, count - 1, own.count)
    return groups(ofNodes: own, count: ownCount) + groups(ofNodes: free, count: count - ownCount)
  }

  private func load(of node: [Int]) -> Int { node.reduce(0) { $0 + graph.loads[$1] } }

  private static func nodeOfMap(_ nodes: [[Int]]) -> [Int: Int] {
    Dictionary(uniqueKeysWithValues: nodes.enumerated().flatMap { node, maps in maps.map { ($0, node) } })
  }

  private func edges(_ edges: [MapGraph.Edge], between nodes: [[Int]]) -> [MapGraph.Edge] {
    let nodeOfMap: [Int: Int] = Self.nodeOfMap(nodes)
    return edges.compactMap {
      guard let one = nodeOfMap[$0.one], let other = nodeOfMap[$0.other] else { return nil }
      return MapGraph.Edge(one: one, other: other, weight: $0.weight)
    }
  }

  private func dendrogram(of nodes: [[Int]]) -> Dendrogram {
    var neighbours = [[Int: Int]](repeating: [:], count: nodes.count)
    for edge in edges(graph.edges, between: nodes) where edge.one != edge.other {
      neighbours[edge.one][edge.other, default: 0] += edge.weight
      neighbours[edge.other][edge.one, default: 0] += edge.weight
    }
    return Dendrogram(loads: nodes.map(load), neighbours: neighbours)
  }

  /// Those that need class 0, and the clusters that save the most crossings for each map with monsters by joining them.
  private func trustedNodes(among nodes: [[Int]]) -> [Bool] {
    var isTrusted: [Bool] = nodes.map { _ in false }
    let nodeOfMap: [Int: Int] = Self.nodeOfMap(nodes)
    for (maps, targets) in needs {
      let places: Set<Int?> = Set(targets.map { nodeOfMap[$0] })
      for node in maps.compactMap({ nodeOfMap[$0] }) where places != [node] { isTrusted[node] = true }
    }
    guard isTrusted.contains(true) else { return isTrusted }
    let monsters: [Int] = nodes.map { $0.count(where: monsterMaps.contains) }
    var room: Int = monsters.reduce(0, +) * Self.trustedMonsterPercent / 100
    for node in nodes.indices where isTrusted[node] { room -= monsters[node] }
    let clusters: [Dendrogram.Cluster] = dendrogram(of: nodes).clusters
    while true {
      var best: (nodes: [Int], cost: Int, gain: Int)?
      for cluster in clusters where !cluster.nodes.contains(where: { isTrusted[$0] }) {
        let cost: Int = cluster.nodes.reduce(0) { $0 + monsters[$1] }
        let gain: Int = cluster.border.reduce(0) { $0 + (isTrusted[$1.node] ? $1.weight : -$1.weight) }
        guard gain > 1, cost <= max(0, room) else { continue }
        if cost == 0 {
          for node in cluster.nodes { isTrusted[node] = true }
        } else if best.map({ gain * $0.cost > $0.gain * cost }) ?? true {
          best = (cluster.nodes, cost, gain)
        }
      }
      guard let best else { return isTrusted }
      for node in best.nodes { isTrusted[node] = true }
      room -= best.cost
    }
  }

  private func groups(ofNodes nodes: [[Int]], count: Int) -> [[MapName]] {
    let best: [Int] = partition(nodes, count: min(count, nodes.count))
    return Dictionary(zip(best, nodes), uniquingKeysWith: +).sorted { $0.key < $1.key }.map { part in
      part.value.sorted { (graph.prominence[$1], $0) < (graph.prominence[$0], $1) }.map { graph.maps[$0] }
    }
  }

  /// Bisects for the highest pressure towards equal loads at which few enough portals cross.
  private func partition(_ nodes: [[Int]], count: Int) -> [Int] {
    let (dendrogram, loads, portals) = (dendrogram(of: nodes), nodes.map(load), edges(graph.portals, between: nodes))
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
