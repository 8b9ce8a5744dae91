import ScriptPermits
import Wire
import WorldData

/// Finds the maps and NPCs that a name can mean, and the shards that load them.
struct ShardAtlas {
  private let scripts: LoadedScripts
  private var scopes: [String: PermitScope] = [:]
  private var mapIndex: NameIndex
  private var npcIndex: NPCIndex

  init(_ scripts: LoadedScripts, shards: [ShardName: [MapName]], instanceMaps: Set<MapName>) {
    self.scripts = scripts
    for (name, maps) in shards {
      let own = PermitScope.shards([ShardID(named: name)])
      for map in maps { scopes[map.text] = map.isTemplate || instanceMaps.contains(map) ? .all : own }
    }
    (mapIndex, npcIndex) = (NameIndex(scopes.keys), NPCIndex(scripts) { Array($0.flow.spans.keys) })
  }

  /// Writes the shard of each map, for the key of an `AnalysisCache`.
  func describe(to writer: inout CacheWriter) {
    writer.addNumber(scopes.count)
    for map in scopes.keys.sorted() {
      var ids: [Int] = []
      if case .shards(let shards)? = scopes[map] { ids = shards.map { Int(truncatingIfNeeded: $0.rawValue) } }
      ids.sort()
      writer.add(map)
      writer.add(ids)
    }
  }

  func home(ofMap name: String) -> PermitScope? { scopes[name] ?? scopes[name.before(".gat")] }

  /// The shards of all maps that a pattern can mean.
  mutating func homes(ofMapsLike pattern: String) -> PermitScope {
    maps(like: pattern)?.compactMap(home(ofMap:)).reduce(.shards([])) { $0.union($1) } ?? .all
  }

  func home(of npc: Int) -> PermitScope { scripts.npcs[npc].map.flatMap { scopes[$0.text] } ?? .all }

  /// Nil if the pattern could be nearly any name.
  mutating func maps(like pattern: String) -> [String]? {
    if pattern == NamePattern.local || pattern == "this" || pattern.isEmpty { return [] }
    return NamePattern.isExact(pattern) ? [pattern] : mapIndex.names(like: pattern)
  }

  /// Nil if the pattern could be nearly any name.
  mutating func npcs(like pattern: String) -> [Int]? {
    if pattern == NamePattern.local || pattern == NamePattern.number { return [] }
    return npcIndex.npcs(like: pattern)
  }

  mutating func npcs(withLabel label: String) -> [Int] { npcIndex.npcs(withLabel: label) }
}

extension TextPattern {
  init(name: String) { self.init(name.utf8.map { $0 == NamePattern.local.utf8.first ? TextPattern.anyMark : $0 }) }
}
