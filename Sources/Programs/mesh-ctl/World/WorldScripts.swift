import ArgumentParser
import Control
import RathenaTree
import ScriptAnalysis
import ScriptPermits
import WorldData

struct ScriptOptions: ParsableArguments {
  @Flag(name: .long, help: "List every script line that the shards cut or may cut, not only the first few.")
  var scriptReport: Bool = false

  @Flag(name: .long, help: "Let any host serve shards that use SQL. Volunteers' unapproved queries then fail.")
  var ignoreScriptSql: Bool = false
}

/// The script analysis of `world build`.
struct WorldScripts {
  /// `nil` for a tree without NPCs, whose maps are grouped by name.
  let grouper: ScriptGrouper?
  private let scripts: LoadedScripts
  private let databases: DatabaseScripts
  private let saveFacts: SaveFacts
  private let playerGroups: PlayerGroups
  private let ties: ScriptTies
  private let trust: ScriptTrust
  private let facts: GameFacts
  private var queries: ScriptQueries
  private let fileCount: Int
  private let notes: [ScriptNote]

  /// Returns `nil` without a tree.
  init?(
    root: String?, isRenewal: Bool, maps: Set<MapName>, files: [String], summaries: [String: FileSummary],
    analysisFolder: String?, memo: FileMemo
  ) throws(Fault) {
    guard let root else { return nil }
    let (folder, dataFolder) = (
      TreeFolder(root: root, sizeLimit: ScriptSource.fileSizeLimit), try MapIndex(of: root).dataFolder
    )
    let lists = try FileManifest(of: root).scriptLists(isRenewal: isRenewal)
    func location(_ path: String) -> String {
      // `db_path` moves the first file of each database, but not its imports.
      let isMoved =
        ["db/instance_db.yml", "db/castle_db.yml"].contains(path) || SaveFacts.databases.contains(path)
      return isMoved ? dataFolder + path.dropFirst(2) : path
    }
    func knownFile(_ path: String) -> AnalysisCache.KnownFile? {
      guard let summary = summaries[location(path)] else { return nil }
      return (summary.size, summary.address)
    }
    let saved = AnalysisFolder(path: analysisFolder, knownFile: knownFile)
    func read(_ path: String) -> MapList.Reading {
      let reading = folder.read(location(path))
      // A map-server goes on without a file that it cannot read.
      if case .failed = reading { return .missing }
      return reading
    }
    let tables = SideThread<SaveFacts, ScriptFailure> { () throws(ScriptFailure) in
      try saved.withCache("tables") { (cache: AnalysisCache) throws(ScriptFailure) -> SaveFacts in
        try SaveFacts(isRenewal: isRenewal, cache: cache, read: read)
      }
    }
    let programQueries = SideThread<[MapList.Place], Fault> { () throws(Fault) in
      try ProgramQueries.places(in: root, memo: memo)
    }
    do throws(ScriptFailure) {
      let scripts = try saved.withCache("scripts") { (cache: AnalysisCache) throws(ScriptFailure) -> LoadedScripts in
        try LoadedScripts(isRenewal: isRenewal, lists: lists, maps: maps, cache: cache, read: read)
      }
      self.scripts = scripts
      let itemScripts = SideThread<DatabaseScripts, ScriptFailure> { () throws(ScriptFailure) in
        try saved.withCache("items") { (cache: AnalysisCache) throws(ScriptFailure) -> DatabaseScripts in
          try DatabaseScripts(among: files, beside: scripts, cache: cache, read: read)
        }
      }
      let gameFacts = SideThread<GameFacts, ScriptFailure> { () throws(ScriptFailure) in
        try saved.withCache("facts") { (cache: AnalysisCache) throws(ScriptFailure) -> GameFacts in
          try GameFacts(isRenewal: isRenewal, files: files, scripts: scripts.paths, cache: cache, read: read)
        }
      }
      playerGroups = try PlayerGroups(isRenewal: isRenewal, read: read)
      let instances = try InstanceDatabase(isRenewal: isRenewal, read: read)
      databases = try itemScripts.value()
      facts = try gameFacts.value()
      let needs = SideThread<ScriptTrust, ScriptFailure> { [databases, facts, playerGroups] () throws(ScriptFailure) in
        ScriptTrust(
          scripts, databases, instances: instances, maps: maps, castles: Set(facts.castles.values),
          aliases: playerGroups.aliases)
      }
      var tree = TreeTraits()
      (tree.items, tree.barters) = (databases, try BarterShops(isRenewal: isRenewal, read: read))
      if case .found(let header) = read("src/map/searchstore.hpp") {
        tree.searchesAllMaps = header.firstRange(of: "mapid".utf8) == nil
      }
      ties = ScriptTies(scripts, instances: instances, maps: maps, tree: tree)
      saveFacts = try tables.value()
      var found = ScriptQueries(scripts, instanceMaps: ties.instanceMaps)
      try saved.withCache("queries") { (cache: AnalysisCache) throws(ScriptFailure) -> Void in
        try found.addDatabases(among: files, cache: cache, read: read)
      }
      trust = try needs.value()
      found.follow(trust)
      queries = found
      grouper = scripts.hasNPCs ? ScriptGrouper(ties, trust: trust, queries: found.maps) : nil
      fileCount = scripts.fileCount
      notes = scripts.notes + instances.notes
    } catch {
      let file = error.file.printable(limit: 200)
      throw Fault(.worldInput, ["reason": "\(file) cannot be analysed: \(error.reason)"], at: file)
    }
    for place in try programQueries.value() {
      queries.add(at: place, reason: "the map-server's C++ queries a table of its own")
    }
  }

