import WorldData

/// Finds the maps whose scripts update the same variable. The extension copies each write to all shards, so only
/// updates that depend on the old value gain from one shard.
struct VariableTies {
  private struct Name: Hashable {
    let text: String
    let body: Int?
  }

  /// The nodes that access a variable after the start-up.
  private struct Users: Hashable {
    var readers: Set<Int> = []
    var writers: Set<Int> = []
  }

  private let runners: Runners
  private var users: [Name: Users] = [:]

  init(_ references: References) {
    runners = references.runners
    for reference in references.all where reference.trigger != .startup {
      guard case .variable(let text, let body, let isWrite) = reference.target else { continue }
      let name = Name(text: text, body: body)
      if isWrite {
        users[name, default: Users()].writers.insert(reference.node)
      } else {
        users[name, default: Users()].readers.insert(reference.node)
      }
    }
  }

  /// The maps of each such variable.
  func groups(_ sites: ScriptSites) -> [Set<MapName>] {
    let candidates: Set<Users> = candidates
    let nodes: [Int] = candidates.flatMap { $0.readers.union($0.writers) }
    let samples = Dictionary(grouping: runners.samples(of: nodes) { npc, _ in sites.traits(of: npc) }) { $0.node }
    func sampled(_ nodes: Set<Int>) -> Set<Int?> { Set(nodes.flatMap { samples[$0] ?? [] }.map { $0.npc }) }
    func all(_ nodes: Set<Int>) -> Set<Int?> { Set(runners.npcs(running: Array(nodes)).filter(sites.runs)) }
    return candidates.compactMap { own in
      let writers: Set<Int?> = sampled(own.writers)
      let maps = sites.hosting(writers.reduce(into: []) { $0.formUnion(sites.maps(of: $1)) })
      guard maps.count > 1 else { return nil }
      // The samples mostly show an NPC that does both.
      return writers.isDisjoint(with: sampled(own.readers)) && all(own.writers).isDisjoint(with: all(own.readers))
        ? nil : maps
    }
  }

  /// The users of each variable that is both read and written. A computed name includes the names that it can be.
  private var candidates: Set<Users> {
    var index = NameIndex(users.keys.filter { $0.body == nil }.map(\.text))
    var found: Set<Users> = []
    for (name, var own) in users where !own.writers.isEmpty {
      let aliases = NamePattern.isExact(name.text) || name.body != nil ? [] : index.names(like: name.text) ?? []
      for other in aliases.compactMap({ users[Name(text: $0, body: nil)] }) {
        own.readers.formUnion(other.readers)
        own.writers.formUnion(other.writers)
      }
      if !own.readers.isEmpty { found.insert(own) }
    }
    return found
  }
}
