import MeshLab

/// `@` commands find the spawn lines, maps, NPCs, groups, duels and players of other shards.
final class LookUpScene: ShardScene {
  private typealias Play = (ShardCast, _ gm: GameClient, _ bob: GameClient) throws -> String

  private static let (common, rare): (Int, Int) = (31_771, 31_772)
  private static let (knife, ring): (Int, Int) = (1_201, 2_634)
  /// It may use duels and recalls, but map flags bind it.
  private static let usher: Int = 71

  static let name: String = "look-ups"
  static let content: SceneContent = SceneContent(
    maps: ["new_1-1"],
    script: """
      new_1-1\tmapflag\tnowarpto
      new_1-1\tmapflag\tnowarp
      new_1-1,0,0\tmonster\tCommon\t\(common),2
      prt_fild08,0,0\tmonster\tCommon\t\(common),2
      sec_pri,0,0\tmonster\tCommon\t\(common),1
      sec_pri,0,0\tmonster\tCommon\tPARITY_\(common),2
      alb_ship,0,0\tmonster\tOn no map of the world\t\(common),9
      sec_pri,0,0\tmonster\tRare\t\(rare),1
      geffen,121,63,4\tscript\tLookUpCrier\t4_F_KAFRA2,{
        end;
      }
      prontera,140,200,4\tduplicate(LookUpCrier)\tLookUpEcho\t4_F_KAFRA1
      geffen,117,63,4\tscript\tLookUpWalker\t4_F_KAFRA3,{
        end;
      }
      """,
    verbs: [
      "lookup_online": "return isloggedin(atoi(getarg(0)));",
      "lookup_walker": #"getmapxy .@map$, .@x, .@y, BL_NPC, "LookUpWalker"; return .@x + "," + .@y;"#,
      "lookup_arm": "getitem2 \(knife), 1, 1, 7, 0, 4001, 0, 0, 0; equip \(knife); statusup2 bLuk, -62;",
      "lookup_likeness":
        #"return getequipid(EQI_HAND_R) + " +" + getequiprefinerycnt(EQI_HAND_R) + " " + getequipcardid(EQI_HAND_R, 0) + ", luck " + readparam(bLuk);"#,
      "lookup_clone": """
      getunitdata atoi(getarg(0)), .@unit;
      unitkill atoi(getarg(0));
      return "level " + .@unit[UMOB_LEVEL] + ", " + .@unit[UMOB_MAXHP] + " HP, luck " + .@unit[UMOB_LUK]
        + ", weapon " + .@unit[UMOB_WEAPON];
      """,
      "lookup_partner": "return getpartnerid() == atoi(getarg(0));",
    ],
    monsters: [SceneContent.monster(common), SceneContent.monster(rare)],
    entries: [
      "conf/import/groups.yml": [
        "{Id: \(usher), Name: Usher, Level: 1, Inherit: {Player: true}, Commands: {duel: true, invite: true, accept: true, "
          + "reject: true, leave: true, recallall: true, go: true, load: true}}"
      ]
    ],
    files: [
      "conf/import/map_conf.txt": "\nenable_spy: yes\n",
      "conf/import/battle_conf.txt": "\nfeature.warp_suggestions: on\n",
    ])

  var rows: [ShardRow] { worldRows + playerRows + groupRows }

