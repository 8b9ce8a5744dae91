import MeshLab

/// A client's packets that name a player or an NPC on another shard.
final class RequestScene: ShardScene {
  static let name: String = "requests"
  static let content: SceneContent = SceneContent(
    script: """
      gef_fild07,1,1,0\tscript\tParityEar\t-1,{
      OnWhisperGlobal:
        dispbottom "the ear heard " + @whispervar1$;
        end;
      }
      """,
    verbs: [
      "requestlevel": "BaseLevel = 66;",
      "requestprotected": "return getstatus(SC_PROTECTEXP);",
      "requestarena": #"if (getarg(0) == "on") gvgon strcharinfo(3); else gvgoff strcharinfo(3);"#,
    ],
    // rAthena's id for the Charge Shout Flag.
    monsters: [SceneContent.monster(20_269)],
    files: ["conf/import/char_conf.txt": "\nserver_name: \(ActionScript.worldName)\n"])

  var rows: [ShardRow] { [banner, parents, names, agency, alliance, menu, detector] }

  private var names: ShardRow {
    ShardRow("names", "mail's name check, a whisper's sender, a whisper to an NPC, and `/check`") { cast in
      let ann = try cast.player("Ann", at: .payon, group: ShardCast.administrator)
      let bob = try cast.player("Bob", at: .geffen, columns: ", str = 42")
      try cast.ask(bob, "requestlevel")
      let receiver = try ann.insist(on: GamePacket(0x0b97, .name(bob.name), .u8(0)), answer: 0x0a51) {
        $0.u16(at: 8) == 66
      }
      let check = try ann.request(GamePacket(0x0213, .name(bob.name)), answer: 0x0214)
      bob.send(GamePacket(0x0213, .name(ann.name)))
      bob.whisper("psst", to: ann.name)
      let sender = try ann.receive(0x09de) { $0.text(after: "psst") != nil }.u32(at: 4)
      ann.whisper("one#two", to: "NPC:ParityEar")
      return try cast.hearing("the ear heard ", by: ann)
        + "; Bob's ids \(receiver.u32(at: 2) == bob.character && sender == bob.account); stats \(check.bytes); "
        + "Bob may check: \(bob.hasReceived(0x0214))"
    }
  }

  private var agency: ShardRow {
    ShardRow("agency", "a leader refuses and then grants a request from the adventurer agency") { cast in
      let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      try ann.createParty("Party\(cast.number)")
      try cast.stage.rathena.query(
        """
        INSERT INTO party_bookings SET world_name = '\(ActionScript.worldName)', account_id = \(ann.account),
        char_id = \(ann.character), char_name = '\(ann.name)', minimum_level = 1, maximum_level = 999
        """)
      try cast.meet(ann, bob)
      let answers = try [0, 1].map { consent in
        let plea = try bob.request(GamePacket(0x0ae6, .u32(ann.character), .u32(ann.account)), answer: 0x0ae7, at: ann)
        let reply = GamePacket(0x0af8, .u32(bob.character), .u32(bob.account), .u8(consent))
        let answer = try ann.request(reply, answer: 0x0afa, at: bob)
        return "\(plea.text(at: 10)) asks for \(answer.text(at: 26)), refused \(answer.u32(at: 54))"
      }
      try bob.receive(0x0ae5)
      return "\(answers); \(try cast.ask(bob, "party")); invited \(bob.hasReceived(0x02c6))"
    }
  }

  private var alliance: ShardRow {
    ShardRow("alliance", "an alliance is accepted after its proposer has crossed") { cast in
      let emperium = 714
      let (ann, bob) = (
        try cast.guildMaster("Ann", at: .payon), try cast.player("Bob", at: .payon, items: [emperium: 1])
      )
      try bob.createGuild("Allies\(cast.number)")
      _ = try bob.receive(anyOf: [0x016c, 0x02f7])
      try cast.ask(ann, "peace")
      try ann.request(GamePacket(0x0170, .u32(bob.account), .u64(0)), answer: 0x0171, at: bob)
      try cast.stage.warp(ann, to: .geffen)
      let result = try bob.request(GamePacket(0x0172, .u32(ann.account), .u32(1)), answer: 0x0173, at: ann)
      let ally = try ann.receive(0x014c) { $0.bytes.count > 4 }
      // A later row's guild may need this one's id.
      bob.disbandGuild("Allies\(cast.number)")
      try ann.receive(0x0184)
      return "result \(result.u8(at: 2)) with \(ally.text(at: 12))"
    }
  }

