import MeshLab

/// Scripts keep their meaning while they wait for a distant database. A lock on `wait_gate` stretches a wait.
struct ScriptWaitTests {
  static let content: SceneContent = SceneContent(
    script: """
      function\tscript\tWaitGate\t{
        return query_sql("SELECT 1 FROM wait_gate", .@one);
      }
      function\tscript\tWaitNote\t{
        query_sql "INSERT INTO wait_notes VALUES ('" + escape_sql(getarg(0)) + "', " + getarg(1) + ")";
        return;
      }
      geffen,121,61,4\tscript\tWaitStock\t4_F_KAFRA1,{
        if (wait_asks) { mes "ready"; next; }
        if (.stock > 0) { callfunc "WaitGate"; .stock--; mes "stock=sold"; } else mes "stock=out";
        close;
      }
      -\tscript\tWaitEvents\t-1,{
      OnInit:
        callfunc "WaitNote", "start", 0;
        end;
      OnPCLoginEvent:
        if (wait_marked) @wait_first = callfunc("WaitGate");
        end;
      OnPCLogoutEvent:
        if (wait_marked) callfunc "WaitNote", "logout", callfunc("WaitGate") + countitem(\(apple));
        end;
      OnKill:
        callfunc "WaitGate";
        dispbottom "killed=" + killedrid;
        end;
      }
      -\tscript\tWaitSecond\t-1,{
      OnPCLoginEvent:
        if (wait_marked) @wait_second = callfunc("WaitGate");
        end;
      }
      geffen,0,0,0\tscript\tWaitNested\t-1,{
      OnCount:
        .count += callfunc("WaitGate");
        end;
      OnStamp:
        sleep 1;
        query_sql "SELECT ROUND(UNIX_TIMESTAMP(NOW(3)) * 1000)", .@time;
        mapannounce "geffen", "stamp=" + .@time, bc_map;
        end;
      }
      geffen,0,0,0\tscript\tWaitTimer\t-1,{
      OnTimer100:
        if (!$wait_loops) end;
        .round++;
        callfunc "WaitNote", "timer", .round;
        initnpctimer;
        end;
      }
      geffen,0,0,0\tscript\tWaitSleeper\t-1,{
      OnStart:
        for (.@round = 1; $wait_loops; .@round++) { callfunc "WaitNote", "sleep", .@round; sleep 100; }
        end;
      }
      """,
    verbs: [
      "wait_mark": "wait_marked = 1;",
      "wait_login": "return @wait_first + @wait_second;",
      "wait_sell": "if (countitem(\(apple))) { callfunc \"WaitGate\"; delitem \(apple), 1; Zeny += 1; return 1; }",
      "wait_leave": #"warp "payon", 179, 100; callfunc "WaitGate"; Zeny += 1;"#,
      "wait_sweep": #"areawarp "geffen", 119, 59, 119, 59, "payon", 179, 100;"#,
      "wait_late": #"mapannounce "geffen", "late=", bc_map; query_sql "DO SLEEP(" + getarg(0) + ")"; Zeny += 1;"#,
      "wait_asks": "wait_asks = 1;",
      "wait_stock": #"set getvariableofnpc(.stock, "WaitStock"), 1; return getnpcid(0, "WaitStock");"#,
      "wait_nested": #"donpcevent "WaitNested::OnCount"; return getvariableofnpc(.count, "WaitNested");"#,
      "wait_stamps": #"for (.@i = 0; .@i < 20; .@i++) donpcevent "WaitNested::OnStamp";"#,
      "wait_loops": #"$wait_loops = atoi(getarg(0)); initnpctimer "WaitTimer"; donpcevent "WaitSleeper::OnStart";"#,
      "wait_prey": """
      for (.@kind = \(prey.lowerBound); .@kind <= \(prey.upperBound); .@kind++) {
        monster "geffen", 119, 59, "Prey", .@kind, 1, "WaitEvents::OnKill";
        setunitdata $@mobid[0], UMOB_HP, 1;
      }
      """,
    ],
    items: [
      #"{Id: \#(voucher), AegisName: Wait_Voucher, Name: Voucher, Type: Usable, Script: 'Zeny += callfunc("WaitGate");'}"#
    ],
    monsters: prey.map { SceneContent.monster($0) },
    files: [
      "sql-files/real-game.sql":
        "CREATE TABLE wait_gate ENGINE=MyISAM SELECT 1 n; CREATE TABLE wait_notes (kind TEXT, n INT) ENGINE=MyISAM;\n"
    ])

