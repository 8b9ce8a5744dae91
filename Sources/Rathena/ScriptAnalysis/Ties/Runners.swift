/// Tells which NPCs run the nodes of a `RunGraph`, without listing them for each node.
struct Runners {
  typealias Sample = (node: Int, npc: Int?, start: Int)

  var edges: Digraph
  /// By the node at which its runs start. `nil` for code that no NPC runs.
  var npcs: [Int: Int?]

  /// The NPCs that run any of the nodes.
  func npcs(running nodes: [Int]) -> [Int?] { edges.reaching(nodes).compactMap { npcs[$0] } }

  /// Each of the nodes with two NPCs of every kind that runs it, or with the only one.
  /// Of two, one differs from any given NPC.
  ///
  /// - Parameter kind: of an NPC and its starting node; `nil` leaves it out.
  func samples<Kind: Hashable>(of nodes: [Int], by kind: (Int?, Int) -> Kind?) -> [Sample] {
    let (wanted, ways): (Set<Int>, Set<Int>) = (Set(nodes), edges.reaching(nodes))
    var kinds: [Kind: [(start: Int, npc: Int?)]] = [:]
    for start in ways.filter({ npcs[$0] != nil }).sorted() {
      if let npc = npcs[start], let own = kind(npc, start) { kinds[own, default: []].append((start, npc)) }
    }
    var samples: [Sample] = []
    for members in kinds.values {
      var (firsts, full): ([Int: Int], Set<Int>) = ([:], [])
      for (start, npc) in members {
        Digraph.walk(edges.successors, from: [start]) { node in
          guard ways.contains(node), !full.contains(node), firsts[node] != start else { return false }
          if firsts.updateValue(start, forKey: node) != nil { full.insert(node) }
          if wanted.contains(node) { samples.append((node, npc, start)) }
          return true
        }
      }
    }
    return samples
  }
}
