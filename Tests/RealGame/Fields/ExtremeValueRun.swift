import Control
import MeshLab
import Wire

/// Gives every saved field every extreme value. Each character must then cross and log in again with all that it owns.
struct ExtremeValueRun {
  static var plan: GamePlan {
    // The firewall would hold the saves of a volunteer that creates so much, or move its shard to class 0.
    let limits: [String] = [
      "hard_zeny", "hard_cash", "hourly_zeny", "hourly_cash", "hourly_experience", "hourly_levels", "hourly_items",
    ]
    return GamePlan(
      hosts: [1], shards: "shard prontera: prontera payon izlude\nshard geffen: geffen\n",
      contents: [CompanionScene.content, content],
      settings: [GamePlan.withoutStandbys, "firewall.on_hard_limit=alert"] + limits.map { "firewall.\($0)=0" })
  }

  private static let content: SceneContent = SceneContent(
    verbs: [
      "type": "input @text$; while (getstrlen(@text$) < 254) @text$ += @text$; @text$ = substr(@text$, 0, 253);",
      "mark": "getitem \(SavedFields.apple), 300; marks++; #marks++; ##marks++;",
      "books": """
      return Zeny + " " + BankVault + " " + #CASHPOINTS + " " + countitem(\(SavedFields.apple)) + " "
        + countitem(\(SavedFields.knife)) + " " + marks + #marks + ##marks;
      """,
    ],
    moreVerbs: SavedFields.statements.enumerated().map { ("field\($0)", ".@n = atoi(getarg(0)); " + $1) },
    entries: ["db/import/achievement_db.yml": ["{Id: \(SavedFields.achievement), Group: Adventure, Name: Extreme}"]],
    files: [
      "conf/import/char_conf.txt": "\nchar_name_option: 0\n",
      // A muted player could not call the verbs.
      "conf/import/battle_conf.txt":
        "\nmanner_system: 0\nmax_hair_style: 100000\nmax_hair_color: 100000\nmax_cloth_color: 100000\n",
    ])

