import Control
import Glibc
import MeshLab
import RathenaProtocol
import Wire

/// Fifty players trade, mail and use storages, three run SQL scripts, and a website votes, while home fails.
/// The hosts are 40 ms apart.
final class HomeFaultRun {
  static var plan: GamePlan {
    var plan = DatabaseSuite.plan(with: [Economy.content, Scribes.content, DatabaseOutageTests.content])
    plan.settings = ["home.hook=hook.sh"]
    plan.edit = { tree in
      try tree.append("#!/bin/sh\necho \"$MESH_HOME $MESH_HOME_ADDRESS\" >>log/hook.log\n", to: "hook.sh")
      chmod(tree.root + "/hook.sh", 0o755)
    }
    return plan
  }

  /// Seconds between a couple's actions, where commands need most of the processor.
  private static let slowPace: Double = 4

  private let game: Game
  private let homes: ThreeHomes
  private let economy: Economy
  private let scribes: Scribes
  private let database: LivedInDatabase
  private let pause: Double?
  private var chance: Chance
  private var expected: Economy.Holdings
  private var actions: [Couple.Action: Int] = [:]
  private var loginTimes: [ThreeHomes.Fault: [Double]] = [:]

  private init(_ game: Game, pause: Double?) throws {
    self.pause = pause
    (self.game, homes, economy, chance) = (
      game, try ThreeHomes(game), try Economy(game), Chance(seed: game.options.seed)
    )
    scribes = try Scribes(game.meshed, places: economy.towns.map(\.place))
    database = try LivedInDatabase(game)
    expected = try economy.count().total
  }

  private var mesh: Mesh { game.mesh }

  /// `home enable`, and faults of home's servers while their host lives.
  static func playServers(_ game: Game) throws { try fromAfar(game) { try $0.playServers() } }

  /// A move, a cut, a power loss, `home undo` and a restore. Each starts from what the others have left.
  static func playMoves(_ game: Game) throws { try fromAfar(game) { try $0.playMoves() } }

  /// Each fault once in each round.
  static func play(rounds: Range<Int>, in game: Game) throws { try fromAfar(game) { try $0.play(rounds: rounds) } }

  /// `home enable` or `home undo`, interrupted at every step.
  static func interrupt(
    _ change: InterruptedChanges.Change, by interruption: InterruptedChanges.Interruption, in game: Game
  ) throws {
    try fromAfar(game, pause: slowPace) { try $0.interrupt(change, by: interruption) }
  }

  /// The three commands and a takeover, with a database of 2 GB.
  static func playLarge(_ game: Game) throws {
    let run = try HomeFaultRun(game, pause: slowPace)
    let rows = try OldRows(addingTo: game.mesh.rathena)
    try run.round("enable") { crowd in
      try run.enableWhileWatched()
      try run.suffer(.cut, crowd, beforeRepair: rows.check)
    }
    try run.undoAndRestore(isInterrupted: false, check: rows.check)
  }

  /// The first home is destroyed, and the game goes on without it.
  static func playLoss(_ game: Game) throws {
    let (player, volunteer) = try (game.network.addMachine("connect"), game.network.addMachine("volunteer"))
    try fromAfar(game) { run in
      try run.enableWithoutDefaultRoutes()
      try run.round("first-home", run.destroyFirstHome)
      // The cut-off home stops its servers when it returns.
      game.test(
        "lost-door", tolerating: KnownLine.lostLinks + [.finalStateUnsent],
        LostDoorTest(game: game, homes: run.homes, machine: player).play)
      game.test("join") { try game.mesh.join(volunteer, trustClass: 2, key: run.homes.key) }
    }
  }

