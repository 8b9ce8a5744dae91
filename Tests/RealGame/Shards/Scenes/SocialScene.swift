import MeshLab

/// Players on different shards reach each other.
final class SocialScene: ShardScene {
  private static let ware: Int = 909
  private static let emergencyCall: Int = 10_013
  private static let castBegins: [Int] = [0x07fb, 0x0b1a]
  /// Seconds. The recall skills take 20.
  private static let recallLimit: Double = 35

  static let name: String = "social"
  static let content: SceneContent = SceneContent(
    script: """
      guild_vs1\tmapflag\tgvg
      guild_vs5\tmapflag\tnosave\tSavePoint
      guild_vs5,1,1,0\tscript\tParityBattle\t-1,{
        end;
      OnStart:
        removemapflag "guild_vs5", MF_GVG;
        setmapflag "guild_vs5", MF_BATTLEGROUND;
        bg_warp $@parity_team_a, "guild_vs5", 18, 50;
        bg_warp $@parity_team_b, "guild_vs5", 81, 50;
        end;
      }
      """,
    verbs: [
      "party": #"return "party " + strcharinfo(1) + ", leader " + is_party_leader();"#,
      "guild": #"return "guild " + strcharinfo(2) + ", master " + is_guild_leader();"#,
      "pushcart": "setcart 1;",
      "search": #"searchstores 1, SEARCHSTORE_EFFECT_NORMAL, "all";"#,
      "unbook": #"bg_unbook "guild_vs5";"#,
      "retreat": "bg_leave;",
      "team": "return getcharid(4);",
    ],
    entries: [
      "db/import/battleground_db.yml": [
        """
        {Id: 99, Name: Parity, Locations: [{Map: guild_vs5, StartEvent: "ParityBattle::OnStart", \
        TeamA: {RespawnX: 18, RespawnY: 50, Variable: $@parity_team_a}, \
        TeamB: {RespawnX: 81, RespawnY: 50, Variable: $@parity_team_b}}]}
        """
      ]
    ],
    // By default, a party's new leader must be on the same map, and pre-renewal blocks guild skills for 5 minutes.
    files: ["conf/import/battle_conf.txt": "\nchange_party_leader_samemap: no\nguild_skill_relog_delay: 20000\n"])

  var rows: [ShardRow] {
    [chatRows, groupRows, guildBlockRows, friendRows, recallRows, [shopSearch], battlegroundRows].flatMap { $0 }
  }

  private var chatRows: [ShardRow] {
    [
      pair("global", "a message in `#global`") { cast, ann, bob in
        for player in [ann, bob] { try player.joinChannel("#global") }
        try cast.pause(GameClient.channelDelay)
        ann.whisper("hello world", to: "#global")
        return try cast.hearing("[Global] ", by: bob)
      },
      pair("unjoined", "a channel that the listener has left") { cast, ann, bob in
        for player in [ann, bob] { try player.joinChannel("#trade") }
        bob.say("@channel leave #trade")
        try cast.pause(GameClient.channelDelay)
        ann.whisper("anyone?", to: "#trade")
        return try cast.hearing("[Trade] ", by: ann)
          + ", overheard \(bob.takeAll { $0.text(after: "anyone?") }.count) ×"
      },
      pair("private", "a channel that a player has created") { cast, ann, bob in
        ann.say("@channel create #room\(cast.number) secret")
        try cast.pause()
        try bob.joinChannel("#room\(cast.number)", password: "secret")
        try cast.pause(GameClient.channelDelay)
        bob.whisper("knock", to: "#room\(cast.number)")
        return try cast.hearing("\(bob.name) : ", by: ann)
      },
      pair("whisper", "a whisper") { cast, ann, bob in
        ann.whisper("psst", to: bob.name)
        return try cast.hearing("psst", by: bob)
      },
    ]
  }

