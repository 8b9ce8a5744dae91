import Configuration
import Control
import KeyStore
import RathenaTree
import ScriptAnalysis
import SecureChannel
import Wire
import WorldData

struct BuiltWorld {
  var world: World
  let objects: [MapObject]
  let report: ScriptReport?
  /// For people: the shards that were joined, and why.
  let joins: [String]
}

/// Builds a world for `world build`, `setup` and `deploy`. `WorldBuildCommand` explains the properties.
struct WorldRecipe {
  var rathena: String?
  /// `nil`: `map_settings.shards`.
  var shards: ShardRule?
  var mapCache: [String] = []
  var preRenewal: Bool = false
  var maps: String?
  var regroup: Bool = false
  var newSalt: Bool = false
  var number: UInt64?
  var voters: [WorldVoter] = []
  var charStatusSize: UInt32 = 0
  var ignoresScriptSQL: Bool = false
  /// `nil` keeps the previous world's catalogue.
  var catalogueOptions: CatalogueOptions?
  /// Ids of call sites. Other sites keep the previous world's approval.
  var approvedSQL: [String] = []
  var revokedSQL: [String] = []
  /// Where the analyses of the tree's files are kept for the next world.
  var analysisFolder: String?
  /// `nil` measures the tree.
  var measuredBuild: BuildReport?
  var memo: FileMemo = .unused
  /// An earlier reading of the tree, which counts unless the tree has changed since.
  var export: RuleExport?
  /// Shards are joined if a script would fail otherwise. If false, the report lists these scripts.
  var joinsShards: Bool = true
  /// Why the game needs a single shard, as a clause that can follow "because".
  var oneShardCause: String?

  func build(after before: World?, _ network: Network, _ keyring: Keyring, _ console: Console) throws(Fault)
    -> BuiltWorld
  {
    try console.checkSharedValuesForWorld()
    let hasCatalogue = rathena != nil || before?.catalogue != nil || catalogueOptions?.isGiven == true
    let catalogue =
      hasCatalogue
      ? try catalogueOptions?.apply(to: before?.catalogue, console) ?? before?.catalogue ?? ClientCatalogue() : nil
    let measured = try measureBuild(console)
    let profile = measured?.profile
    let isRenewal = !preRenewal && profile?.isRenewal != false
    let inputs = try WorldInputs(
      caches: mapCache, rathena: rathena, isRenewal: isRenewal, maps: maps,
      interConfiguration: console.setup().settings.supervisor.interConfiguration, cellLimit: measured?.mapCellLimit,
      memo: memo, export: export)
    console.say(inputs.ignoredLines, as: "warning", limit: 20)
    console.say(inputs.sizeWarnings, as: "warning", limit: World.mapLimit)
    console.say(inputs.list.notes.map { "\($0.place.shown): \($0.text.printable(limit: 120))" }, as: "note", limit: 20)
    let voters = try chooseVoters(before, console)
    console.showIfSlow("reading maps and scripts")
    let builder = try told(inputs) { () throws(WorldBuilder.Failure) in
      try WorldBuilder(inputs.list, in: inputs.search)
    }
    let grouping = try grouping(of: builder.names, console)
    let tree = inputs.tree.map(published)
    let files = (tree?.rules ?? tree?.listing)?.files.map(\.path) ?? []
    if rathena != nil { console.say("analysing the scripts ...") }
    let saved = AnalysisFolder(path: analysisFolder)
    let summaries: [String: FileSummary] = inputs.reading?.summaries ?? [:]
    let analysis = SideThread<WorldScripts?, Fault> { [rathena, memo] () throws(Fault) in
      try WorldScripts(
        root: rathena, isRenewal: isRenewal, maps: builder.names, files: files, summaries: summaries,
        analysisFolder: saved.path, memo: memo)
    }
    let objects = try saved.withCache("maps") { (cache: AnalysisCache) throws(Fault) -> [MapObject] in
      try read(builder, inputs, cache, console)
    }
    let scripts = try analysis.value()
    let shards = try told(inputs) { () throws(WorldBuilder.Failure) in
      try builder.shards(grouping, previous: regroup ? nil : before, grouper: scripts?.grouper)
    }
    var world = World(
      network: network.id, version: number ?? before.map { $0.version &+ 1 } ?? 1, notBefore: console.now.seconds,
      expiry: Expiry.never, salt: salt(before, keyring),
      voters: voters, settings: try console.setup().settings.world,
      tree: tree,
      maps: zip(builder.maps, objects).map { WorldMap(name: $0.name, size: $1.size, address: $1.address) },
      shards: shards)
    let ties = (oneShardCause.map { [(builder.names, $0)] } ?? []) + (joinsShards ? scripts?.requiredTies ?? [] : [])
    let joins: [String] = ties.compactMap { maps, cause in
      let names: [String] = world.joinShards(with: maps).map(\.text)
      guard let heir = names.first else { return nil }
      let others: String = names.count > 4 ? "\(names.count - 1) shards" : names.dropFirst().joined(separator: ", ")
      return "join \(others) to the shard \(heir), because \(cause)".printable(limit: 400)
    }
    if rathena != nil { console.say("listing what each shard's scripts may do ...") }
    try scripts?.complete(
      &world, marksDatabaseShards: !ignoresScriptSQL, timerMap: timerMap(after: before, console), saved: saved)
    world.approvedTemplates = try (before?.approvedTemplates ?? []).union(world.templates(approvedSQL))
      .subtracting(world.templates(revokedSQL))
    let report = scripts?.report(on: world)
    world.tree?.profile = profile
    if world.largeMaps.isEmpty {
      // Hosts need not agree on a limit that no map reaches.
      world.tree?.profile?.layout[BuildProfile.mapSizeKey] = nil
    } else if before?.largeMaps.isEmpty != false {
      console.say("note: with maps above 512 x 512 cells, players who use mesh-connect need 0.3.0 or later")
    }
    world.catalogue = catalogue
    world.catalogue?.neighbours = scripts?.neighbours ?? [:]
    return BuiltWorld(world: world, objects: objects, report: report, joins: joins)
  }

