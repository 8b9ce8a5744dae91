package import WorldData

/// Which maps need a host of class 0, whatever the layout.
package struct ScriptTrust {
  struct Need {
    let cause: String
    let place: Place
    /// `nil` stands for all maps.
    let maps: Set<MapName>?
    /// It is no cause for a shard that has all of these maps.
    var targets: Set<MapName> = []
  }

  /// Statements that are a cause under the same condition.
  private enum Condition: Hashable {
    case always
    case afterWait
    case apart(from: Set<MapName>)
  }

  private struct Statement: Hashable {
    let cause: String
    let place: Place

    static func precedes(_ left: Statement, _ right: Statement) -> Bool {
      (left.place.file, left.place.line, left.cause) < (right.place.file, right.place.line, right.cause)
    }
  }

  /// Stored worlds are searched for this text. A site cannot have a flag instead: older hosts would drop all sites.
  private static let leaderCause: String = "it runs the NPCs without a map"
  /// How many causes a world keeps for one shard.
  private static let causesOfShard: Int = 3

  private(set) var needs: [Need] = []
  /// The maps on whose shards the query of an NPC with a map can run. `nil` stands for all maps.
  private(set) var queryMaps: [Place: Set<MapName>?] = [:]
  /// The first NPC without a map that starts by itself.
  private let leaderPlace: Place?
  package let monsterMaps: Set<MapName>

  /// - Parameter aliases: the `@` command of each alias.
  package init(
    _ scripts: LoadedScripts, _ databases: DatabaseScripts, instances: InstanceDatabase, maps: Set<MapName>,
    castles: Set<MapName>, aliases: [String: String]
  ) {
    monsterMaps = Set(scripts.monsters.keys)
    leaderPlace =
      scripts.npcs.first { npc in
        guard npc.map == nil, let body = npc.body.map({ scripts.bodies[$0] }) else { return false }
        return body.startsItself && body.flow.spans[TrustRule.anyHostLabel] == nil
      }?.place
    needs = castles.intersection(maps).sorted().map {
      Need(cause: "\($0) is a castle", place: Place(file: "db/castle_db.yml", line: 1), maps: [$0])
    }
    var names = ScriptNames(scripts, maps: maps.sorted())
    var tracer = TrustTracer(scripts, databases, instances: instances, names: names)
    var (statements, waits): ([Condition: [Statement: [Int]]], [Int]) = ([:], tracer.awakenings)
    var queries: [Place: [Int]] = [:]
    for (node, acts) in tracer.graph.acts.enumerated() {
      for case (.trust(let rule, let command, let values), let lines) in acts {
        if rule == .waits { waits.append(node) }
        if rule == .queries { for place in lines.places { queries[place, default: []].append(node) } }
        guard let condition = Self.condition(of: rule, values, scripts, &names, aliases) else { continue }
        statements[condition, default: [:]][Statement(cause: rule.cause(command), place: lines.first), default: []]
          .append(node)
      }
    }
    let waiting: Set<Int> = tracer.graph.edges.reaching(waits)
    for (condition, own) in statements { add(own, if: condition, &tracer, waiting: waiting) }
    for (nodes, own) in Dictionary(grouping: queries, by: \.value) {
      let maps: Set<MapName>? = tracer.maps(starting: Array(tracer.graph.edges.reaching(nodes)))
      for (place, _) in own { queryMaps[place] = .some(maps) }
    }
    needs.sort { ($0.place.file, $0.place.line, $0.cause) < ($1.place.file, $1.place.line, $1.cause) }
  }

  private static func condition(
    of rule: TrustRule, _ values: [String], _ scripts: LoadedScripts, _ names: inout ScriptNames,
    _ aliases: [String: String]
  ) -> Condition? {
    var targets: Set<MapName> = []
    switch rule {
    case .waits, .findsPlayers, .moves, .sleepsLong, .queries: return nil
    case .changesWorld, .reachesPlayers, .readsAddress, .labelled, .actsOnUnit: return .always
    case .endsAtMove: return .afterWait
    case .atCommand, .atCommandForSelf:
      let words: [String] = values.map { $0.dropFirst().prefix { $0 != " " }.lowercased() }.map { aliases[$0] ?? $0 }
      let far: [String] = words.filter { !CommandTable.ownAtCommands.contains($0) }
      return far.allSatisfy { rule == .atCommandForSelf && CommandTable.namingAtCommands.contains($0) } ? nil : .always
    case .reachesMap, .reachesNPC:
      for value in values where ![NamePattern.local, NamePattern.number, "", "this"].contains(value) {
        let npcs: [Int] = rule == .reachesNPC ? names.npcs(like: value) ?? [] : []
        guard let maps = rule == .reachesMap ? names.maps(like: value) : names.maps(ofNPCsLike: value),
          npcs.allSatisfy({ scripts.npcs[$0].map != nil })
        else { return .always }
        targets.formUnion(maps.filter { !$0.isTemplate })
      }
      return targets.isEmpty ? nil : .apart(from: targets)
    }
  }

  /// Gives each origin the first statement that it can reach.
  private mutating func add(
    _ statements: [Statement: [Int]], if condition: Condition, _ tracer: inout TrustTracer, waiting: Set<Int>
  ) {
    let targets: Set<MapName> = if case .apart(let targets) = condition { targets } else { [] }
    var seen: Set<Int> = []
    for (statement, nodes) in statements.sorted(by: { Statement.precedes($0.key, $1.key) }) {
      var starts: [Int] = []
      tracer.graph.edges.walkBack(from: nodes) { node in
        guard seen.insert(node).inserted else { return false }
        if condition != .afterWait || waiting.contains(node) { starts.append(node) }
        return true
      }
      let own: Set<MapName>? = tracer.maps(starting: starts)
      guard own != [], targets.count != 1 || own != targets else { continue }
      needs.append(Need(cause: statement.cause, place: statement.place, maps: own, targets: targets))
    }
  }

  /// The causes, each with the shards that it keeps on class 0.
  ///
  /// - Parameter timerMap: a map of the shard that runs the timers of NPCs without a map, if the game has chosen one.
  package func sites(in shards: [ShardName: [MapName]], timerMap: MapName?) -> [CallSite] {
    let shardOfMap = Dictionary(uniqueKeysWithValues: shards.flatMap { name, maps in maps.map { ($0, name) } })
    var (sites, counts): ([CallSite], [ShardName: Int]) = ([], [:])
    func add(_ cause: String, at place: Place, for names: Set<ShardName>) {
      guard names.contains(where: { counts[$0, default: 0] < Self.causesOfShard }) else { return }
      var site = CallSite(at: place, .trusted(cause: cause))
      if names.count < shards.count { site.shards = Set(names.map { .init(named: $0) }) }
      sites.append(site)
      for name in names { counts[name, default: 0] += 1 }
    }
    for need in needs {
      let own: Set<ShardName> = need.maps.map { Set($0.compactMap { shardOfMap[$0] }) } ?? Set(shards.keys)
      let targets: Set<ShardName> = Set(need.targets.compactMap { shardOfMap[$0] })
      add(need.cause, at: need.place, for: own.filter { targets != [$0] })
    }
    var chosen: ShardName? = timerMap.flatMap { shardOfMap[$0] }
    if chosen == nil, counts.isEmpty {
      chosen = shards.map { (monsterMaps.intersection($0.value).count, $0.key) }.min(by: <)?.1
    }
    if let leaderPlace, let chosen, counts[chosen] == nil {
      add(Self.leaderCause, at: leaderPlace, for: [chosen])
    }
    return sites
  }

  /// A map of the shard that a world keeps on class 0 only for the NPCs without a map.
  package static func timerMap(of world: World) -> MapName? {
    let site: CallSite? = world.callSites.first { $0.form == .trusted(cause: leaderCause) }
    return world.shards.first { site?.belongs(to: $0.id) == true }.map { world.maps[$0.maps[0]].name }
  }
}
