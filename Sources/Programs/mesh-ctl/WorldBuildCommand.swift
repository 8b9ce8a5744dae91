import ArgumentParser
import Configuration
import Control
import Glibc
import KeyStore
import RathenaTree
import SecureChannel
import Wire
import WorldData

struct WorldBuildCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "build", abstract: "Build a world file from an rAthena tree or map caches.",
    discussion: """
        mesh-ctl world build --rathena /srv/rathena
        mesh-ctl world build --rathena /srv/rathena --previous izlude-3.world
        mesh-ctl world build --map-cache db/re/map_cache.dat --map-cache db/map_cache.dat --shards 'auto 32'

      Caches are searched in the order in which they are given; rAthena's is db/import, db/re (or db/pre-re), db. What \
      placement uses (replication_factor, host_requirements and so on) is taken from the configuration and travels in \
      the world. The result is a file that `world sign` signs and `world publish` brings into the mesh.

      With --rathena, the tree's compiler measures the build: client date, renewal mode, packet lengths and struct \
      layouts. Lines such as `to-client 0x0bf7 12` in the tree's conf/mesh_lengths.txt override measured lengths. See \
      docs/reference/build-profile.md.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: ArgumentHelp("A map_cache.dat; may be repeated.", valueName: "file"))
  var mapCache: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp("The rAthena tree to read maps, rules and the build profile from.", valueName: "folder")
  )
  var rathena: String?

  @Flag(name: .long, help: "Use db/pre-re instead of db/re. Detected automatically when the tree has its sources.")
  var preRenewal = false

  @Option(
    name: .long,
    help: ArgumentHelp("The list of maps (default: conf/map_athena.conf of --rathena, or all maps).", valueName: "file")
  )
  var maps: String?

  @Option(
    name: .long,
    help: ArgumentHelp("auto N, per-map, or a shard file (default: map_settings.shards).", valueName: "rule"))
  var shards: ShardRuleArgument?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The previous world: its shards, salt and voters stay, its version is raised.", valueName: "file"))
  var previous: String?

  @Flag(name: .long, help: "With --previous: regroup the maps. Shards with other maps lose their state.")
  var regroup = false

  @OptionGroup var scriptOptions: ScriptOptions
  @OptionGroup var catalogueOptions: CatalogueOptions

  @Flag(name: .long, help: "With --previous: a new salt. Nearly every shard moves.")
  var newSalt = false

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The version (default: 1, or the next one). Without --previous: start over although a world is active.",
      valueName: "n"))
  var number: UInt64?

  @Option(
    name: .long,
    help: ArgumentHelp(
      """
      A first voter, host:store; 1, 3 or 5 (default: this node, with two more class 0 hosts if they are running). \
      `world show` prints a node's.
      """,
      valueName: "host:store"))
  var voter: [VoterArgument] = []

  @Option(
    name: .long,
    help: ArgumentHelp("A size of mmo_charstatus to record. Not needed: the build profile has it.", valueName: "bytes"))
  var charStatusSize: UInt32 = 0

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The newest format to use. Format 1 is for meshes with older nodes; it omits the build profile, the game rules, "
        + "instance maps, database placement and the client catalogue.", valueName: "1|2"))
  var worldFormat: Int = World.newestFormat

  @Option(
    name: [.short, .long], help: ArgumentHelp("The output file (default: NETWORK-VERSION.world).", valueName: "file"))
  var output: String?

  func validate() throws {
    guard !mapCache.isEmpty || rathena != nil else { throw ValidationError("give --rathena or --map-cache.") }
    guard previous != nil || !(regroup || newSalt) else {
      throw ValidationError("--regroup and --new-salt go with --previous.")
    }
    guard (1...World.newestFormat).contains(worldFormat) else { throw ValidationError("--world-format is 1 or 2.") }
    guard worldFormat > 1 || !catalogueOptions.isGiven else {
      throw ValidationError("--world-format 1 has no client files and no support contact.")
    }
    guard number != 0 else { throw ValidationError("--number begins with 1.") }
    guard voter.isEmpty || World.voterCounts.contains(voter.count) else { throw ValidationError("1, 3 or 5 --voter.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      let before = try previous.map { path throws(Fault) in try previousWorld(path, network) }
      if let rathena, PrivateFile.exists(rathena + "/conf/map_athena.conf") { _ = try TreeRecords(of: rathena, console) }
      let (world, objects, report) = try build(after: before, network, keyring, console)
      return try finish(world, objects, report, network, console)
    }
  }

  func build(after before: World?, _ network: Network, _ keyring: Keyring, _ console: Console) throws(Fault)
    -> (world: World, objects: [MapObject], report: ScriptReport?)
  {
    let hasCatalogue = rathena != nil || before?.catalogue != nil || catalogueOptions.isGiven
    let catalogue = hasCatalogue ? try catalogueOptions.apply(to: before?.catalogue, console) : nil
    let profile = try measureBuild(console)
    let isRenewal = !preRenewal && profile?.isRenewal != false
    let inputs = try WorldInputs(
      caches: mapCache, rathena: rathena, isRenewal: isRenewal, maps: maps,
      interConfiguration: console.setup().settings.supervisor.interConfiguration)
    console.say(inputs.list.notes.map { "\($0.place.shown): \($0.text.printable(limit: 120))" }, as: "note", limit: 20)
    let voters = try chooseVoters(before, console)
    let builder = try told(inputs) { () throws(WorldBuilder.Failure) in
      try WorldBuilder(inputs.list, in: inputs.search)
    }
    let grouping = try grouping(builder, console)
    let tree = inputs.tree.map(published)
    let files = (tree?.rules ?? tree?.listing)?.files.map(\.path) ?? []
    let scripts = try WorldScripts(root: rathena, isRenewal: isRenewal, maps: builder.names, files: files)
    let shards = try told(inputs) { () throws(WorldBuilder.Failure) in
      try builder.shards(grouping, previous: regroup ? nil : before, grouper: scripts?.grouper)
    }
    let objects = try read(builder, inputs, console)
    var world = World(
      network: network.id, version: number ?? before.map { $0.version &+ 1 } ?? 1, notBefore: console.now.seconds,
      expiry: console.now.seconds + WorldSignCommand.standardDays * 86_400, salt: salt(before, keyring),
      voters: voters, settings: try console.setup().settings.world,
      tree: tree,
      maps: zip(builder.maps, objects).map { WorldMap(name: $0.name, size: $1.size, address: $1.address) },
      shards: shards)
    let report = scripts?.complete(&world, marksDatabaseShards: worldFormat > 1 && !scriptOptions.ignoreScriptSql)
    world.tree?.profile = profile
    world.catalogue = catalogue
    world.catalogue?.neighbours = scripts?.neighbours ?? [:]
    if world.format > worldFormat {
      console.say(
        "note: format 1 omits the build profile, the game rules, instance maps, database placement and the client "
          + "catalogue; doors use bridge.client_date")
    }
    return (worldFormat == 1 ? world.inFormat1 : world, objects, report)
  }

  private func published(_ files: WorldTree) -> WorldTree {
    var tree = files
    tree.charStatusSize = charStatusSize
    // The exact listing hashes files with passwords, and only format 1 needs it.
    if worldFormat > 1, let empty = TreeListing([]) { tree.listing = empty }
    return tree
  }

  private func measureBuild(_ console: Console) throws(Fault) -> BuildProfile? {
    guard let rathena else { return nil }
    let profile = try console.measureBuild(of: rathena)
    if let profile { console.say("build: \(profile.summary)") }
    if preRenewal, profile?.isRenewal == true {
      console.say("warning: --pre-renewal selects db/pre-re, but the tree is configured for renewal")
    }
    return profile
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

  private func previousWorld(_ path: String, _ network: Network) throws(Fault) -> World {
    let world = try WorldFile(path).world
    guard world.network == network.id else {
      throw Fault(
        .worldFile,
        ["file": path, "reason": "it is of the network \(world.network), not of \(network.name) (\(network.id))"],
        at: path)
    }
    return world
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
      guard voter.isEmpty || voter.map(\.voter) == before.voters else {
        throw Fault(
          .worldInput,
          [
            "reason": "`--voter` names other voters than the world before (\(before.voters.shown)): "
              + "the register is with those, and nodes refuse a world that names others"
          ])
      }
      return before.voters
    }
    if !voter.isEmpty { return voter.map(\.voter) }
    let reply: WorldReply
    do throws(Fault) {
      reply = try console.connect().ask(.world(.show))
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
    let voters = seats.compactMap { WorldVoter($0) }
    guard voters.count == seats.count else {
      throw Fault(.badReply, ["socket": try console.socketPath(), "reason": "`voter` is not host:store"])
    }
    if let names = reply.suggestedVoters?.map({ $0.host.shown.printable(limit: 31) }) {
      console.say("voters: \(names.joined(separator: " ")); two of them must activate the world before shards start")
    } else {
      console.say("note: this host is the only voter; once three class 0 hosts are up, run `mesh-ctl voters set`")
    }
    return voters
  }

  private func grouping(_ builder: WorldBuilder, _ console: Console) throws(Fault) -> WorldBuilder.Grouping {
    let configured = try console.setup().settings.maps.shards
    switch shards?.rule ?? configured {
    case .automatic(let shards): return .automatic(shards: shards)
    case .perMap: return .perMap
    case .file(let path):
      let bytes = try WorldFile.content(path, limit: ShardFile.sizeLimit)
      let text = bytes.count > ShardFile.sizeLimit ? bytes : SavedText.normalized(bytes)
      let file = ShardFile(text, known: builder.names) { word, names in
        let near = names.min { Misspelling.distance($0, word) < Misspelling.distance($1, word) }
        return near.flatMap { Misspelling.distance($0, word) <= max(1, word.count / 3) ? $0 : nil }
      }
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
    _ builder: WorldBuilder, _ inputs: WorldInputs, _ console: Console
  ) throws(Fault) -> [MapObject] {
    let progress = ProgressLine("maps", of: builder.maps.count, console)
    var objects: [MapObject] = []
    for index in builder.maps.indices {
      objects.append(try told(inputs) { () throws(WorldBuilder.Failure) in try builder.object(index) })
      progress.show(objects.count, builder.maps[index].name.text)
    }
    progress.end()
    return objects
  }

  private func finish(
    _ world: World, _ objects: [MapObject], _ report: ScriptReport?, _ network: Network, _ console: Console
  ) throws(Fault) -> ExitCode {
    let document: SignedWorld
    do throws(World.Flaw) {
      document = try SignedWorld(unsigned: world)
    } catch {
      throw Fault(.worldInput, ["reason": error.cause])
    }
    guard let bundle = WorldBundle(document, objects: objects) else {
      preconditionFailure("a builder gives the object of every map")
    }
    let path = output ?? "\(network.name)-\(world.version).world"
    // It may be the only file of the active version, which later ones are built from.
    if let old = try? WorldFile(path), old.bundle.document.isSigned {
      throw Fault(
        .worldInput, ["reason": "\(path) is a signed world, and is not written over"], at: path,
        notes: ["`--previous \(path)` makes the next version of it, `--output FILE` another file."])
    }
    let bytes = bundle.bytes
    try WorldFile.write(bytes, to: path)
    let file = WorldFile(bundle, path: path, size: bytes.count)
    let sentence =
      "version \(world.version) of \(network.name): \(Plural.of(world.maps.count, "map")) in "
      + "\(Plural.of(world.shards.count, "shard")), \(Figures.bytes(UInt64(bytes.count)))"
      + (world.tree.map { ", tree of \(Plural.of($0.compared.files.count, "file"))" } ?? "") + "\n"
    var reply = file.reply(isSigned: false)
    reply.scripts = report
    if let report { console.say(ScriptReportScreen.text(report, isComplete: scriptOptions.scriptReport)) }
    console.say("next: mesh-ctl world sign \(path)")
    console.show(
      reply, text: sentence + path + "\n", plain: "\(world.version)\t\(path)\n",
      verdict: path + "\n")
    return .ok
  }
}

/// `auto 64`, `per-map` or a path.
struct ShardRuleArgument: ExpressibleByArgument {
  var rule: ShardRule

  init?(argument: String) {
    let words = argument.split(separator: " ")
    if words.first == "auto" {
      guard words.count == 2, let count = Int(words[1]), (1...World.mapLimit).contains(count) else { return nil }
      rule = .automatic(shards: count)
    } else if argument == "per-map" {
      rule = .perMap
    } else if argument.isEmpty {
      return nil
    } else {
      rule = .file(argument)
    }
  }
}

struct VoterArgument: ExpressibleByArgument {
  var voter: WorldVoter

  init?(argument: String) {
    guard let voter = WorldVoter(argument) else { return nil }
    self.voter = voter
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
