import WorldData

/// Finds the maps and NPCs that a name or a `NamePattern` stands for. `nil` means that it could be nearly any.
struct ScriptNames {
  private let scripts: LoadedScripts
  private var mapIndex: NameIndex
  private var npcIndex: NPCIndex
  private var homes: [String: Set<MapName>] = [:]

  init(_ scripts: LoadedScripts, maps: [MapName]) {
    self.scripts = scripts
    (mapIndex, npcIndex) = (NameIndex(maps.map(\.text)), NPCIndex(scripts, labels: \.eventLabels))
  }

  mutating func maps(like name: String) -> Set<MapName>? {
    (NamePattern.isExact(name) ? [name] : mapIndex.names(like: name)).map { Set($0.compactMap(scripts.loadedMap)) }
  }

  mutating func maps(ofNPCsLike name: String) -> Set<MapName>? {
    if homes[name] == nil { homes[name] = npcs(like: name).map { Set($0.compactMap { scripts.npcs[$0].map }) } }
    return homes[name]
  }

  mutating func npcs(like name: String) -> [Int]? { npcIndex.npcs(like: name) }

  mutating func npcs(withLabel label: String) -> [Int] { npcIndex.npcs(withLabel: label) }
}

/// Finds NPCs by name or label.
struct NPCIndex {
  private let scripts: LoadedScripts
  private var names: NameIndex
  /// Duplicates share a body, so their labels are listed once.
  private var bodiesByLabel: [String: [Int]] = [:]
  private var npcsByBody: [Int: [Int]] = [:]
  private var byName: [String: [Int]] = [:]
  private var byLabel: [String: [Int]] = [:]

  init(_ scripts: LoadedScripts, labels: (ScriptBody) -> [String]) {
    (self.scripts, names) = (scripts, NameIndex(scripts.npcByName.keys))
    for (index, npc) in scripts.npcs.enumerated() {
      if let body = npc.body { npcsByBody[body, default: []].append(index) }
    }
    for body in npcsByBody.keys {
      for label in labels(scripts.bodies[body]) { bodiesByLabel[label, default: []].append(body) }
    }
  }

  /// `nil` if the pattern could be nearly any name.
  mutating func npcs(like name: String) -> [Int]? {
    if NamePattern.isExact(name) { return scripts.npcByName[name].map { [$0] } ?? [] }
    if byName[name] == nil { byName[name] = names.names(like: name)?.compactMap { scripts.npcByName[$0] } }
    return byName[name]
  }

  /// Ascending.
  mutating func npcs(withLabel label: String) -> [Int] {
    let found: [Int] = byLabel[label] ?? (bodiesByLabel[label] ?? []).flatMap { npcsByBody[$0] ?? [] }.sorted()
    byLabel[label] = found
    return found
  }
}