  /// An operator's schema: InnoDB, one wider column, narrower ones, ASCII, and a fork's column without a default.
  private static let alterations: String =
    """
    SET sql_mode = '';
    ALTER TABLE hotkey ENGINE = InnoDB, MODIFY skill_lvl INT NOT NULL, MODIFY itemskill_id SMALLINT NOT NULL;
    ALTER TABLE `char` ENGINE = InnoDB, MODIFY status_point TINYINT UNSIGNED NOT NULL DEFAULT 0;
    ALTER TABLE inventory ENGINE = InnoDB, MODIFY option_val0 TINYINT NOT NULL DEFAULT 0;
    ALTER TABLE sc_data ENGINE = InnoDB, MODIFY val2 TINYINT NOT NULL, ADD forked INT NOT NULL;
    ALTER TABLE achievement MODIFY rewarded DATETIME NOT NULL;
    ALTER TABLE pet MODIFY name VARCHAR(8) CHARACTER SET ascii NOT NULL;
    ALTER TABLE homunculus CONVERT TO CHARACTER SET ascii;
    """
    + ["char", "acc", "global_acc"].map {
      """
      DELETE FROM \($0)_reg_num;
      ALTER TABLE \($0)_reg_num CONVERT TO CHARACTER SET ascii, MODIFY value INT NOT NULL;
      ALTER TABLE \($0)_reg_str MODIFY value VARCHAR(20) CHARACTER SET ascii NOT NULL;
      """
    }.joined()

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    game.test("listed") {
      let missing = try SavedFields.missing(in: game.options.tree, folder: mesh.home.machine.folder)
      guard missing.isEmpty else { throw LabError("`SavedFields` lacks \(missing)") }
    }
    for (town, host) in zip(ShardLayout.townNames, mesh.hosts) { try mesh.pin(town, to: host) }
    try mesh.settle()
    // The mesh may print the errors that these values cause on a single map-server.
    for player in try prepare(on: game.single, at: .prontera) { try game.single.warp(player, to: .geffen) }
    game.single.dismissAll()
    playBothClasses("stock", hotkeyCount: 255)
    try mesh.rathena.query(Self.alterations)
    playBothClasses("altered", hotkeyCount: 300)
    game.test("kept-zeny", expecting: [.zenyTooLarge], keepZeny)
  }

  private func playBothClasses(_ schema: String, hotkeyCount: Int) {
    let places: [Stage.Place] = [.prontera, .geffen]
    for trustClass in 0...1 {
      game.test("\(schema).class-\(trustClass)") {
        defer { game.meshed.dismissAll() }
        do {
          let players = try prepare(on: game.meshed, at: places[trustClass])
          try expectReturn(of: players, crossingTo: places[1 - trustClass], hotkeyCount: hotkeyCount)
        } catch { throw LabError("seed \(game.options.seed): \(error)") }
      }
    }
  }

  /// Each field gets another value for each player. The seed decides which values meet in one character.
  private func prepare(on stage: Stage, at place: Stage.Place) throws -> [GameClient] {
    var chance = Chance(seed: game.options.seed)
    let players = try SavedFields.extremes.map { _ in try newOwner(on: stage, at: place) }
    func deal(_ action: (GameClient, Int) throws -> Void) throws {
      for (player, value) in zip(players, SavedFields.extremes.shuffled(using: &chance)) { try action(player, value) }
    }
    try deal { player, value in
      player.say("@parity typed type")
      let npc = try player.receive(0x01d4).u32(at: 2)
      player.send(GamePacket(variable: 0x01d5, .u32(npc), .raw(SavedFields.text(value, size: 60))))
      try player.hear("typed=")
      try player.ask("mark")
    }
    for index in SavedFields.packets(0, slot: 0).indices {
      try deal { $0.send(SavedFields.packets($1, slot: try $0.slot(of: SavedFields.knife))[index].packets) }
    }
    for (index, statement) in SavedFields.statements.enumerated() {
      try deal { $0.say("@parity set field\(index) \($1)") }
      for player in players {
        do { try player.hear("set=") } catch { throw LabError("`\(statement)`: \(error)") }
        player.discardInbox()
      }
    }
    return players
  }

  /// With all four companions.
  private func newOwner(on stage: Stage, at place: Stage.Place) throws -> GameClient {
    let player = try stage.newPlayer(.init(place: place, items: [SavedFields.knife: 1]))
    try CompanionScene.hire(for: player, on: stage)
    try CompanionScene.hatchPet(for: player, on: stage)
    return player
  }

  private func expectReturn(of players: [GameClient], crossingTo place: Stage.Place, hotkeyCount: Int) throws {
    var books: [String] = []
    for (index, player) in players.enumerated() {
      player.send(GamePacket(0x0b21, .u16(0), .u16(0), .u8(0), .u32(SavedFields.apple), .u16(300)))
      books.append(try player.ask("books"))
      if index.isMultiple(of: 2) { try game.meshed.warp(player, to: place) }
      try player.insist(on: GamePacket(0x018a, .u16(0)), answer: 0x018b)
      player.disconnect()
    }
    try game.meshed.reconnect()
    for (player, owned) in zip(players, books) {
      let stored = try mesh.rathena.query(
        "SELECT skill_lvl FROM hotkey WHERE hotkey = 0 AND char_id = \(player.character)")
      let (found, wanted) = (try "\(player.insist("books")) \(stored.joined())", "\(owned) \(hotkeyCount)")
      guard found == wanted else { throw LabError("\(player.name) has \(found) instead of \(wanted)") }
    }
    let codes = try warningCodes()
    guard codes.contains("M540"), !codes.contains("M460") else { throw LabError("`status` shows \(codes)") }
  }

  /// Zeny is never cut. Meanwhile, another player of the shard can edit a character, and a backup has every shard.
  private func keepZeny() throws {
    defer { game.meshed.dismissAll() }
    guard let field = SavedFields.statements.firstIndex(where: { $0.hasPrefix("Zeny") }) else {
      throw LabError("no statement sets zeny")
    }
    try game.loop.wait(for: "the last saves of the earlier players", every: 0.2) { try mesh.players().isEmpty }
    try mesh.rathena.query("UPDATE `char` SET zeny = 0; ALTER TABLE `char` MODIFY zeny MEDIUMINT NOT NULL")
    let players = try game.meshed.newPlayers([.init(place: .prontera), .init(place: .prontera)])
    let (victim, bystander) = (players[0], players[1])
    try victim.ask("field\(field) 20000000")
    try victim.logOut()
    try game.loop.wait(for: "the kept save", every: 0.2) { try warningCodes().contains("M460") }
    try bystander.request(GamePacket(0x00b2, .u8(1)), answer: 0x00b3)
    try bystander.requestDeletionDate()
    try bystander.receive(0x0828)
    game.meshed.dismiss(bystander)
    let backup: BackupReply = try mesh.home.control(json: ["backup", mesh.home.machine.folder + "/backups"])
    guard backup.problem == nil, backup.notes.contains(where: { $0.contains("kept saves") }) else {
      throw LabError("the backup \(backup.problem ?? "does not mention the kept save")")
    }
    try mesh.rathena.query("ALTER TABLE `char` MODIFY zeny INT UNSIGNED NOT NULL")
    try game.meshed.reconnect()
    try game.meshed.awaitText("20000000") { try victim.insist("zeny") }
  }

  private func warningCodes() throws -> [String] {
    (try mesh.home.ask(StatusRequest()) as StatusReply).warnings.map(\.code)
  }
}
