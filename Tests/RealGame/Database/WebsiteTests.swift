import Control
import MeshLab

/// What a website reads in the operator's tables is the same as on the single map-server.
struct WebsiteTests {
  private static let (item, boss): (Int, Int) = (909, 31_040)
  private static let text: String = "Zoë's 용사 ก\\"
  /// FluxCP's joins, without the ids.
  private static let shops: String = """
    SELECT map, x, y, HEX(title), nameid, i.amount, price, c.char_id = v.char_id FROM vendings v
    LEFT JOIN vending_items i ON vending_id = v.id LEFT JOIN cart_inventory c ON c.id = cartinventory_id ORDER BY map;
    SELECT map, x, y, HEX(title), item_id, amount, price, `limit` FROM buyingstores
    LEFT JOIN buyingstore_items ON buyingstore_id = id ORDER BY map
    """

  static let content: SceneContent = SceneContent(
    verbs: [
      "site_cart": "setcart 1;", "site_buy": "buyingstore 2;", "site_vault": "return guildopenstorage();",
      "site_set": #"setd "$site_" + strcharinfo(3) + "$", getarg(0);"#,
      "site_log": """
      logmes getarg(0);
      Zeny += 3;
      #CASHPOINTS += 4;
      monster "this", 0, 0, "Boss", \(boss), 1;
      """,
    ], monsters: [SceneContent.boss(boss, drops: [])],
    files: [
      "conf/import/log_conf.txt": "\nlog_branch: yes\nlog_zeny: 1\nlog_mvpdrop: yes\nlog_chat: 63\n",
      "conf/import/battle_conf.txt": "\nmin_npc_vendchat_distance: 0\n",
      "sql-files/real-game.sql": ["vendings", "buyingstores", "mapreg", "chatlog", "npclog"].map {
        "\nALTER TABLE \($0) CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;\n"
      }.joined(),
    ])

  let game: Game

  func play() throws {
    let scenes: [(String, () throws -> Void)] = [
      ("logs", logs), ("mapreg", variables), ("locked-shop", lockedShop), ("shops", shops), ("column", addedColumn),
    ]
    for (name, scene) in scenes {
      game.test("website." + name, tolerating: KnownLine.lostLinks, scene)
      for stage in game.stages { stage.dismissAll() }
    }
    try game.mesh.pinTowns()
  }

  /// Waits until both servers answer with the same `count` rows.
  private func expectSame(_ what: String, count: Int, _ query: (_ stage: Int) -> String) throws {
    let start = LabClock.now
    var answers: [[String]] = []
    do {
      try game.loop.wait(for: what, upTo: 60, every: 0.25) {
        answers = try game.stages.enumerated().map { try $1.rathena.query(query($0)).map { String($0) } }
        return answers[0].count == count && answers[0] == answers[1]
      }
    } catch {
      throw LabError("\(error): \(answers)")
    }
    Report.note("\(what) after \((LabClock.now - start).shown) s")
  }

  private func logs() throws {
    let (branch, guild) = (604, 9_400)
    // A pre-renewal build may lack the guild skill. The single map-server comes first, and decides.
    var hasGuildStorage = true
    let players = try game.stages.map { stage in
      let player = try stage.newPlayer(
        .init(place: .geffen, group: 99, items: [branch: 1, Self.item: 9]) { id in
          """
          INSERT INTO guild SET guild_id = \(guild), name = 'Site', char_id = \(id), guild_lv = 2, max_member = 16,
          master = (SELECT name FROM `char` WHERE char_id = \(id));
          INSERT INTO guild_member SET guild_id = \(guild), char_id = \(id);
          INSERT INTO guild_position SET guild_id = \(guild), mode = 0x111;
          INSERT INTO guild_skill SET guild_id = \(guild), id = 10016, lv = 1;
          UPDATE `char` SET guild_id = \(guild) WHERE char_id = \(id);
          """
        })
      player.say(Self.text)
      player.say("@mapflag nobranch 0")
      try player.ask("site_log 용사")
      try stage.kill(try stage.monster(Self.boss, on: "geffen", askedBy: player), by: player)
      try player.use(item: branch)
      player.say("@killmonster2")
      player.say("@mapflag nobranch 1")
      try stage.loop.wait(for: "the guild's storage", every: 0.5) {
        let answer = try player.ask("site_vault")
        if stage === game.single, answer == Economy.noGuildStorage { hasGuildStorage = false }
        return answer == "0" || !hasGuildStorage
      }
      if hasGuildStorage { try player.store(5, of: Self.item) }
      return player.character
    }
    try expectSame("the rows of the logs", count: hasGuildStorage ? 9 : 8) { stage in
      [
        "nameid, amount, type, map FROM picklog WHERE nameid = \(branch) AND char_id",
        "amount, type FROM zenylog WHERE char_id",
        "command FROM atcommandlog WHERE command LIKE '@kill%' AND char_id", "map FROM branchlog WHERE char_id",
        "cash_type, amount FROM cashlog WHERE char_id", "HEX(message), src_map_x FROM chatlog WHERE src_charid",
        "monster_id, map FROM mvplog WHERE kill_char_id", "HEX(mes) FROM npclog WHERE char_id",
        "guild_id, nameid, amount FROM guild_storage_log WHERE char_id",
      ].map { "SELECT \($0) = \(players[stage]);" }.joined()
    }
  }

  /// The single map-server saves a changed variable only every five minutes.
  private func variables() throws {
    let players = try game.meshed.newPlayers([.init(place: .prontera), .init(place: .geffen)])
    for (value, stored) in [("a", "61"), ("용", "EC9AA9"), ("", "")] {
      for player in players { try player.ask("site_set \(value)") }
      try game.loop.wait(for: "\"\(value)\" in mapreg", every: 0.25) {
        try game.meshed.rathena.query("SELECT HEX(value) FROM mapreg WHERE varname LIKE '$site%'").joined() == stored
          + stored
      }
    }
  }

