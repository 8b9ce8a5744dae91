import ArgumentParser
import Control
import MeshLab
import RathenaTree
import WorldData

struct DeployBenchCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "deploy", abstract: "Measure how soon an edited NPC is live on three hosts.",
    discussion: """
      Needs a tree in which `make server` has run after `mesh-ctl rathena write --extension`, and MariaDB. Two hosts \
      start without a tree. Each host serves one town with one player, who hears the edited NPC's OnInit. Exits with 1 \
      if a player is disconnected or a serving map-server is replaced.
      """)
  private static let towns: [String] = ["prontera", "geffen", "payon"]
  /// Seconds for map-servers to load on a busy machine.
  private static let loadingLimit: Double = 600

  @Option(help: "The folder with mesh-node and mesh-ctl.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(help: "Deploys with a trial, and as many without.") var runs: Int = 3
  @Flag(help: "Load only the three towns and no stock scripts.") var light: Bool = false
  @Flag(help: "Keep the folder with logs and data.") var keep: Bool = false

  func validate() throws {
    guard (1...100).contains(runs) else { throw ValidationError("--runs is a number from 1 to 100") }
  }

  func run() throws {
    BenchInterrupt.watch()
    var options = Lab.Options(binaries: binaries)
    (options.profile, options.plays, options.hasDoorsEverywhere, options.rathena) = ("lan", true, false, tree)
    (options.trustClass, options.keepsFolder) = (0, true)
    options.rathenaAdditions = LabAdditions(script: Self.script(0), items: [], monsters: [], battleSettings: [])
    options.rathenaExcerpt =
      light
      ? LabExcerpt(shards: Self.towns.map { [$0] }, stockScripts: [], script: "", items: [], charServerSettings: [])
      : nil
    let (lab, loop) = (try Lab(options), GameLoop())
    defer {
      loop.removeAllClients()
      lab.stop()
      if lab.keepsFolder { BenchNote.say("logs are in \(lab.folder)") }
    }
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    try start(lab, rathena)
    try settle(lab, play, loop)
    let players = try logIn(lab, rathena, loop)
    func servers() -> [Int32?] { zip(Self.towns, lab.members).map { play.mapServer(of: $0, at: $1) } }
    let before = servers()
    for edition in 1...2 * runs {
      try settle(lab, play, loop)
      let hasTrial = edition.isMultiple(of: 2)
      try rathena.replaceAddedScript(with: Self.script(edition))
      let start = ContinuousClock.now
      var heard: [String: Double] = [:]
      loop.repeating(every: 0.01) {
        for (town, player) in players where !player.takeAll({ $0.text(after: "edition \(edition).") }).isEmpty {
          heard[town] = (ContinuousClock.now - start) / .seconds(1)
        }
        return heard.count < players.count
      }
      _ = try loop.serve { try lab.deploy(rathena.root, options: hasTrial ? [] : ["--no-trial"]) }
      try loop.wait(for: "the edited NPC in every town") { heard.count == players.count }
      let times = Self.towns.map { "\($0) \(Int((heard[$0] ?? 0) * 1_000)) ms" }
      print((hasTrial ? "with a trial:    " : "with --no-trial: ") + times.joined(separator: ", "))
      guard servers() == before, players.allSatisfy(\.client.isConnected) else {
        throw LabError("a map-server was replaced, or a player was disconnected")
      }
    }
    lab.keepsFolder = keep
  }

  private static func script(_ edition: Int) -> String {
    towns.map {
      "\($0),150,100,4\tscript\tCrier#\($0)\t100,{\n\tend;\nOnInit:\n\tmapannounce \"\($0)\", \"edition \(edition). \", 0;\n\tend;\n}\n"
    }.joined()
  }

  private func start(_ lab: Lab, _ rathena: LabRathena) throws {
    BenchNote.say("starting a mesh in \(lab.folder) ...")
    if let cache = BuildProbe.userCacheFolder { try lab.shareBuildProfile(of: rathena.root, cacheFolder: cache) }
    for host in try lab.admit(count: 2) { try lab.receiveGameFiles(at: host, from: rathena) }
    for member in lab.members { try lab.start(member) }
    let agreement = lab.agree(on: 3, among: lab.members, within: 60)
    guard agreement.agreed else { throw LabError("the hosts do not agree: \(agreement.missing)") }
    try lab.publish(LabWorld(.rathena(rathena.root), shards: try lab.shardFile(for: Self.towns)))
    // Hosts report to the bridge once it serves.
    func reporting() -> Int {
      (lab.ask(lab.members[0], .world(.files), within: 5) as GameFilesReply?)?.hosts.count ?? 0
    }
    guard LabClock.wait(upTo: 120, for: { reporting() == 3 }) else { throw LabError("no bridge serves") }
    let start = ContinuousClock.now
    try lab.deploy(rathena.root, options: ["--no-trial"])
    print("the whole game to two empty hosts: \(Int((ContinuousClock.now - start) / .milliseconds(1))) ms")
    for (town, host) in zip(Self.towns, lab.members) { try lab.pin(town, to: host, within: 120) }
  }

  /// Waits until each town is on its host and has a standby, so that nothing loads during a measurement.
  private func settle(_ lab: Lab, _ play: LabPlay, _ loop: GameLoop) throws {
    let isSettled = try loop.serve {
      LabClock.wait(upTo: Self.loadingLimit, every: 0.5) {
        BenchInterrupt.came
          || zip(Self.towns, lab.members).allSatisfy { play.serving($0) === $1 && play.standby($0) != nil }
      }
    }
    guard isSettled, !BenchInterrupt.came else { throw LabError("the towns are not served: \(play.unready)") }
  }

  private func logIn(_ lab: Lab, _ rathena: LabRathena, _ loop: GameLoop) throws -> [(town: String, client: GameClient)]
  {
    let server = try GameServer(
      loginServer: rathena.address, charServer: rathena.charDoorAddress,
      packets: lab.publishedWorld().tree?.profile?.toClient ?? [:])
    return try Self.towns.enumerated().map { number, town in
      let client = loop.addClient(user: "player\(number + 1)", password: LabRathena.password, server: server)
      try client.logIn()
      try client.awaitMap { client.say("@warp \(town)") }
      return (town, client)
    }
  }
}
