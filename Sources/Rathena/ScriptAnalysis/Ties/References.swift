import WorldData

/// The operands of all scripts, resolved to maps, NPCs, instances and variables.
struct References {
  enum Target {
    case maps(Set<MapName>)
    case floatingNPC(Int)
    /// A copy that this NPC makes with `duplicate`.
    case maker(Int)
    case instance(String)
    /// NPC variables are qualified by their body; global variables have none.
    case variable(String, body: Int?, isWrite: Bool)
    case database
    case server
    case unknown
  }

  struct Reference {
    /// The index of the NPC that runs the command. `nil` in a function that no NPC calls, as items do.
    let npc: Int?
    let target: Target
    let kind: Tie.Kind
    let subject: String
    let place: Place
    let trigger: ScriptBody.Trigger
    /// The extension makes the command work wherever its target is.
    var crossesShards: Bool = false
    /// The script goes on with the ids of the monsters that it summons. That takes a round trip for each command, and
    /// volunteers may not forward most of them.
    var keepsMonsters: Bool = false
    /// No host can make the command work if its target is on another shard.
    var isRequired: Bool = false
  }

  private(set) var all: [Reference] = []
  /// The maps to which the scripts of each map, or of no map, send players.
  private(set) var destinations: [MapName?: Set<MapName>] = [:]
  /// NPCs that serve an `@` command.
  private(set) var boundNPCs: Set<Int> = []
  /// The NPCs that run each NPC's events on their own shard, in a copy of it.
  private(set) var guestHosts: [Int: Set<Int>] = [:]
  let startUpQuestions: [StartUpQuestions.Question]
  private let scripts: LoadedScripts
  private let tree: TreeTraits
  private var names: ScriptNames
  /// The names of the NPCs that `duplicate` makes, as patterns, and their makers.
  private var createdNames: [(name: String, npc: Int?)] = []
  /// The names that no loaded NPC has, or that are computed.
  private var openNames: [(name: String, reference: Reference)] = []

  init(_ loaded: LoadedScripts, maps: [MapName], tree: TreeTraits) {
    var scripts = loaded
    let items: [Int] = tree.items.bodies.filter { !$0.calls.isEmpty || $0.uses.contains { $0.need.lastsInPlay } }.map {
      scripts.add($0)
    }
    (self.scripts, self.tree, names) = (scripts, tree, ScriptNames(scripts, maps: maps))
    let shared = Evaluator.sharedAssignments(loaded.bodies)
    var startUp = StartUpQuestions(scripts, names: names, shared: shared, maps: Set(maps))
    startUpQuestions = startUp.questions()
    var reached: Set<Int> = []
    for (index, npc) in scripts.npcs.enumerated() {
      guard let body = npc.body else { continue }
      let effects = ScriptEffects(body: body, npc: npc, in: scripts, shared: shared)
      reached.formUnion(effects.bodies)
      add(effects, of: index)
    }
    for body in scripts.functions.values.sorted() where !reached.contains(body) {
      add(ScriptEffects(body: body, npc: nil, in: scripts, shared: shared), of: nil)
    }
    for body in items {
      for effect in ScriptEffects(body: body, npc: nil, in: scripts, shared: shared).effects {
        for value in effect.values { addRequired(value, effect, of: nil, trigger: .anyPlayer) }
      }
    }
    addUsesOfCreatedNames()
  }

  private mutating func add(_ effects: ScriptEffects, of npc: Int?) {
    for place in effects.unknownCalls {
      all.append(
        Reference(npc: npc, target: .unknown, kind: .computed, subject: "callfunc *", place: place, trigger: .other))
    }
    let home = npc.flatMap { scripts.npcs[$0].map }
    let readsMonsters = effects.effects.contains { $0.role == .variable && $0.values == ["$@mobid"] }
    for effect in effects.effects {
      let summons = effect.role == .map && ["monster", "areamonster"].contains(effect.command)
      for value in effect.values {
        addRequired(value, effect, of: npc, trigger: effect.trigger)
        guard !value.isEmpty else { continue }
        if effect.need == .createdName { createdNames.append((value, npc)) }
        if effect.role == .npc { note(npcName: value.before("::"), effect, of: npc) }
        for (target, kind) in resolve(value, effect, home: home) {
          if case .maps(let maps) = target, maps.allSatisfy({ $0 == home }) { continue }
          all.append(
            Reference(
              npc: npc, target: target, kind: kind, subject: effect.subject(value), place: effect.place,
              trigger: effect.trigger, crossesShards: ScriptCommands.crossesShards(effect.command, effect.role),
              keepsMonsters: summons && readsMonsters))
        }
      }
    }
  }

