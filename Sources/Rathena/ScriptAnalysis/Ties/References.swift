import WorldData

/// The operands of all scripts, resolved to maps, NPCs, instances and variables.
struct References {
  enum Target {
    case maps(Set<MapName>)
    case floatingNPC(Int)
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
  }

  private(set) var all: [Reference] = []
  /// The maps to which the scripts of each map, or of no map, send players.
  private(set) var destinations: [MapName?: Set<MapName>] = [:]
  /// NPCs that serve an `@` command.
  private(set) var boundNPCs: Set<Int> = []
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
    let shared = Evaluator.sharedAssignments(scripts.bodies)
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
      for value in effect.values where !value.isEmpty {
        for (target, kind) in resolve(value, effect, home: home) {
          if case .maps(let maps) = target, maps.allSatisfy({ $0 == home }) { continue }
          let subject = effect.role == .server ? value : "\(effect.command) \(NamePattern.shown(value))"
          all.append(
            Reference(
              npc: npc, target: target, kind: kind, subject: subject, place: effect.place, trigger: effect.trigger,
              crossesShards: ScriptCommands.crossesShards(effect.command, effect.role),
              keepsMonsters: summons && readsMonsters))
        }
      }
    }
  }

  private func targets(_ npcs: [Int], _ kind: Tie.Kind) -> [(Target, Tie.Kind)] {
    let floating = npcs.filter { scripts.npcs[$0].map == nil }.map(Target.floatingNPC)
    return (floating + [.maps(Set(npcs.compactMap { scripts.npcs[$0].map }))]).map { ($0, kind) }
  }

  /// An event without an NPC's name runs in every NPC that has the label.
  private func listeners(to label: String) -> [(Target, Tie.Kind)] {
    NamePattern.isExact(label) ? targets(npcsByLabel[label] ?? [], .call) : [(.unknown, .computed)]
  }

  private mutating func resolve(_ value: String, _ effect: ScriptEffects.Effect, home: MapName?) -> [(Target, Tie.Kind)]
  {
    let unknown: [(Target, Tie.Kind)] = [(.unknown, .computed)]
    switch effect.role {
    case .map, .castle, .destination:
      if value == NamePattern.local || value == home?.text { return [] }
      let isExact = NamePattern.isExact(value)
      let maps = (isExact ? [value] : mapIndex.names(like: value))?.compactMap(scripts.loadedMap)
      if effect.role == .destination {
        destinations[home, default: []].formUnion(maps ?? [])
        return []
      }
      guard let maps, value != "SavePoint", value != "Save" else { return unknown }
      let kind: Tie.Kind = effect.role == .castle ? .castle : .call
      return [(.maps(Set(maps)), isExact && effect.values.count == 1 ? kind : .computed)]
    case .npc:
      let name = value.before("::")
      if name.isEmpty { return effect.command == "donpcevent" ? listeners(to: value.dropFirst(2).lowercased()) : [] }
      if name == NamePattern.local || name == NamePattern.number { return [] }
      let isExact = NamePattern.isExact(name)
      guard let names = isExact ? [name] : npcIndex.names(like: name) else { return unknown }
      let isCertain = isExact && effect.values.allSatisfy { $0 == value || $0.before("::") == name }
      return targets(names.compactMap { scripts.npcByName[$0] }, isCertain ? .call : .computed)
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
    case .server: return [(.server, .serverWide)]
    }
  }
}
