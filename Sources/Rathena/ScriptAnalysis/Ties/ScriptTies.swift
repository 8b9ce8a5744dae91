package import WorldData

/// What else in a tree decides whether a script needs one shard.
package struct TreeTraits {
  package var items: DatabaseScripts = DatabaseScripts()
  package var barters: BarterShops = BarterShops()
  /// `searchstores` without a map searches all maps, as it does in older versions of rAthena.
  package var searchesAllMaps: Bool = false

  package init() {}
}

/// The result of the analysis: what the scripts of a tree demand of any division of its maps into shards.
package struct ScriptTies {
  /// Sorted by place.
  package let ties: [Tie]
  /// Maps whose scripts work together from any shard, but faster from one.
  package let preferences: Set<Set<MapName>>
  /// SQL queries with the maps whose map-server runs them. A `query` without maps is caused by players on any map.
  package let queries: [Tie]
  /// The maps that serve only as templates of instances, sorted.
  package let instanceMaps: [MapName]
  let graph: MapGraph

  /// The other maps to which each map's warp portals lead.
  package var neighbours: [MapName: Set<MapName>] {
    graph.portals.reduce(into: [:]) { $0[graph.maps[$1.one], default: []].insert(graph.maps[$1.other]) }
  }

  package init(
    _ scripts: LoadedScripts, instances: InstanceDatabase, maps: Set<MapName>, tree: TreeTraits = TreeTraits()
  ) {
    let sorted = maps.sorted()
    let references = References(scripts, maps: sorted, tree: tree)
    let destinations = references.destinations
    let sites = ScriptSites(scripts, references, instances: instances, destinations: destinations)
    var collector = TieCollector(sites: sites, maps: maps)
    instanceMaps = sites.templates.intersection(maps).sorted()
    collector.addDefinitions(scripts)
    for reference in references.samples(by: sites.traits(of:), where: { $0.concernsShard && $0.kind != .variable }) {
      if reference.isRequired { collector.require(reference) } else { collector.add(reference) }
    }
    for maps in VariableTies(references).groups(sites) { collector.prefer(maps) }
    for question in references.startUpQuestions { collector.add(question) }
    let all = collector.finish().sorted(by: Tie.precedes)
    preferences = collector.preferences
    ties = all.filter { !$0.kind.isQuery }
    queries = all.filter { $0.kind.isQuery }
    graph = MapGraph(sorted, scripts, destinations: destinations, entrances: sites.entrancesOfTemplate)
  }
}

private struct TieCollector {
  private(set) var preferences: Set<Set<MapName>> = []
  private let sites: ScriptSites
  private let templates: Set<MapName>
  private let everyMap: Set<MapName>
  private var ties: Set<Tie> = []

  init(sites: ScriptSites, maps: Set<MapName>) { (self.sites, templates, everyMap) = (sites, sites.templates, maps) }

  func finish() -> Set<Tie> {
    ties.filter { tie in
      var required = tie
      required.isRequired = true
      return tie.isRequired || !ties.contains(required)
    }
  }

  mutating func addDefinitions(_ scripts: LoadedScripts) {
    // For each NPC, the nearest of its originals that is on a map.
    var originals: [Int?] = []
    var eventful: Set<Int> = []
    for npc in scripts.npcs {
      let original: Int? = npc.original.flatMap { scripts.npcs[$0].map == nil ? originals[$0] : $0 }
      originals.append(original)
      if let source = original.map({ scripts.npcs[$0] }), let map = source.map, !templates.contains(map) {
        let subject = "duplicate(\(source.uniqueName))"
        if !source.isMarket {
          prefer([npc.map ?? map, map])
        } else if let own = npc.map {
          tie(.duplicate, subject, Lines(npc.place), [own, map], isRequired: true)
        } else {
          flag(.computed, subject, Lines(npc.place))
        }
      }
      if let map = npc.map, !templates.contains(map), let body = npc.body { eventful.insert(body) }
    }
    for body in eventful.map({ scripts.bodies[$0] }) {
      for (label, line) in body.playerEvents { flag(.serverWide, label, Lines(Place(file: body.file, line: line))) }
    }
    for (map, event, place) in scripts.spawnEvents {
      guard let npc = scripts.npcByName[event.before("::")], !sites.isFloating(npc) || sites.tying.contains(npc)
      else { continue }
      let maps = sites.maps(of: npc).union([map])
      if !sites.isFloating(npc) { prefer(maps) } else { tie(.call, "monster \(event)", Lines(place), maps) }
    }
  }

