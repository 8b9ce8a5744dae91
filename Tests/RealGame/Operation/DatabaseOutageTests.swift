import Control
import Glibc
import MeshLab

/// Players earn things and log out while home's database accepts no writes.
struct DatabaseOutageTests {
  static let content: SceneContent = SceneContent(verbs: [
    "win": "Zeny += 1; getitem \(apple), 1; prizes += 1; #prizes += 1; ##prizes += 1;",
    "learn": "skill atoi(getarg(0)), 1;",
    "grant_skill": "skill \(grantedSkill), atoi(getarg(0)), SKILL_PERM_GRANT;",
    "renew_quest": "if (isbegin_quest(\(timedQuest))) erasequest \(timedQuest); setquest \(timedQuest);",
    "winnings": "return \"\" + Zeny % 10 + countitem(\(apple)) + prizes + #prizes + ##prizes;",
  ])
  static let apple: Int = 512
  /// A passive one. For any other, rAthena looks at skills whose items the small world lacks.
  static let grantedSkill: Int = 4
  private static let timedQuest: Int = 2_069
  /// Full Throttle, which has a long cooldown.
  private static let skill: Int = 5_014

  let game: Game
  /// Each has one player.
  var places: [Stage.Place] = [.prontera]
  private var mesh: Mesh { game.mesh }

  func play() {
    test("database.stopped", expecting: [.databaseUnreachable], tolerating: [.startWithoutDatabase]) { players in
      try mesh.rathena.stopDatabase()
      let end = LabClock.now + (game.options.isFull ? 60 : 0)
      try winAndLeave(players)
      try awaitWarning()
      // This also makes a server meet the outage, if the bridge has closed its link before the first save.
      try expectNoEntry(of: players[0])
      try game.loop.run(for: end - LabClock.now)
      // The new node must not hand the saves to the char-server.
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
      try awaitWarning()
      try mesh.rathena.startDatabase()
    }
    test("database.read-only", expecting: [.databaseReadOnly]) { players in
      try mesh.rathena.query("SET GLOBAL read_only = 1")
      try winAndLeave(players)
      try awaitWarning()
      try expectNoEntry(of: players[0])
      try mesh.rathena.query("SET GLOBAL read_only = 0")
    }
    // The char-server makes no query during this outage, so it does not notice it.
    test("database.restart", tolerating: [.databaseUnreachable, .startWithoutDatabase]) { players in
      try game.loop.run(for: 2)
      try mesh.rathena.stopDatabase()
      try awaitWarning()
      try winAndLeave(players)
      try mesh.rathena.startDatabase()
    }
    test("database.start", expecting: [.startWithoutDatabase], tolerating: [.databaseUnreachable], startMapServer)
    test("database.renewed-quest", expecting: [.databaseReadOnly], renewQuest)
    test("database.repeated-save", repeatSave)
    game.test("database.mail", expecting: [.databaseReadOnly, .bridgeLost], refusedMail)
  }

  /// The bridge closes its link to the char-server on purpose.
  private func test(
    _ name: String, expecting lines: [KnownLine] = [], tolerating others: [KnownLine] = [],
    _ outage: ([GameClient]) throws -> Void
  ) {
    game.test(name, expecting: lines + [.bridgeLost], tolerating: others) {
      defer { cleanUp() }
      try mesh.settle()
      let players = try game.meshed.newPlayers(places.map { .init(place: $0) })
      for player in players { try player.ask("win") }
      try outage(players)
      try mesh.settle()
      try game.meshed.reconnect()
      let winnings = try players.map { try $0.insist("winnings") }
      guard winnings.allSatisfy({ $0 == "22222" }) else {
        throw LabError("zeny, items and variables count \(winnings) instead of 22222")
      }
      guard try !hasWarning() else { throw LabError("`status` still reports the outage") }
    }
  }

  private func expectNoEntry(of player: GameClient) throws {
    game.loop.patience = 5
    defer { game.loop.patience = GameLoop.patience }
    guard (try? player.logIn()) == nil else { throw LabError("the player has entered with older data") }
    player.disconnect()
  }

  /// Home loses the map-server of its shard during the outage, and tries to start another one.
  private func startMapServer(_ players: [GameClient]) throws {
    let shard = try mesh.shard(of: "prontera")
    try mesh.pin(shard, to: mesh.home)
    try game.meshed.awaitAnswers()
    try mesh.rathena.stopDatabase()
    try winAndLeave(players)
    try awaitWarning()
    for process in [mesh.home.mapServer(of: shard)].compactMap(\.self) { kill(process, SIGKILL) }
    try game.awaitLine(.startWithoutDatabase)
    try mesh.unpin(shard)
    try mesh.rathena.startDatabase()
  }