  private var banner: ShardRow {
    ShardRow("banner", "Charge Shout Beating takes a member to the master's flag") { cast in
      let (flag, beating) = (10_017, 10_018)
      let ann = try cast.guildMaster("Ann", at: .geffen, guildSkills: [flag, beating])
      let bob = try cast.player("Bob", at: .geffen)
      try ann.inviteToGuild(bob)
      try cast.stage.warp(ann, to: .init("guild_vs1", 50, 50))
      try cast.ask(bob, "requestarena on")
      defer { _ = try? cast.ask(cast.player("Cat", at: .geffen), "requestarena off") }
      ann.use(skill: flag)
      try ann.see("the flag") { $0.unit(named: "Guild\(cast.number)") }
      try cast.meet(ann, bob)
      return try cast.arrival(of: bob, on: "guild_vs1") { bob.use(skill: beating) }
    }
  }

  private var parents: ShardRow {
    ShardRow("parents", "a child beside one parent protects the other too") { cast in
      let (love, babyNovice) = (408, 4_023)
      let ann = try cast.player("Ann", at: .payon)
      // The child is the next character.
      let bob = try cast.player("Bob", at: .geffen, columns: ", child = char_id + 1")
      let cat = try cast.player(
        "Cat", at: .payon, skills: [love],
        columns: ", class = \(babyNovice), mother = \(ann.character), father = \(bob.character)")
      try cast.meet(cat, bob)
      return try cast.change(of: "requestprotected", askedBy: bob) { cat.use(skill: love) }
    }
  }

  private var menu: ShardRow {
    ShardRow("menu", "a GM's menu mutes, recalls, kicks and visits by account") { cast in
      let ann = try cast.player("Ann", at: .prontera, group: ShardCast.administrator)
      let (bob, cat) = (try cast.player("Bob", at: .geffen), try cast.player("Cat", at: .payon))
      try cast.meet(ann, cat)
      try cast.arrive(bob, on: "prontera") { ann.send(GamePacket(0x0842, .u32(bob.account))) }
      try cast.stage.warp(bob, to: .geffen)
      let mute = try ann.request(GamePacket(0x0149, .u32(bob.account), .u8(1), .u16(5)), answer: 0x014b, at: bob)
      try ann.request(GamePacket(0x00cc, .u32(bob.account)), answer: 0x00cd)
      try bob.awaitDisconnect()
      try cast.arrive(ann, on: "payon") { ann.send(GamePacket(0x0843, .u32(cat.account))) }
      return "muted \(mute.u8(at: 2)) by \(mute.text(at: 3))"
    }
  }

  /// The picture stays, so it has the answer of `CarriedScene`'s.
  private var detector: ShardRow {
    ShardRow("detector", "an uploaded captcha, and the macro detector") { cast in
      let ann = try cast.player("Ann", at: .prontera, group: ShardCast.administrator)
      let bob = try cast.player("Bob", at: .geffen, group: ShardCast.administrator)
      let answer = GamePacket.Field.text("parity", size: 16)
      try ann.request(GamePacket(0x0a52, answer, .u16(8)), answer: 0x0a53)
      try ann.request(GamePacket(variable: 0x0a54, .u32(0), .text("picture", size: 8)), answer: 0x0a55)
      try cast.meet(ann, bob)
      let preview = try bob.request(GamePacket(0x0a69, .u32(0)), answer: 0x0a6b)
      let states = try (1...2).map { _ in
        try ann.request(GamePacket(0x0a56, .u32(bob.account)), answer: 0x0a57).u32(at: 2)
      }
      let verdict = try bob.request(GamePacket(0x0a5c, answer), answer: 0x0a5d)
      return "\(preview.text(at: 8)), states \(states), verdict \(verdict.u32(at: 2))"
    }
  }
}