  private static func fromAfar(_ game: Game, pause: Double? = nil, _ play: (HomeFaultRun) throws -> Void) throws {
    try game.playFromAfar {
      let run = try HomeFaultRun(game, pause: pause)
      try play(run)
      let counts = Couple.Action.allCases.map { "\($0.rawValue) \(run.actions[$0] ?? 0)" }
      Report.write("figure: \(counts.joined(separator: ", ")), confirmed script writes \(run.scribes.confirmedCount)")
      for (fault, times) in run.loginTimes.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
        Report.write(
          "figure: a new player was in the game after \(fault.rawValue) in \(times.sorted().map(\.shown).joined(separator: ", ")) s"
        )
      }
    }
  }

  private func playServers() throws {
    game.test("upgrade", expecting: [.bridgeLost], HomeUpgradeTest(game: game).play)
    if game.wants("restart") { try round("restart") { _ in try restartOnlyHome() } }
    game.test("obstacles", expectAllObstacles)
    try round("enable") { _ in try enableWhileWatched() }
    game.test("gate") {
      let (gated, direct) = try homes.writeTimes()
      Report.write("figure: a write takes \(gated.shown) ms through the gate, and \(direct.shown) ms without it")
      guard gated >= DatabaseSuite.roundTrip * 1_000 else { throw LabError("replies do not wait for a replica") }
    }
    game.test("stalled-door", expecting: [.doorStalled], stallLoginDoor)
    if game.wants("rejected") { RejectedSaveTests(game: game).play(.trigger) }
    // A move ends both servers and the bridge's link at once, so their order decides who reports a lost link.
    game.test("refunded-mail", tolerating: KnownLine.lostLinks, RefundedMailTest(game: game, homes: homes).play)
    let faults = ServerFaultTests(game: game, homes: homes)
    game.test("web-restart", faults.killWebServer)
    // The char-server restarts with the login-server.
    game.test("hung-server", tolerating: KnownLine.lostLinks, faults.hangLoginServer)
    game.test("busy-web", faults.occupyWebServer)
  }

  private func playMoves() throws {
    try round("enable") { _ in try homes.enable() }
    if game.wants("move") || game.wants("deploy") || game.wants("backup-elsewhere") {
      try round("move") { _ in try moveWhileWatched() }
    }
    game.test("deploy") { try deployElsewhere() }
    game.test("backup-elsewhere") { try backUpElsewhere() }
    // At the new home, because a host gives its role away after three failures in a minute.
    game.test(
      "crashed-login", tolerating: KnownLine.lostLinks, ServerFaultTests(game: game, homes: homes).crashLoginServer)
    if game.wants("faults") {
      try round("faults") { for fault in [ThreeHomes.Fault.cut, .power] { try suffer(fault, $0) } }
    }
    try undoAndRestore(isInterrupted: true) {}
  }

  private func undoAndRestore(isInterrupted: Bool, check: () throws -> Void) throws {
    let first = mesh.hosts[0]
    let backup: BackupReply = try mesh.home.control(json: ["backup", first.machine.folder + "/../backups"])
    if game.wants("undo") {
      if mesh.home !== first { try homes.move(to: first) }
      try round("undo") { _ in try homes.undo() }
      try check()
    }
    guard game.wants("restore") else { return }
    homes.forget()
    try mesh.restore(
      backup.path, options: homes.key + ["--address", first.machine.address], isInterrupted: isInterrupted)
    scribes.forget()
    try database.noteRestore()
    try round("restore") { _ in try check() }
  }

  private func play(rounds: Range<Int>) throws {
    // Otherwise each game would have the same order of faults.
    chance = Chance(seed: mix64(game.options.seed) &+ UInt64(rounds.lowerBound))
    try round("enable") { _ in try homes.enable() }
    for number in rounds where game.wants("round-\(number)") {
      try round("round-\(number)") { crowd in
        for fault in ThreeHomes.Fault.allCases.shuffled(using: &chance) { try suffer(fault, crowd) }
      }
    }
  }

  private func interrupt(_ change: InterruptedChanges.Change, by interruption: InterruptedChanges.Interruption) throws {
    try round(interruption.rawValue) { _ in
      try InterruptedChanges(game: game, homes: homes).play(interruption, of: change) {
        try awaitLogin(of: game.meshed.newAccount(.poor(at: .prontera)))
        try awaitWrites()
        if let problem = try lostWrites().first { throw LabError(problem) }
      }
    }
  }

  // MARK: Steps

  private func restartOnlyHome() throws {
    try Host.stopNodes(of: [mesh.home])
    try mesh.home.startNode()
    try mesh.settle()
  }

  /// A host that does not exist, a key that InnoDB refuses, and a function that rAthena's account cannot read.
  private func expectAllObstacles() throws {
    try mesh.rathena.query("CREATE TABLE cp_odd (a INT, b INT AUTO_INCREMENT, PRIMARY KEY (a, b)) ENGINE = MyISAM")
    defer { _ = try? mesh.rathena.query("DROP TABLE cp_odd") }
    // Since MariaDB 11.3, ALL includes this right.
    try mesh.rathena.query("/*M!110300 REVOKE SHOW CREATE ROUTINE ON ragnarok.* FROM game */")
    let options = mesh.home.machine.folder + "/game.cnf"
    try Files.replace(options, with: "[client]\nuser=game\npassword=\(LabDatabase.password)\n")
    let result = try mesh.home.run(
      ["home", "enable", "--yes", homes.replicas[0].name, "nowhere", "--client-options", options] + homes.key)
    guard result.status != 0, ["nowhere", "cp_odd", "cp_twice"].allSatisfy({ result.errors.contains($0) }) else {
      throw LabError("the plan lacks an obstacle: \(result.errors)")
    }
  }

  private func enableWhileWatched() throws {
    var (count, since, longest, isWatching) = (scribes.confirmedCount, LabClock.now, 0.0, true)
    defer { isWatching = false }
    game.loop.repeating(every: 0.1) { [scribes] in
      longest = max(longest, LabClock.now - since)
      if count != scribes.confirmedCount { (count, since) = (scribes.confirmedCount, LabClock.now) }
      return isWatching
    }
    try homes.enable()
    Report.write("figure: during `home enable`, players' scripts could not write for \(longest.shown) s")
  }

  private func enableWithoutDefaultRoutes() throws {
    let script = "ip route add 198.18.0.0/15 dev wan && ip route del default"
    for machine in homes.replicas.map(\.machine) {
      try Command.demand(machine.command(["sh", "-c", script], in: machine.folder), folder: machine.folder)
    }
    try round("enable") { _ in try homes.enable() }
  }

  private func awaitLogin(of user: String) throws {
    let newcomer = game.loop.addClient(user: user, server: game.meshed.server)
    defer { game.loop.remove(newcomer) }
    try game.loop.wait(for: "the login of a new player", upTo: 240, every: 0.3) { (try? newcomer.logIn()) != nil }
  }

  private func awaitWrites() throws {
    let (written, voted) = (scribes.confirmedCount, database.confirmedCount)
    try game.loop.wait(for: "more script writes", upTo: 120) { scribes.confirmedCount > written }
    try game.loop.wait(for: "more writes of the website", upTo: 120) { database.confirmedCount > voted }
  }

  private func lostWrites() throws -> [String] { try scribes.problems(in: mesh.rathena) + database.problems() }

  /// Connects to the login-server as its door does, and sends no address. The next login must succeed.
  private func stallLoginDoor() throws {
    let (ownPort, doorAddress): (UInt16, UInt32) = (16_994, 0x7f00_0002)
    let server = GameServer(host: "127.0.0.1", port: ownPort, packets: game.meshed.server.packets)
    let door = try mesh.home.machine.visit {
      try GameConnection(to: server.login, from: doorAddress, packets: server.packets)
    }
    try game.loop.wait(for: "the login-server to close the connection", every: 0.1) {
      try door.receive().isEmpty && !door.isOpen
    }
    defer { game.meshed.dismissAll() }
    _ = try game.meshed.newPlayer(.poor(at: .prontera))
  }

  private func moveWhileWatched() throws {
    let watchers = try game.meshed.newPlayers(economy.towns.map { .poor(at: $0.place) })
    defer { game.meshed.dismissAll() }
    let start = LabClock.now
    try homes.move(to: homes.replicas[0])
    Report.write("figure: home has moved in \((LabClock.now - start).shown) s")
    try homes.awaitWhole()
    for watcher in watchers { _ = try watcher.insist("random_guild") }
    let (home, hookLog) = (mesh.home, mesh.home.nodeFolder + "/home-rathena/log/hook.log")
    try game.loop.wait(for: "the hook") { Files.text(hookLog).hasSuffix("\(home.name) \(home.machine.address)\n") }
    // A database that was sealed in time needs no clone.
    guard !Files.exists(mesh.hosts[0].nodeFolder + "/data/home/previous") else {
      throw LabError("the old home has cloned")
    }
  }

  private func deployElsewhere() throws {
    let home = mesh.home
    let script = "function\tscript\tHomeDeployed\t{ return 1; }\n"
    try Files.append(script, to: home.nodeFolder + "/home-rathena/npc/home-deployed.txt")
    try Files.append("\nnpc: npc/home-deployed.txt\n", to: home.nodeFolder + "/home-rathena/npc/scripts_custom.conf")
    try home.control(["deploy", "--yes"] + mesh.passphrase)
    try game.loop.wait(for: "the script at the first home", upTo: 120, every: 1) {
      Files.text(mesh.hosts[0].nodeFolder + "/data/home/served/npc/home-deployed.txt") == script
    }
    guard !Files.exists(mesh.rathena.tree.root + "/npc/home-deployed.txt") else {
      throw LabError("the first home's own tree has changed without a command")
    }
    try mesh.settle()
  }

  /// The new home has the operator key, but not the option file of the first home's schedule.
  private func backUpElsewhere() throws {
    let home = mesh.home
    let backup: BackupReply = try home.control(json: [
      "backup", "--client-options", home.machine.folder + "/missing.cnf",
    ])
    guard backup.hasOperatorKey else { throw LabError("the operator key has not reached \(home.name)") }
    var copies: [String] = []
    try game.loop.wait(for: "two copies of the backup", upTo: 120, every: 0.5) {
      let status: BackupStatusReply = try home.ask(BackupStatusRequest())
      copies = (status.copies ?? []).filter { $0.at == status.lastBackup?.at }.compactMap(\.path)
      return copies.count == 2
    }
    for copy in copies { try home.control(["backup", "verify", copy]) }
  }

  private func destroyFirstHome(_ crowd: Crowd) throws {
    let (emblem, survivors) = (try EmblemTest(game), homes.replicas)
    try emblem.upload()
    try suffer(.destroy, crowd) {
      try emblem.download()
      try awaitOneMessage(at: survivors)
    }
  }

  private func awaitOneMessage(at hosts: [Host]) throws {
    var said: [[Warning]] = []
    try game.loop.wait(for: "one message instead of \(said)", upTo: 100, every: 0.5) {
      said = try hosts.map {
        try ($0.ask(StatusRequest()) as StatusReply).warnings.filter { $0.cause == nil && $0.health > .ok }
      }
      let effect = "\(mesh.home.name) is home now, and the game goes on at the other doors"
      return said.allSatisfy { $0.map(\.effect) == [effect] }
    }
  }

  private func suffer(_ fault: ThreeHomes.Fault, _ crowd: Crowd, beforeRepair: () throws -> Void = {}) throws {
    let (survivors, user) = (
      fault == .power ? mesh.hosts : homes.replicas, try game.meshed.newAccount(.poor(at: .prontera))
    )
    try game.loop.run(for: 3 * chance.unit())
    Report.note("\(fault.rawValue) at \(mesh.home.name)")
    let start = LabClock.now
    let repair = try homes.strike(fault)
    try homes.awaitHome(among: survivors)
    Report.note("\(mesh.home.name) is home after \((LabClock.now - start).shown) s")
    try awaitLogin(of: user)
    loginTimes[fault, default: []].append(LabClock.now - start)
    try game.loop.run(for: 3 * chance.unit())
    try beforeRepair()
    try repair()
    try homes.awaitWhole()
    Report.note("the mesh is whole")
    try crowd.awaitActions(1, on: game.loop)
  }

  /// Lets everybody play during `body`, and then counts everything.
  private func round(_ name: String, _ body: (Crowd) throws -> Void) throws {
    var server = game.meshed.server
    (server.doors, server.failuresBeforeLogin) = (homes.doors, 2)
    let crowd = try Crowd(economy, server: server, pause: pause, chance: &chance)
    try scribes.begin(at: server)
    try database.begin()
    var failure: (any Error)?
    do {
      try crowd.awaitActions(2, on: game.loop)
      try body(crowd)
      try crowd.awaitActions(2, on: game.loop)
      try awaitWrites()
    } catch {
      failure = error
    }
    actions.merge(try crowd.dismiss().actions, uniquingKeysWith: +)
    try scribes.dismiss()
    try database.dismiss()
    if let failure { throw LabError("\(name), seed \(game.options.seed): \(failure)") }
    let problems = try audit() + lostWrites()
    let difference = mesh.activeHome == nil ? nil : try homes.databaseDifference()
    game.record(name, problems: problems + (difference.map { [$0] } ?? []), tolerating: KnownLine.changeOfHome)
  }

  private func audit() throws -> [String] {
    let count = try economy.count(expecting: expected)
    defer { expected = count.total }
    return count.differences(from: expected)
  }
}
