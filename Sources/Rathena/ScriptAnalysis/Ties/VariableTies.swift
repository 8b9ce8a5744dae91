import WorldData

/// Finds the maps whose scripts update the same variable. The extension copies each write to all shards, so only
/// updates that depend on the old value gain from one shard.
struct VariableTies {
  private struct Name: Hashable {
    let text: String
    let body: Int?
  }

  private var users: [Name: [(reference: References.Reference, isWrite: Bool)]] = [:]

  mutating func add(_ reference: References.Reference, name: String, body: Int?, isWrite: Bool) {
    users[Name(text: name, body: body), default: []].append((reference, isWrite))
  }

  /// The maps of each such variable.
  func groups(_ sites: ScriptSites) -> [Set<MapName>] {
    var index = NameIndex(users.keys.filter { $0.body == nil }.map(\.text))
    var groups: [Set<MapName>] = []
    for (name, own) in users where own.contains(where: { $0.isWrite && $0.reference.trigger != .startup }) {
      let aliases = NamePattern.isExact(name.text) || name.body != nil ? [] : index.names(like: name.text) ?? []
      let all = (own + aliases.flatMap { users[Name(text: $0, body: nil)] ?? [] }).filter {
        $0.reference.trigger != .startup
      }
      let (writers, readers) = (all.filter(\.isWrite), all.filter { !$0.isWrite })
      let npcs = Set(writers.map(\.reference.npc))
      guard readers.contains(where: { npcs.contains($0.reference.npc) }) else { continue }
      let maps = sites.hosting(npcs.reduce(into: []) { $0.formUnion(sites.maps(of: $1)) })
      if maps.count > 1 { groups.append(maps) }
    }
    return groups
  }
}
