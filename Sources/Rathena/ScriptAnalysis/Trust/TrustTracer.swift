import WorldData

/// Finds where code starts, and follows it through the events and timers that run on the same shard.
struct TrustTracer {
  /// The shards on which some code starts.
  enum Origin: Hashable {
    case map(MapName)
    case everywhere
  }

  private struct Run: Hashable {
    let npc: Int
    let start: ScriptTracer.Start
  }

  private static let playerEvents: [String] = ["onpc", "onnpckillevent", "onwhisperglobal"]

  /// By the node of `graph` at which a run starts.
  private(set) var origins: [Int: Set<Origin>] = [:]
  private let scripts: LoadedScripts
  private let view: ScriptActs
  private let instances: [String: [MapName]]
  private let npcsByMap: [MapName?: [Int]]
  private var names: ScriptNames
  private var tracer: ScriptTracer
  private var runs: [Run: Int] = [:]
  private var events: [String: Int] = [:]
  private var instanceNodes: [String: Int] = [:]
  private var labelIndexes: [Int: LabelIndex] = [:]

  var graph: RunGraph<ScriptActs> { tracer.graph }

  init(
    _ scripts: LoadedScripts, _ databases: DatabaseScripts, instances: InstanceDatabase,
    names: ScriptNames
  ) {
    view = ScriptActs((scripts.bodies + databases.bodies).map(Self.reduced), functions: scripts.functions)
    (self.scripts, self.names) = (scripts, names)
    self.instances = instances.mapsByName.mapValues { $0.sorted() }
    npcsByMap = Dictionary(grouping: scripts.npcs.indices) { scripts.npcs[$0].map }
    tracer = ScriptTracer(view, npcs: scripts.npcs)
    for npc in scripts.npcs.indices { addStarts(of: npc) }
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

  /// Keeps the steps that need trust or lead to other code. Evaluating the others would take most of the time.
  private static func reduced(_ whole: ScriptBody) -> ScriptBody {
    var body: ScriptBody = whole
    let rules: Set<TrustRule> = Set(body.flow.steps.compactMap(\.rule))
    let isExempt: Bool = body.flow.spans[TrustRule.anyHostLabel] != nil
    body.flow.steps = body.flow.steps.filter { step in
      switch step.action {
      case _ where isExempt: false
      case .trust(let rule, _, _): rule != .findsPlayers && (rule != .actsOnUnit || rules.contains(.findsPlayers))
      case .command(let name, _): leadingCommands.contains(name)
      case .call, .jump: true
      case .write: false
      }
    }
    if rules.contains(.actsOnUnit), !isExempt { body.flow.steps = whole.flow.withFarUnits(body.flow.steps) }
    return body
  }

  private static let leadingCommands: Set<String> = Set(
    CommandTable.scriptRows.filter { $0.method == .guest }.map(\.name) + [
      "donpcevent", "cmdothernpc", "initnpctimer", "startnpctimer", "attachnpctimer", "instance_create",
    ])

  private mutating func addStarts(of npc: Int) {
    guard let body = scripts.npcs[npc].body, !view.bodies[body].flow.steps.isEmpty else { return }
    let map: MapName? = scripts.npcs[npc].map
    // `follow` gives the NPCs of an instance to the shard that creates it.
    if let map, !map.isTemplate {
      for start: ScriptTracer.Start in [.play(isFloating: false), .startUp] { add(start, of: npc, at: .map(map)) }
    } else if map == nil {
      // The leader has class 0, so only what these runs hand on to other shards counts.
      for start: ScriptTracer.Start in [.play(isFloating: true), .startUp] { _ = node(of: start, in: npc) }
    }
    for label in scripts.bodies[body].eventLabels {
      if Self.playerEvents.contains(where: label.hasPrefix) { add(.label(label), of: npc, at: .everywhere) }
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
    case .trust(.visitsPlayers, _, _): origins[node, default: []].insert(.everywhere)
    case .timer(let npc, let isAttached): followTimer(of: npc, isAttached: isAttached, from: node)
    case .command("instance_create", let arguments, _):
      for name in arguments.first ?? [] { graph.link(node, to: self.node(ofInstance: name)) }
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
      for row in PermitCommands.rows[name] ?? [] where row.method == .guest && row.argument < arguments.count {
        for value in arguments[row.argument] { followGuest(value, row, from: node) }
      }
    case .write, .trust: break
    }
  }

  /// The timer of an NPC without a map stays where it was started. One with a player follows that player.
  private mutating func followTimer(of npc: Int, isAttached: Bool, from node: Int) {
    if isAttached { add(.timers, of: npc, at: .everywhere) }
    if scripts.npcs[npc].map == nil { link(node, to: .timers, in: npc) }
  }

  private mutating func followGuest(_ value: String, _ row: CommandTable.Row, from node: Int) {
    if row.name == "addtimer" || row.name == "bindatcmd" {
      origins[self.node(ofEvent: value), default: []].insert(.everywhere)
    } else if row.operand == .event {
      graph.link(node, to: self.node(ofEvent: value))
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

  private mutating func node(ofInstance pattern: String) -> Int {
    if let known = instanceNodes[pattern] { return known }
    let node: Int = graph.addNode()
    instanceNodes[pattern] = node
    let matching: [String] = instances.keys.filter { NamePattern.matches(Array(pattern.utf8), Array($0.utf8)) }
    for npc in Set(matching.flatMap { instances[$0] ?? [] }).sorted().flatMap({ npcsByMap[$0] ?? [] }) {
      link(node, to: .play(isFloating: false), in: npc)
    }
    return node
  }
}

extension ScriptFlow {
  /// A body that acts on units needs class 0 for those that it spawns or looks up on another shard.
  fileprivate func withFarUnits(_ kept: [Step]) -> [Step] {
    let far: [Step] = steps.compactMap { step in
      guard case .command(let name, let arguments) = step.action else { return nil }
      var need: Step = step
      if name == "monster" || name == "areamonster", let map = arguments.first {
        need.action = .trust(.reachesMap, name, map)
      } else if name == "getnpcid", arguments.count > 1 {
        need.action = .trust(.reachesNPC, name, arguments[1])
      }
      return need.rule == nil ? nil : need
    }
    return (kept + far).sorted { $0.position < $1.position }
  }
}
