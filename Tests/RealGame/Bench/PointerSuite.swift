import MeshLab

/// Crosses from each state in which rAthena keeps a pointer to a player, and then makes rAthena use that pointer.
/// A freed one shows reliably only in a tree that is built with AddressSanitizer.
struct PointerSuite {
  private typealias SetUp = (_ traveller: GameClient, _ other: GameClient) throws -> Void

  /// A script's warp is the extension's own crossing, and a command's is rAthena's.
  private enum Way: String, CaseIterable {
    case script, command
    case withoutClient = "without-client"
  }

  private static let (ware, egg): (Int, Int) = (39_861, 9_001)
  /// The bench has no such map.
  private static let farMap: String = "alberta"
  private static let arrival: String = "geffen"

  static var plan: GamePlan { Bench.plan(with: [content, CompanionScene.content]) }

  private static let content: SceneContent = SceneContent(
    maps: ["bat_c01"],
    script: """
      prontera,158,182,4\tscript\tParityPointers\t4_F_KAFRA1,{
        end;
      OnInit:
        waitingroom "Waiting", 10;
        removemapflag "bat_c01", MF_NOSAVE;
        end;
      OnPCLogoutEvent:
        parity_logouts++;
        end;
      OnStart:
        bg_warp $@parity_a, "bat_c01", 52, 129;
        bg_warp $@parity_b, "bat_c01", 147, 55;
        end;
      }
      prontera,150,182,4\tscript\tParityModel\t4_F_KAFRA1,{
        end;
      }
      """,
    verbs: [
      "logouts": "return parity_logouts;",
      "clan": "return clan_join(1);",
      "cart": "setcart 1;",
      "buyingstore": "buyingstore 2;",
      "companion": #"duplicate_dynamic "ParityModel";"#,
      "queues": #"setbattleflag "feature.bgqueue", atoi(getarg(0));"#,
      "join": #"$@parity_a = bg_create("bat_c01", 52, 129); return bg_join($@parity_a);"#,
      "join_and_leave": """
      savepoint "\(farMap)", 119, 59;
      callfunc "Parity_join";
      warp "\(farMap)", 119, 59;
      """,
      "both": #"for (.@i = 0; .@i < 2; .@i++) warp "\#(farMap)", 119, 59, atoi(getarg(.@i));"#,
      "finish": #"bg_unbook "bat_c01"; bg_destroy $@parity_a; bg_destroy $@parity_b;"#,
    ],
    items: ["{Id: \(ware), AegisName: Parity_Ware, Name: Parity Ware, Type: Etc, Flags: {BuyingStore: true}}"],
    entries: [
      "db/import/battleground_db.yml": [
        """
        {Id: 99, Name: Pointers, MaxPlayers: 5, Locations: [{Map: bat_c01, StartEvent: "ParityPointers::OnStart", \
        TeamA: {RespawnX: 52, RespawnY: 129, Variable: $@parity_a}, \
        TeamB: {RespawnX: 147, RespawnY: 55, Variable: $@parity_b}}]}
        """
      ]
    ])

  private let game: Game
  private let bench: Bench
  private var stage: Stage { game.meshed }

  init(_ game: Game) throws {
    (self.game, bench) = (game, try Bench(game, standbys: 0))
    bench.node.announce(PointerSuite.farMap, leadingTo: PointerSuite.arrival)
  }

  func play() {
    game.loop.patience = 20
    playGroups()
    playPossessions()
    playBattlegrounds()
    game.record("reports", problems: bench.node.takeProblems())
  }

  private func playGroups() {
    cross("groups", by: Way.allCases) { ann, bob in
      try ann.createParty("Party\(ann.character)")
      try ann.inviteToParty(bob)
      try ann.createGuild("Guild\(ann.character)")
      try ann.inviteToGuild(bob)
    } then: { bob in
      bob.tellParty("hello")
      bob.tellGuild("hello")
    }
    cross("clan", by: Way.allCases) { ann, bob in
      for player in [ann, bob] { try Battle.expect(try player.ask("clan"), "1") }
    } then: {
      $0.tellClan("hello")
    }
    cross("channel") { ann, bob in
      for player in [ann, bob] {
        player.say("@join #trade")
        try player.ask("zeny")
      }
      bob.whisper("welcome", to: "#trade")
      try ann.hear("welcome")
    } then: {
      $0.whisper("hello", to: "#trade")
    }
    cross("waiting-room") { ann, bob in
      for player in [ann, bob] { try enterRoom("Waiting", player) }
    } then: {
      $0.say("hello")
    }
    cross("chat-room") { ann, bob in
      try ann.request(GamePacket(variable: 0x00d5, .u16(5), .u8(1), .text("", size: 8), .line("Tea")), answer: 0x00d6)
      try enterRoom("Tea", bob)
    } then: {
      $0.say("hello")
    }
  }

