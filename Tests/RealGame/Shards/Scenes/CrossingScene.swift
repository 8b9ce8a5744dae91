import MeshLab

/// A warp to another shard is not a login.
final class CrossingScene: ShardScene {
  static let name: String = "crossing"
  static let content: SceneContent = SceneContent(
    maps: ["pvp_y_room"],
    script: """
      -\tscript\tParitySession\t-1,{
      OnPCLoginEvent:
        parity_logins++;
        end;
      OnPCLogoutEvent:
        parity_logouts++;
        end;
      OnRing:
        dispbottom "timer rang on " + strcharinfo(3);
        end;
      }
      prontera,150,170,0\twarp\tParityPortal\t1,1,geffen,119,59
      prontera,158,182,4\tscript\tParity Guide\t4_F_KAFRA1,{
        .@amount = 3;
        mes "Ready?";
        next;
        warp "geffen", 119, 59;
        getitem 909, .@amount;
        Zeny += 50;
        end;
      OnInit:
        questinfo QTYPE_QUEST, QMARK_YELLOW, "@number == 41 && BaseLevel > 1";
        end;
      }
      prontera,160,182,4\tscript\tParity Signpost\t4_F_KAFRA1,{
        mes "before";
        warp "geffen", 119, 59;
        if (@number) warp "prontera", 156, 185;
        getitem 909, 3;
        cutin "kafra_01", 2;
        viewpoint 1, 120, 100, 1, 0xFF0000;
        navigateto "geffen", 120, 100;
        dispbottom "after";
        specialeffect2 EF_HEAL2;
        mes "after";
        select "Stay", "Go";
        close;
      }
      """,
    verbs: [
      "remember": #"@number = 41; @text$ = "it's kept"; setarray @list[2], 5, 6;"#,
      "recall": #"return @number + ", " + @text$ + ", " + getarraysize(@list) + " up to " + @list[3];"#,
      "timer": #"addtimer atoi(getarg(0)), "ParitySession::OnRing";"#,
      "events": #"return parity_logins + " logins, " + parity_logouts + " logouts";"#,
      "savepoint": #"return getsavepoint(0) + " " + getsavepoint(1) + "," + getsavepoint(2);"#,
      "bless": "sc_start SC_BLESSING, 600000, 10; sc_start SC_INCREASEAGI, 600000, 10; setquest 1000;",
      "patience": "ignoretimeout 1;",
      "wealth": #"return countitem(909) + " items, " + Zeny + " zeny";"#,
      "journey": """
      .@fare = 7;
      warp "geffen", 119, 59;
      sleep2 700;
      dispbottom "first stop " + strcharinfo(3) + " " + .@fare;
      warp "payon", 179, 100;
      sleep2 6000;
      dispbottom "last stop " + strcharinfo(3) + " " + .@fare;
      end;
      """,
    ], files: ["conf/motd.txt": "\n\(welcome)\n"])
  static let welcome: String = "Parity welcomes you"
  /// Packets that a crossing may add, because clients do not announce them: the time, attributes, skills and their
  /// cooldowns, shortcuts, the weight limit, names, and the values of party and guild windows.
  private static let silent: Set<Int> = [
    0x007f, 0x00b1, 0x00bd, 0x00be, 0x013a, 0x0b32, 0x043d, 0x0b20, 0x0ade, 0x0a30, 0x0adf, 0x0abd, 0x0b7b,
  ]
  /// A client ignores the status change of a unit that it does not see yet.
  private static let statusChange: Int = 0x0983

