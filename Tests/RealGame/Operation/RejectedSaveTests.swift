import Control
import MeshLab

/// A player earns things and logs out while the database rejects a part of the save. Needs `DatabaseOutageTests.content`.
struct RejectedSaveTests {
  private static let (rejection, libraryNotice): (String, String) = ("M460", "M461")
  /// One each of zeny, apples and the three kinds of variables.
  private static let winnings: String = "11111"

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    // First, so that the other tests run on the servers that the notice's cure has started.
    game.test(
      "rejected.no-library", expecting: [.charServerLost], tolerating: KnownLine.lostLinks + [.loginServerAway],
      startWithoutLibrary)
    SaveObstacle.all.forEach(play)
    game.test("rejected.undone-change", expecting: [SaveObstacle.skillLevel.line], undoChange)
    game.test("rejected.discard", expecting: [SaveObstacle.trigger.line], discard)
    game.test("rejected.restart", expecting: [SaveObstacle.trigger.line, .bridgeLost]) {
      try suffer(.trigger) {
        try Host.stopNodes(of: [mesh.home])
        try mesh.home.startNode()
        try mesh.settle()
      }
    }
  }

  func play(_ obstacle: SaveObstacle) {
    let lines = [obstacle.line] + (obstacle.table == "inventory" ? [.inventoryNotSaved] : [])
    game.test("rejected." + obstacle.name, expecting: lines) { try suffer(obstacle) {} }
  }

  private func suffer(_ obstacle: SaveObstacle, meanwhile: () throws -> Void) throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let victim = try newVictim(of: obstacle)
    let outcome = Result {
      try victim.ask("win")
      try victim.logOut()
      try awaitWarning(of: obstacle)
      try meanwhile()
      if obstacle.isPersonal {
        try playBystander()
        try expectNoEntry(of: victim)
      }
      try awaitWarning(of: obstacle)
    }
    try mesh.rathena.query(obstacle.cure)
    try outcome.get()
    let curedAt = LabClock.now
    try awaitStoredWinnings(of: victim)
    Report.write("figure: the rejected save was written \((LabClock.now - curedAt).shown) s after the cure")
    try enterWithWinnings(victim)
    try leave(victim)
    try awaitOK(hasNotice: false)
  }

  private func newVictim(of obstacle: SaveObstacle) throws -> GameClient {
    let victim = try game.meshed.newPlayer(.init(place: .prontera))
    try victim.ask("zeny")
    try mesh.rathena.query(
      obstacle.damage.replacing("$character", with: "\(victim.character)")
        .replacing("$account", with: "\(victim.account)"))
    return victim
  }

  /// The rejected save has deleted the skills, and the next one has the skills that the char-server remembers.
  private func undoChange() throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    let victim = try newVictim(of: .skillLevel)
    let level = "SELECT lv FROM skill WHERE char_id = \(victim.character) AND id = \(DatabaseOutageTests.grantedSkill)"
    func save(level: Int) throws {
      try victim.ask("grant_skill \(level)")
      // rAthena saves a character whose quests change.
      try victim.ask("renew_quest")
    }
    let outcome = Result {
      try save(level: 1)
      try awaitRow("1", from: level)
      try save(level: 2)
      try awaitWarning(of: .skillLevel)
      try awaitRow("", from: level)
      try save(level: 1)
      try awaitRow("1", from: level)
      try awaitOK(hasNotice: false)
      try awaitRow("1", from: "SELECT online FROM `char` WHERE char_id = \(victim.character)")
      try leave(victim)
    }
    try mesh.rathena.query(SaveObstacle.skillLevel.cure)
    try outcome.get()
  }

  /// The player gets back in without the zeny, although the database still objects.
  private func discard() throws {
    defer { game.meshed.dismissAll() }
    let victim = try newVictim(of: .trigger)
    let outcome = Result {
      try victim.ask("win")
      try victim.logOut()
      try awaitRow("0", from: "SELECT online FROM `char` WHERE char_id = \(victim.character)")
      try awaitWarning(of: .trigger)
      try mesh.home.expectUndoRefused(toKeep: "the save of \(victim.name)")
      try mesh.home.control(["bridge", "saves", "--discard", "\(victim.account)", "--yes"])
      try enterWithWinnings(victim, "01111")
      try leave(victim)
      try awaitOK(hasNotice: false)
    }
    try mesh.rathena.query(SaveObstacle.trigger.cure)
    try outcome.get()
  }

  private func startWithoutLibrary() throws {
    defer { game.meshed.dismissAll() }
    try mesh.settle()
    try mesh.rathena.stop(.char)
    try mesh.rathena.start([.char])
    let outcome = Result {
      try playBystander()
      try awaitOK(hasNotice: true)
    }
    try mesh.home.control(["rathena", "start", "--restart"])
    try outcome.get()
    try playBystander()
    try awaitOK(hasNotice: false)
  }

  // MARK: Players

  private func playBystander() throws {
    let player = try game.meshed.newOfflinePlayer(.init(place: .prontera))
    try enter(player)
    try player.ask("win")
    try player.logOut()
    try awaitStoredWinnings(of: player)
    try enterWithWinnings(player)
    try leave(player)
  }

  private func expectNoEntry(of player: GameClient) throws {
    game.loop.patience = 3
    defer { game.loop.patience = GameLoop.patience }
    guard (try? player.logIn()) == nil else { throw LabError("the player has entered before the save was written") }
    player.disconnect()
  }

  private func enter(_ player: GameClient) throws {
    try game.loop.wait(for: "the login of \(player.name)", upTo: 120, every: 0.5) { (try? player.logIn()) != nil }
  }

  private func enterWithWinnings(_ player: GameClient, _ wanted: String = winnings) throws {
    try enter(player)
    let found = try player.insist("winnings")
    guard found == wanted else { throw LabError("\(player.name) has \(found) instead of \(wanted)") }
  }

  /// The next obstacle must not meet this player's final save.
  private func leave(_ player: GameClient) throws {
    try player.logOut()
    try awaitRow("0", from: "SELECT online FROM `char` WHERE char_id = \(player.character)")
  }

  // MARK: Waiting

  private func awaitStoredWinnings(of player: GameClient) throws {
    try awaitRow(
      Self.winnings,
      from: """
        SELECT CONCAT_WS('', zeny % 10,
          (SELECT SUM(amount) FROM inventory WHERE char_id = c.char_id AND nameid = \(DatabaseOutageTests.apple)),
          (SELECT value FROM char_reg_num WHERE char_id = c.char_id AND `key` = 'prizes'),
          (SELECT value FROM acc_reg_num WHERE account_id = c.account_id AND `key` = '#prizes'),
          (SELECT value FROM global_acc_reg_num WHERE account_id = c.account_id AND `key` = '##prizes'))
        FROM `char` c WHERE char_id = \(player.character)
        """)
  }

  /// The limit is five of the bridge's retries.
  private func awaitRow(_ wanted: String, from query: String) throws {
    var found = ""
    try game.loop.wait(for: "\(wanted) instead of \(found) from \(query.prefix(40))", upTo: 15, every: 0.2) {
      found = try mesh.rathena.query(query).joined()
      return found == wanted
    }
  }

  private func awaitWarning(of obstacle: SaveObstacle) throws {
    try awaitStatus("\(Self.rejection) with \(obstacle.table) and \(obstacle.message)", upTo: 30) { status in
      status.verdict.health != .ok
        && status.warnings.contains { warning in
          let words = warning.sentence.split { !$0.isLetter && $0 != "_" && $0 != "-" }
          return warning.code == Self.rejection && words.contains(obstacle.table[...])
            && warning.sentence.contains(obstacle.message)
        }
    }
  }

  /// A warning about an earlier test's SQL lasts a minute.
  private func awaitOK(hasNotice: Bool) throws {
    try awaitStatus("OK \(hasNotice ? "with" : "without") \(Self.libraryNotice)", upTo: 120) { status in
      status.verdict.health == .ok && status.warnings.contains { $0.code == Self.libraryNotice } == hasNotice
    }
  }

  private func awaitStatus(_ what: String, upTo seconds: Double, _ holds: (StatusReply) -> Bool) throws {
    var said: [String] = []
    try game.loop.wait(for: "\(what) instead of \(said)", upTo: seconds, every: 0.2) {
      let status: StatusReply = try mesh.home.ask(StatusRequest())
      said = status.warnings.map { "\($0.code) \($0.sentence)" }
      return holds(status)
    }
  }
}
