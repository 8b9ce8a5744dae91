import WorldData

/// Finds the maps and NPCs that a name or a `NamePattern` stands for. `nil` means that it could be nearly any.
struct ScriptNames {
  private let scripts: LoadedScripts
  private var mapIndex: NameIndex
  private var npcIndex: NameIndex
  private var npcsByLabel: [String: [Int]] = [:]

  init(_ scripts: LoadedScripts, maps: [MapName]) {
    self.scripts = scripts
    mapIndex = NameIndex(maps.map(\.text))
    npcIndex = NameIndex(scripts.npcByName.keys)
    for (index, npc) in scripts.npcs.enumerated() {
      for label in npc.body.map({ scripts.bodies[$0].eventLabels }) ?? [] {
        npcsByLabel[label, default: []].append(index)
      }
    }
  }

  mutating func maps(like name: String) -> Set<MapName>? {
    (NamePattern.isExact(name) ? [name] : mapIndex.names(like: name)).map { Set($0.compactMap(scripts.loadedMap)) }
  }

  mutating func npcs(like name: String) -> [Int]? {
    (NamePattern.isExact(name) ? [name] : npcIndex.names(like: name))?.compactMap { scripts.npcByName[$0] }
  }

  func npcs(withLabel label: String) -> [Int] { npcsByLabel[label] ?? [] }
}