  private static let (apple, voucher, magnumBreak): (Int, Int, Int) = (512, 39_870, 7)
  private static let prey: ClosedRange<Int> = 31_870...31_875

  let game: Game
  private var mesh: Mesh { game.mesh }
  private var stage: Stage { game.meshed }

  func play() {
    test("wait.packets", heldPackets)
    test("wait.logout", heldLogout)
    test("wait.crossing", heldCrossing)
    test("wait.npc", oneRunPerNPC)
    test("wait.events", events)
    test("wait.nested", nestedScripts)
    // Without the flag for a last query, a round trip would lie between any two.
    test("wait.overlap") { player, _ in
      try player.ask("wait_stamps")
      let times = try (0..<20).compactMap { _ in Double(try player.hear("stamp=")) }.sorted()
      let gaps = zip(times.dropFirst(), times).map { ($0 - $1) / 1_000 }
      try expect("an overlap in \(gaps)", gaps.contains { $0 < DatabaseSuite.roundTrip / 2 }, true)
    }
    test("wait.loops", loops)
    test("wait.start-up") { _, _ in try expect("the writes of OnInit", notes("start").count, 1) }
  }

  private func heldPackets(_ player: GameClient, _ other: GameClient) throws {
    let drop = GamePacket(0x0363, .u16(try player.slot(of: ScriptWaitTests.apple)), .u16(1))
    let command = GamePacket(variable: 0x00f3, .line("\(player.name) : @parity sold wait_sell"))
    try waiting(after: { player.send(GamePacket(bytes: command.bytes + drop.bytes)) }) {
      player.send(drop)
      try other.ask("zeny")
    }
    try expectEarnings(of: player, 1)
    try expect("an apple on the ground", player.view.groundItem(ScriptWaitTests.apple) != nil, false)
  }

  private func heldLogout(_ player: GameClient, _ other: GameClient) throws {
    try player.ask("wait_mark")
    try waiting(after: { player.say("@parity sold wait_sell") }) {
      player.disconnect()
      try game.loop.run(for: 2)
    }
    try game.loop.wait(for: "the logout event", every: 0.2) { try !notes("logout").isEmpty }
    try expect("the logout event's row", notes("logout"), [1])
    try stage.reconnect()
    try expect("the login events", player.insist("wait_login"), "2")
    try expectEarnings(of: player, 1)
  }

  private func heldCrossing(_ player: GameClient, _ other: GameClient) throws {
    try player.awaitMap { try waiting(after: { player.say("@parity left wait_leave") }) { try other.ask("zeny") } }
    try expectEarnings(of: player, 1)
    try stage.warp(player, to: .geffen)
    // `areawarp` takes effect after the script.
    player.say("@parity done wait_late 0.3")
    _ = try other.hear("late=")
    try player.awaitMap { other.say("@parity swept wait_sweep") }
    try expectEarnings(of: player, 2)
  }

  /// The other player is served while an event's caller, and then an item's script, waits.
  private func nestedScripts(_ player: GameClient, _ other: GameClient) throws {
    try waiting(after: { player.say("@parity nested wait_nested") }) {
      // The NPC of the verbs is the caller, so its other runs wait.
      other.say("served=")
      _ = try other.hear("served=")
    }
    try expect("the result of a nested event", player.hear("nested="), "1")
    try waiting(after: { try player.use(item: ScriptWaitTests.voucher) }) { try other.ask("zeny") }
    try expectEarnings(of: player, 1)
    try expect("the vouchers", player.ask("count \(ScriptWaitTests.voucher)"), "0")
  }

