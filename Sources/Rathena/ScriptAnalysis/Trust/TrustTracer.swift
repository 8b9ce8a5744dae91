import WorldData

/// Finds where code starts, and follows it through events and timers, and with its player to other shards.
struct TrustTracer {
  /// The shards on which some code starts or goes on.
  private enum Origin: Hashable {
    case map(MapName)
    case everywhere
    case instance(String)
    /// Few journeys lead to anything that needs trust, so their destinations are looked up on demand.
    case journey(Journey)
  }

  private struct Run: Hashable {
    let npc: Int
    let start: ScriptTracer.Start
  }

  /// The nodes of runs that begin at the end of a sleep.
  private(set) var awakenings: [Int] = []
  /// By the node of `graph` at which a run starts.
  private var origins: [Int: Set<Origin>] = [:]
  private let scripts: LoadedScripts
  private let view: ScriptActs
  private let instances: [String: [MapName]]
  private let npcsByMap: [MapName?: [Int]]
  private var names: ScriptNames
  private var instanceIndex: NameIndex
  private var tracer: ScriptTracer
  /// Finds the warps of journeys. Its runs do not lead on to events, whose warps concern other players.
  private var warpTracer: ScriptTracer
  private var runs: [Run: Int] = [:]
  private var events: [String: Int] = [:]
  private var instanceNodes: [String: Int] = [:]
  private var labelIndexes: [Int: LabelIndex] = [:]

  var graph: RunGraph<ScriptActs> { tracer.graph }

  init(
    _ scripts: LoadedScripts, _ databases: DatabaseScripts, instances: InstanceDatabase,
    names: ScriptNames
  ) {
    let placed: Set<Int> = Set(scripts.npcs.filter { $0.map != nil }.compactMap(\.body))
    let bodies = (scripts.bodies + databases.bodies).enumerated().map { Self.reduced($1, hasMap: placed.contains($0)) }
    view = ScriptActs(bodies, functions: scripts.functions)
    (self.scripts, self.names) = (scripts, names)
    self.instances = instances.mapsByName.mapValues { $0.sorted() }
    npcsByMap = Dictionary(grouping: scripts.npcs.indices) { scripts.npcs[$0].map }
    instanceIndex = NameIndex(self.instances.keys)
    (tracer, warpTracer) = (ScriptTracer(view, npcs: scripts.npcs), ScriptTracer(view, npcs: scripts.npcs))
    let active: Set<Int> = view.bodies(with: Self.canLeadToNeed)
    for npc in scripts.npcs.indices {
      if let body = scripts.npcs[npc].body, active.contains(body) { addStarts(of: npc, in: body) }
    }
    for (map, event, _) in scripts.spawnEvents { origins[node(ofEvent: event), default: []].insert(.map(map)) }
    for body in scripts.bodies.count..<view.bodies.count {
      origins[tracer.run(.label(""), in: body, by: nil)] = [.everywhere]
    }
    var next: Int = 0
    while next < graph.acts.count {
      for (act, _) in graph.acts[next] { follow(act, from: next) }
      next += 1
    }
  }

  /// The maps on whose shards the runs at these nodes start or go on. `nil` stands for all maps.
  mutating func maps(starting nodes: [Int]) -> Set<MapName>? {
    var (maps, seen): (Set<MapName>, Set<Origin>) = ([], [])
    var found: [Origin] = nodes.flatMap { origins[$0] ?? [] }
    while !found.isEmpty {
      var (runs, created): ([Pause: [Int]], [Int]) = ([:], [])
      for origin in found where seen.insert(origin).inserted {
        switch origin {
        case .everywhere: return nil
        case .map(let map): maps.insert(map)
        case .instance(let name): if let node = instanceNodes[name] { created.append(node) }
        case .journey(let journey): runs[journey.pause, default: []] += journey.runs(in: &warpTracer)
        }
      }
      found = graph.edges.reaching(created).flatMap { origins[$0] ?? [] }
      for (pause, own) in runs {
        for destination in Set(warpTracer.acts(of: own).flatMap { Journey.destinations(of: $0, at: pause) }) {
          found += origins(at: destination)
        }
      }
    }
    return maps
  }

  private mutating func origins(at destination: Journey.Destination) -> [Origin] {
    switch destination {
    case .instance(let name): return instanceIndex.allNames(like: name).map(Origin.instance)
    case .map(NamePattern.local), .map(NamePattern.number): return []
    case .map(let name): return names.maps(like: name)?.filter { !$0.isTemplate }.map(Origin.map) ?? [.everywhere]
    }
  }