  private var groupRows: [ShardRow] {
    [
      pair("party", "a party invitation") { cast, ann, bob in
        try ann.createParty("Party\(cast.number)")
        return try cast.change(of: "party", askedBy: bob) { try ann.inviteToParty(bob) }
      },
      pair("declined", "a declined party invitation") { cast, ann, bob in
        try ann.createParty("Party\(cast.number)")
        ann.send(GamePacket(0x02c4, .name(bob.name)))
        bob.send(GamePacket(0x02c7, .u32(try bob.receive(0x02c6).u32(at: 2)), .u8(0)))
        let reply = try ann.receive(0x02c5)
        return "result \(reply.u32(at: 26)) for \(reply.text(at: 2)); \(try cast.ask(bob, "party"))"
      },
      ShardRow("leader", "a new party leader") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .payon))
        try ann.createParty("Party\(cast.number)")
        try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToParty)
        let change = try cast.change(of: "party", askedBy: bob) { ann.send(GamePacket(0x07da, .u32(bob.account))) }
        return "\(change); the former: \(try cast.ask(ann, "party"))"
      },
      ShardRow("guild", "a guild invitation") { cast in
        let (ann, bob) = (try cast.guildMaster("Ann", at: .payon), try cast.player("Bob", at: .geffen))
        try cast.pause()
        return try cast.change(of: "guild", askedBy: bob) {
          ann.send(GamePacket(0x0916, .name(bob.name)))
          bob.send(GamePacket(0x016b, .u32(try bob.receive(0x016a).u32(at: 2)), .u32(1)))
          try ann.receive(0x0169) { $0.u8(at: 2) == 2 }
        }
      },
      ShardRow("master", "a new guild master") { cast in
        let (ann, bob) = (try cast.guildMaster("Ann", at: .payon), try cast.player("Bob", at: .payon))
        try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToGuild)
        try cast.ask(ann, "peace")
        let change = try cast.change(of: "guild", askedBy: bob) { ann.assign(bob, toGuildPosition: 0) }
        return "\(change); the former: \(try cast.ask(ann, "guild"))"
      },
      ShardRow("emergency", "Emergency Call") { cast in
        let ann = try cast.guildMaster("Ann", at: .payon, guildSkills: [SocialScene.emergencyCall])
        let bob = try cast.player("Bob", at: .payon)
        try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToGuild)
        // Once the login's block has ended, crossings must not start another.
        if let end = ann.view.cooldowns[SocialScene.emergencyCall] {
          try cast.pause(max(0, end - cast.stage.loop.gameTime) + ShardCast.echoTime)
        }
        try cast.stage.warp(ann, to: .geffen)
        try cast.stage.warp(ann, to: .init("guild_vs1", 50, 50))
        try cast.arrive(bob, on: "guild_vs1", upTo: 15) { ann.use(skill: SocialScene.emergencyCall) }
        _ = try ann.receive(anyOf: SocialScene.castBegins)
        // Pre-renewal does not save the cooldown, which must survive the crossings all the same.
        try cast.stage.warp(ann, to: .geffen)
        try cast.stage.warp(ann, to: .init("guild_vs1", 50, 50))
        guard try !SocialScene.beginsCall(ann, in: cast) else { throw LabError("the cooldown has ended") }
        return try cast.ask(bob, "place")
      },
    ]
  }

  /// Only pre-renewal has the block.
  private var guildBlockRows: [ShardRow] {
    [
      ShardRow("guild-block", "a guild skill just after a login and a crossing") { cast in
        let ann = try cast.guildMaster("Ann", at: .geffen, guildSkills: [SocialScene.emergencyCall])
        try cast.stage.warp(ann, to: .payon)
        try cast.stage.warp(ann, to: .init("guild_vs1", 50, 50))
        return try SocialScene.beginsCall(ann, in: cast) ? "cast" : "blocked"
      },
      ShardRow("guild-block-crash", "the block of guild skills after a crash") { cast in
        let ann = try cast.guildMaster("Ann", at: .payon, guildSkills: [SocialScene.emergencyCall])
        try cast.pause(3)
        let before: Double = ann.view.cooldowns[SocialScene.emergencyCall] ?? 0
        return try cast.afterFailover(of: ["payon"], awaiting: [ann]) {
          let after: Double = ann.view.cooldowns[SocialScene.emergencyCall] ?? 0
          let isExtended: Bool = after > before + 2
          return "blocked \(before != 0), extended \(isExtended)"
        }
      },
    ]
  }

  private static func beginsCall(_ master: GameClient, in cast: ShardCast) throws -> Bool {
    master.use(skill: emergencyCall)
    try cast.ask(master, "place")
    return castBegins.contains { master.hasReceived($0) }
  }

  private var friendRows: [ShardRow] {
    func states(seenBy player: GameClient) -> String {
      player.takeAll { $0.id == 0x0206 ? $0 : nil }.map { $0.u8(at: 10) == 0 ? "online" : "offline" }
        .joined(separator: ", ")
    }
    return [
      pair("befriend", "a friend request") { cast, ann, bob in
        ann.send(GamePacket(0x0202, .name(bob.name)))
        try bob.receive(0x0207)
        bob.send(GamePacket(0x0208, .u32(ann.account), .u32(ann.character), .u32(1)))
        return try [ann, bob].map { try $0.receive(0x0209) }.map { "result \($0.u16(at: 2)) for \($0.text(at: 12))" }
          .joined(separator: ", ")
      },
      ShardRow("friends", "a friend warps, logs out and logs in") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .payon))
        try ann.befriend(bob)
        try cast.pause()
        ann.discardInbox()
        try cast.stage.warp(bob, to: .geffen)
        try bob.reselectCharacter()
        try ann.wait(for: "the friend's state") { ann.hasReceived(0x0206) }
        try cast.pause()
        return "Ann sees \(states(seenBy: ann)); Bob sees \(states(seenBy: bob))"
      },
    ]
  }

  /// Skills 336, 409 and 410 are I Miss You, Call Parent and Call Baby.
  private var recallRows: [ShardRow] {
    [
      recall("partner", "the partner's recall", skill: 336, link: "partner_id", back: "partner_id", at: 170),
      recall("parent", "a child recalls a parent", skill: 409, link: "father", back: "child", at: 160),
      recall("baby", "a parent recalls the child", skill: 410, link: "child", back: "father", at: 150),
    ]
  }

  /// `link` and `back` are the columns of `char` in which Ann and Bob name each other.
  private func recall(_ name: String, _ title: String, skill: Int, link: String, back: String, at y: Int) -> ShardRow {
    ShardRow(slow: name, title) { cast in
      let bob = try cast.player("Bob", at: .geffen)
      let ann = try cast.player(
        "Ann", at: .init("prontera", 156, y), skills: [skill], columns: ", \(link) = \(bob.character)")
      try bob.logOut()
      try cast.pause()
      try cast.stage.rathena.query("UPDATE `char` SET \(back) = \(ann.character) WHERE char_id = \(bob.character)")
      try bob.logIn()
      ann.use(skill: skill)
      let end = LabClock.now + SocialScene.recallLimit
      return {
        try cast.stage.loop.wait(for: "the recall", upTo: end - LabClock.now) { bob.map == "prontera" }
        try cast.pause()
        // The skill chooses a random cell beside the caster.
        return "on \(bob.map), \(bob.view.unit(named: ann.name) == nil ? "far from" : "beside") the caster"
      }
    }
  }

  private var shopSearch: ShardRow {
    ShardRow("search", "the shop search finds a vending shop") { cast in
      let ann = try cast.player("Ann", at: .payon)
      // The skills are Pushcart and Vending.
      let bob = try cast.player("Bob", at: .init("geffen", 119, 72), skills: [39, 41], items: [SocialScene.ware: 9])
      try cast.ask(bob, "pushcart")
      try bob.openShop("Far away", selling: 9, of: SocialScene.ware, at: 123)
      try cast.pause()
      try cast.ask(ann, "search")
      ann.send(GamePacket(variable: 0x0835, .u8(0), .u32(1_000), .u32(0), .u8(1), .u8(0), .u32(SocialScene.ware)))
      let found = try ann.receive(anyOf: [0x0836, 0x0b64])
      guard found.u32(at: 11) == bob.account else { throw LabError("the search found nothing") }
      return "\(found.text(at: 15)): \(found.u16(at: 104)) of item \(found.u32(at: 95)) at \(found.u32(at: 100))"
    }
  }

  private var battlegroundRows: [ShardRow] {
    [
      battleground("battleground", "two players queue for a battleground on a third shard", crashes: false),
      battleground("battle-crashes", "that shard crashes with a queue, and then with the teams", crashes: true),
    ]
  }

  private func battleground(_ name: String, _ title: String, crashes: Bool) -> ShardRow {
    ShardRow(name, title) { cast in
      let players = [try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen)]
      let referee = try cast.player("Cat", at: .payon)
      func crash(awaiting visitors: [GameClient]) throws {
        guard crashes else { return }
        try cast.pause()
        _ = try cast.afterFailover(of: ["payon"], awaiting: visitors) { "" }
        for visitor in visitors { _ = try visitor.insist("zeny") }
      }
      try players[0].queue(for: "Parity")
      try crash(awaiting: [referee])
      try players[1].queue(for: "Parity")
      for player in players { try player.acceptBattle("Parity") }
      try cast.stage.loop.wait(for: "the battleground") { players.allSatisfy { $0.map == "guild_vs5" } }
      try cast.pause()
      try crash(awaiting: players + [referee])
      let teams = Set(try players.map { try cast.ask($0, "team") }).subtracting(["0"])
      guard !teams.isEmpty else { throw LabError("the players have no team") }
      let places = try players.map { try cast.ask($0, "place") }.sorted().joined(separator: " and ")
      let homes = try zip(players, ["prontera", "geffen"]).map { player, home in
        try cast.arrival(of: player, on: home) { player.say("@parity done retreat") }
      }
      try cast.ask(referee, "unbook")
      return "\(teams.count) teams at \(places); then at \(homes.joined(separator: " and "))"
    }
  }

  /// Ann and Bob are on two class 1 hosts.
  private func pair(
    _ name: String, _ title: String, play: @escaping (ShardCast, _ ann: GameClient, _ bob: GameClient) throws -> String
  ) -> ShardRow {
    ShardRow(name, title) { cast in
      let ann = try cast.player("Ann", at: .payon, group: ShardCast.superPlayer)
      let bob = try cast.player("Bob", at: .geffen, group: ShardCast.superPlayer)
      try cast.pause()
      return try play(cast, ann, bob)
    }
  }
}