  /// The save without the quest is replaced while it waits.
  private func renewQuest(_ players: [GameClient]) throws {
    let query = "SELECT time FROM quest WHERE char_id = \(players[0].character) AND quest_id = \(Self.timedQuest)"
    try players[0].ask("renew_quest")
    try game.loop.wait(for: "the saved quest", upTo: 30, every: 0.2) { try !mesh.rathena.query(query).isEmpty }
    let first = try mesh.rathena.query(query).joined()
    // A quest's time counts whole seconds.
    try game.loop.run(for: 1.5)
    try mesh.rathena.query("SET GLOBAL read_only = 1")
    try players[0].ask("renew_quest")
    try winAndLeave(players)
    try awaitWarning()
    try expectNoEntry(of: players[0])
    try mesh.rathena.query("SET GLOBAL read_only = 0")
    try game.loop.wait(for: "the quest's new time", upTo: 60, every: 0.2) {
      try !mesh.rathena.query(query + " AND time > \(first)").isEmpty
    }
  }

  /// The bridge ends after the char-server has written the final saves, and before a check has confirmed them.
  private func repeatSave(_ players: [GameClient]) throws {
    let cooldown = "FROM skillcooldown WHERE char_id = \(players[0].character)"
    try players[0].ask("learn \(DatabaseOutageTests.skill)")
    players[0].use(skill: DatabaseOutageTests.skill)
    try players[0].receive(0x043d)
    kill(try writeCheck(), SIGSTOP)
    try winAndLeave(players)
    try game.loop.wait(for: "the saved cooldown", every: 0.1) {
      try !mesh.rathena.query("SELECT 1 " + cooldown).isEmpty
    }
    for process in [try writeCheck()] + [mesh.home.node].compactMap(\.self) { kill(process, SIGKILL) }
    try game.loop.wait(for: "the end of home's node", every: 0.1) { mesh.home.node == nil }
    try mesh.home.startNode()
    let line = "Duplicate entry '\(players[0].character)-\(DatabaseOutageTests.skill)'"
    try game.loop.wait(for: "the repeated cooldown", upTo: 120, every: 0.5) {
      mesh.rathena.tree.text(of: "log/char-server.log").contains(line)
    }
  }

  private func writeCheck() throws -> pid_t {
    guard let check = mesh.home.machine.processes(named: "mesh-logs", with: "--check-writes").first else {
      throw LabError("home does not check its database")
    }
    return check
  }

  /// The char-server's refusal is waiting for the check that finds the outage.
  private func refusedMail() throws {
    defer { cleanUp() }
    try mesh.settle()
    let apple = DatabaseOutageTests.apple
    let players = try game.meshed.newPlayers([.init(place: .prontera, items: [apple: 3]), .init(place: .prontera)])
    let check = try writeCheck()
    defer { kill(check, SIGCONT) }
    let mail = try players[0].writeMail("Apples", to: players[1].name, zeny: 0, item: apple, amount: 2)
    kill(check, SIGSTOP)
    try mesh.rathena.query("SET GLOBAL read_only = 1")
    players[0].send(mail)
    try game.loop.wait(for: "the apples to leave", every: 0.2) { try players[0].ask("count \(apple)") == "1" }
    try game.loop.run(for: 2)
    kill(check, SIGCONT)
    try game.loop.wait(for: "the apples to return", every: 0.2) { try players[0].ask("count \(apple)") == "3" }
  }

  private func winAndLeave(_ players: [GameClient]) throws {
    for player in players {
      try player.ask("win")
      try player.logOut()
    }
  }

  private func hasWarning() throws -> Bool {
    (try mesh.home.ask(StatusRequest()) as StatusReply).warnings.contains {
      $0.code == ErrorCode.databaseUnwritable.rawValue
    }
  }

  private func awaitWarning() throws {
    try game.loop.wait(for: "`status` to report the outage", every: 0.3, until: hasWarning)
  }

  private func cleanUp() {
    game.meshed.dismissAll()
    if (try? mesh.rathena.query("SET GLOBAL read_only = 0")) == nil { try? mesh.rathena.startDatabase() }
  }
}
