import MeshLab

/// A script is atomic between two waits, although several shards use its variables.
final class LockScene: ShardScene {
  private typealias Way = (name: String, script: String, page: Int, answer: (Int) -> GamePacket)

  private static let (apple, voucher, magnumBreak): (Int, Int, Int) = (512, 39_881, 7)
  private static let (counted, asking): (Int, Int) = (31_881, 31_883)
  /// The ways in which the booth's dialogue comes to its draw, each with the packet that ends the wait before it.
  private static var ways: [Way] {
    [
      ("next", "next;", 0x00b5, { GamePacket(0x00b9, .u32($0)) }),
      ("select", #"select("Draw");"#, 0x00b7, { GamePacket(0x00b8, .u32($0), .u8(1)) }),
      ("input", "input .@wish;", 0x0142, { GamePacket(0x0143, .u32($0), .u32(1)) }),
      ("close2", "close2;", 0x00b6, { GamePacket(0x0146, .u32($0)) }),
    ]
  }

  static let name: String = "locks"
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tLockPrize\t-1,{
        mes "A prize for the first ten";
        next;
        if ($lock_left > 0) { $lock_left--; getitem \(apple), 1; }
        dispbottom "ticket=0";
        close;
      }
      \(inTowns("LockPrize"))
      \(ways.map(booth).joined(separator: "\n"))
      -\tscript\tLockClick\t-1,{
        \(TicketRace.draw(".drawn"))
        end;
      }
      \(inTowns("LockClick"))
      -\tshop\tLockShop\t-1,\(apple):1
      -\tscript\tLockEvents\t-1,{
      OnNPCKillEvent:
        if (killedrid == \(counted)) { $lock_kills++; dispbottom "counted"; }
        if (killedrid == \(asking)) { .@far = mobcount("payon", "all"); dispbottom "asked=" + killedrid; }
        end;
      OnPCLogoutEvent:
        if (@lock_counts) $lock_logouts = 2 + $lock_logouts;
        end;
      OnShop:
        npcshopattach "LockShop";
        callshop "LockShop", 1;
        end;
      OnBuyItem:
        \(TicketRace.draw("$lock_sold"))
        end;
      OnOuter:
        donpcevent strnpcinfo(3) + "::OnInner";
        $@lock_seen = $@lock_nested;
        end;
      OnInner:
        $@lock_nested = 1 + $@lock_nested;
        end;
      }
      prontera,1,3,4\tscript\tLockOwner\t-1,{
        end;
      }
      function\tscript\tLockRaise\t{
        \(TicketRace.draw("getarg(0)"))
        return;
      }
      """,
    verbs: [
      "lock_npc": #"return getnpcid(0, getarg(0) + "-" + strcharinfo(3));"#,
      "lock_prizes": "$lock_left = 10;",
      "lock_lottery": """
      Zeny -= 100;
      $lock_entries$[getarraysize($lock_entries$)] = strcharinfo(0);
      dispbottom "ticket=0";
      """,
      "lock_entries": "return getarraysize($lock_entries$);",
      "lock_prey": """
      getmapxy .@map$, .@x, .@y;
      for (.@i = atoi(getarg(1)); .@i > 0; .@i--) {
        monster .@map$, .@x, .@y, "Prey", atoi(getarg(0)), 1;
        setunitdata $@mobid[0], UMOB_HP, 1;
      }
      """,
      "lock_kills": "return $lock_kills + 0;",
      "lock_count_logout": "@lock_counts = 1;",
      "lock_logouts": "return $lock_logouts + 0;",
      "lock_shop": #"doevent "LockEvents::OnShop";"#,
      "lock_temporary": TicketRace.draw("$@lock_temporary"),
      "lock_function": TicketRace.draw(".drawn"),
      "lock_sleep": "sleep2 20; " + TicketRace.draw("$lock_slept"),
      "lock_reference": #"callfunc "LockRaise", $lock_passed[2];"#,
      "lock_prefix": TicketRace.draw(#"getd("$lock_named" + 7)"#),
      "lock_computed": #".@name$ = getarg(0); .@n = getd(.@name$) + 1; setd .@name$, .@n; dispbottom "ticket=" + .@n;"#,
      "lock_nested": #"donpcevent "LockEvents::OnOuter"; dispbottom "ticket=" + $@lock_seen;"#,
      "lock_foreign": TicketRace.draw(#"getvariableofnpc(.drawn, "LockOwner")"#),
      "lock_asking": TicketRace.draw("$lock_asking", between: #".@far = mobcount("payon", "all");"#),
      "lock_item": TicketRace.draw("$lock_used"),
      "lock_frozen": TicketRace.draw("$lock_frozen"),
    ],
    items: [
      #"{Id: \#(voucher), AegisName: Lock_Voucher, Name: Voucher, Type: Usable, Script: 'callfunc "Parity_lock_item";'}"#
    ],
    monsters: [counted, asking].map { SceneContent.monster($0) })

  private static func inTowns(_ npc: String) -> String {
    [Stage.Place.prontera, .geffen, .payon].map {
      "\($0.map),\($0.x + 1),\($0.y + 2),4\tduplicate(\(npc))\t\(npc)-\($0.map)\t4_F_KAFRA1"
    }.joined(separator: "\n")
  }

  private static func booth(_ way: Way) -> String {
    """
    -\tscript\tLock\(way.name)\t-1,{
      mes "Draw a number";
      \(way.script)
      \(TicketRace.draw("$lock_\(way.name)"))
      \(way.name == "close2" ? "end;" : "close;")
    }
    \(inTowns("Lock\(way.name)"))
    """
  }

  var rows: [ShardRow] {
    [
      ShardRow("prizes", "a prize for the first ten, in three towns at the same moment") { cast in
        let race = try TicketRace(cast)
        try cast.ask(race.players[0], "lock_prizes")
        _ = try LockScene.talk(race, to: "LockPrize", LockScene.ways[0].page, LockScene.ways[0].answer)
        return "\(try race.players.reduce(0) { $0 + (try cast.stage.number($1, "count \(LockScene.apple)")) }) prizes"
      },
      ShardRow("lottery", "lottery tickets in three towns at once") { cast in
        let race = try TicketRace(cast)
        _ = try race.play(verb: "lock_lottery")
        let paid = try race.players.reduce(0) { $0 + Stage.startingZeny - (try cast.stage.number($1, "zeny")) }
        try cast.pause()
        return "\(paid / 100) paid, \(try cast.ask(race.players[0], "lock_entries")) entered"
      },
      ShardRow("kills", "`$kills++` in `OnNPCKillEvent`, with two hunters", play: LockScene.kills),
      ShardRow("events", "twelve kill events that each ask another shard") { cast in
        let ann = try cast.player("Ann", at: .geffen, skills: [LockScene.magnumBreak])
        try cast.ask(ann, "lock_prey \(LockScene.asking) 12")
        ann.use(skill: LockScene.magnumBreak)
        return try (0..<12).map { _ in try ann.hear("asked=") }.joined(separator: " ")
      },
      ShardRow("click", "the `.` variable of an NPC with duplicates in three towns") { cast in
        let race = try TicketRace(cast)
        let npcs = try LockScene.npcs(named: "LockClick", race)
        return try race.play { $0.click(npcs[$0.name] ?? 0) }
      },
      ShardRow("item", "a counter in an item's script") { cast in
        try TicketRace(cast, items: [LockScene.voucher: TicketRace.rounds]).play(
          finish: { _ in try cast.pause(0.1) }, start: { try $0.use(item: LockScene.voucher) })
      },
      ShardRow("shop", "a counter in `OnBuyItem`") { cast in
        try TicketRace(cast).play(
          prepare: { player in
            try cast.ask(player, "lock_shop")
            _ = try player.receive(anyOf: [0x00c6, 0x0b77])
          }, start: { $0.send(GamePacket(variable: 0x00c8, .u16(1), .u32(LockScene.apple))) })
      },
      ShardRow("logout", "a counter in `OnPCLogoutEvent`", play: LockScene.logouts),
      ShardRow("asking", "a script asks another shard between its read and its write") { cast in
        try TicketRace(cast, towns: [.geffen, .geffen, .prontera]).play(verb: "lock_asking")
      },
      ShardRow("frozen", "a volunteer's shard stands still while it has the lock", play: LockScene.frozen),
      race("temporary", "a `$@` variable"),
      race("function", "the `.` variable of a function"),
      race("sleep", "a draw after `sleep2`"),
      race("reference", "an array element that a function gets by reference"),
      race("prefix", "`getd` with a name that has a computed end"),
      race("computed", "`getd` and `setd` with a computed name", argument: " $lock_computed"),
      race("nested", "a draw in an event of an event"),
      race("foreign", "`getvariableofnpc`"),
    ]
      + LockScene.ways.map { way in
        ShardRow(way.name, "a draw after `\(way.name)`") { cast in
          try LockScene.talk(TicketRace(cast), to: "Lock\(way.name)", way.page, way.answer)
        }
      }
  }

  private func race(_ name: String, _ title: String, argument: String = "") -> ShardRow {
    ShardRow(name, title) { try TicketRace($0).play(verb: "lock_\(name)\(argument)") }
  }

  /// By the name of the player who stands beside it.
  private static func npcs(named name: String, _ race: TicketRace) throws -> [String: Int] {
    Dictionary(uniqueKeysWithValues: try race.players.map { ($0.name, Int(try $0.ask("lock_npc \(name)")) ?? 0) })
  }

  private static func talk(_ race: TicketRace, to name: String, _ page: Int, _ answer: (Int) -> GamePacket) throws
    -> String
  {
    let npcs = try npcs(named: name, race)
    return try race.play(
      prepare: { player in
        player.discardInbox()
        player.click(npcs[player.name] ?? 0)
        try player.receive(page)
      },
      finish: { player in
        guard page != 0x00b6 else { return }
        try player.receive(0x00b6)
        player.send(GamePacket(0x0146, .u32(npcs[player.name] ?? 0)))
      }, start: { $0.send(answer(npcs[$0.name] ?? 0)) })
  }

  private static func kills(_ cast: ShardCast) throws -> String {
    let hunters = try [("Ann", Stage.Place.geffen), ("Bob", .payon)].map {
      try cast.player($0, at: $1, skills: [magnumBreak])
    }
    for hunter in hunters { try cast.ask(hunter, "lock_prey \(counted) 6") }
    for hunter in hunters { hunter.use(skill: magnumBreak) }
    for hunter in hunters { for _ in 0..<6 { _ = try hunter.hear("counted") } }
    try cast.pause()
    return "\(try cast.ask(hunters[0], "lock_kills")) kills"
  }

  private static func logouts(_ cast: ShardCast) throws -> String {
    let (race, witness) = (try TicketRace(cast), try cast.player("Eve", at: .prontera))
    for player in race.players { try cast.ask(player, "lock_count_logout") }
    for player in race.players { cast.stage.dismiss(player) }
    try? cast.stage.loop.wait(for: "three logouts", upTo: 10, every: 0.1) {
      try cast.ask(witness, "lock_logouts") == "6"
    }
    try cast.pause()
    return try cast.ask(witness, "lock_logouts")
  }

  private static func frozen(_ cast: ShardCast) throws -> String {
    let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen))
    func draw(_ player: GameClient) throws -> String {
      player.say("@parity drawn lock_frozen")
      return try player.hear("ticket=")
    }
    let first = try draw(bob)
    try cast.pause()
    let second = try cast.mesh?.whileFrozen("geffen") { try draw(ann) } ?? draw(ann)
    _ = try bob.insist("zeny")
    return "\(first) \(second) \(try draw(bob)) \(try draw(ann))"
  }
}