  var rows: [ShardRow] {
    [
      across("variables", "`@` variables and arrays", before: { try $0.ask($1, "remember") }) {
        try $0.ask($1, "recall")
      },
      across("timer", "an `addtimer` timer", before: { try $0.ask($1, "timer 1500") }) {
        try $0.hearing("timer rang", by: $1)
      },
      across("savepoint", "the save point") { try $0.ask($1, "savepoint") },
      toggle("autoloot", "@autoloot 25", then: "@autoloot", marker: "Autoloot"),
      toggle("alootid", "@alootid +909", then: "@alootid", marker: "909"),
      toggle("autoloottype", "@autoloottype +healing", then: "@autoloottype", marker: "autoloottype list"),
      toggle("noask", "@noask", then: "@noask", marker: "Autorejecting"),
      toggle("showexp", "@showexp", then: "@showexp", marker: " exp "),
      across("events", "`OnPCLoginEvent` and `OnPCLogoutEvent` after a crossing") { try $0.ask($1, "events") },
      across("relogin", "the same events after a real logout and login") { cast, ann in
        try ann.reselectCharacter()
        return try cast.ask(ann, "events")
      },
      across("forgotten", "a real login clears `@` variables", before: { try $0.ask($1, "remember") }) { cast, ann in
        try ann.reselectCharacter()
        return try cast.ask(ann, "recall")
      },
      across("welcome", "the welcome message") { try $0.hearing(CrossingScene.welcome, by: $1) },
      across("channel", "membership of a channel", before: { try $1.joinChannel("#trade") }) { cast, ann in
        let bob = try cast.player("Bob", at: .geffen, group: ShardCast.superPlayer)
        try bob.joinChannel("#trade")
        try cast.pause(GameClient.channelDelay)
        bob.whisper("selling apples", to: "#trade")
        return try cast.hearing("[Trade] ", by: ann)
      },
      ShardRow("bystander", "a player on the map sees another arrive, and plays on") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen))
        try cast.stage.warp(ann, to: .geffen)
        return try bob.see("Ann") { $0.unit(named: ann.name) }.name + ", " + cast.ask(bob, "wealth")
      },
      ShardRow("packets", "the packets of a warp, for the player and for a party member at the destination") { cast in
        let (ann, bob) = (try cast.guildMaster("Ann", at: .prontera), try cast.player("Bob", at: .prontera))
        try ann.createParty("Party\(cast.number)")
        try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToParty)
        try cast.ask(ann, "bless")
        try cast.pause(1)
        for player in [ann, bob] { player.discardInbox() }
        // In pre-renewal, the login has blocked the guild's skills.
        let cooldowns: [Int: Double] = ann.view.cooldowns
        try cast.stage.warp(ann, to: .geffen)
        try cast.pause(1)
        for (skill, end) in ann.view.cooldowns where abs(end - (cooldowns[skill] ?? 0)) > 2 {
          throw LabError("the warp has changed the cooldown of the skill \(skill)")
        }
        return [(ann, CrossingScene.silent), (bob, CrossingScene.silent.union([CrossingScene.statusChange]))].map {
          player, silent in
          Set(player.takeAll(\.id)).subtracting(silent).sorted().map { String($0, radix: 16) }.joined(separator: " ")
        }.joined(separator: "; ")
      },
      ShardRow("portal", "`@` variables after walking through a portal") { cast in
        let ann = try cast.player("Ann", at: .init("prontera", 150, 174))
        try cast.ask(ann, "remember")
        return try cast.arrival(of: ann, on: "geffen") { ann.walk(x: 150, y: 170) } + ": " + cast.ask(ann, "recall")
      },
      ShardRow("onto-portal", "a warp onto a portal, on a map with a quest marker") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        let loads = ann.loads
        return try cast.arrival(of: ann, on: "geffen") {
          ann.say("@parity warp warp prontera 150 170")
          try ann.wait(for: "both maps") { ann.loads >= loads + 2 }
        }
      },
      ShardRow("marker", "a quest marker without and with its condition") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        let guide = try ann.see("the guide") { $0.unit(named: "Parity Guide") }
        return try ["recall", "remember"].map { (verb: String) -> String in
          try cast.ask(ann, verb)
          try cast.stage.warp(ann, to: .geffen)
          ann.discardInbox()
          try cast.stage.warp(ann, to: .prontera)
          try cast.pause()
          return ann.takeAll { $0.id == 0x0446 && $0.u32(at: 2) == guide.id ? $0 : nil }.isEmpty ? "hidden" : "shown"
        }.joined(separator: ", then ")
      },
      ShardRow("reward", "an NPC gives a reward after `warp`") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        let guide = try ann.see("the guide") { $0.unit(named: "Parity Guide") }
        try cast.arrive(ann, on: "geffen") { try ann.converse(with: guide.id) }
        return try cast.ask(ann, "wealth")
      },
      ShardRow("output", "the order of the map change and what an NPC shows after `warp`") { cast in
        try CrossingScene.readSignpost(cast, as: cast.player("Ann", at: .prontera), endingOn: "geffen")
      },
      ShardRow("output-back", "the same if a second `warp` leads back") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.ask(ann, "remember")
        return try CrossingScene.readSignpost(cast, as: ann, endingOn: "prontera")
      },
      ShardRow("patience", "`ignoretimeout` after a crossing") { cast in
        let ann = try cast.player("Ann", at: .geffen)
        try cast.ask(ann, "patience")
        try cast.stage.warp(ann, to: .prontera)
        let guide = try ann.see("the guide") { $0.unit(named: "Parity Guide") }
        ann.click(guide.id)
        try ann.receive(0x00b5)
        // rAthena ends an unanswered dialogue after 60 s.
        for _ in 0..<7 {
          try cast.stage.loop.run(for: 9)
          try ann.catchUp()
        }
        try cast.arrive(ann, on: "geffen") { ann.send(GamePacket(0x00b9, .u32(guide.id))) }
        return try cast.ask(ann, "wealth")
      },
      ShardRow("nosave", "the saved place of a player who leaves at once after a warp from a `nosave` map") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        for place in [Stage.Place("pvp_y_room", 51, 23), .geffen] { try cast.stage.warp(ann, to: place) }
        cast.dismiss()
        var rows: [Substring] = []
        try cast.stage.loop.wait(for: "the logout", every: 0.2) {
          rows = try cast.stage.rathena.query(
            "SELECT last_map, last_x, last_y FROM `char` WHERE char_id = \(ann.character) AND NOT online")
          return !rows.isEmpty
        }
        return rows.joined()
      },
      ShardRow("journey", "a script sleeps after each of two warps") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        ann.say("@parity none journey")
        return try "\(ann.hear("first stop ")), then \(ann.hear("last stop "))"
      },
    ]
  }

  /// The packets up to the menu, in their order, and how often the item was announced.
  private static func readSignpost(_ cast: ShardCast, as ann: GameClient, endingOn map: String) throws -> String {
    let signpost = try ann.see("the signpost") { $0.unit(named: "Parity Signpost") }
    try cast.pause()
    ann.discardInbox()
    try cast.arrive(ann, on: map) { ann.click(signpost.id) }
    let names: [Int: String] = [
      0x0091: "map", 0x00b4: "line", 0x00b7: "menu", 0x0144: "mark", 0x01b3: "picture", 0x01f3: "effect",
      0x08e2: "route",
    ]
    try ann.wait(for: "the menu") { ann.hasReceived(0x00b7) }
    let shown: [String] = ann.takeAll { names[$0.id] ?? ($0.text(after: "after") == "" ? "message" : nil) }
    let items: [GamePacket] = ann.takeAll { $0.id == 0x0b41 ? $0 : nil }
    let order: String = shown.prefix { $0 != "menu" }.joined(separator: ", ")
    return "\(order), menu; \(items.count) item notices; \(try cast.ask(ann, "wealth"))"
  }

  /// Ann warps from Prontera over Payon to Geffen between the two steps.
  private func across(
    _ name: String, _ title: String, before: @escaping (ShardCast, GameClient) throws -> Void = { _, _ in },
    after: @escaping (ShardCast, GameClient) throws -> String
  ) -> ShardRow {
    ShardRow(name, title) { cast in
      let ann = try cast.player("Ann", at: .prontera, group: ShardCast.superPlayer)
      try before(cast, ann)
      for place in [.payon, Stage.Place.geffen] { try cast.stage.warp(ann, to: place) }
      return try after(cast, ann)
    }
  }

  /// The reply to the second command shows whether the first still has effect.
  private func toggle(_ name: String, _ first: String, then second: String, marker: String) -> ShardRow {
    across(name, "`\(first)`", before: { $1.say(first) }) { try $0.output(of: second, typedBy: $1, containing: marker) }
  }
}