  /// A backup locks the tables of home's shards. Play goes on, and the shop's rows follow.
  private func lockedShop() throws {
    let stage: Stage = game.meshed
    let cast = try stage.newPlayers(
      (0..<2).map { .init(place: .init("prontera", 158 + $0, 151), skills: [39, 41], items: [Self.item: 60]) })
    try cast[0].ask("site_cart")
    let tables: [Substring] = try stage.rathena.query("SHOW TABLES LIKE 'vending%'")
    let unlock = try stage.rathena.lock(tables.map { "\($0) READ" }.joined(separator: ", "))
    defer { unlock() }
    try cast[0].openShop("Wares", selling: 50, of: Self.item, at: 10)
    try cast[1].buy(1, fromShopOf: cast[0])
    try cast[1].ask("zeny")
    unlock()
    try game.mesh.wait(for: "the shop's rows") { try stage.rathena.query("SELECT amount FROM vending_items") == ["49"] }
  }

  /// The stock program stands for a mod whose member the extension does not know: it reopens a shop with the default.
  private func addedColumn() throws {
    let (mesh, stage, town) = (game.mesh, game.meshed, Stage.Place.geffen)
    func awaitCurrencies(_ wanted: [Substring]) throws {
      try mesh.wait(for: "the currencies \(wanted)") {
        try stage.rathena.query("SELECT currency FROM vendings ORDER BY 1") == wanted
      }
    }
    let listing =
      "SELECT table_name FROM information_schema.columns WHERE table_name LIKE 'vendings_%' AND column_name ="
    func query(_ statements: String, at host: Host) throws -> [Substring] {
      let words = ["mariadb", "--no-defaults", "--socket=./socket", "-BN", "-uroot", "-e", statements, "ragnarok"]
      let command = host.machine.command(words, in: host.nodeFolder + "/data/database/data")
      return try Command.run(command, folder: host.machine.folder).demand(statements).split(separator: "\n")
    }
    try stage.rathena.query("ALTER TABLE vendings ADD currency INT NOT NULL DEFAULT 7 AFTER title")
    defer { _ = try? stage.rathena.query("ALTER TABLE vendings DROP currency") }
    let (first, second) = (mesh.hosts[1], mesh.hosts[2])
    for host in [first, second] {
      try mesh.wait(for: "the column on \(host.name)") {
        try Set(query(listing + " 'currency'", at: host)) == Set(query(listing + " 'title'", at: host))
      }
    }
    // A new map-server has the column from its start, as after the deploy of a mod.
    try mesh.pin("geffen", to: second)
    try mesh.pin("geffen", to: first)
    try mesh.settle()
    let cast = try stage.newPlayers(
      (0..<3).map {
        .init(place: .init(town.map, town.x + 2 + $0, town.y + 1), skills: [39, 41], items: [Self.item: 60])
      })
    for keeper in cast.prefix(2) {
      try keeper.ask("site_cart")
      try keeper.openShop("Wares", selling: 50, of: Self.item, at: 10)
    }
    try awaitCurrencies(["7", "7"])
    for table in try query(listing + " 'currency'", at: first) {
      _ = try query("UPDATE \(table) SET currency = 501 WHERE char_id = \(cast[0].character)", at: first)
    }
    try cast[2].buy(1, fromShopOf: cast[0])
    try cast[2].ask("zeny")
    try awaitCurrencies(["7", "501"])
    try mesh.pin("geffen", to: second)
    try stage.awaitAnswers()
    try mesh.wait(for: "the notice about the closed shop") {
      (try mesh.home.ask(StatusRequest()) as StatusReply).warnings.contains { $0.isOne(of: [.shopValueLost]) }
    }
    try awaitCurrencies(["7"])
    try cast[2].buy(1, fromShopOf: cast[1])
  }

  private func shops() throws {
    let towns: [Stage.Place] = [.init("prontera", 156, 150), .geffen]
    let casts = try game.stages.map { stage in
      try towns.map { town in
        let cast = try stage.newPlayers(
          (0..<3).map {
            .init(place: .init(town.map, town.x + 2 + $0, town.y + 1), skills: [39, 41], items: [Self.item: 60])
          })
        try cast[0].ask("site_cart")
        try cast[0].openShop(Self.text, selling: 50, of: Self.item, at: town.x)
        try cast[1].ask("site_buy")
        try cast[1].openBuyingStore(Self.text, buying: 40, of: Self.item, at: town.y)
        return cast
      }
    }.flatMap { $0 }
    func trade(_ what: String) throws {
      try game.meshed.awaitAnswers()
      try expectSame("the shops after \(what)", count: 4) { _ in Self.shops }
      for cast in casts {
        try cast[2].buy(1, fromShopOf: cast[0])
        _ = try cast[2].sell(2, toStoreOf: cast[1])
        try cast[2].ask("zeny")
      }
      try expectSame("the sales", count: 4) { _ in Self.shops }
    }
    try trade("opening")
    try game.mesh.move("geffen", to: game.mesh.hosts[2])
    try game.mesh.settle()
    try trade("a move")
    try game.mesh.killMapServer(of: "geffen")
    try game.meshed.awaitAnswers()
    try game.mesh.settle()
    try trade("a crash")
    for cast in casts {
      cast[0].send(GamePacket(0x012e))
      cast[1].send(GamePacket(0x0815))
    }
    try expectSame("no shops", count: 0) { _ in
      Self.shops + "; SELECT * FROM vending_items; SELECT * FROM buyingstore_items"
    }
  }
}