  /// The running game knows best. A stopped one goes on with the shard that it had.
  private func timerMap(after before: World?, _ console: Console) -> MapName? {
    guard let before else { return nil }
    let calls: CallsReply? = try? console.connect().ask(CallsRequest())
    return calls?.timerMap.flatMap { MapName($0) } ?? ScriptTrust.timerMap(of: before)
  }

  private func published(_ files: WorldTree) -> WorldTree {
    var tree = files
    tree.charStatusSize = charStatusSize
    // The exact listing hashes files with passwords, and serves only to check a stored world of format 1.
    if let empty = TreeListing([]) { tree.listing = empty }
    return tree
  }

  private func measureBuild(_ console: Console) throws(Fault) -> BuildReport? {
    guard let rathena else { return nil }
    let report = try console.measureBuild(of: rathena, measured: measuredBuild)
    let profile = report?.profile
    if let profile { console.say("build: \(profile.summary)") }
    if preRenewal, profile?.isRenewal == true {
      console.say("warning: --pre-renewal selects db/pre-re, but the tree is configured for renewal")
    }
    return report
  }

  private func told<Value>(
    _ inputs: WorldInputs, _ body: () throws(WorldBuilder.Failure) -> Value
  ) throws(Fault) -> Value {
    do throws(WorldBuilder.Failure) {
      return try body()
    } catch {
      throw error.fault(inputs)
    }
  }

  private func salt(_ before: World?, _ keyring: Keyring) -> [UInt8] {
    if let before, !newSalt { return before.salt }
    var salt = [UInt8](repeating: 0, count: World.saltSize)
    salt.withUnsafeMutableBytes { keyring.entropy.fill($0) }
    return salt
  }

  /// Those that are given, those of the world before, or those that the node of this machine suggests.
  private func chooseVoters(_ before: World?, _ console: Console) throws(Fault) -> [WorldVoter] {
    if let before {
      guard voters.isEmpty || voters == before.voters else {
        throw Fault(
          .worldInput,
          [
            "reason": "`--voter` names other voters than the world before (\(before.voters.shown)): "
              + "the register is with those, and nodes refuse a world that names others"
          ])
      }
      return before.voters
    }
    if !voters.isEmpty { return voters }
    let reply: WorldReply
    do throws(Fault) {
      reply = try console.connect().ask(WorldRequest())
    } catch {
      var told = error
      told.notes.append("The first world names its voters: this machine's node is asked, or give --voter HOST:STORE.")
      throw told
    }
    if let active = reply.active, number == nil {
      throw Fault(
        .worldInput,
        ["reason": "version \(active) is active, and one that does not follow it would move nearly every shard"],
        notes: [
          "`--previous FILE`, with the file of version \(active), makes the next one.",
          "`--number \(active &+ 1)` starts over anyway.",
        ])
    }
    let seats = reply.suggestedVoters?.map(\.seat) ?? [reply.voter]
    let suggested = seats.compactMap { WorldVoter($0) }
    guard suggested.count == seats.count else {
      throw Fault(.badReply, ["socket": try console.socketPath(), "reason": "`voter` is not host:store"])
    }
    if let names = reply.suggestedVoters?.map({ $0.host.shown.printable(limit: 31) }) {
      console.say("voters: \(names.joined(separator: " ")); two of them must activate the world before shards start")
    } else {
      console.say("note: this host is the only voter; once three class 0 hosts are up, run `mesh-ctl voters set`")
    }
    return suggested
  }

