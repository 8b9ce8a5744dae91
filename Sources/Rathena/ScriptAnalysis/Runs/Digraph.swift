/// A directed graph whose nodes are numbered from 0.
struct Digraph {
  private(set) var successors: [[Int]] = []
  private var predecessors: [[Int]] = []

  var count: Int { successors.count }

  mutating func addNode() -> Int {
    successors.append([])
    predecessors.append([])
    return count - 1
  }

  mutating func link(_ source: Int, to target: Int) {
    successors[source].append(target)
    predecessors[target].append(source)
  }

  /// The nodes, and all to which they lead.
  func reached(from nodes: [Int]) -> Set<Int> {
    var found: Set<Int> = []
    Self.walk(successors, from: nodes) { found.insert($0).inserted }
    return found
  }

  /// The nodes, and all that lead to them.
  func reaching(_ nodes: [Int]) -> Set<Int> {
    var found: Set<Int> = []
    Self.walk(predecessors, from: nodes) { found.insert($0).inserted }
    return found
  }

  /// Goes back from each node for which `enter` is true.
  func walkBack(from nodes: [Int], enter: (Int) -> Bool) { Self.walk(predecessors, from: nodes, enter: enter) }

  /// Keeps `found` equal to `reaching` the goals while the graph grows. No older node may lead to one from `first` on.
  func extend(_ found: inout Set<Int>, from first: Int, isGoal: (Int) -> Bool) {
    let nodes: [Int] = (first..<count).filter { isGoal($0) || successors[$0].contains(where: found.contains) }
    Self.walk(predecessors, from: nodes) { found.insert($0).inserted }
  }

  /// Goes on from each node for which `enter` is true.
  static func walk(_ edges: [[Int]], from nodes: [Int], enter: (Int) -> Bool) {
    var pending: [Int] = nodes
    while let node = pending.popLast() {
      if enter(node) { pending += edges[node] }
    }
  }
}