  /// One rival clicks during the wait, and one continues a dialogue.
  private func oneRunPerNPC(_ player: GameClient, _ other: GameClient) throws {
    let talker = try stage.newPlayer(.init(place: .geffen))
    let npc = try stage.number(player, "wait_stock")
    try talker.ask("wait_asks")
    talker.click(npc)
    try talker.receive(0x00b5)
    try waiting(after: { player.click(npc) }) {
      other.click(npc)
      talker.send(GamePacket(0x00b9, .u32(npc)))
      try game.loop.run(for: 0.5)
    }
    let lines = try [player, other, talker].map { try $0.receive(0x00b4) { $0.text(at: 8) != "ready" }.text(at: 8) }
    try expect("the answers", lines, ["stock=sold", "stock=out", "stock=out"])
  }

  /// One blow kills more monsters than rAthena's event queue holds.
  private func events(_ player: GameClient, _ other: GameClient) throws {
    try player.ask("wait_prey")
    try waiting(after: { player.use(skill: ScriptWaitTests.magnumBreak) }) { try other.ask("zeny") }
    let kinds = try ScriptWaitTests.prey.compactMap { _ in Int(try player.hear("killed=")) }
    try expect("the killed monsters", kinds.sorted(), Array(ScriptWaitTests.prey))
  }

  /// The loops spend most of their time waiting. Neither a move nor a crash loses or repeats a round.
  private func loops(_ player: GameClient, _ other: GameClient) throws {
    func rounds() throws -> [[Int]] {
      try ["timer", "sleep"].map { kind in
        let before = try notes(kind).count
        try game.loop.wait(for: "the \(kind) loop", every: 0.2) { try notes(kind).count > before + 2 }
        return try notes(kind)
      }
    }
    try player.ask("wait_loops 1")
    defer { _ = try? player.insist("wait_loops 0") }
    _ = try rounds()
    try mesh.pin("geffen", to: mesh.hosts[2])
    try mesh.settle()
    for list in try rounds() { try expect("the rounds after a move", list, Array(1...list.count)) }
    try waiting(for: "wait_notes", after: {}) { try mesh.killMapServer(of: "geffen") }
    for list in try rounds() { try expect("the rounds after a crash", list, Array(1...list.count)) }
    try mesh.pinTowns()
  }

  private func test(_ name: String, _ body: (GameClient, GameClient) throws -> Void) {
    game.test(name) {
      defer { stage.dismissAll() }
      let items = [ScriptWaitTests.apple: 1, ScriptWaitTests.voucher: 1]
      let character = Stage.Character(place: .geffen, skills: [ScriptWaitTests.magnumBreak], items: items)
      let players = try stage.newPlayers([character, character])
      for player in players { _ = try player.insist("zeny") }
      try body(players[0], players[1])
    }
  }

  private func waiting(for table: String = "wait_gate", after start: () throws -> Void, _ body: () throws -> Void)
    throws
  {
    try mesh.rathena.whileQueryWaits(for: table, after: start, body)
  }

  private func notes(_ kind: String) throws -> [Int] {
    try mesh.rathena.query("SELECT n FROM wait_notes WHERE kind = '\(kind)' ORDER BY n").compactMap { Int($0) }
  }

  private func expectEarnings(of player: GameClient, _ zeny: Int) throws {
    try expect("the zeny", player.insist("zeny"), "\(Stage.startingZeny + zeny)")
  }

  private func expect<Value: Equatable>(_ what: String, _ found: Value, _ wanted: Value) throws {
    guard found == wanted else { throw LabError("\(what): `\(found)` instead of `\(wanted)`") }
  }
}