  /// Refuses a shard file by the tree's list of maps alone. Reading the whole tree and measuring its build take long.
  func checkShardFile(in root: String, _ console: Console) throws(Fault) {
    let configured = try console.setup().settings.maps.shards
    guard case .file = shards ?? configured, maps == nil, mapCache.isEmpty else { return }
    let index = try MapIndex(of: root)
    var ignored: [String] = []
    let list = try WorldInputs.list("conf/map_athena.conf", root: root, imports: root, ignored: &ignored)
    do throws(Fault) {
      _ = try grouping(of: Set(list.entries.map(\.name).filter { index.has($0.text) }), console)
    } catch {
      console.say(ignored, as: "warning", limit: 20)
      throw error
    }
  }

  private func grouping(of names: Set<MapName>, _ console: Console) throws(Fault) -> WorldBuilder.Grouping {
    let configured = try console.setup().settings.maps.shards
    switch shards ?? configured {
    case .automatic(let shards): return .automatic(shards: shards)
    case .perMap: return .perMap
    case .file(let path):
      let bytes = try WorldFile.content(path, limit: ShardFile.sizeLimit)
      let text = bytes.count > ShardFile.sizeLimit ? bytes : try SavedText.decoded(bytes, of: path)
      let file = ShardFile(text, known: names, nearest: Suggestions.nearest)
      if let first = file.problems.first {
        throw Fault(
          .worldShards, ["file": path, "errors": Plural.of(file.problemCount, "error")],
          at: "\(path):\(first.line):\(first.column)",
          evidence: file.problems.map { problem in
            "\(problem.line):\(problem.column)  \(problem.text.printable(limit: 160))"
              + (problem.meant.map { "; did you mean `\($0)`?" } ?? "")
          } + (file.problemCount > file.problems.count ? ["…"] : []))
      }
      return .file(file)
    }
  }

  private func read(
    _ builder: WorldBuilder, _ inputs: WorldInputs, _ cache: AnalysisCache, _ console: Console
  ) throws(Fault) -> [MapObject] {
    let progress = ProgressLine("maps", of: builder.maps.count, console)
    var objects: [MapObject] = []
    for index in builder.maps.indices {
      let found: MapCacheSearch.Found = builder.maps[index].found
      let stream: [UInt8] = inputs.caches[found.cache].cache.compressedCells(found.entry)
      if let object = cache.mapObject(size: found.entry.size, stream: stream) {
        objects.append(object)
      } else {
        // The builder compresses a long stream again, and names a damaged one.
        objects.append(try told(inputs) { () throws(WorldBuilder.Failure) in try builder.object(index) })
      }
      progress.show(objects.count, builder.maps[index].name.text)
    }
    progress.end()
    return objects
  }
}

extension Console {
  /// A world that is built without a shared value takes it from all hosts.
  fileprivate func checkSharedValuesForWorld() throws(Fault) {
    let settings: Settings = try setup().settings
    let damage: [String] = settings.waiting.filter(\.cause.isDamage).map(\.description)
    guard damage.isEmpty else {
      throw Fault(
        .configurationBroken, ["errors": Plural.of(damage.count, "error")],
        at: "\(settings.node.dataDirectory)/\(SettingsReader.sharedFile)", evidence: Array(damage.prefix(10)),
        notes: ["A running node writes this file again within seconds."])
    }
    for value in settings.waiting where Schema.setting(value.path)?.change == .world {
      say("warning: this world lacks a shared value: \(value.description)")
    }
  }
}

extension Settings {
  /// What travels in the world.
  fileprivate var world: WorldSettings {
    var result = WorldSettings()
    result.replicationFactor = UInt8(clamping: maps.replicationFactor)
    result.minReplication = UInt8(clamping: maps.minimumReplication)
    result.minHosts = UInt16(clamping: maps.minimumHosts)
    result.maxMapsPerHost = UInt32(clamping: maps.maximumMapsPerHost ?? 0)
    result.ownersTrustClass = UInt8(clamping: maps.ownersTrustClass)
    result.autoDistribute = maps.movesByItself
    result.minCores = UInt16(clamping: hostRequirements.cpuCores)
    result.minMemoryBytes = hostRequirements.memoryBytes
    result.minBandwidthBitsPerSecond = hostRequirements.bandwidthBitsPerSecond
    result.minUptimePerMille = UInt16(clamping: hostRequirements.uptimePerMille)
    return result
  }
}
