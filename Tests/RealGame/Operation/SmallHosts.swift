import Control
import Glibc
import MeshLab

/// The whole world on three hosts that each have a memory limit of 1 GB, with a shard and a player on each.
struct SmallHosts {
  private static let limit: Int = 1_000_000_000
  private static let script: String = "npc/edition.txt"

  static var plan: GamePlan {
    let content = SceneContent(
      verbs: [
        "earn": "Zeny += 1; getitem 909, 1;",
        "state": #"return callfunc("F_Edition") + " " + getbattleflag("item_rate_common") + " " + countitem(909);"#,
        "draw": "return rand(1000000000);",
      ], files: [script: edition(0), "conf/import/map_conf.txt": "\nnpc: \(script)\n"])
    return GamePlan(
      shards: "auto 3\n", contents: [content], hasWholeWorld: true, startsPlain: true, hasSingle: false,
      memoryLimit: limit)
  }

  private let game: Game
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) { self.game = game }

  private static func edition(_ number: Int) -> String { "function\tscript\tF_Edition\t{\n\treturn \(number);\n}\n" }

  func play() throws {
    guard let plain = mesh.rathena.process(of: .map) else { throw LabError("plain rAthena does not run") }
    let plainMegabytes: Double = Machine.sharedMegabytes(of: plain)
    defer {
      for machine in mesh.hosts.map(\.machine) {
        try? machine.powerOff()
        machine.memoryGroup?.remove()
      }
    }
    try game.startMesh()
    // `setup` has stopped the plain servers.
    game.record("setup", problems: [], tolerating: [.bridgeLost, .charServerLost])
    let (shards, towns) = (try mesh.shards().map(\.name), try FarTowns(mesh))
    for (shard, host) in zip(shards, mesh.hosts) { try mesh.move(shard, to: host) }
    let players = try game.meshed.newPlayers(shards.map { .poor(at: try towns.town(in: $0)) })
    var (edition, rate, items): (Int, Int, Int) = (0, 100, 0)
    /// Each step must leave the game with the deployed files, and the players with what they have earned.
    func step(_ name: String, _ body: () throws -> Void) {
      game.test(name) {
        for player in players { try player.ask("earn") }
        items += 1
        // A crash may lose the time since the last save. This is also the pause that doors need between failovers.
        try game.loop.run(for: Mesh.failoverPause)
        try body()
        try mesh.settle()
        let (found, wanted) = (try players.map { try $0.insist("state") }, "\(edition) \(rate) \(items)")
        guard found.allSatisfy({ $0 == wanted }) else { throw LabError("the towns have \(found), not \(wanted)") }
        try checkMemory(after: name, beside: plainMegabytes)
      }
    }

    step("start") {
      let draws: [String] = try players.map { try $0.ask("draw") }
      guard Set(draws).count == draws.count else { throw LabError("the shards share their random numbers: \(draws)") }
    }
    for _ in 1...2 {
      step("script-\(edition + 1)") {
        edition += 1
        try mesh.rathena.tree.replace(SmallHosts.script, with: SmallHosts.edition(edition))
        try deploy("a script edit", keeping: players)
      }
    }
    step("drop-rate") {
      rate = 200
      try mesh.rathena.tree.append("\nitem_rate_common: \(rate)\n", to: "conf/import/battle_conf.txt")
      try deploy("a drop rate", keeping: [])
    }
    step("no-standby") {
      try timed("a shard without a standby is back") {
        try awaitReturn(of: players[1]) { for process in mesh.mapServers(of: shards[1]) { kill(process, SIGKILL) } }
      }
    }
    step("replacement") {
      edition += 1
      try mesh.rathena.tree.replace(SmallHosts.script, with: SmallHosts.edition(edition))
      try deploy("a replacing deploy", by: ["--replace"], keeping: [])
    }
    step("template-killed") { try killTemplate(under: shards[1], beside: players) }
    step("host-lost") {
      guard let lost = shards.compactMap(mesh.serving).first(where: { $0 !== mesh.home }) else {
        throw LabError("only home serves shards")
      }
      let atItsDoor: [String?] = try mesh.players().filter { $0.door?.name == lost.name }.map(\.name)
      try lost.machine.powerOff()
      try mesh.wait(for: "the takeover") {
        shards.allSatisfy { shard in mesh.serving(shard).map { $0 !== lost } ?? false }
      }
      for player in players where atItsDoor.contains(player.name) { player.disconnect() }
      try game.meshed.reconnect()
      try game.meshed.awaitAnswers()
    }
  }

  /// With a trial, which must be a fork. `players` may see no loading screen.
  private func deploy(_ change: String, by options: [String] = [], keeping players: [GameClient]) throws {
    let (loads, before, steps) = (players.map { $0.loads }, templates, DeploySteps())
    try timed("\(change) is live, trial included") {
      try mesh.home.control(["deploy", "--yes"] + options + mesh.passphrase, watch: steps.watch)
    }
    Figure.note(steps.figures())
    guard !Files.text(mesh.home.nodeFolder + "/data/game-files/trial.log").contains("Loading maps") else {
      throw LabError("the trial was no fork")
    }
    try mesh.settle()
    guard players.map({ $0.loads }) == loads else { throw LabError("a player has seen a loading screen") }
    guard templates == before else { throw LabError("a template was replaced") }
  }

  private func killTemplate(under shard: String, beside players: [GameClient]) throws {
    guard let host = mesh.serving(shard) else { throw LabError("nobody serves \(shard)") }
    func servers() throws -> [pid_t] { try mesh.shards().compactMap { host.mapServer(of: $0.name) } }
    guard let template = host.mapServer(of: ".template") else { throw LabError("\(host.name) has no template") }
    let (loads, before) = (players.map { $0.loads }, try servers())
    kill(template, SIGKILL)
    // Another template would have loaded by then, if the node found room for it.
    try game.loop.run(for: 20)
    guard players.map({ $0.loads }) == loads, Set(try servers()).isSuperset(of: before) else {
      throw LabError("a map-server has ended")
    }
    // The node still learns how a fork of the first template ends.
    try awaitReturn(of: players[1]) { try mesh.killMapServer(of: shard) }
  }

  private var templates: [pid_t?] { mesh.hosts.map { $0.mapServer(of: ".template") } }

  /// The sum also has home's database, which was running before the limit.
  private func checkMemory(after step: String, beside plain: Double) throws {
    for host in mesh.hosts where host.node != nil {
      let servers: [pid_t] = host.machine.processes(named: "map-server")
      let (own, all) = (megabytes(of: servers), megabytes(of: host.machine.processes()))
      Report.write(
        "figure: after \(step): \(host.name): \(servers.count - 1) map-servers and their template \(Int(own)) MB, "
          + "\((own / plain).shown) times a plain map-server of \(Int(plain)) MB; all processes \(Int(all)) MB")
      guard host.machine.memoryGroup?.killCount == 0, all * 0x1p20 < Double(SmallHosts.limit) else {
        throw LabError("\(host.name) has run out of memory")
      }
    }
  }

  private func megabytes(of processes: [pid_t]) -> Double { processes.map(Machine.sharedMegabytes).reduce(0, +) }

  private func awaitReturn(of player: GameClient, after disturbance: () throws -> Void) throws {
    let loads: Int = player.loads
    try disturbance()
    try game.loop.wait(for: "the re-entry", upTo: 120) { player.loads > loads }
  }

  private func timed(_ what: String, _ body: () throws -> Void) throws {
    let start: Double = LabClock.now
    try body()
    Figure.note([Figure(what: what, measured: LabClock.now - start, unit: "s")])
  }
}