  /// Keeps the steps that need trust or lead to other code. Evaluating the others would take most of the time.
  private static func reduced(_ whole: ScriptBody, hasMap: Bool) -> ScriptBody {
    var body: ScriptBody = whole
    let rules: Set<TrustRule> = Set(body.flow.steps.compactMap(\.rule))
    let isExempt: Bool = body.flow.spans[TrustRule.anyHostLabel] != nil
    let isWedding: Bool = body.flow.steps.contains {
      if case .command("marriage", _) = $0.action { true } else { false }
    }
    body.flow.steps = body.flow.steps.filter { step in
      switch step.action {
      case _ where isExempt: false
      // The partners stand side by side.
      case .trust(.moves, "attachrid", _): !isWedding
      // Other queries belong to every shard anyway.
      case .trust(.queries, _, _): hasMap
      case .trust(let rule, _, _): rule != .findsPlayers && (rule != .actsOnUnit || rules.contains(.findsPlayers))
      case .command(let name, _): leadingCommands.contains(name)
      case .call, .jump: true
      case .write: false
      }
    }
    // `if (attachrid(...))` does not attach again on its player's shard.
    for (index, step) in body.flow.steps.enumerated() where !step.isInLoop && step.rest.contains(step.position) {
      body.flow.steps[index].rest = step.position + 1..<step.rest.upperBound
    }
    if rules.contains(.actsOnUnit), !isExempt { body.flow.steps = whole.flow.withFarUnits(body.flow.steps) }
    return body
  }

  private static let leadingCommands: Set<String> = Set(
    CommandTable.scriptRows.filter { $0.method == .guest }.map(\.name) + [
      "donpcevent", "cmdothernpc", "initnpctimer", "startnpctimer", "attachnpctimer", "instance_create",
    ] + Pause.commands)

  /// Most NPCs only wait and warp.
  private static func canLeadToNeed(_ step: ScriptFlow.Step) -> Bool {
    switch step.action {
    case .trust(let rule, _, _): ![.waits, .moves, .sleepsLong].contains(rule)
    case .command(let name, _): [nil, .queuedEvent].contains(Pause(command: name))
    case .call, .jump, .write: false
    }
  }

  private mutating func addStarts(of npc: Int, in body: Int) {
    let map: MapName? = scripts.npcs[npc].map
    let starts: [ScriptTracer.Start] =
      [.play(isFloating: map == nil)] + (scripts.bodies[body].startsItself ? [.startUp] : [])
    // `follow` gives the NPCs of an instance to the shard that creates it.
    if let map, !map.isTemplate {
      for start in starts { add(start, of: npc, at: .map(map)) }
    } else if map == nil {
      // The leader has class 0, so only what these runs hand on to other shards counts.
      for start in starts { _ = node(of: start, in: npc) }
    }
    for (label, _) in scripts.bodies[body].playerEvents { add(.label(label), of: npc, at: .everywhere) }
    if view.can(.queuedEvent, in: body) { addQueuedEvents(Journey(npc: npc, body: body, pause: .queuedEvent)) }
    // No other shard has the NPCs of an instance, so their scripts stay.
    guard map?.isTemplate != true else { return }
    for pause: Pause in [.sleepWithPlayer, .longSleep, .attachment] where view.can(pause, in: body) {
      let node: Int = tracer.run(.after(pause), in: body, by: npc)
      origins[node] = [pause == .longSleep ? .everywhere : .journey(Journey(npc: npc, body: body, pause: pause))]
      if pause != .attachment { awakenings.append(node) }
    }
  }

  private mutating func addQueuedEvents(_ journey: Journey) {
    let run: Int = warpTracer.run(.before(journey.pause), in: journey.body, by: journey.npc)
    for case .command("doevent", let arguments, _) in warpTracer.acts(of: [run]) {
      for event in arguments.first ?? [] { origins[node(ofEvent: event), default: []].insert(.journey(journey)) }
    }
  }

  private mutating func add(_ start: ScriptTracer.Start, of npc: Int, at origin: Origin) {
    if let node = node(of: start, in: npc) { origins[node, default: []].insert(origin) }
  }

  private mutating func node(of start: ScriptTracer.Start, in npc: Int) -> Int? {
    guard let body = scripts.npcs[npc].body, !view.bodies[body].flow.steps.isEmpty else { return nil }
    let run = Run(npc: npc, start: start)
    if runs[run] == nil { runs[run] = tracer.run(start, in: body, by: npc) }
    return runs[run]
  }

  private mutating func link(_ node: Int, to start: ScriptTracer.Start, in npc: Int) {
    if let target = self.node(of: start, in: npc) { graph.link(node, to: target) }
  }