  private mutating func addRequired(
    _ value: String, _ effect: ScriptEffects.Effect, of npc: Int?, trigger: ScriptBody.Trigger
  ) {
    var targets: [(Target, Tie.Kind)] = []
    switch effect.need {
    case .everyMap: targets = [(.server, .call)]
    case .everyMapInOlderTrees where tree.searchesAllMaps: targets = [(.server, .call)]
    case .operand where !value.isEmpty: targets = resolve(value, effect, home: nil)
    case .original:
      let originals: [NPC] = (names.npcs(like: value) ?? []).map { scripts.npcs[$0] }
      let barters = tree.barters.maps.filter { value != NamePattern.anything && NamePattern.mayEqual(value, $0.key) }
      let maps: [MapName] = originals.filter { $0.isMarket || $0.destination != nil }.compactMap(\.map) + barters.values
      targets = [(.maps(Set(maps)), .call)]
    default: break
    }
    for (target, kind) in targets {
      switch target {
      case .maps(let maps) where !maps.isEmpty: break
      case .server: break
      default: continue
      }
      all.append(
        Reference(
          npc: npc, target: target, kind: kind, subject: effect.subject(value), place: effect.place, trigger: trigger,
          isRequired: true))
    }
  }

  private mutating func note(npcName name: String, _ effect: ScriptEffects.Effect, of npc: Int?) {
    guard let known = scripts.npcByName[name] else {
      guard name.utf8.count(where: { $0 > 3 }) > 1 else { return }
      let reference = Reference(
        npc: npc, target: .unknown, kind: .call, subject: effect.subject(name), place: effect.place,
        trigger: effect.trigger)
      return openNames.append((name, reference))
    }
    if let npc, npc != known, ScriptCommands.runsInGuest(effect.command) { guestHosts[known, default: []].insert(npc) }
  }

  /// Only the shard that has made a copy knows its name. `duplicate` itself ties the copy's map to its maker.
  private mutating func addUsesOfCreatedNames() {
    for (created, maker) in createdNames where created.utf8.count(where: { $0 > 3 }) > 1 {
      guard let maker else { continue }
      for (name, use) in openNames where use.npc != maker && NamePattern.mayEqual(created, name) {
        all.append(
          Reference(
            npc: use.npc, target: .maker(maker), kind: .call, subject: use.subject, place: use.place,
            trigger: use.trigger, isRequired: true))
      }
    }
  }

  private func targets(_ npcs: [Int], _ kind: Tie.Kind) -> [(Target, Tie.Kind)] {
    let floating = npcs.filter { scripts.npcs[$0].map == nil }.map(Target.floatingNPC)
    return (floating + [.maps(Set(npcs.compactMap { scripts.npcs[$0].map }))]).map { ($0, kind) }
  }

  /// An event without an NPC's name runs in every NPC that has the label.
  private func listeners(to label: String) -> [(Target, Tie.Kind)] {
    NamePattern.isExact(label) ? targets(names.npcs(withLabel: label), .call) : [(.unknown, .computed)]
  }

  private mutating func resolve(_ value: String, _ effect: ScriptEffects.Effect, home: MapName?) -> [(Target, Tie.Kind)]
  {
    let unknown: [(Target, Tie.Kind)] = [(.unknown, .computed)]
    switch effect.role {
    case .map, .castle, .destination:
      if value == NamePattern.local || value == home?.text { return [] }
      let isExact = NamePattern.isExact(value)
      let maps = names.maps(like: value)
      if effect.role == .destination {
        destinations[home, default: []].formUnion(maps ?? [])
        return []
      }
      guard let maps, value != "SavePoint", value != "Save" else { return unknown }
      let kind: Tie.Kind = effect.role == .castle ? .castle : .call
      return [(.maps(maps), isExact && effect.values.count == 1 ? kind : .computed)]
    case .npc:
      let name = value.before("::")
      if name.isEmpty { return effect.command == "donpcevent" ? listeners(to: value.dropFirst(2).lowercased()) : [] }
      if name == NamePattern.local || name == NamePattern.number { return [] }
      let isExact = NamePattern.isExact(name)
      guard let npcs = names.npcs(like: name) else { return unknown }
      let isCertain = isExact && effect.values.allSatisfy { $0 == value || $0.before("::") == name }
      return targets(npcs, isCertain ? .call : .computed)
    case .binding:
      guard let npc = scripts.npcByName[value.before("::")] else { return unknown }
      boundNPCs.insert(npc)
      return home == nil && scripts.npcs[npc].map == nil ? [] : [(.server, .serverWide)]
    case .variable:
      let name = value.before("[").lowercased()
      if name.hasPrefix(NamePattern.anything) { return unknown }
      let isGlobal = name.hasPrefix("$")
      guard isGlobal || name.hasPrefix(".") && !name.hasPrefix(".@") else { return [] }
      if ScriptCommands.resultVariables.contains(name) { return [] }
      if ["$", "$@"].contains(name.before(NamePattern.anything)) { return unknown }
      return [(.variable(name, body: isGlobal ? nil : effect.body, isWrite: effect.command == "setd"), .variable)]
    case .instance: return NamePattern.isExact(value) ? [(.instance(value), .instance)] : unknown
    case .query: return SQLText.needsOperatorDatabase(value) ? [(.database, .query)] : []
    case .atCommand: return unknown
    case .need: return []
    case .server: return [(.server, .serverWide)]
    }
  }
}
