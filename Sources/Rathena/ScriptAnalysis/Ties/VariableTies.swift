import WorldData

/// Finds the maps whose scripts update the same variable. The extension copies each write to all shards, so only
/// updates that depend on the old value gain from one shard.
struct VariableTies {
  private struct Name: Hashable {
    let text: String
    let body: Int?
  }

  /// The nodes that access a variable after the start-up, and samples of their NPCs.
  private struct Users {
    var nodes: Set<Int> = []
    var npcs: Set<Int?> = []
  }

  private var readers: [Name: Users] = [:]
  private var writers: [Name: Users] = [:]

  mutating func add(_ reference: References.Reference, name: String, body: Int?, isWrite: Bool) {
    guard reference.trigger != .startup else { return }
    func note(_ users: inout Users) {
      users.nodes.insert(reference.node)
      users.npcs.insert(reference.npc)
    }
    let name = Name(text: name, body: body)
    if isWrite { note(&writers[name, default: Users()]) } else { note(&readers[name, default: Users()]) }
  }

  /// The maps of each such variable.
  func groups(_ sites: ScriptSites, _ runners: Runners) -> [Set<MapName>] {
    var index = NameIndex(Set(readers.keys).union(writers.keys).filter { $0.body == nil }.map(\.text))
    var groups: [Set<MapName>] = []
    var known: [[Set<Int>]: Bool] = [:]
    for name in writers.keys {
      let aliases = NamePattern.isExact(name.text) || name.body != nil ? [] : index.names(like: name.text) ?? []
      func users(_ table: [Name: Users]) -> Users {
        ([name] + aliases.map { Name(text: $0, body: nil) }).compactMap { table[$0] }.reduce(into: Users()) {
          $0.nodes.formUnion($1.nodes)
          $0.npcs.formUnion($1.npcs)
        }
      }
      func npcs(_ users: Users) -> Set<Int?> { Set(runners.npcs(running: Array(users.nodes)).filter(sites.runs)) }
      let (writing, reading) = (users(writers), users(readers))
      let maps = sites.hosting(writing.npcs.reduce(into: []) { $0.formUnion(sites.maps(of: $1)) })
      guard maps.count > 1, !reading.nodes.isEmpty else { continue }
      // The samples mostly show an NPC that does both.
      let key: [Set<Int>] = [writing.nodes, reading.nodes]
      let isUpdated: Bool =
        known[key] ?? (!writing.npcs.isDisjoint(with: reading.npcs) || !npcs(writing).isDisjoint(with: npcs(reading)))
      known[key] = isUpdated
      if isUpdated { groups.append(maps) }
    }
    return groups
  }
}