  private mutating func follow(_ act: ScriptActs.Act, from node: Int) {
    switch act {
    case .timer(let npc, let isAttached): followTimer(of: npc, isAttached: isAttached, from: node)
    case .command("instance_create", let arguments, _):
      for name in (arguments.first ?? []).flatMap({ instanceIndex.allNames(like: $0) }) {
        graph.link(node, to: self.node(ofInstance: name))
      }
    case .command("initnpctimer", let arguments, _), .command("startnpctimer", let arguments, _):
      for npc in (arguments.first ?? []).flatMap({ names.npcs(like: $0) ?? [] }) {
        followTimer(of: npc, isAttached: arguments.last == ["1"], from: node)
      }
    case .command("donpcevent", let arguments, _):
      for event in arguments.first ?? [] { graph.link(node, to: self.node(ofEvent: event, isFloating: true)) }
    case .command("cmdothernpc", let arguments, _):
      for name in arguments.first ?? [] {
        graph.link(node, to: self.node(ofEvent: name + "::oncommand" + NamePattern.anything, isFloating: true))
      }
    case .command(let name, let arguments, _):
      for (value, row) in PermitCommands.guests(of: name, arguments) { followGuest(value, row, arguments, from: node) }
    case .write, .trust: break
    }
  }

  /// The timer of an NPC without a map stays where it was started. One with a player follows that player.
  private mutating func followTimer(of npc: Int, isAttached: Bool, from node: Int) {
    if isAttached { add(.timers, of: npc, at: .everywhere) }
    if scripts.npcs[npc].map == nil { link(node, to: .timers, in: npc) }
  }

  private mutating func followGuest(_ value: String, _ row: CommandTable.Row, _ arguments: [[String]], from node: Int) {
    if row.name == "addtimer" || row.name == "bindatcmd" {
      origins[self.node(ofEvent: value), default: []].insert(.everywhere)
    } else if row.operand == .event {
      let event: Int = self.node(ofEvent: value)
      graph.link(node, to: event)
      // A monster's event runs where the monster is.
      let places: [Origin] = PermitCommands.spawnMaps(of: row.name, arguments).flatMap { origins(at: .map($0)) }
      origins[event, default: []].formUnion(places)
    } else if row.name != "getvariableofnpc" {
      for npc in names.npcs(like: value) ?? [] { link(node, to: .play(isFloating: false), in: npc) }
    }
  }

  /// - Parameter isFloating: the event of an NPC with a map runs on that map's shard, and so does not count.
  private mutating func node(ofEvent event: String, isFloating: Bool = false) -> Int {
    let key: String = (isFloating ? "-" : "+") + event
    if let known = events[key] { return known }
    let node: Int = graph.addNode()
    events[key] = node
    // An NPC that names itself is covered by its own start, and so is an NPC of an instance.
    guard let (name, written) = event.cut(at: "::"), name != NamePattern.local else { return node }
    let label: String = written.lowercased()
    let named: [Int]? = name.isEmpty ? nil : names.npcs(like: name)
    for npc in named ?? names.npcs(withLabel: label) {
      // Many NPCs have the same labels. A wholly computed name seldom means one on another shard.
      guard let body = scripts.npcs[npc].body, scripts.npcs[npc].map == nil || !isFloating && named != nil else {
        continue
      }
      let flow: ScriptFlow = scripts.bodies[body].flow
      for label in labelIndexes[body, default: LabelIndex(flow)].labels(like: label) where label.hasPrefix("on") {
        link(node, to: .label(label), in: npc)
      }
    }
    return node
  }

  private mutating func node(ofInstance name: String) -> Int {
    if let known = instanceNodes[name] { return known }
    let node: Int = graph.addNode()
    instanceNodes[name] = node
    for npc in (instances[name] ?? []).flatMap({ npcsByMap[$0] ?? [] }) {
      link(node, to: .play(isFloating: false), in: npc)
    }
    return node
  }
}

extension ScriptFlow {
  /// A body that acts on units needs class 0 for those that it spawns or looks up on another shard. The next such act
  /// has that need too, because the script may have followed its player by then.
  fileprivate func withFarUnits(_ kept: [Step]) -> [Step] {
    var (far, open): ([Step], [Step]) = ([], [])
    for step in steps {
      if step.rule == .actsOnUnit {
        far += open.map { Step(position: step.position, line: $0.line, action: $0.action) }
        open = []
      }
      guard case .command(let name, let arguments) = step.action else { continue }
      var need: Step = step
      if name == "monster" || name == "areamonster", let map = arguments.first {
        need.action = .trust(.reachesMap, name, map)
      } else if name == "getnpcid", arguments.count > 1 {
        need.action = .trust(.reachesNPC, name, arguments[1])
      }
      guard need.rule != nil else { continue }
      far.append(need)
      open.append(need)
    }
    return (kept + far).sorted { $0.position < $1.position }
  }
}
