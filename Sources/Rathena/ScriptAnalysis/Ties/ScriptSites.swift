import WorldData

/// Finds the maps on whose map-server an NPC's code has to run.
///
/// Every map-server has its own copy of each floating NPC and instance template. The copy that counts is the one
/// beside the maps that use the NPC, or beside the entrance of the instance.
struct ScriptSites {
  struct Traits: Hashable {
    /// `nil` without an NPC.
    var maps: Set<MapName>?
    var guestMaps: Set<MapName>?
    var isRoaming: Bool = false
    var isUnplaced: Bool = false
  }

  /// The maps of instances on which players cannot otherwise walk. Every map-server loads them.
  let templates: Set<MapName>
  /// The maps from which each instance is created or entered, and its own maps that are not in `templates`.
  private(set) var entrances: [String: Set<MapName>] = [:]
  /// The maps of each instance that only one shard loads. No other shard can create the instance.
  private(set) var walkable: [String: Set<MapName>] = [:]
  private(set) var entrancesOfTemplate: [MapName: Set<MapName>] = [:]
  /// Floating NPCs whose callers affect each other, through a timer, a variable or a map.
  private(set) var stateful: Set<Int> = []
  /// The floating NPCs whose callers must share a shard. The extension leaves only timers to each map-server.
  private(set) var tying: Set<Int> = []
  /// Floating NPCs that players on any map can start.
  private var roaming: Set<Int>
  /// Floating NPCs that the clock starts, on whichever shard leads.
  private var unplaced: Set<Int> = []
  private var called: Set<Int> = []
  private var floating: [Int: Set<MapName>] = [:]
  /// The maps on which copies of an NPC run its events.
  private(set) var guestMaps: [Int: Set<MapName>] = [:]
  private let originals: Set<Int>
  private let scripts: LoadedScripts

  init(
    _ scripts: LoadedScripts, _ references: References, instances: InstanceDatabase,
    destinations: [MapName?: Set<MapName>]
  ) {
    templates = Self.unreachable(Set(instances.maps), scripts, destinations)
    originals = Set(scripts.npcs.compactMap(\.original))
    self.scripts = scripts
    roaming = references.boundNPCs
    classify(references)
    locateFloatingNPCs(references)
    let mapsByName = instances.mapsByName
    let entering = references.samples(by: maps(of:)) { $0.kind == .instance }
    for reference in entering {
      guard case .instance(let name) = reference.target, let own = mapsByName[name] else { continue }
      let maps = maps(of: reference.npc).union(own).subtracting(templates)
      entrances[name, default: []].formUnion(maps)
      walkable[name] = own.subtracting(templates)
      for template in own.intersection(templates) { entrancesOfTemplate[template, default: []].formUnion(maps) }
    }
    locateGuests(references)
  }

  /// All that the functions below tell of an NPC; `nil` if it does not run.
  func traits(of npc: Int?) -> Traits? {
    guard runs(npc) else { return nil }
    guard let npc else { return Traits() }
    return Traits(
      maps: maps(of: npc), guestMaps: guestMaps[npc], isRoaming: roaming.contains(npc),
      isUnplaced: unplaced.contains(npc))
  }

  func maps(of npc: Int?) -> Set<MapName> {
    guard let npc else { return [] }
    return scripts.npcs[npc].map.map { [$0] } ?? floating[npc] ?? []
  }

  /// Replaces instance templates with their entrances.
  func hosting(_ maps: Set<MapName>) -> Set<MapName> {
    maps.reduce(into: []) { result, map in
      let entrances = entrancesOfTemplate[map] ?? []
      result.formUnion(entrances)
      if entrances.isEmpty { result.insert(map) }
    }
  }

  func isFloating(_ npc: Int?) -> Bool { npc.map { scripts.npcs[$0].map == nil } ?? false }

  /// Whether players on any map cause the reference.
  func runsAnywhere(_ reference: References.Reference) -> Bool {
    guard let npc = reference.npc, isFloating(npc) else { return false }
    return reference.trigger == .anyPlayer || reference.trigger == .other && roaming.contains(npc)
  }

  /// Whether no map decides where the reference runs. Events of players and commands also run in copies of an NPC.
  func mayRunOnAnyShard(_ reference: References.Reference) -> Bool {
    guard reference.trigger == .other, let npc = reference.npc else { return reference.trigger == .anyPlayer }
    return roaming.contains(npc) || unplaced.contains(npc)
  }

  /// False for a floating NPC that nothing starts, or whose code is already accounted for by its duplicates.
  func runs(_ npc: Int?) -> Bool {
    guard let npc, isFloating(npc), let body = scripts.npcs[npc].body.map({ scripts.bodies[$0] }) else { return true }
    return body.startsItself && !originals.contains(npc) || called.contains(npc) || roaming.contains(npc)
  }

  private static func unreachable(
    _ maps: Set<MapName>, _ scripts: LoadedScripts, _ destinations: [MapName?: Set<MapName>]
  ) -> Set<MapName> {
    var ways = destinations
    for npc in scripts.npcs {
      if let destination = npc.destination { ways[npc.map, default: []].insert(destination) }
    }
    var left = maps
    var pending = ways.keys.filter { $0.map { !maps.contains($0) } ?? true }
    while let origin = pending.popLast() {
      for map in ways[origin] ?? [] where !map.isTemplate && left.remove(map) != nil { pending.append(map) }
    }
    return left
  }

