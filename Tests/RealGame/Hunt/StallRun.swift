import Control
import Glibc
import MeshLab
import Wire

/// Three homes and a single server play side by side on bad machines: half a core each, slow disks, and freezes of up to
/// 4 s. The single server gets every freeze. The mesh must only lag, as the single server does.
struct StallRun {
  static var plan: GamePlan {
    let shards = Hunters.shardFields.prefix(2).enumerated().map { number, fields in
      "shard \(fields[0]): \((fields + [["prontera", "geffen"][number]]).joined(separator: " "))\n"
    }
    return GamePlan(shards: shards.joined() + "auto 1\n", contents: [Hunters.content, Economy.content])
  }

  /// What one period of play has cost. The single server's figure comes first.
  private struct Period {
    /// The 99th percentiles, in milliseconds.
    let pings: [Double]
    let longestLogins: [Double]
    let failedLogins: Int
    let statementsPerAction: Double
  }

  private static let (traders, cores): (Int, Double) = (20, 0.5)
  /// Seconds.
  private static let (calm, recovery): (Double, Double) = (20, 30)
  /// Seconds until another host serves the shard: of a killed node, and of a host without power.
  private static let takeoverLimits: (kill: Double, power: Double) = (3, 12)

  private let game: Game
  private let homes: ThreeHomes
  private let economy: Economy
  private let hunters: [Hunters]
  /// For each side. They take turns to log in and out.
  private let visitors: [[GameClient]]
  private let players: Int
  private let length: Double
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) throws {
    (self.game, homes, economy) = (game, try ThreeHomes(game), try Economy(game, playerCount: StallRun.traders))
    hunters = game.stages.map(Hunters.init)
    visitors = try game.stages.map { stage in try (0..<8).map { _ in try stage.newOfflinePlayer(.poor(at: .prontera)) }
    }
    players = try Figure.numbers(in: "MESH_STALL_PLAYERS")?.first ?? 200
    length = Double(try Figure.numbers(in: "MESH_STALL_SECONDS")?.first ?? 600)
  }

  func play() throws {
    // MariaDB's default. The lab's small pool would write and sync every page that changes.
    for stage in game.stages { try stage.rathena.keepDatabaseSetting("innodb_buffer_pool_size = 134217728") }
    for (shard, host) in zip(try mesh.shards(), mesh.hosts) { try mesh.pin(shard.name, to: host) }
    try mesh.settle()
    for crowd in hunters { try crowd.grow(to: players) }
    // Hunters own items too, so everybody leaves for each count.
    dismissHunters()
    let expected = try economy.count().total
    try homes.enable()
    game.record("enable", problems: [], tolerating: KnownLine.changeOfHome)
    for hunter in hunters[1].players { try hunter.logIn() }
    var chance = Chance(seed: game.options.seed)
    let crowd = try Crowd(economy, server: game.meshed.server, pause: 1, isBusy: true, patience: 90, chance: &chance)
    for crowd in hunters { crowd.workload = .loot }
    game.test("stalls") { try endureStalls(beside: crowd, seed: chance.next()) }
    for (action, failure) in try crowd.dismiss(running: game.loop).failures {
      Report.note("\(action.rawValue) has failed: \(failure)")
    }
    game.test("totals") { try checkTotals(expected) }
    game.test("failures", tolerating: KnownLine.changeOfHome, failOver)
  }

  private func dismissHunters() {
    hunters[1].workload = nil
    for hunter in hunters[1].players { hunter.disconnect() }
  }

  private func endureStalls(beside crowd: Crowd, seed: UInt64) throws {
    let groups = try ([game.single.rathena.machine] + mesh.hosts.map(\.machine)).map(MachineGroup.init)
    defer { for group in groups { group.dissolve() } }
    try game.loop.run(for: StallRun.calm / 2)
    let before = try measure("calm", for: StallRun.calm, crowd)
    let state = try stateOfMesh()
    let endDelays = try Slowdown.delaySyncs(
      on: [game.single.rathena.machine] + mesh.hosts.map(\.machine), of: ["mesh-node", "mesh-home", "mariadbd"],
      in: game.loop)
    for group in groups { try group.limit(toCores: StallRun.cores) }
    let freezes = try LabJob { [length] in try StallRun.freeze(groups, for: length, seed: seed) }
    let outcome = Result { try measure("stalls", for: length, crowd) }
    try freezes.finish()
    for group in groups { try group.limit(toCores: nil) }
    try endDelays()
    let during = try outcome.get()
    try game.loop.run(for: StallRun.recovery)
    let after = try measure("afterwards", for: StallRun.calm, crowd)
    let changes = try stateOfMesh().filter { state[$0.key] != $0.value }.map {
      "\($0.key): \(state[$0.key] ?? "nothing") has become \($0.value)"
    }
    let problems = [
      (during.pings[1] > 2 * during.pings[0], "pings took more than twice as long as on the single server"),
      (during.statementsPerAction > 1.2 * before.statementsPerAction, "actions took over 20 % more SQL statements"),
      (during.failedLogins + after.failedLogins > 0, "\(during.failedLogins + after.failedLogins) logins have failed"),
      (after.pings[1] > 2 * max(before.pings[1], after.pings[0]) + 20, "pings have not recovered"),
      (after.longestLogins[1] > 2 * before.longestLogins[1] + 1, "logins have not recovered"),
    ].filter(\.0).map(\.1)
    guard (changes + problems).isEmpty else { throw LabError((changes.sorted() + problems).joined(separator: "; ")) }
  }

  /// The first group is the single server's.
  private static func freeze(_ groups: [MachineGroup], for length: Double, seed: UInt64) throws {
    var chance = Chance(seed: seed)
    let end = LabClock.now + length
    while case let pause = 10 + 10 * chance.unit(), LabClock.now + pause + 4 < end {
      LabClock.pause(pause)
      let (host, span) = (1 + chance.below(groups.count - 1), 0.3 + 3.7 * chance.unit())
      Report.note("host \(host) freezes for \(span.shown) s")
      for group in [groups[0], groups[host]] { try group.freeze(true) }
      LabClock.pause(span)
      for group in [groups[0], groups[host]] { try group.freeze(false) }
    }
  }

  private func measure(_ title: String, for seconds: Double, _ crowd: Crowd) throws -> Period {
    func counts() throws -> (statements: Double, actions: Double) {
      let row = try mesh.home.query("SHOW GLOBAL STATUS LIKE 'Questions'", account: "own.cnf").joined().split(
        separator: "\t")
      guard let statements = row.last.flatMap({ Double($0) }) else { throw LabError("no count of statements") }
      return (statements, LabClock.now * Double(players) + Double(crowd.actions.values.reduce(0, +)))
    }
    let (first, end) = (try counts(), LabClock.now + seconds)
    for crowd in hunters { crowd.forgetPings() }
    var (logins, failed): ([Double], Int) = ([0, 0], 0)
    let before = crowd.actions
    for turn in (0...).lazy.prefix(while: { _ in LabClock.now < end }) {
      for (side, visitor) in visitors.map({ $0[turn % $0.count] }).enumerated() {
        let start = LabClock.now
        do {
          try visitor.logIn()
          logins[side] = max(logins[side], LabClock.now - start)
          try visitor.logOut()
        } catch  where side == 1 {
          Report.note("a login has failed after \((LabClock.now - start).shown) s: \(error)")
          visitor.disconnect()
          failed += 1
        }
      }
      try game.loop.run(for: 3)
    }
    let (pings, last) = (hunters.map { Figure.milliseconds($0.takePings(), at: 99) }, try counts())
    let cost = (last.statements - first.statements) / (last.actions - first.actions)
    Report.write(
      "figure: \(title): 99 % of pings within \(pings[1].shown) ms (single server: \(pings[0].shown)), "
        + "longest login \(logins[1].shown) s (\(logins[0].shown)), \(cost.shown) statements per action, "
        + [Couple.Action.warp, .sendMail, .relog].map {
          "\($0.rawValue) \(crowd.actions[$0, default: 0] - before[$0, default: 0])"
        }
        .joined(separator: ", "))
    return Period(pings: pings, longestLogins: logins, failedLogins: failed, statementsPerAction: cost)
  }

  /// Everything that only a recovery changes.
  private func stateOfMesh() throws -> [String: String] {
    let bridge: BridgeReply = try mesh.home.ask(BridgeStatusRequest())
    let home: HomeReply = try mesh.home.ask(HomeStatusRequest())
    var state: [String: String] = [
      "the term": "\(home.home?.term ?? 0)", "the bridge's start": "\(bridge.activeSince as Any)",
      "the char-link's start": "\(bridge.charServer?.since as Any)",
      "the epochs": "\(bridge.servers.filter { $0.state == .serving }.map(\.epoch))",
      "the refusals": "\(bridge.refused.map { "\($0.reason) \($0.count)" })",
      "the hunters' loading screens": "\(hunters[1].players.reduce(0) { $0 + $1.loads })",
      "the connected hunters": "\(hunters[1].players.count(where: \.isConnected))",
    ]
    for host in mesh.hosts {
      for program in ["map-server", "char-server", "mariadbd"] {
        // A surplus standby may end.
        for process in host.machine.processes(named: program) {
          let words = Files.text("/proc/\(process)/cmdline").split(separator: "\0").suffix(2).joined(separator: " ")
          state["process \(process) of \(host.name)"] = "\(program) \(words)"
        }
      }
      let lines = Files.text(host.nodeLog).split(separator: "\n")
      state["re-entries at \(host.name)"] = "\(lines.count { $0.contains("player.limbo") && !$0.contains("cross") })"
    }
    return state
  }

  private func checkTotals(_ expected: Economy.Holdings) throws {
    hunters[1].workload = nil
    var expected = expected
    expected[Hunters.loot] = try hunters[1].players.reduce(0) {
      $0 + (Int(try $1.insist("count \(Hunters.loot)")) ?? 0)
    }
    dismissHunters()
    let differences = try economy.count(expecting: expected).differences(from: expected)
    guard differences.isEmpty else { throw LabError(differences.joined(separator: "; ")) }
  }

  private func failOver() throws {
    for hunter in hunters[1].players { try hunter.logIn() }
    hunters[1].workload = .loot
    let victims = homes.replicas
    for (host, losesPower) in zip(victims, [false, true]) {
      guard let shard = try mesh.shards().map(\.name).first(where: { mesh.serving($0) === host }), let node = host.node
      else { throw LabError("\(host.name) serves no shard") }
      let start = LabClock.now
      if losesPower { try host.machine.powerOff() } else { kill(node, SIGKILL) }
      try game.loop.wait(for: "a successor for \(shard)", upTo: 60, every: 0.05) {
        mesh.serving(shard).map { $0 !== host } ?? false
      }
      let time = LabClock.now - start
      Report.write("figure: \(losesPower ? "a host without power" : "a killed node") was replaced in \(time.shown) s")
      if losesPower { try host.machine.reconnect() }
      try host.startNode()
      try homes.awaitWhole()
      let limit = losesPower ? StallRun.takeoverLimits.power : StallRun.takeoverLimits.kill
      guard time <= limit else { throw LabError("the takeover took longer than \(limit.shown) s") }
    }
  }
}
