/// Nested clusters of a weighted graph by average linkage, found with a nearest-neighbour chain.
struct Dendrogram {
  struct Cluster {
    let nodes: [Int]
    let load: Int
    /// The weight between its two halves over the product of their loads. Infinite for a single node.
    let density: Double
    /// The edges that leave the cluster.
    let border: [(node: Int, weight: Int)]
  }

  let nodeCount: Int
  /// The single nodes, then their unions, densest first. A cluster follows its halves.
  let clusters: [Cluster]

  init(loads: [Int], neighbours: [[Int: Int]]) {
    precondition(loads.allSatisfy { $0 > 0 })
    nodeCount = loads.count
    var current = loads.indices.map { node in
      Cluster(nodes: [node], load: loads[node], density: .infinity, border: neighbours[node].map { ($0, $1) })
    }
    var (all, links) = (current, neighbours)
    var chain: [Int] = []
    while let top = chain.last ?? links.firstIndex(where: { !$0.isEmpty }) {
      if chain.isEmpty { chain = [top] }
      let nearest = links[top].max {
        ($0.value * current[$1.key].load, $1.key) < ($1.value * current[$0.key].load, $0.key)
      }
      guard let (other, weight) = nearest else { preconditionFailure("every cluster of the chain has a neighbour") }
      guard let position = chain.firstIndex(of: other) else {
        chain.append(other)
        continue
      }
      chain.removeSubrange(position...)
      let (one, two) = (current[top], current[other])
      let inside = Set(one.nodes + two.nodes)
      current[top] = Cluster(
        nodes: one.nodes + two.nodes, load: one.load + two.load,
        density: min(one.density, two.density, Double(weight) / Double(one.load * two.load)),
        border: (one.border + two.border).filter { !inside.contains($0.node) })
      all.append(current[top])
      for (third, weight) in links[other] {
        links[third][other] = nil
        guard third != top else { continue }
        links[third][top, default: 0] += weight
        links[top][third, default: 0] += weight
      }
      links[other] = [:]
    }
    clusters = all.sorted { $0.density > $1.density }
  }

  /// The largest clusters that are denser than `density`, but at least `count` of them.
  func cut(at density: Double, leaving count: Int) -> [Cluster] {
    var covered: Set<Int> = []
    var result: [Cluster] = []
    for cluster in clusters.prefix(2 * nodeCount - count).reversed()
    where cluster.density > density && !covered.contains(cluster.nodes[0]) {
      covered.formUnion(cluster.nodes)
      result.append(cluster)
    }
    return result
  }
}
