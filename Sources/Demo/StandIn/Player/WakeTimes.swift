/// When each of a fixed number of players must act next. A tournament tree, so that no input costs a pass over a crowd.
struct WakeTimes {
  /// Node `n` holds the minimum of nodes `2n` and `2n + 1`. The second half holds the players' times.
  private var nodes: [UInt64]
  private let firstLeaf: Int

  init(count: Int) {
    var leaves = 1
    while leaves < count { leaves *= 2 }
    firstLeaf = leaves
    nodes = Array(repeating: .max, count: 2 * leaves)
  }

  var earliest: UInt64 { nodes[1] }

  mutating func set(_ time: UInt64, for index: Int) {
    var node = firstLeaf + index
    nodes[node] = time
    while node > 1 {
      node /= 2
      nodes[node] = min(nodes[2 * node], nodes[2 * node + 1])
    }
  }

  /// In ascending order.
  func indices(dueBy now: UInt64) -> [Int] {
    var (due, open): ([Int], [Int]) = ([], [1])
    while let node = open.popLast() {
      guard nodes[node] <= now else { continue }
      if node >= firstLeaf { due.append(node - firstLeaf) } else { open += [2 * node + 1, 2 * node] }
    }
    return due
  }
}