  private func playPossessions() {
    cross("vending") { ann, _ in
      try ann.ask("cart")
      try ann.openShop("Wares", selling: 5, of: PointerSuite.ware, at: 10)
    }
    cross("buying-store") { ann, _ in
      try ann.ask("buyingstore")
      try ann.openBuyingStore("Wanted", buying: 5, of: PointerSuite.ware, at: 10)
    }
    cross("companions") { ann, _ in
      try CompanionScene.hire(for: ann, on: stage)
      try ann.ask("team_egg")
      let hatching = GamePacket(0x01a7, .u16(try ann.slot(of: PointerSuite.egg)))
      try ann.ask("team_hatch")
      try ann.request(hatching, answer: 0x01a2)
    }
    // The end of a player's own NPC rebuilds the list of logout events.
    test("own-npc") { ann, bob in
      try ann.ask("companion")
      try bob.queue(for: "Pointers")
      try arrive(bob) { ann.say("@parity both both \(ann.character) \(bob.character)") }
    }
  }

  private func playBattlegrounds() {
    cross("queue", by: Way.allCases) { ann, _ in try ann.queue(for: "Pointers") }
    cross("invitation") { ann, bob in
      for player in [ann, bob] { try player.queue(for: "Pointers") }
      try ann.receive(0x08df)
    }
    cross("battle", by: Way.allCases) { try startBattle([$0, $1]) }
    cross("invitation-to-ended-battle", by: [.script]) { ann, bob in
      let cid = try newPlayer()
      defer { stage.dismiss(cid) }
      try startBattle([bob, cid])
      try ann.queue(for: "Pointers")
      try ann.receive(0x08df)
      try bob.ask("finish")
    } then: { _ in
      try game.loop.elapse(20)
    }
    test("new-team") { ann, _ in try arrive(ann) { ann.say("@parity join join_and_leave") } }
    for (name, queues) in [("team", 1), ("team-without-queues", 0)] {
      cross(name) { ann, _ in
        try ann.ask("queues \(queues)")
        try ann.awaitMap { try ann.ask("join") }
      }
    }
  }

  /// - Parameter use: what the player who stays does afterwards. The extension itself reads shops, queues and teams.
  private func cross(
    _ name: String, by ways: [Way] = [.script, .command], from setUp: SetUp,
    then use: (GameClient) throws -> Void = { _ in }
  ) {
    for way in ways {
      test("\(name).\(way.rawValue)") { ann, bob in
        try setUp(ann, bob)
        let loads = ann.loads
        switch way {
        case .script: try arrive(ann) { ann.say("@parity warp warp \(PointerSuite.farMap) 119 59") }
        case .command: try arrive(ann) { ann.say("@go \(PointerSuite.farMap)") }
        case .withoutClient: try sendAway(ann, by: bob)
        }
        try Battle.expect(ann.loads - loads, way == .withoutClient ? 0 : 1)
        // Channels have a delay between messages.
        try game.loop.elapse(1.1)
        try use(bob)
      }
    }
  }

  private func test(_ name: String, _ body: SetUp) {
    game.test(name) {
      let (ann, bob) = (try newPlayer(), try newPlayer())
      defer { [ann, bob].forEach(stage.dismiss) }
      try body(ann, bob)
      try bob.ask("finish")
      try game.loop.elapse(0.3)
    }
  }

  private func newPlayer() throws -> GameClient {
    let emperium = 714
    return try stage.newPlayer(
      .init(
        place: .init("prontera", 156, 175), group: ShardCast.administrator, skills: [39, 41],
        items: [PointerSuite.ware: 9, emperium: 1]))
  }

  private func arrive(_ player: GameClient, after action: () throws -> Void) throws {
    try ShardCast(stage, number: 0).arrive(player, on: PointerSuite.arrival, after: action)
    try Battle.expect(try player.insist("logouts"), "0")
  }

  /// The connection has closed, and the logout is still to come.
  private func sendAway(_ player: GameClient, by other: GameClient) throws {
    other.send([other.speech("@kick \(player.name)"), other.speech("#go \"\(player.name)\" \(PointerSuite.farMap)")])
    try player.awaitDisconnect()
    try game.loop.wait(for: "the crossing") { bench.node.charServer.changes[player.account] != nil }
    bench.node.withdraw(player.character)
  }

  private func enterRoom(_ title: String, _ player: GameClient) throws {
    let room = try player.receive(0x00d7) { $0.text(after: title) != nil }
    try player.request(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8)), answer: 0x00db)
  }

  private func startBattle(_ players: [GameClient]) throws {
    for player in players { try player.queue(for: "Pointers") }
    for player in players { try player.acceptBattle("Pointers") }
    try game.loop.wait(for: "everybody in the arena") { players.allSatisfy { $0.map == "bat_c01" } }
    for player in players { _ = try player.insist("zeny") }
  }
}
