import WorldData

/// Finds the maps on whose map-server an NPC's code has to run.
///
/// Every map-server has its own copy of each floating NPC and instance template. The copy that counts is the one
/// beside the maps that use the NPC, or beside the entrance of the instance.
struct ScriptSites {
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
  private let originals: Set<Int>
  private let scripts: LoadedScripts

  init(_ scripts: LoadedScripts, _ references: References, instances: InstanceDatabase) {
    templates = Self.unreachable(Set(instances.maps), scripts, references)
    originals = Set(scripts.npcs.compactMap(\.original))
    self.scripts = scripts
    roaming = references.boundNPCs
    classify(references)
    locateFloatingNPCs(references)
    let mapsByName = instances.mapsByName
    for reference in references.all {
      guard case .instance(let name) = reference.target, let own = mapsByName[name] else { continue }
      let maps = maps(of: reference.npc).union(own).subtracting(templates)
      entrances[name, default: []].formUnion(maps)
      walkable[name] = own.subtracting(templates)
      for template in own.intersection(templates) { entrancesOfTemplate[template, default: []].formUnion(maps) }
    }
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

  private static func unreachable(_ maps: Set<MapName>, _ scripts: LoadedScripts, _ references: References) -> Set<
    MapName
  > {
    var ways = references.destinations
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
    var callees: [Int: Set<Int>] = [:]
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
    for reference in references.all {
      if case .floatingNPC(let callee) = reference.target, callee != reference.npc {
        called.insert(callee)
        if reference.subject.hasPrefix("getvariableofnpc") { stateful.insert(callee) }
        if let npc = reference.npc, isFloating(npc) { callees[npc, default: []].insert(callee) }
      }
      if let npc = reference.npc, isFloating(npc), reference.trigger != .startup, !reference.crossesShards {
        stateful.insert(npc)
      }
    }
    func withCallees(_ npcs: Set<Int>) -> Set<Int> {
      var (all, pending) = (npcs, Array(npcs))
      while let npc = pending.popLast() { pending += (callees[npc] ?? []).filter { all.insert($0).inserted } }
      return all
    }
    let clocked = scripts.npcs.indices.filter { npc in
      guard isFloating(npc), runs(npc), let body = scripts.npcs[npc].body.map({ scripts.bodies[$0] }) else {
        return false
      }
      return body.hasClockEvent || !called.contains(npc) && (body.hasTimer || !body.afterSleeps.isEmpty)
    }
    (roaming, unplaced) = (withCallees(roaming), withCallees(Set(clocked)))
  }

  private mutating func locateFloatingNPCs(_ references: References) {
    var teams = DisjointSets(count: scripts.npcs.count)
    for reference in references.all where runs(reference.npc) {
      guard let npc = reference.npc else { continue }
      switch (reference.target, scripts.npcs[npc].map) {
      case (.floatingNPC(let callee), let map?): floating[callee, default: []].insert(map)
      case (.floatingNPC(let callee), nil) where stateful.contains(callee): teams.join(npc, callee)
      case (.maps(let maps), nil)
      where reference.trigger != .startup && reference.kind == .call && !reference.crossesShards:
        floating[npc, default: []].formUnion(maps)
      default: break
      }
    }
    var mapsOfTeam: [Int: Set<MapName>] = [:]
    for (npc, maps) in floating { mapsOfTeam[teams.root(npc), default: []].formUnion(maps) }
    for npc in scripts.npcs.indices where isFloating(npc) { floating[npc] = mapsOfTeam[teams.root(npc)] }
  }
}
