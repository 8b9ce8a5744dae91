/// Divides a weighted graph into parts. Deterministic.
///
/// Lowers the cost `weight of cut edges + pressure / 2 * sum of squared part loads`: clusters are placed heaviest first,
/// and then clusters of every size move while that gains something.
struct Partition {
  private static let refinementRounds: Int = 6

  /// The part of each node; -1 until the node is placed.
  private(set) var parts: [Int]
  /// The load of each part. No part is empty.
  private(set) var loads: [Int]
  private let pressure: Double

  init(_ dendrogram: Dendrogram, count: Int, pressure: Double) {
    precondition((1...dendrogram.nodeCount).contains(count))
    self.pressure = pressure
    parts = [Int](repeating: -1, count: dendrogram.nodeCount)
    loads = [Int](repeating: 0, count: count)
    for (rank, cluster) in dendrogram.cut(at: pressure, leaving: count).sorted(by: { $0.load > $1.load }).enumerated() {
      place(cluster, in: rank < count ? rank : bestPart(for: cluster, preferring: 0))
    }
    for _ in 0..<Self.refinementRounds {
      let before = parts
      for cluster in dendrogram.clusters.reversed() {
        let home = parts[cluster.nodes[0]]
        guard cluster.load < loads[home], cluster.nodes.allSatisfy({ parts[$0] == home }) else { continue }
        loads[home] -= cluster.load
        place(cluster, in: bestPart(for: cluster, preferring: home))
      }
      if parts == before { break }
    }
  }

  private mutating func place(_ cluster: Dendrogram.Cluster, in part: Int) {
    for node in cluster.nodes { parts[node] = part }
    loads[part] += cluster.load
  }

  private func bestPart(for cluster: Dendrogram.Cluster, preferring home: Int) -> Int {
    var links = [Int](repeating: 0, count: loads.count)
    for (node, weight) in cluster.border where parts[node] >= 0 { links[parts[node]] += weight }
    var (best, part) = (home, 0)
    while part < loads.count {
      if Double(links[part] - links[best]) > pressure * Double(cluster.load * (loads[part] - loads[best])) {
        best = part
      }
      part += 1
    }
    return best
  }
}