  private mutating func classify(_ references: References) {
    for (map, event, _) in scripts.spawnEvents {
      guard let npc = scripts.npcByName[event.before("::")], isFloating(npc) else { continue }
      called.insert(npc)
      floating[npc, default: []].insert(map)
    }
    for (index, npc) in scripts.npcs.enumerated() where npc.map == nil {
      guard let body = npc.body.map({ scripts.bodies[$0] }) else { continue }
      if body.hasTimer {
        stateful.insert(index)
        tying.insert(index)
      }
      // Its event handlers can jump to any of its labels.
      if !body.playerEvents.isEmpty { roaming.insert(index) }
    }
    for reference in references.samples(where: { $0.floatingNPC != nil }) {
      guard let callee = reference.floatingNPC, callee != reference.npc else { continue }
      called.insert(callee)
      if reference.subject.hasPrefix("getvariableofnpc") { stateful.insert(callee) }
    }
    let lasting = references.all.filter { $0.concernsShard && $0.trigger != .startup && !$0.crossesShards }
    stateful.formUnion(references.floatingNPCs(running: lasting))
    // Each call leads to a node of its callee, and that to the callee's code.
    var (calls, nodes): (Digraph, [Int: Int]) = (references.runners.edges, [:])
    for npc in scripts.npcs.indices where isFloating(npc) {
      let node: Int = calls.addNode()
      nodes[npc] = node
      if let start = references.starts[npc] { calls.link(node, to: start) }
    }
    for reference in references.all {
      if let node = reference.floatingNPC.flatMap({ nodes[$0] }) { calls.link(reference.node, to: node) }
    }
    func withCallees(_ npcs: Set<Int>) -> Set<Int> {
      let reached: Set<Int> = calls.reached(from: npcs.compactMap { nodes[$0] })
      return npcs.union(nodes.filter { reached.contains($0.value) }.keys)
    }
    let clockedBodies: [Bool] = scripts.bodies.map(\.hasClockEvent)
    let clocked = scripts.npcs.indices.filter { npc in
      guard isFloating(npc), runs(npc), let index = scripts.npcs[npc].body else { return false }
      let body: ScriptBody = scripts.bodies[index]
      return clockedBodies[index] || !called.contains(npc) && (body.hasTimer || !body.afterSleeps.isEmpty)
    }
    (roaming, unplaced) = (withCallees(roaming), withCallees(Set(clocked)))
  }

  private mutating func locateFloatingNPCs(_ references: References) {
    for reference in references.samples(where: { $0.floatingNPC != nil }) {
      guard let callee = reference.floatingNPC, let map = reference.npc.flatMap({ scripts.npcs[$0].map }) else {
        continue
      }
      floating[callee, default: []].insert(map)
    }
    var callers: [MapName: [Int]] = [:]
    for reference in references.all where reference.trigger != .startup && reference.kind == .call {
      guard case .maps(let maps) = reference.target, !reference.crossesShards else { continue }
      for map in maps { callers[map, default: []].append(reference.node) }
    }
    for (map, nodes) in callers {
      for case let npc? in references.runners.npcs(running: nodes) where isFloating(npc) && runs(npc) {
        floating[npc, default: []].insert(map)
      }
    }
    var teams: DisjointSets = teams(references)
    var mapsOfTeam: [Int: Set<MapName>] = [:]
    for (npc, maps) in floating { mapsOfTeam[teams.root(npc), default: []].formUnion(maps) }
    for npc in scripts.npcs.indices where isFloating(npc) { floating[npc] = mapsOfTeam[teams.root(npc)] }
  }

  /// Joins each floating NPC with the stateful ones that it calls, by way of the nodes between them.
  private func teams(_ references: References) -> DisjointSets {
    let (edges, offset): (Digraph, Int) = (references.runners.edges, scripts.npcs.count)
    let calls = references.all.filter { $0.floatingNPC.map(stateful.contains) ?? false }
    let starts: [Int: Int] = references.starts.filter { isFloating($0.key) && runs($0.key) }
    let ways: Set<Int> = edges.reached(from: Array(starts.values)).intersection(edges.reaching(calls.map(\.node)))
    var teams = DisjointSets(count: offset + edges.count)
    for (npc, start) in starts { teams.join(npc, offset + start) }
    for node in ways {
      for next in edges.successors[node] where ways.contains(next) { teams.join(offset + node, offset + next) }
    }
    for call in calls where ways.contains(call.node) {
      if let callee = call.floatingNPC { teams.join(offset + call.node, callee) }
    }
    return teams
  }

  /// Only required ties ask for them.
  private mutating func locateGuests(_ references: References) {
    let needy = Set(references.runners.npcs(running: references.all.filter(\.isRequired).map(\.node)))
    let visits = references.samples(by: maps(of:)) {
      if case .guest(let npc) = $0.target { needy.contains(npc) } else { false }
    }
    for visit in visits {
      let own: Set<MapName> = maps(of: visit.npc)
      if case .guest(let npc) = visit.target { guestMaps[npc, default: []].formUnion(own) }
    }
  }
}
