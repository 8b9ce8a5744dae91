import MeshLab

/// A GM's commands reach players, maps and NPCs on other shards.
final class CommandScene: ShardScene {
  private typealias Play = (ShardCast, _ gm: GameClient, _ bob: GameClient) throws -> String

  /// Seconds for map-servers to reload a database or all scripts.
  private static let reloadLimit: Double = 120

  static let name: String = "commands"
  static let content: SceneContent = SceneContent(
    script: """
      geffen,125,55,4\tscript\tParityClerk\t4_F_KAFRA1,{
        end;
      OnInit:
        .stamp = 1;
        end;
      }
      """,
    verbs: [
      "jailed": "return getstatus(SC_JAILED);",
      "muted": "return getstatus(SC_NOCHAT);",
      "level": "return BaseLevel;",
      "atwar": "return agitcheck();",
      "stamp": #"return getvariableofnpc(.stamp, "ParityClerk");"#,
      "restamp": #"set getvariableofnpc(.stamp, "ParityClerk"), 2;"#,
      "rate": #"return getbattleflag("base_exp_rate");"#,
      "rerate": #"setbattleflag "base_exp_rate", 321;"#,
      "price": "return getiteminfo(909, ITEMINFO_BUY);",
      "reprice": "setiteminfo 909, ITEMINFO_BUY, 321;",
    ],
    // `@reloadscript` reads only the scripts that these files list.
    files: [
      "npc/re/scripts_main.conf": "\nnpc: npc/added.txt\n", "npc/pre-re/scripts_main.conf": "\nnpc: npc/added.txt\n",
    ])

  var rows: [ShardRow] { travelRows + listRows + disciplineRows + serverRows }

  private var travelRows: [ShardRow] {
    [
      row("warp", "`@warp`") { cast, gm, _ in try cast.arrival(of: gm, on: "payon") { gm.say("@warp payon 179 100") } },
      row("go", "`@go`") { cast, gm, _ in try cast.arrival(of: gm, on: "geffen") { gm.say("@go 2") } },
      row("jumpto", "`@jumpto`") { cast, gm, bob in
        try cast.arrival(of: gm, on: "geffen") { gm.say("@jumpto \(bob.name)") }
      },
      row("recall", "`@recall`") { cast, gm, bob in
        try cast.arrival(of: bob, on: "prontera") { gm.say("@recall \(bob.name)") }
      },
      row("recall-volunteer", "`@recall` by a GM on a class 1 host", at: .payon) { cast, gm, bob in
        try cast.arrival(of: bob, on: "payon") { gm.say("@recall \(bob.name)") }
      },
      row("recallall", "`@recallall`") { cast, gm, bob in
        try cast.arrival(of: bob, on: "prontera") { gm.say("@recallall") }
      },
      row("tonpc", "`@tonpc`") { cast, gm, _ in try cast.arrival(of: gm, on: "geffen") { gm.say("@tonpc ParityClerk") }
      },
      row("char-warp", "`#warp NAME` to a third shard") { cast, gm, bob in
        try cast.arrival(of: bob, on: "payon") { gm.say("#warp \(bob.name) payon 179 100") }
      },
    ]
  }

  private var listRows: [ShardRow] {
    [
      row("who", "`@who`") { cast, gm, bob in try cast.output(of: "@who", typedBy: gm, containing: bob.name) },
      row("who2", "`@who2`") { cast, gm, bob in try cast.output(of: "@who2", typedBy: gm, containing: bob.name) },
      row("whomap", "`@whomap`") { cast, gm, bob in
        try cast.output(of: "@whomap geffen", typedBy: gm, containing: bob.name)
      },
      row("users", "`@users`") { cast, gm, _ in try cast.output(of: "@users", typedBy: gm, containing: "geffen") },
      row("where", "`@where`") { cast, gm, bob in
        try cast.output(of: "@where \(bob.name)", typedBy: gm, containing: "geffen")
      },
      row("nobody", "`@where` with an unknown name") { cast, gm, _ in
        try cast.output(of: "@where Nobody", typedBy: gm, containing: "not found")
      },
    ]
  }

