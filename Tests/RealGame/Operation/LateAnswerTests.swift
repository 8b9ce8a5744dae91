import MeshLab

/// Causes each of the console lines that all tests tolerate: a player leaves while the char-server's answers are under way.
struct LateAnswerTests {
  private static let mail: Int = 300

  let game: Game
  private var stage: Stage { game.meshed }

  /// Needs the verbs of `RaceTests`.
  func play() {
    test(
      "entry", locking: "storage",
      expecting: [.lateItems, .lateCooldowns, .lateBonusScripts, .lateInbox, .unloadedItems]
    ) {
      _ = try? $0.logIn()
    }
    test("statuses", locking: "sc_data", expecting: [.lateStatuses]) { _ = try? $0.logIn() }
    test("mail", locking: "mail", expecting: [.lateMailDeletion]) { player in
      try player.logIn()
      try player.openMailbox(containing: LateAnswerTests.mail)
    } request: { player in
      player.send(GamePacket(0x09f5, .u8(0), .u64(LateAnswerTests.mail)))
      try player.awaitDisconnect()
    }
  }

  /// The lock holds the char-server at the player's request. The answers arrive while the map-server is busy, and the
  /// player is kicked before the map-server reads them. The next login must find the character whole.
  private func test(
    _ name: String, locking table: String, expecting lines: [KnownLine],
    prepare: (GameClient) throws -> Void = { _ in },
    request: (GameClient) throws -> Void
  ) {
    game.test("late." + name, expecting: lines) {
      defer { stage.dismissAll() }
      try game.mesh.settle()
      // rAthena serves connections in the order of their descriptors, so this player comes first.
      let master = try stage.newPlayer(.init(place: .prontera))
      var id = 0
      let player = try stage.newOfflinePlayer(
        .init(
          place: .prontera,
          statements: { character in
            id = character
            // The char-server answers about cooldowns and bonus scripts only if it has some.
            return """
              REPLACE INTO mail SET id = \(LateAnswerTests.mail), dest_id = \(id), title = 'Note', time = UNIX_TIMESTAMP(), status = 2;
              INSERT INTO skillcooldown SELECT account_id, char_id, 5, 600000 FROM `char` WHERE char_id = \(id);
              INSERT INTO bonus_script SET char_id = \(id), script = '{ bonus bAgi,1; }', tick = 600000;
              """
          }))
      try prepare(player)
      let unlock = try game.mesh.rathena.lock(table + " WRITE")
      defer { unlock() }
      kick(id, by: master, whenBlockedUntil: unlock)
      try request(player)
      try stage.reconnect()
      let belongings = try [player.ask("zeny"), player.ask("count \(SceneContent.charm)")]
      guard belongings == ["\(Stage.startingZeny)", "1"] else { throw LabError("the character has \(belongings)") }
    }
  }

  private func kick(_ character: Int, by master: GameClient, whenBlockedUntil unlock: @escaping () -> Void) {
    let waiters = "SELECT id FROM information_schema.processlist WHERE state LIKE 'Waiting for table%'"
    var isBusy = false
    game.loop.repeating(every: 0.3) { [rathena = game.mesh.rathena] in
      guard !isBusy else {
        unlock()
        return false
      }
      isBusy = try !rathena.query(waiters).isEmpty
      if isBusy { master.say("@parity quit quit 2000 \(character)") }
      return master.isConnected
    }
  }
}