  var neighbours: [MapName: Set<MapName>] { ties.neighbours }

  /// The maps that must share a shard, each set with the cause. The widest come first.
  var requiredTies: [(maps: Set<MapName>, cause: String)] {
    ties.ties.filter(\.isRequired).sorted { $0.maps.count > $1.maps.count }.map {
      ($0.maps, "`\($0.subject)` needs one shard (\($0.place.file):\($0.place.line))")
    }
  }

  /// Records the instance maps, the permits, the call sites and the shards that have any.
  func complete(_ world: inout World, marksDatabaseShards: Bool, timerMap: MapName?, saved: AnalysisFolder)
    throws(Fault)
  {
    world.tree?.instanceMaps = ties.instanceMaps
    world.tree?.facts = facts
    if fileCount > 0, world.tree?.rules != nil {
      let shards: [ShardName: [MapName]] = Self.groups(of: world)
      let table: PermitTable = saved.withCache("permits") { (cache: AnalysisCache) -> PermitTable in
        PermitTable(scripts, databases, shards: shards, instanceMaps: ties.instanceMaps, cache: cache)
      }
      guard let permits = WorldPermits(playerGroups.added(to: saveFacts.added(to: table))) else {
        let reason = "the permits of the scripts exceed \(WorldPermits.packedSizeLimit >> 10) KiB; use fewer shards"
        throw Fault(.worldInput, ["reason": reason])
      }
      world.permits = permits
    }
    var causes: [CallSite] = world.tree?.rules == nil ? [] : trust.sites(in: Self.groups(of: world), timerMap: timerMap)
    #if MESH_PLANTED_BUGS
      // The bridge's own checks of volunteers are tested with scripts that the analysis would keep from them.
      if Environment.variables["MESH_BLIND_ANALYSIS"] == "1" { causes = [] }
    #endif
    world.callSites = queries.sites(in: Self.groups(of: world), after: causes)
    for (index, id) in world.shards.map(\.id).enumerated() where marksDatabaseShards || world.isTrusted(id) {
      world.shards[index].needsOperatorDatabase = world.callSites.contains { $0.belongs(to: id) }
    }
  }

  private static func groups(of world: World) -> [ShardName: [MapName]] {
    Dictionary(uniqueKeysWithValues: world.shards.map { shard in (shard.name, shard.maps.map { world.maps[$0].name }) })
  }

  /// Returns `nil` without scripts.
  func report(on world: World) -> ScriptReport? {
    guard fileCount > 0 || !notes.isEmpty else { return nil }
    let review = LayoutReview(ties, shards: Self.groups(of: world))
    var report = ScriptReport()
    (report.files, report.portals, report.crossingPortals) = (fileCount, review.portals, review.crossingPortals)
    report.shards = world.shards.map {
      ScriptReport.Shard(
        name: $0.name.text, loadShare: review.loadShares[$0.name] ?? 0, needsClassZero: world.isRestricted($0))
    }
    let free: [MapName] = world.shards.filter { !world.isRestricted($0) }.flatMap {
      $0.maps.map { world.maps[$0].name }
    }
    (report.monsterMaps, report.volunteerMonsterMaps) = (
      trust.monsterMaps.count, trust.monsterMaps.intersection(free).count
    )
    if let group = review.tiedGroup {
      let lines: [ScriptReport.Finding] = group.lines.map {
        ScriptReport.Finding(
          kind: $0.kind.rawValue, file: $0.place.file, line: $0.place.line, subjects: [$0.subject], shards: [])
      }
      report.tiedGroup = ScriptReport.TiedGroup(loadShare: group.loadShare, lines: lines)
    }
    report.cut = review.cut.map(Self.finding)
    report.serverWide = review.serverWide.map(Self.finding)
    report.undecided = review.undecided.map(Self.finding)
    report.queries = review.queries.map(Self.finding)
    report.skipped = notes.map {
      ScriptReport.Finding(kind: "skipped", file: $0.place.file, line: $0.place.line, subjects: [$0.text], shards: [])
    }
    return report
  }

  private static func finding(_ finding: LayoutReview.Finding) -> ScriptReport.Finding {
    ScriptReport.Finding(
      kind: finding.kind.rawValue, file: finding.place.file, line: finding.place.line, subjects: finding.subjects,
      shards: finding.shards.map(\.text))
  }
}