  private var disciplineRows: [ShardRow] {
    [
      row("kick", "`@kick`") { _, gm, bob in
        gm.say("@kick \(bob.name)")
        return "the player is told \(String(try bob.receive(anyOf: [0x0081, 0x018b]).id, radix: 16))"
      },
      row("jail", "`@jail` and `@unjail`") { cast, gm, bob in
        try cast.arrive(bob, on: "sec_pri") { gm.say("@jail \(bob.name)") }
        let status = try cast.ask(bob, "jailed")
        try cast.pause()
        try bob.awaitMap { gm.say("@unjail \(bob.name)") }
        return "jailed \(status); then \(try cast.ask(bob, "place")), jailed \(try cast.ask(bob, "jailed"))"
      },
      row("mute", "`@mute` and `@unmute`") { cast, gm, bob in
        // A muted player cannot type a command, so the rest is read from packets.
        bob.discardInbox()
        gm.say("@mute 5 \(bob.name)")
        let manner = try bob.receive(0x00b0) { $0.u16(at: 2) == 4 }.u32(at: 4)
        let reply = try cast.output(of: "@unmute \(bob.name)", typedBy: gm, containing: "unmuted")
        return "manner \(Int32(truncatingIfNeeded: manner)); \(reply); muted \(try cast.ask(bob, "muted"))"
      },
      row("char-item", "`#item NAME`") { cast, gm, bob in
        try cast.change(of: "count 909", askedBy: bob) { gm.say("#item \(bob.name) 909 4") }
      },
      row("char-zeny", "`#zeny NAME` by a GM on a class 1 host", at: .payon) { cast, gm, bob in
        try cast.change(of: "zeny", askedBy: bob) { gm.say("#zeny \(bob.name) 500") }
      },
      row("char-level", "`#baselvl NAME`") { cast, gm, bob in
        try cast.change(of: "level", askedBy: bob) { gm.say("#baselvl \(bob.name) -9") }
      },
      row("forbidden", "`#zeny NAME` by an ordinary player has no effect") { cast, gm, bob in
        let eve = try cast.player("Eve", at: .payon)
        eve.say("#zeny \(bob.name) 500")
        try cast.pause()
        return try cast.change(of: "zeny", askedBy: bob) { gm.say("#zeny \(bob.name) 1") }
      },
    ]
  }

  private var serverRows: [ShardRow] {
    [
      row("broadcast", "`@broadcast`") { cast, gm, bob in
        gm.say("@broadcast attention")
        return try cast.hearing("attention", by: bob)
      },
      row("agit", "`@agitstart` and `@agitend`") { cast, gm, bob in
        try ["@agitstart", "@agitend"].map { command in try cast.change(of: "atwar", askedBy: bob) { gm.say(command) } }
          .joined(separator: ", ")
      },
      reload("battleconf", undoes: "rerate", seenIn: "rate"),
      reload("itemdb", undoes: "reprice", seenIn: "price"),
      reload("script", undoes: "restamp", seenIn: "stamp"),
      ShardRow("reloaded-duplicates", "duplicates of another shard's NPC after that", play: DuplicateScene.visit),
    ]
  }

  /// Bob changes a value on his shard, and the reload restores it.
  private func reload(_ part: String, undoes change: String, seenIn verb: String) -> ShardRow {
    row("reload\(part)", "`@reload\(part)`") { cast, gm, bob in
      try cast.ask(bob, change)
      let (loop, patience) = (cast.stage.loop, cast.stage.loop.patience)
      let before = try cast.ask(bob, verb)
      loop.patience = CommandScene.reloadLimit
      defer { loop.patience = patience }
      // The GM's shard does not know what a volunteer's script has changed.
      try gm.forceReload(part)
      try cast.pause(2)
      // A map-server that is still reloading answers afterwards.
      return "from \(before) to \(try cast.ask(bob, verb))"
    }
  }

  /// Bob is in Geffen.
  private func row(_ name: String, _ title: String, at place: Stage.Place = .prontera, play: @escaping Play)
    -> ShardRow
  {
    ShardRow(name, title) { cast in
      let gm = try cast.player("Master", at: place, group: ShardCast.administrator)
      let bob = try cast.player("Bob", at: .geffen)
      try cast.pause()
      return try play(cast, gm, bob)
    }
  }
}
