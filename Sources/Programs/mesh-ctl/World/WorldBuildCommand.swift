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
      docs/your-server.md.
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
  @OptionGroup var approvals: ApprovalOptions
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
    name: [.short, .long], help: ArgumentHelp("The output file (default: MESH-VERSION.world).", valueName: "file"))
  var output: String?

  func validate() throws {
    guard !mapCache.isEmpty || rathena != nil else { throw ValidationError("give --rathena or --map-cache.") }
    guard previous != nil || !(regroup || newSalt) else {
      throw ValidationError("--regroup and --new-salt go with --previous.")
    }
    guard number != 0 else { throw ValidationError("--number begins with 1.") }
    guard voter.isEmpty || World.voterCounts.contains(voter.count) else { throw ValidationError("1, 3 or 5 --voter.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      let before = try previous.map { path throws(Fault) in try previousWorld(path, network) }
      console.showIfSlow("reading the game's files")
      if let rathena, PrivateFile.exists(rathena + "/conf/map_athena.conf") {
        try recipe.checkShardFile(in: rathena, console)
        _ = try TreeRecords(of: rathena, console)
      }
      let built = try recipe.build(after: before, network, keyring, console)
      console.sayRestrictions(of: built.world)
      return try finish(built.world, built.objects, built.report, network, console)
    }
  }

  private var recipe: WorldRecipe {
    WorldRecipe(
      rathena: rathena, shards: shards?.rule, mapCache: mapCache, preRenewal: preRenewal, maps: maps, regroup: regroup,
      newSalt: newSalt, number: number, voters: voter.map(\.voter), charStatusSize: charStatusSize,
      ignoresScriptSQL: scriptOptions.ignoreScriptSql, catalogueOptions: catalogueOptions,
      approvedSQL: approvals.approveSql, revokedSQL: approvals.revokeSql, joinsShards: false)
  }

  private func previousWorld(_ path: String, _ network: Network) throws(Fault) -> World {
    let world = try WorldFile(path).world
    guard world.network == network.id else {
      throw Fault(
        .worldFile,
        ["file": path, "reason": "it is of the mesh \(world.network), not of \(network.name) (\(network.id))"],
        at: path)
    }
    return world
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
    if let report {
      console.say(ScriptReportScreen.text(report, isComplete: scriptOptions.scriptReport, for: .worldBuild))
    }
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
    let words = TypedText.plain(argument).split(separator: " ")
    if words.first == "auto" {
      guard words.count == 2, let count = Int(words[1]), (1...World.mapLimit).contains(count) else { return nil }
      rule = .automatic(shards: count)
    } else if words == ["per-map"] {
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
