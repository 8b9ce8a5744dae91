import WorldData

/// What start-up events ask about maps and NPCs. They cannot wait, so only their own shard answers.
struct StartUpQuestions {
  struct Question {
    /// The NPC whose map-server asks.
    let npc: Int
    let effect: ScriptEffects.Effect
    let subject: String
    /// The maps whose shards know better.
    let maps: Set<MapName>
  }

  /// The label of an NPC that runs in the start-up of `host`'s map-server.
  private struct Start: Hashable {
    let npc: Int
    let label: String
    let host: Int
  }

  private static let labels: Set<String> = [
    "oninit", "oninterifinit", "oninterifinitonce", "onagitinit", "onagitinit2", "onagitinit3",
  ]

  private static let summons: Set<String> = ["monster", "areamonster", "guardian", "bg_monster"]

  private let scripts: LoadedScripts
  private let everyMap: Set<MapName>
  private var names: ScriptNames
  /// By the NPC whose map-server runs them.
  private var effects: [Int: [ScriptEffects.Effect]] = [:]

  init(_ scripts: LoadedScripts, names: ScriptNames, shared: [String: [Expression]], maps: Set<MapName>) {
    (self.scripts, self.names, everyMap) = (scripts, names, maps)
    var pending: [Start] = scripts.npcs.enumerated().flatMap { index, npc -> [Start] in
      let labels: [String] = npc.body.map { scripts.bodies[$0].eventLabels } ?? []
      return labels.filter(Self.labels.contains).map { Start(npc: index, label: $0, host: index) }
    }
    var seen = Set(pending)
    while let start = pending.popLast() {
      guard let body = scripts.npcs[start.npc].body else { continue }
      let found = ScriptEffects(
        body: body, npc: scripts.npcs[start.npc], in: scripts, shared: shared, from: start.label)
      effects[start.host, default: []] += found.effects
      for effect in found.effects where effect.command == "donpcevent" {
        pending += effect.values.flatMap { events($0, calledBy: start.host) }.filter { seen.insert($0).inserted }
      }
    }
  }

  /// Those whose answer can differ from that of a single map-server.
  mutating func questions() -> [Question] {
    let (walls, cells) = (callers(of: ["setwall"]), callers(of: ["setcell", "setwall"]))
    let summoners = callers(of: Self.summons)
    let strangers = callers(of: ["guardian", "clone", "unitwarp"])
    let events = monsterEvents
    var found: [Question] = []
    for (npc, own) in effects {
      // The asking shard knows the monsters of the NPCs that it runs itself.
      func hasOthersMonsters(_ map: MapName) -> Bool {
        summoners[map]?.contains { $0 != npc && scripts.npcs[$0].map != nil } == true
      }
      for effect in own {
        for value in effect.values {
          let maps: Set<MapName>
          switch effect.need {
          case .answer: maps = self.maps(named: value, by: effect)
          case .original where effect.command == "duplicate": maps = self.maps(named: value, by: effect)
          case .cells: maps = self.maps(named: value, by: effect).filter { cells[$0] != nil }
          case .monsters:
            maps = self.maps(named: value, by: effect).filter {
              scripts.monsters[$0] != nil || hasOthersMonsters($0)
            }
          case .monstersWithEvent:
            maps = Set(events.filter { $0.npc != npc && NamePattern.mayEqual($0.name, value) }.map(\.map))
          case .unit: maps = Set(strangers.filter { $0.value.contains(npc) }.keys)
          case .wall: maps = Set(walls.keys)
          case .never, .operand, .everyMap, .everyMapInOlderTrees, .original, .createdName: maps = []
          }
          guard !maps.isEmpty else { continue }
          found.append(Question(npc: npc, effect: effect, subject: effect.subject(value) + " at start-up", maps: maps))
        }
      }
    }
    return found
  }

  /// The events of the monsters that exist at a start, each with a map whose shard knows these monsters.
  private var monsterEvents: [(name: String, npc: Int?, map: MapName)] {
    var events: [(name: String, npc: Int?, map: MapName)] = scripts.spawnEvents.map { ($0.event, nil, $0.map) }
    for (npc, own) in effects {
      guard let map = scripts.npcs[npc].map else { continue }
      for effect in own where effect.role == .npc && Self.summons.contains(effect.command) {
        events += effect.values.filter { $0.utf8.first ?? 0 > 3 }.map { ($0, npc, map) }
      }
    }
    return events
  }

  /// The NPCs whose start-up events give one of these commands for each map.
  private mutating func callers(of commands: Set<String>) -> [MapName: Set<Int>] {
    var callers: [MapName: Set<Int>] = [:]
    for (npc, own) in effects {
      for effect in own where effect.role == .map && commands.contains(effect.command) {
        for value in effect.values {
          let isOwn = value == "this" || value == NamePattern.local
          let maps = isOwn ? scripts.npcs[npc].map.map { [$0] } ?? [] : maps(named: value, by: effect)
          for map in maps { callers[map, default: []].insert(npc) }
        }
      }
    }
    return callers
  }

  /// A name that is known only at run time can be on any map.
  private mutating func maps(named value: String, by effect: ScriptEffects.Effect) -> Set<MapName> {
    if value.isEmpty || value == NamePattern.local || value == NamePattern.number { return [] }
    guard effect.role == .npc else { return names.maps(like: value) ?? everyMap }
    return names.npcs(like: value).map { Set($0.compactMap { scripts.npcs[$0].map }) } ?? everyMap
  }

  private mutating func events(_ event: String, calledBy host: Int) -> [Start] {
    guard let (name, label) = event.cut(at: "::") else { return [] }
    let pattern = Array(label.lowercased().utf8)
    let npcs: [Int] =
      name.isEmpty
      ? names.npcs(withLabel: label.lowercased()) : name == NamePattern.local ? [host] : names.npcs(like: name) ?? []
    return npcs.flatMap { npc -> [Start] in
      let labels: [String] = scripts.npcs[npc].body.map { scripts.bodies[$0].eventLabels } ?? []
      return labels.filter { NamePattern.matches(pattern, Array($0.utf8)) }.map {
        Start(npc: npc, label: $0, host: scripts.npcs[npc].map == nil ? host : npc)
      }
    }
  }
}
