import ArgumentParser
import Control
import KeyStore
import MeshLab

struct LabCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "lab", abstract: "Run a demo mesh on this machine.",
    subcommands: [LabRunCommand.self])
}

struct LabRunCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a small mesh until Ctrl-C, or demonstrate a failover and exit.",
    discussion: """
        mesh-ctl lab run               5 nodes until Ctrl-C
        mesh-ctl lab run --keep demo   reuse the same mesh each time
        mesh-ctl lab run --once        kill an owner, check the data, exit
        mesh-ctl lab run --rathena /srv/rathena --shards per-map

      By default, simulated players walk through a few towns on fake rAthena servers (mesh-standin). \
      With --players 0 the world has a few dozen small maps and no game.

      Uses a temporary folder and ports 7000 to 7999 and 17000 to 17999 on 127.0.0.1.

      --once --json prints ok, nodes, maps, owners, converged_s, detected_s, rejoined_s, owner_gap_s, acknowledged, \
      missing and duplicated, without a schema field. A failed run omits what it did not measure.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: "How many nodes (default: 5).")
  var nodes: Int?

  @Option(
    name: .long, parsing: .upToNextOption,
    help: ArgumentHelp("One map_cache.dat or several, in the order in which they are searched.", valueName: "file"))
  var mapCache: [String] = []

  @Option(name: .long, help: ArgumentHelp("rAthena's root, for its real maps.", valueName: "folder"))
  var rathena: String?

  @Option(name: .long, help: ArgumentHelp("auto N, per-map, or a shard file (default: auto 64).", valueName: "rule"))
  var shards: String?

  @Option(name: .long, help: ArgumentHelp("How many hosts vote (default: 3).", valueName: "1|3|5"))
  var voters: Int?

  @Option(name: .long, help: "Number of simulated players; 0 runs no game.")
  var players: Int?

  @Flag(
    name: .long,
    help: "Run a copy of this built rAthena tree with a temporary MariaDB database.")
  var play = false

  @Flag(name: .long, help: "Demonstrate an owner's crash and recovery, then exit.")
  var once = false

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Keep the mesh in this folder and reuse it on the next run.", valueName: "folder"))
  var keep: String?

  func validate() throws {
    let (nodes, voters) = (nodes ?? LabRunCommand.usualNodes, voters ?? LabRunCommand.usualVoters)
    guard (3...64).contains(nodes) else { throw ValidationError("--nodes is a number from 3 to 64") }
    guard [1, 3, 5].contains(voters), voters <= nodes else { throw ValidationError("--voters is 1, 3 or 5") }
    guard once || !global.json else { throw ValidationError("--json goes with --once") }
    guard keep == nil || !play else { throw ValidationError("--keep or --play, not both") }
    guard mapCache.isEmpty || rathena == nil else { throw ValidationError("--map-cache or --rathena, not both") }
    guard (0...500).contains(players ?? 0) else { throw ValidationError("--players is a number from 0 to 500") }
    guard !play || (rathena != nil && shards == nil) else {
      throw ValidationError("--play needs --rathena, and has shards of its own")
    }
    guard players ?? 0 == 0 || !hasOwnMaps || play else {
      throw ValidationError("--players have a world of their own, or --play")
    }
  }

  private static let usualNodes = 5
  private static let usualVoters = 3
  private var hasOwnMaps: Bool { !mapCache.isEmpty || rathena != nil || shards != nil }

  private var world: LabWorld {
    var world = LabWorld.small
    if let rathena { world = LabWorld(.rathena(absolute(rathena))) }
    if !mapCache.isEmpty { world = LabWorld(.caches(mapCache.map(absolute))) }
    world.shards = shards ?? world.shards
    world.voters = voters ?? LabRunCommand.usualVoters
    return world
  }

  /// The options that make a network another one.
  private var networkOptions: [String] {
    let options = [
      ("--nodes", nodes.map(String.init)), ("--voters", voters.map(String.init)),
      ("--players", players.map(String.init)), ("--rathena", rathena.map(absolute)), ("--shards", shards),
    ]
    return options.flatMap { name, value in value.map { [name, $0] } ?? [] }
      + (mapCache.isEmpty ? [] : ["--map-cache"] + mapCache.map(absolute))
  }

  /// A path that means the same elsewhere; one that is not there is told by the command that reads it.
  private func absolute(_ path: String) -> String {
    (try? PrivateFile.whole(path)) ?? path
  }

  private func lab(_ keep: LabKeep?, say: @escaping (String) -> Void) -> LabRun {
    var options = Lab.Options(binaries: ProgramFolder.path)
    let players = players ?? (hasOwnMaps && !play ? 0 : 10)
    options.plays = players > 0 || play
    options.rathena = play ? rathena.map(absolute) : nil
    // Real map-servers leave no spare processor while they load, and `lan-fast` would then suspect hosts.
    if play { options.profile = "lan" }
    // All hosts are this machine, and are doors.
    options.trustClass = 0
    options.ports = 7_000...7_999
    options.keep = keep
    var lab = LabRun(nodes: nodes ?? LabRunCommand.usualNodes, options: options, world: world, say: say)
    lab.players = players
    return lab
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      var reply = LabReply(nodes: nodes ?? LabRunCommand.usualNodes)
      if !once { WaitClock.showOnlyNamedSteps() }
      do {
        try LabTraces.removeOnSignal(console.say)
        let keep = try keep.map { try LabKeep($0, options: networkOptions) }
        var lab = try (keep.map { try LabRunCommand.parse($0.options) } ?? self).lab(keep, say: console.say)
        reply.nodes = lab.nodes
        if once {
          try lab.once(&reply)
        } else if let keep, keep.isRunning {
          console.say("\(keep.folder) runs already; Ctrl-C ends it where it was started.")
          try lab.showRunning()
        } else {
          lab.say = DemoDashboard(say: console.say).relay
          try lab.stay()
        }
      } catch {
        // Scripts get their one object also then.
        guard global.json else { throw Fault(.labFailed, ["reason": "\(error)"]) }
        console.say("\(error)")
      }
      guard once else { return .ok }
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.text)
      return reply.ok ? .ok : .failed
    }
  }
}