  mutating func add(_ reference: References.Reference) {
    let (kind, subject, lines) = (reference.kind, reference.subject, reference.lines)
    let own = sites.maps(of: reference.npc)
    let isAnywhere = sites.runsAnywhere(reference)
    // Every map-server runs this code, so the one that has the target does, too.
    let isRepeated = sites.isFloating(reference.npc) && reference.trigger == .startup
    func need(_ maps: Set<MapName>) {
      if isRepeated { return }
      if isAnywhere { flag(.serverWide, subject, lines) } else if own.isEmpty { flag(.computed, subject, lines) }
      tie(kind, subject, lines, own.union(maps), isRequired: kind == .instance)
    }
    switch reference.target {
    case .maps(let maps) where reference.crossesShards: prefer(own.union(maps))
    case .destinations, .guest, .variable: break
    case .maps(let maps): need(maps)
    case .floatingNPC(let npc): if sites.tying.contains(npc), npc != reference.npc { need(sites.maps(of: npc)) }
    case .instance(let name):
      prefer(sites.entrances[name] ?? [])
      if let maps = sites.walkable[name], !maps.isEmpty, subject.hasPrefix("instance_create") { need(maps) }
    case .server:
      if !isRepeated, isAnywhere || !own.isEmpty || reference.npc == nil { flag(.serverWide, subject, lines) }
    case .unknown, .maker: flag(.computed, subject, lines)
    case .database where isAnywhere: flag(.query, subject, lines)
    case .database where own.isEmpty:
      flag(.floatingQuery, subject, lines)
      flag(.computed, subject, lines)
    case .database: ties.insert(Tie(kind: .query, subject: subject, lines: lines, maps: sites.hosting(own)))
    }
  }

  mutating func require(_ reference: References.Reference) {
    let own = sites.maps(of: reference.npc).union(reference.npc.flatMap { sites.guestMaps[$0] } ?? [])
    var target: Set<MapName>
    switch reference.target {
    case .maps(let maps): target = maps
    case .maker(let npc): target = sites.maps(of: npc)
    default: target = everyMap
    }
    // Every map-server runs the start-up of a floating NPC. Nothing is known to call a function without an NPC.
    let isRepeated = sites.isFloating(reference.npc) && reference.trigger == .startup
    guard !isRepeated, !target.isEmpty, reference.npc != nil || reference.trigger == .anyPlayer else { return }
    if sites.mayRunOnAnyShard(reference), !target.isSubset(of: templates) { target = everyMap }
    tie(reference.kind, reference.subject, reference.lines, own.union(target), isRequired: true)
  }

  /// Every map-server runs the start-up of floating NPCs and templates, and has the templates' maps.
  mutating func add(_ question: StartUpQuestions.Question) {
    let (own, asked) = (sites.maps(of: question.npc), question.maps.subtracting(templates))
    guard !asked.isEmpty else { return }
    let isEverywhere = sites.isFloating(question.npc) || own.isSubset(of: templates)
    tie(.call, question.subject, question.lines, isEverywhere ? everyMap : own.union(asked), isRequired: true)
  }

  private mutating func tie(
    _ kind: Tie.Kind, _ subject: String, _ lines: Lines, _ maps: Set<MapName>, isRequired: Bool = false
  ) {
    guard maps.count > 1 else { return }
    let hosts = sites.hosting(maps)
    if hosts.count > 1 {
      ties.insert(Tie(kind: kind, subject: subject, lines: lines, maps: hosts, isRequired: isRequired))
    }
  }

  mutating func prefer(_ maps: Set<MapName>) {
    let hosts = sites.hosting(maps)
    if hosts.count > 1 { preferences.insert(hosts) }
  }

  private mutating func flag(_ kind: Tie.Kind, _ subject: String, _ lines: Lines) {
    ties.insert(Tie(kind: kind, subject: subject, lines: lines, maps: []))
  }
}
