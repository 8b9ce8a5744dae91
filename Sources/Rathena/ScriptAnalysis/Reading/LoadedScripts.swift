import Hashing
package import WorldData

/// An NPC, shop or portal as a script file defines it.
struct NPC {
  /// The displayed name with its hidden `#` part.
  let name: String
  let uniqueName: String
  /// `nil` for a floating NPC, which every map-server loads.
  let map: MapName?
  let place: Place
  /// An index into `LoadedScripts.bodies`.
  var body: Int?
  /// The index of the NPC of which this one is a duplicate.
  var original: Int?
  /// The map to which a portal leads.
  var destination: MapName?
  /// A shop with a stock, which it shares with its duplicates.
  var isMarket: Bool = false
}

/// Everything that a single map-server would load from the scripts of a tree.
package struct LoadedScripts {
  /// The flags that `mapflag` lines leave set on each map, in lower case.
  package private(set) var mapFlags: [MapName: Set<String>] = [:]
  package private(set) var notes: [ScriptNote] = []
  /// The listed scripts.
  package let paths: [String]
  package private(set) var fileCount: Int = 0
  private(set) var npcs: [NPC] = []
  private(set) var npcByName: [String: Int] = [:]
  private(set) var bodies: [ScriptBody] = []
  /// The body of each global function, by its name in lower case.
  private(set) var functions: [String: Int] = [:]
  /// A hash of the keys of `functions`, for the keys of an `AnalysisCache`.
  private(set) var functionsKey: [UInt8] = []
  /// For each loaded file, the hash of everything that its definitions depend on.
  private(set) var fileKeys: [String: Digest] = [:]
  private(set) var monsters: [MapName: Int] = [:]
  /// The events of permanent monster spawns.
  private(set) var spawnEvents: [(map: MapName, event: String, place: Place)] = []
  private let maps: Set<MapName>?

  /// - Parameters:
  ///   - lists: the script lists that the program names; `nil` for the stock one.
  ///   - maps: the loaded maps; definitions on other maps are skipped. `nil` accepts every map.
  package init(
    isRenewal: Bool, lists: [String]? = nil, maps: Set<MapName>? = nil, cache: AnalysisCache = AnalysisCache(),
    read: TreeReader
  ) throws(ScriptFailure) {
    self.maps = maps
    let list = try ScriptList(lists: lists ?? ["npc/\(isRenewal ? "re" : "pre-re")/scripts_main.conf"], read: read)
    paths = list.files.map(\.path)
    notes = list.notes
    var (source, names) = (ScriptSource(), Set<String>())
    for (path, listed) in list.files {
      let found = try source.analysis("script", of: path, context: functionsKey, cache: cache, read: read) {
        (bytes: [UInt8]) -> ScriptFile in
        ScriptFile.parse(bytes, path: path, functions: &names)
      }
      guard let found else {
        note("\(path) is missing", at: listed)
        continue
      }
      if found.value.hasByteOrderMark {
        note("rAthena does not load a script with a byte order mark", at: Place(file: path, line: 1))
      } else {
        fileCount += 1
        fileKeys[path] = found.key
        load(found.value, path, functions: &names)
      }
    }
  }

  /// Whether there is any NPC or portal by which maps could be grouped.
  package var hasNPCs: Bool { npcs.contains { $0.map != nil } }

  /// Adds code that belongs to no NPC or function, and returns its index in `bodies`.
  mutating func add(_ body: ScriptBody) -> Int {
    bodies.append(body)
    return bodies.count - 1
  }

  private mutating func note(_ text: String, at place: Place) { notes.append(ScriptNote(place: place, text: text)) }

  private mutating func load(_ file: ScriptFile, _ path: String, functions names: inout Set<String>) {
    for definition in file.definitions {
      var body: Int?
      if let parsed = definition.body {
        body = bodies.count
        bodies.append(parsed)
      }
      if !definition.isFunction {
        define(definition.fields, body: body, at: Place(file: path, line: definition.line))
      } else if let body {
        let name = definition.fields[2].lowercased()
        names.insert(name)
        guard functions.updateValue(body, forKey: name) == nil else { continue }
        functionsKey = AnalysisCache.key("functions", [functionsKey, [UInt8](name.utf8)]).withBytes { [UInt8]($0) }
      }
    }
    if let stop = file.stop {
      note("rAthena stops reading the file here: \(stop.reason)", at: Place(file: path, line: stop.line))
    }
  }

  private mutating func define(_ fields: [String], body: Int?, at place: Place) {
    let map = fields[0] == "-" ? nil : loadedMap(fields[0].before(","))
    guard map != nil || fields[0] == "-" else { return }
    let kind = fields[1].before("(").lowercased()
    func detail(_ index: Int) -> String {
      let parts = fields.count > 3 ? fields[3].split(separator: ",", omittingEmptySubsequences: false) : []
      return index < parts.count ? String(parts[index]).trimmed : ""
    }
    let names = fields[2].cut(at: "::") ?? (fields[2], fields[2])
    var npc = NPC(name: names.0, uniqueName: names.1, map: map, place: place, body: body)
    switch (kind, map) {
    case ("mapflag", let map?):
      let flag = fields[2].trimmed.lowercased()
      if detail(0).lowercased() == "off" {
        mapFlags[map]?.remove(flag)
      } else {
        mapFlags[map, default: []].insert(flag)
      }
      return
    case ("monster", let map?), ("boss_monster", let map?):
      monsters[map, default: 0] += Int(UInt16(detail(1).prefix(while: \.isNumber)) ?? 1)
      if fields.last?.cut(at: "::") != nil { spawnEvents.append((map, detail(4).filter { $0 != "\"" }, place)) }
      return
    case ("warp", _), ("warp2", _): npc.destination = loadedMap(detail(2))
    case ("duplicate", _):
      let name = String(fields[1].dropFirst("duplicate(".count).dropLast())
      guard let original = npcByName[name] else { return note("the duplicated NPC \(name) is not loaded", at: place) }
      (npc.original, npc.body, npc.destination) = (original, npcs[original].body, npcs[original].destination)
      npc.isMarket = npcs[original].isMarket
    case ("marketshop", _): npc.isMarket = true
    case _ where body != nil || kind.hasSuffix("shop"): break
    default: return note("unknown kind of definition: \(fields[1])", at: place)
    }
    // rAthena renames the later of two NPCs with one name.
    if npcByName[npc.uniqueName] == nil { npcByName[npc.uniqueName] = npcs.count }
    npcs.append(npc)
  }

  func loadedMap(_ text: String) -> MapName? {
    MapName(text.hasSuffix(".gat") ? String(text.dropLast(4)).utf8 : text.utf8).flatMap {
      maps?.contains($0) ?? true ? $0 : nil
    }
  }
}
