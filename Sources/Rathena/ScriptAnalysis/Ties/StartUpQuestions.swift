import WorldData

/// What start-up events ask about maps and NPCs. They cannot wait, so only their own shard answers.
struct StartUpQuestions {
  struct Question {
    /// The NPC whose map-server asks. It stands for others on its map.
    let npc: Int
    let lines: Lines
    let subject: String
    /// The maps whose shards know better.
    let maps: Set<MapName>
  }

  private typealias Effect = ScriptEffects.Effect

  private struct Asker: Hashable {
    let home: MapName?
    let strangers: Set<MapName>
  }

  private static let summons: Set<String> = ["monster", "areamonster", "guardian", "bg_monster"]

  private let scripts: LoadedScripts
  private let everyMap: Set<MapName>
  private var names: ScriptNames
  private let runners: Runners
  private let effects: [(node: Int, effect: Effect, lines: Lines)]

  init(_ view: ScriptEffects, names: ScriptNames, maps: Set<MapName>) {
    (scripts, self.names, everyMap) = (view.scripts, names, maps)
    (runners, effects) = StartUpRuns(view, names: names).result
  }

  /// Those whose answer can differ from that of a single map-server.
  mutating func questions() -> [Question] {
    let (walls, cells) = (Set(callers(of: ["setwall"]).keys), callers(of: ["setcell", "setwall"]))
    let summoners: [MapName: [Int]] = callers(of: Self.summons).mapValues { $0.filter { home(of: $0) != nil } }
    var strangers: [Int: Set<MapName>] = [:]
    for (map, npcs) in callers(of: ["guardian", "clone", "unitwarp"]) {
      for npc in npcs { strangers[npc, default: []].insert(map) }
    }
    let events: [String: [MapName: Set<Int?>]] = monsterEvents
    let asking = Dictionary(grouping: effects.filter { $0.effect.need.concernsStartUp }) { $0.node }
    let samples = runners.samples(of: Array(asking.keys)) { npc, _ in
      npc.map { Asker(home: home(of: $0), strangers: strangers[$0] ?? []) }
    }
    var found: [Question] = []
    for case (let node, let npc?, _) in samples {
      // The asking shard knows the monsters of the NPCs that it runs itself.
      func hasOthersMonsters(_ map: MapName) -> Bool { summoners[map]?.contains { $0 != npc } == true }
      for (_, effect, lines) in asking[node] ?? [] {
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
          case .monstersWithEvent: maps = Set((events[value] ?? [:]).filter { $0.value != [npc] }.keys)
          case .unit: maps = strangers[npc] ?? []
          case .wall: maps = walls
          case .never, .operand, .everyMap, .everyMapInOlderTrees, .original, .createdName: maps = []
          }
          guard !maps.isEmpty else { continue }
          found.append(Question(npc: npc, lines: lines, subject: effect.subject(value) + " at start-up", maps: maps))
        }
      }
    }
    return found
  }

  private func home(of npc: Int) -> MapName? { scripts.npcs[npc].map }

  /// For each event that is asked about, the maps whose shards know monsters with it at a start, and their summoners.
  private var monsterEvents: [String: [MapName: Set<Int?>]] {
    var events: [String: [(map: MapName, npc: Int?)]] = [:]
    for (map, event, _) in scripts.spawnEvents { events[event, default: []].append((map, nil)) }
    let summons = effects.filter { $0.effect.role == .npc && Self.summons.contains($0.effect.command) }
    let byNode = Dictionary(grouping: summons) { $0.node }
    for (node, npc, _) in runners.samples(of: Array(byNode.keys), by: { npc, _ in npc.flatMap(home) }) {
      guard let map = npc.flatMap(home) else { continue }
      for event in (byNode[node] ?? []).flatMap({ $0.effect.values }) where event.utf8.first ?? 0 > 3 {
        events[event, default: []].append((map, npc))
      }
    }
    let asked = Set(effects.filter { $0.effect.need == .monstersWithEvent }.flatMap { $0.effect.values })
    return NameIndex.partners(of: asked, among: Set(events.keys)).mapValues { names in
      names.flatMap { events[$0] ?? [] }.reduce(into: [:]) { $0[$1.map, default: []].insert($1.npc) }
    }
  }

  /// The NPCs whose start-up events give one of these commands for each map.
  private mutating func callers(of commands: Set<String>) -> [MapName: [Int]] {
    // `nil` stands for the NPC's own map.
    var nodes: [MapName?: [Int]] = [:]
    for (node, effect, _) in effects where effect.role == .map && commands.contains(effect.command) {
      for value in effect.values {
        let isOwn = value == "this" || value == NamePattern.local
        for map: MapName? in isOwn ? [nil] : Array(maps(named: value, by: effect)) {
          nodes[map, default: []].append(node)
        }
      }
    }
    var callers: [MapName: [Int]] = [:]
    for (named, own) in nodes {
      for case let npc? in runners.npcs(running: own) {
        if let map = named ?? home(of: npc) { callers[map, default: []].append(npc) }
      }
    }
    return callers
  }

  /// A name that is known only at run time can be on any map.
  private mutating func maps(named value: String, by effect: Effect) -> Set<MapName> {
    if value.isEmpty || value == NamePattern.local || value == NamePattern.number { return [] }
    return (effect.role == .npc ? names.maps(ofNPCsLike: value) : names.maps(like: value)) ?? everyMap
  }
}