  private var worldRows: [ShardRow] {
    [
      ShardRow("spawns", "`@whereis`, a monster's name, and the maps that `@warp` suggests") { cast in
        try cast.player("Master", at: .prontera, group: ShardCast.administrator).answers([
          "@whereis \(Self.common)": "spawns in", "@whereis Parity \(Self.rare)": "sec_pri",
          "@mobinfo Parity \(Self.rare)": "Monster:", "@warp gef_fild07x": "failed",
        ])
      },
      ShardRow("barred", "`@load` to a `nowarpto` map, and players whom `@recallall` may not move") { cast in
        let usher = try cast.player("Usher", at: .prontera, group: Self.usher, columns: ", save_map = 'new_1-1'")
        for (name, place) in [("Ann", Stage.Place("new_1-1", 53, 111)), ("Bob", Stage.Place("sec_pri", 24, 75))] {
          try cast.stage.warp(cast.player(name, at: .prontera), to: place)
        }
        return try usher.answers(["@load": "failed", "@recallall": "not been recalled"])
          + cast.arrival(of: usher, on: "geffen") { usher.say("@go 2") }
      },
      row("npcs", "`@npcmove`, `@npctalkc`, `@disguise`, and `@tonpc` to the source of a duplicate") { cast, gm, bob in
        let answers = try gm.answers([
          "@npcmove 116 62 LookUpWalker": "NPC", "@disguise LookUpWalker": "Disguise applied",
          "@tonpc Nobody": "failed",
        ])
        gm.say("@npctalkc ff0000 LookUpCrier, hear ye")
        return try [
          answers, bob.ask("lookup_walker"), bob.hear("LookUpCrier : "),
          cast.arrival(of: gm, on: "geffen") { gm.say("@tonpc LookUpCrier") },
        ].joined(separator: "; ")
      },
    ]
  }

  private var playerRows: [ShardRow] {
    [
      row("prefixes", "the start of a name must be unique in the world") { cast, gm, bob in
        _ = try cast.player("Bonnie", at: .prontera)
        let beside = try gm.answers([
          "#zeny Bo 1": "failed", "@jumpto Bo": "failed", "@recall Bo": "failed", "@skilltree 5 bob": "Player is using",
        ])
        _ = try cast.player("Boris", at: .prontera)
        gm.discardInbox()
        gm.say("@useskill 28 1 Bob")
        try gm.catchUp()
        return try beside + "\(gm.takeAll { $0.text(after: "failed") }.count) failures"
          + gm.answers(["@jumpto Bo": "failed"])
      },
      row("indirect", "`#recall` with its two players on two other shards", at: .payon) { cast, gm, bob in
        let ann = try cast.player("Ann", at: .prontera)
        try Self.introduce([gm, ann, bob], in: cast)
        var answer = ""
        let place = try cast.arrival(of: bob, on: "prontera") {
          answer = try gm.answers(["#recall \(ann.name) \(bob.name)": "recalled"])
        }
        return answer + place
      },
      row("follow", "`@follow` through two crossings") { cast, gm, bob in
        try cast.arrival(of: gm, on: "geffen") { gm.say("@follow \(bob.name)") }
          + cast.arrival(of: gm, on: "payon") { try cast.stage.warp(bob, to: .payon) } + gm.answers(["@follow": "OFF"])
      },
      row("clones", "`@clonestat`, `@cloneequip` and `@clone` by a GM on a class 1 host", at: .payon) { cast, gm, bob in
        try cast.ask(bob, "lookup_arm")
        let answers = try gm.answers([
          "@clonestat \(bob.character)": "is done", "@cloneequip bob": "is done", "@clone \(bob.name)": "spawned",
        ])
        let clone = try gm.see("the clone") { $0.units.first { $0.value.name == bob.name }?.key }
        return try [answers, gm.ask("lookup_likeness"), gm.ask("lookup_clone \(clone)")].joined(separator: "; ")
      },
      row("marry", "`@marry`") { cast, gm, bob in
        let rival = try cast.player("Rival", at: .prontera, group: ShardCast.administrator)
        let answers =
          try gm.answers(["@marry \(bob.name)": "wish them"]) + rival.answers(["@marry \(bob.name)": "failed"])
        return try answers
          + [(gm, bob), (bob, gm), (rival, bob)].map {
            "wed \(try $0.ask("lookup_partner \($1.character)")), rings \(try $0.ask("count \(Self.ring)"))"
          }.joined(separator: "; ")
      },
    ]
  }

