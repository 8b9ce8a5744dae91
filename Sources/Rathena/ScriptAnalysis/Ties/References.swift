import WorldData

/// The operands of all scripts, resolved to maps, NPCs, instances and variables. NPCs that run the same code share them.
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
    /// Maps to which players are sent.
    case destinations(Set<MapName>)
    /// An NPC whose event runs on the caller's shard, in a copy.
    case guest(Int)
  }

  /// The NPCs for which a reference means nothing.
  enum Exception: Hashable {
    case home(MapName?)
    case npc(Int)
  }

  struct Reference {
    /// In `runners`.
    var node: Int
    var target: Target
    var kind: Tie.Kind = .call
    let subject: String
    let lines: Lines
    let trigger: ScriptBody.Trigger
    var exception: Exception?
    /// The extension makes the command work wherever its target is. For maps, it is then kept only if it summons monsters
    /// whose ids the script reads.
    var crossesShards: Bool = false
    /// No host can make the command work if its target is on another shard.
    var isRequired: Bool = false
    /// Only in a sample: the NPC that runs the command. `nil` in a function that no NPC calls, as items do.
    var npc: Int?

    // The optimiser of Swift 6.3 crashes where it inlines this.
    @inline(never) var floatingNPC: Int? { if case .floatingNPC(let npc) = target { npc } else { nil } }

    /// False for what only describes where players and copies go.
    var concernsShard: Bool {
      switch target {
      case .destinations, .guest: false
      default: true
      }
    }
  }

  private typealias Effect = ScriptEffects.Effect

  private struct Kind<Trait: Hashable>: Hashable {
    let home: MapName?
    let keepsMonsters: Bool
    let trait: Trait
  }

  private struct Audience: Hashable {
    let name: String
    let command: String
    let trigger: ScriptBody.Trigger
  }

  private(set) var all: [Reference] = []
  private(set) var runners: Runners
  /// The node at which the runs of each NPC with a body start.
  private(set) var starts: [Int: Int] = [:]
  /// NPCs that serve an `@` command.
  private(set) var boundNPCs: Set<Int> = []
  let startUpQuestions: [StartUpQuestions.Question]
  private let scripts: LoadedScripts
  private let tree: TreeTraits
  private var names: ScriptNames
  private var barters: NameIndex
  /// The nodes from which a script goes on with the ids of the monsters that it summons. That takes a round trip for each
  /// command, and volunteers may not forward most of them.
  private var keepingMonsters: Set<Int> = []
  private var audiences: [Audience: (node: Int, tying: [Int], maps: Set<MapName>)] = [:]
  /// The names of the NPCs that `duplicate` makes, as patterns, with the nodes that make them.
  private var createdNames: [String: [Int]] = [:]
  /// The uses of names that no loaded NPC has, or that are computed.
  private var openNames: [String: [Reference]] = [:]

  init(_ loaded: LoadedScripts, maps: [MapName], tree: TreeTraits) {
    var scripts = loaded
    let items: [Int] = tree.items.bodies.filter { !$0.calls.isEmpty || $0.uses.contains { $0.need.lastsInPlay } }.map {
      scripts.add($0)
    }
    (self.scripts, self.tree, names) = (scripts, tree, ScriptNames(scripts, maps: maps))
    barters = NameIndex(tree.barters.maps.keys)
    let view = ScriptEffects(scripts: scripts, shared: Evaluator.sharedAssignments(loaded.bodies))
    var startUp = StartUpQuestions(view, names: names, maps: Set(maps))
    startUpQuestions = startUp.questions()
    let graph = RunGraph(view, npcs: scripts.npcs)
    var npcs: [Int: Int?] = [:]
    for (index, npc) in scripts.npcs.enumerated() {
      guard let body = npc.body else { continue }
      let start: Int = graph.run(graph.entry(in: body, .play(nil)), by: index)
      (starts[index], npcs[start]) = (start, index)
    }
    for body in Set(scripts.functions.values).subtracting(graph.bodies).sorted() {
      npcs.updateValue(nil, forKey: graph.run(graph.entry(in: body, .play(nil)), by: nil))
    }
    runners = Runners(edges: graph.edges, npcs: npcs)
    add(graph.acts)
    addItems(items, view)
    addUsesOfCreatedNames()
  }

  /// The maps to which the scripts of each map, or of no map, send players.
  var destinations: [MapName?: Set<MapName>] {
    samples { if case .destinations = $0.target { true } else { false } }.reduce(into: [:]) {
      if case .destinations(let maps) = $1.target { $0[home(of: $1.npc), default: []].formUnion(maps) }
    }
  }

  /// The wanted references, each with enough of its NPCs to stand for all that are on the same map and have equal traits.
  ///
  /// - Parameter trait: `nil` leaves an NPC out.
  func samples<Trait: Hashable>(by trait: (Int?) -> Trait?, where isWanted: (Reference) -> Bool) -> [Reference] {
    let wanted: [Int: [Reference]] = Dictionary(grouping: all.filter(isWanted), by: \.node)
    let samples = runners.samples(of: Array(wanted.keys)) { npc, start in
      trait(npc).map { Kind(home: home(of: npc), keepsMonsters: keepingMonsters.contains(start), trait: $0) }
    }
    var found: [Reference] = []
    for (node, npc, start) in samples {
      for var reference in wanted[node] ?? [] where !isExcepted(npc, by: reference.exception) {
        if reference.crossesShards, case .maps = reference.target, !keepingMonsters.contains(start) { continue }
        reference.npc = npc
        found.append(reference)
      }
    }
    return found
  }

  func samples(where isWanted: (Reference) -> Bool) -> [Reference] { samples(by: { _ in true }, where: isWanted) }

  /// All floating NPCs that run any of the references.
  func floatingNPCs(running references: [Reference]) -> [Int] {
    let groups: [Exception?: [Reference]] = Dictionary(grouping: references) {
      switch $0.exception {
      case .home(nil)?: $0.exception
      case .npc(let npc)? where home(of: npc) == nil: $0.exception
      default: nil
      }
    }
    return groups.flatMap { exception, own in
      runners.npcs(running: own.map(\.node)).compactMap(\.self).filter {
        home(of: $0) == nil && !isExcepted($0, by: exception)
      }
    }
  }

  private func home(of npc: Int?) -> MapName? { npc.flatMap { scripts.npcs[$0].map } }

  private func isExcepted(_ npc: Int?, by exception: Exception?) -> Bool {
    switch exception {
    case .home(let map)?: home(of: npc) == map
    case .npc(let other)?: npc == other
    case nil: false
    }
  }

  private mutating func add(_ effects: [[(act: Effect, lines: Lines)]]) {
    keepingMonsters = runners.edges.reaching(
      effects.indices.filter { effects[$0].contains { $0.act.role == .variable && $0.act.values == ["$@mobid"] } })
    let summoning: Set<Int> = runners.edges.reached(from: Array(keepingMonsters))
    for (node, own) in effects.enumerated() {
      for (effect, lines) in own {
        let summons: Bool =
          effect.role == .map && ["monster", "areamonster"].contains(effect.command) && summoning.contains(node)
        for value in effect.values {
          var use = Reference(
            node: node, target: .unknown, subject: effect.subject(value), lines: lines, trigger: effect.trigger)
          addRequired(value, effect, use)
          guard !value.isEmpty else { continue }
          if effect.need == .createdName, Self.saysEnough(value) { createdNames[value, default: []].append(node) }
          if effect.role == .npc { note(npcName: value.before("::"), effect, use) }
          use.crossesShards = ScriptCommands.crossesShards(effect.command, effect.role)
          all += resolve(value, effect, use).filter {
            switch $0.target {
            case .maps(let maps): !maps.isEmpty && (!$0.crossesShards || summons)
            case .server, .unknown: !$0.crossesShards
            default: true
            }
          }
        }
      }
    }
  }

  /// Only what items cannot do without counts.
  private mutating func addItems(_ items: [Int], _ view: ScriptEffects) {
    let graph = RunGraph(view, npcs: scripts.npcs)
    for body in items { _ = graph.run(graph.entry(in: body, .play(.anyPlayer)), by: nil) }
    let node: Int = runners.edges.addNode()
    runners.npcs.updateValue(nil, forKey: node)
    for (effect, lines) in graph.acts.joined() {
      for value in effect.values {
        let use = Reference(
          node: node, target: .unknown, subject: effect.subject(value), lines: lines, trigger: .anyPlayer)
        addRequired(value, effect, use)
      }
    }
  }

  private mutating func addRequired(_ value: String, _ effect: Effect, _ use: Reference) {
    var found: [Reference] = []
    switch effect.need {
    case .everyMap: found = [use.to(.server)]
    case .everyMapInOlderTrees where tree.searchesAllMaps: found = [use.to(.server)]
    case .operand where !value.isEmpty: found = resolve(value, effect, use, withFloatingNPCs: false)
    case .original:
      let originals: [NPC] = (names.npcs(like: value) ?? []).map { scripts.npcs[$0] }
      let shops: [String] = value == NamePattern.anything ? [] : barters.allNames(like: value)
      let maps: [MapName] = originals.filter { $0.isMarket || $0.destination != nil }.compactMap(\.map)
      found = [use.to(.maps(Set(maps + shops.compactMap { tree.barters.maps[$0] })))]
    default: break
    }
    for var reference in found {
      switch reference.target {
      case .maps(let maps) where !maps.isEmpty: break
      case .server: break
      default: continue
      }
      (reference.isRequired, reference.exception) = (true, nil)
      all.append(reference)
    }
  }

  private static func saysEnough(_ name: String) -> Bool { name.utf8.count(where: { $0 > 3 }) > 1 }

  private mutating func note(npcName name: String, _ effect: Effect, _ use: Reference) {
    if let known = scripts.npcByName[name] {
      if ScriptCommands.runsInGuest(effect.command) { all.append(use.to(.guest(known))) }
    } else if Self.saysEnough(name) {
      openNames[name, default: []].append(
        Reference(
          node: use.node, target: .unknown, subject: effect.subject(name), lines: use.lines, trigger: use.trigger,
          isRequired: true))
    }
  }

  /// Only the shard that has made a copy knows its name. `duplicate` itself ties the copy's map to its maker.
  private mutating func addUsesOfCreatedNames() {
    let makers = runners.samples(of: Array(createdNames.values.joined())) { npc, _ in
      npc.map { npc in home(of: npc).map(Exception.home) ?? .npc(npc) }
    }
    let makersOfNode = Dictionary(grouping: makers) { $0.node }
    for (name, created) in NameIndex.partners(of: Set(openNames.keys), among: Set(createdNames.keys)) {
      let nodes: [Int] = created.flatMap { createdNames[$0] ?? [] }
      for maker in Set(nodes.flatMap { makersOfNode[$0] ?? [] }.compactMap { $0.npc }) {
        all += (openNames[name] ?? []).map { $0.to(.maker(maker), except: .npc(maker)) }
      }
    }
  }

  /// Only floating NPCs with a timer make ties, which need the line. All calls of a name share a node with the others.
  private mutating func targets(
    _ npcs: [Int], named name: String, _ effect: Effect, _ use: Reference, _ withFloatingNPCs: Bool
  ) -> [Reference] {
    guard withFloatingNPCs else { return [use.to(maps: Set(npcs.compactMap(home)))] }
    let key = Audience(name: name, command: effect.command, trigger: use.trigger)
    if audiences[key] == nil {
      var shared: Reference = use
      shared.node = runners.edges.addNode()
      var tying: [Int] = []
      for npc in npcs where home(of: npc) == nil {
        let hasTimer: Bool = scripts.npcs[npc].body.map { scripts.bodies[$0].hasTimer } ?? false
        if hasTimer { tying.append(npc) } else { all.append(shared.to(.floatingNPC(npc))) }
      }
      audiences[key] = (shared.node, tying, Set(npcs.compactMap(home)))
    }
    guard let audience = audiences[key] else { return [] }
    runners.edges.link(use.node, to: audience.node)
    return audience.tying.map { use.to(.floatingNPC($0)) } + [use.to(maps: audience.maps)]
  }

  private mutating func resolve(_ value: String, _ effect: Effect, _ plain: Reference, withFloatingNPCs: Bool = true)
    -> [Reference]
  {
    var use: Reference = plain
    let unknown: [Reference] = [use.to(.unknown, .computed)]
    switch effect.role {
    case .map, .castle, .destination:
      if value == NamePattern.local { return [] }
      let maps = names.maps(like: value)
      if effect.role == .destination {
        return [use.to(.destinations(maps ?? []), except: MapName(value).map(Exception.home))]
      }
      guard let maps, value != "SavePoint", value != "Save" else { return unknown }
      let isCertain: Bool = NamePattern.isExact(value) && effect.values.count == 1
      use.kind = !isCertain ? .computed : effect.role == .castle ? .castle : .call
      return [use.to(maps: maps)]
    case .npc:
      let name = value.before("::")
      if name.isEmpty {
        // An event without an NPC's name runs in every NPC that has the label.
        guard effect.command == "donpcevent" else { return [] }
        let label: String = value.dropFirst(2).lowercased()
        guard NamePattern.isExact(label) else { return unknown }
        return targets(names.npcs(withLabel: label), named: "::" + label, effect, use, withFloatingNPCs)
      }
      if name == NamePattern.local || name == NamePattern.number { return [] }
      guard let npcs = names.npcs(like: name) else { return unknown }
      let isCertain = NamePattern.isExact(name) && effect.values.allSatisfy { $0 == value || $0.before("::") == name }
      use.kind = isCertain ? .call : .computed
      return targets(npcs, named: name, effect, use, withFloatingNPCs)
    case .binding:
      guard let npc = scripts.npcByName[value.before("::")] else { return unknown }
      boundNPCs.insert(npc)
      return [use.to(.server, .serverWide, except: home(of: npc) == nil ? .home(nil) : nil)]
    case .variable:
      let name = value.before("[").lowercased()
      if name.hasPrefix(NamePattern.anything) { return unknown }
      let isGlobal = name.hasPrefix("$")
      guard isGlobal || name.hasPrefix(".") && !name.hasPrefix(".@") else { return [] }
      if ScriptCommands.resultVariables.contains(name) { return [] }
      if ["$", "$@"].contains(name.before(NamePattern.anything)) { return unknown }
      return [use.to(.variable(name, body: isGlobal ? nil : effect.body, isWrite: effect.command == "setd"), .variable)]
    case .instance: return NamePattern.isExact(value) ? [use.to(.instance(value), .instance)] : unknown
    case .query: return SQLText.needsOperatorDatabase(value) ? [use.to(.database, .query)] : []
    case .atCommand: return unknown
    case .need: return []
    case .server: return [use.to(.server, .serverWide)]
    }
  }
}

extension References.Reference {
  fileprivate func to(_ target: References.Target, _ kind: Tie.Kind? = nil, except: References.Exception? = nil) -> Self
  {
    var copy: Self = self
    (copy.target, copy.kind, copy.exception) = (target, kind ?? self.kind, except)
    return copy
  }

  /// An NPC needs no tie to its own map.
  fileprivate func to(maps: Set<MapName>) -> Self {
    to(.maps(maps), except: maps.count == 1 ? .home(maps.first) : nil)
  }
}