  private var groupRows: [ShardRow] {
    [
      ShardRow("spies", "`@partyspy`, `@guildspy` and `@clanspy`") { cast in
        let gm = try cast.player("Master", at: .prontera, group: ShardCast.administrator)
        let bob = try cast.guildMaster("Bob", at: .geffen)
        let ann = try cast.player("Ann", at: .geffen, columns: ", clan_id = 3")
        try bob.createParty("Spied\(cast.number)")
        try cast.stage.loop.wait(for: "the groups to be listed", every: 0.05) {
          try ["Spied", "Guild"].allSatisfy(gm.answers(["@who \(bob.name)": "found"]).contains)
        }
        let answers = try gm.answers([
          "@partyspy spied\(cast.number)": "Spying", "@guildspy \(cast.number)": "Spying", "@clanspy 3": "Spying",
        ])
        bob.tellParty("plan A")
        bob.tellGuild("plan B")
        ann.tellClan("plan C")
        let heard = try [0x0109, 0x017f, 0x098e].compactMap { try gm.receive($0).text(after: "plan") }
        return try answers + heard.joined() + gm.answers(["@guildspy Guild\(cast.number)": "No longer"])
      },
      row("channels", "`@channel list`") { cast, gm, _ in
        for player in [gm, try cast.player("Ann", at: .payon, group: ShardCast.administrator)] {
          try player.joinChannel("#trade")
        }
        return try gm.answers(["@channel list mine": "#trade"])
      },
      ShardRow("duel", "a duel of three shards, and an invitation that crosses", play: Self.duel),
    ]
  }

  private static func duel(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: .prontera, group: usher)
    let bob = try cast.player("Bob", at: .geffen, group: usher)
    let eve = try cast.player("Eve", at: .payon, group: usher)
    try introduce([ann, bob, eve], in: cast)
    var story = [try ann.answers(["@duel 3": "created", "@invite bob": "sent", "@invite \(bob.name)": "already"])]
    story += try [bob.hear("Player \(ann.name)"), bob.answers(["@accept": "accepted"]), ann.hear("-> Player ")]
    story += try [
      bob.answers(["@invite \(eve.name)": "sent"]), ann.hear("-- Player \(bob.name)"), eve.hear("invites you"),
    ]
    try cast.stage.warp(eve, to: .prontera)
    story += try [eve.answers(["@accept": "accepted"]), bob.hear("-> Player ")]
    story += try bob.answers(["@duel": "Members: 3/3"]).matches(of: /\d\. (\w+)/).map { String($0.1) }.sorted()
    story += try [ann, bob, eve].map { try $0.answers(["@leave": "left"]) }
    let last = try cast.player("Last", at: .payon, group: usher)
    try cast.stage.loop.wait(for: "only a new duel to exist", every: 0.05) {
      try last.answers(["@duel": "Duel"]).contains("/1, Members: 1/1")
    }
    return story.joined(separator: "; ")
  }

  /// Waits until each player's shard knows of the others.
  private static func introduce(_ players: [GameClient], in cast: ShardCast) throws {
    try cast.stage.loop.wait(for: "the players to be known", every: 0.05) {
      try players.allSatisfy { asker in
        try players.allSatisfy { try $0 === asker || asker.ask("lookup_online \($0.account)") == "1" }
      }
    }
  }

  /// Bob is in Geffen.
  private func row(_ name: String, _ title: String, at place: Stage.Place = .prontera, play: @escaping Play) -> ShardRow
  {
    ShardRow(name, title) { cast in
      let bob = try cast.player("Bob", at: .geffen)
      let gm = try cast.player("Master", at: place, group: ShardCast.administrator)
      try Self.introduce([gm, bob], in: cast)
      return try play(cast, gm, bob)
    }
  }
}

extension GameClient {
  /// Types each command, waits for a line with its marker, and returns all lines in their order.
  fileprivate func answers(_ markers: KeyValuePairs<String, String>) throws -> String {
    func newLines() -> [String] {
      takeAll { $0.id == 0x008e ? $0.text(at: 4) : $0.id == 0x02c1 ? $0.text(at: 12) : nil }
    }
    try catchUp()
    _ = newLines()
    return try markers.map { command, marker in
      var lines: [String] = []
      say(command)
      try wait(for: "\"\(marker)\" after \(command)") {
        lines += newLines()
        return lines.contains { $0.contains(marker) }
      }
      try catchUp()
      return "[\((lines + newLines()).joined(separator: "; ").replacing("|", with: "/"))] "
    }.joined()
  }
}
