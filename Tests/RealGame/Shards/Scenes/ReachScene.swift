/// Ids of monsters and maps, and commands for parties, guilds, channels and pairs of players. Ann is in Prontera, on
/// class 0, and Bob is in Geffen.
final class ReachScene: ShardScene {
  private static let dummy: Int = 31_942

  static let name: String = "reach"
  static let content: SceneContent = SceneContent(
    script: """
      prontera,150,183,4\tscript\tReachMaster\t4_F_KAFRA1,{
        end;
      OnSlain:
        dispbottom "slain is the boss: " + (killedgid == .boss);
        end;
      }
      geffen,113,59,4\tscript\tReachHost\t4_F_KAFRA1,{
        end;
      OnInit:
        waitingroom "ReachRoom", 5;
        end;
      OnGuild:
        .answers++;
        end;
      }
      -\tscript\tReachChannel\t-1,{
      OnInit:
        channel_create "#reach", "[Reach]";
        end;
      }
      """,
    verbs: [
      "reach_use": """
      monster "gef_fild07", 0, 0, "Far", \(dummy), 2;
      .@one = $@mobid[0];
      .@two = $@mobid[1];
      setunitdata .@one, UMOB_HP, 1234;
      setunitname .@one, "Renamed";
      getunitdata .@one, .@data;
      .@text$ = rid2name(.@one) + " and " + getunitname(.@two) + ", " + .@data[UMOB_HP] + " HP on " +
        mapid2name(.@data[UMOB_MAPID]) + " " + (.@data[UMOB_MAPID] == mapname2id("gef_fild07"));
      unitkill .@one;
      unitkill .@two;
      return .@text$;
      """,
      "reach_list": """
      monster "gef_fild07", 0, 0, "Listed", \(dummy), 1;
      .@own = $@mobid[0];
      for (.@i = getmapunits(BL_MOB, "gef_fild07", .@id) - 1; .@i >= 0; .@i--) .@found += .@id[.@i] == .@own;
      unitkill .@own;
      getareaunits BL_NPC, "geffen", 113, 59, 113, 59, .@npc;
      return .@found + " " + (.@npc[0] == getnpcid(0, "ReachHost"));
      """,
      "reach_wild": """
      if (getmapunits(BL_MOB, "gef_fild07", .@id) == 0) return "no monster";
      for (.@i = getarraysize(.@id) - 1; .@i >= 0; .@i--) {
        if (getunitname(.@id[.@i]) != "Poring") continue;
        getunitdata .@id[.@i], .@data;
        return .@data[UMOB_CLASS] + " on " + mapid2name(.@data[UMOB_MAPID]);
      }
      return "no Poring";
      """,
      "reach_boss": """
      monster "geffen", 120, 58, "Boss", \(dummy), 1, "ReachMaster::OnSlain";
      set getvariableofnpc(.boss, "ReachMaster"), $@mobid[0];
      return $@mobid[0];
      """,
      "reach_near": #"monster "geffen", 118, 58, "Near", \#(dummy), 1; return $@mobid[0];"#,
      "reach_name": "return getunitname(atoi(getarg(0)));",
      "reach_slay": "unitkill atoi(getarg(0));",
      "reach_maps": #"return mapid2name(mapname2id("geffen")) + " " + mapid2name(mapname2id("prontera"));"#,
      "reach_room": """
      getwaitingroomusers "ReachHost";
      return .@waitingroom_usercount + " " + rid2name(.@waitingroom_users[0]);
      """,
      "reach_guildinfo": #"requestguildinfo atoi(getarg(0)), "ReachHost::OnGuild";"#,
      "reach_answers": #"return getvariableofnpc(.answers, "ReachHost");"#,
      "reach_globalmes": #"globalmes "said to all", "ReachMaster";"#,
      "reach_cloak": #"cloakonnpcself "ReachHost"; return "done";"#,
      "reach_setd": #"setd "@reach" + 1, 5, getcharid(0, getarg(0));"#,
      "reach_getd": "return @reach1;",
      "reach_bonus": #"bonus_script "{ bonus bMaxSP, 100; }", 60, 0, 0, EFST_BLANK, getcharid(0, getarg(0));"#,
      "reach_sp": "return MaxSp;",
      "reach_named": """
      .@done = getnameditem(1201, getarg(0));
      getinventorylist;
      .@at = inarray(@inventorylist_id, 1201);
      return .@done + " " + ((@inventorylist_card3[.@at] | @inventorylist_card4[.@at] << 16) == getcharid(0, getarg(0)));
      """,
      "reach_marry": "return marriage(getarg(0));",
      "reach_partner": "return getpartnerid() ? strcharinfo(0, getpartnerid()) : \"nobody\";",
      "reach_unitwarp": #"unitwarp getcharid(3, getarg(0)), "payon", 179, 101;"#,
      "reach_recruit": """
      setmapflag "prt_fild08", MF_BATTLEGROUND;
      .@team = bg_create("prt_fild08", 170, 360);
      .@char = getcharid(0, getarg(0));
      .@text$ = bg_join(.@team, "prt_fild08", 170, 360, .@char) + ", " + bg_get_data(.@team, 0) + " in the team";
      .@text$ += " on " + strcharinfo(3, .@char);
      bg_leave .@char;
      bg_destroy .@team;
      removemapflag "prt_fild08", MF_BATTLEGROUND;
      return .@text$;
      """,
      "reach_add": "return party_addmember(getcharid(1, getarg(0)), getcharid(0, getarg(1)));",
      "reach_lead": "return party_changeleader(getcharid(1, getarg(0)), getcharid(0, getarg(0)));",
      "reach_option": "return party_changeoption(getcharid(1, getarg(0)), 1, 1);",
      "reach_destroy": "return party_destroy(getcharid(1, getarg(0)));",
      "reach_party": #"return getcharid(1) ? strcharinfo(1) + " of " + getpartyleader(getcharid(1)) : "none";"#,
      "reach_master": "return guildchangegm(getcharid(2, getarg(0)), getarg(0));",
      "reach_guild": "return getguildmaster(getcharid(2));",
      "reach_join": ##"return channel_join("#reach", getcharid(0, getarg(0)));"##,
      "reach_chat": ##"channel_chat "#reach", "over the air";"##,
      "reach_ban": ##"channel_ban "#reach", getcharid(0, getarg(0));"##,
      "reach_kick": ##"return channel_kick("#reach", getarg(0));"##,
      "reach_unban": ##"channel_unban "#reach", getcharid(0, getarg(0));"##,
    ], monsters: [SceneContent.monster(dummy)])

  var rows: [ShardRow] { unitRows + pairRows + groupRows + [failover] }

  private var failover: ShardRow {
    pair("failover", "a monster's id and a duplicate's variables after their shard has crashed") { cast, ann, bob in
      let id = try cast.stage.number(ann, "reach_near")
      try cast.mesh?.settle()
      try cast.pause(2)
      return try cast.afterFailover(of: ["geffen"], awaiting: [bob]) {
        _ = try bob.see("the monster") { $0.units[id] }
        let name = try cast.ask(ann, "reach_name \(id)")
        try cast.ask(ann, "reach_slay \(id)")
        return try name + "; " + DuplicateScene.visit(cast)
      }
    }
  }

  private var unitRows: [ShardRow] {
    [
      alone("monster-use", "commands for a monster on another shard", "reach_use"),
      alone("monster-list", "`getmapunits` and `getareaunits` give ids that other commands give too", "reach_list"),
      alone("map-ids", "`mapname2id` and `mapid2name`", "reach_maps"),
      alone("cloak", "`cloakonnpcself` for an NPC of another shard", "reach_cloak"),
      ShardRow("monster-wild", "the id of a spawn line's monster") { cast in
        _ = try cast.player("Bob", at: .init("gef_fild07", 0, 0))
        return try cast.ask(try cast.player("Ann", at: .prontera), "reach_wild")
      },
      pair("monster-killed", "`killedgid` is the id that the summoner has learnt") { cast, ann, bob in
        let boss = try cast.stage.number(ann, "reach_boss")
        _ = try bob.see("the boss") { $0.units[boss] }
        try cast.pause()
        try cast.stage.kill(boss, by: bob)
        return try cast.hearing("slain is the boss", by: bob)
      },
      pair("monster-passed", "an id that a script has passed to another shard") { cast, ann, bob in
        let id = try cast.stage.number(bob, "reach_near")
        _ = try bob.see("the monster") { $0.units[id] }
        let name = try cast.ask(ann, "reach_name \(id)")
        try cast.ask(ann, "reach_slay \(id)")
        try bob.wait(for: "the monster's death") { bob.view.units[id] == nil }
        return name
      },
    ]
  }

  private var pairRows: [ShardRow] {
    [
      pair("waiting-room", "`getwaitingroomusers`") { cast, ann, bob in
        let room = try bob.receive(0x00d7) { $0.text(after: "ReachRoom") != nil }
        bob.send(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8)))
        _ = try bob.receive(0x00db)
        return try cast.ask(ann, "reach_room")
      },
      pair("globalmes", "`globalmes`") { cast, ann, bob in
        try cast.ask(ann, "reach_globalmes")
        return try cast.hearing("said to all", by: bob)
      },
      changes("setd", "`setd` for another player", "reach_setd", "reach_getd"),
      changes("bonus-script", "`bonus_script` for another player", "reach_bonus", "reach_sp"),
      pair("named-item", "`getnameditem`") { cast, ann, bob in try cast.ask(ann, "reach_named \(bob.name)") },
      pair("marriage", "`marriage`, twice") { cast, ann, bob in
        try [(ann, "reach_marry \(bob.name)"), (ann, "reach_marry \(bob.name)")].map(cast.ask).joined(separator: " ")
          + ", " + [ann, bob].map { try cast.ask($0, "reach_partner") }.joined(separator: " and ")
      },
      pair("unitwarp", "`unitwarp` sends a player to a third shard") { cast, ann, bob in
        try cast.arrival(of: bob, on: "payon") { try cast.ask(ann, "reach_unitwarp \(bob.name)") }
      },
      pair("recruit", "`bg_join` fetches a player") { cast, ann, bob in
        try cast.ask(ann, "reach_recruit \(bob.name)")
      },
      pair("channel", "the commands for channels") { cast, ann, bob in
        var seen = [try cast.ask(ann, "reach_join \(bob.name)")]
        try cast.ask(ann, "reach_chat")
        seen.append(try cast.hearing("over the air", by: bob))
        seen.append(try cast.ask(ann, "reach_kick \(bob.name)"))
        for verb in ["reach_ban", "reach_unban"] {
          try cast.ask(ann, "\(verb) \(bob.name)")
          seen.append(try cast.ask(ann, "reach_join \(bob.name)"))
        }
        return seen.joined(separator: ", ")
      },
    ]
  }

  private var groupRows: [ShardRow] {
    [
      pair("party", "a script fills, changes and ends a party of another shard") { cast, ann, bob in
        let cat = try cast.player("Cat", at: .geffen)
        try bob.createParty("Party\(cast.number)")
        try cast.pause()
        var seen = [try cast.ask(ann, "reach_option \(bob.name)")]
        let steps = [
          (cat, "reach_add \(bob.name) \(cat.name)"), (ann, "reach_add \(bob.name) \(ann.name)"),
          (bob, "reach_lead \(cat.name)"), (cat, "reach_destroy \(cat.name)"),
        ]
        for (witness, verb) in steps {
          let change = try cast.change(of: "reach_party", askedBy: witness) { seen.append(try cast.ask(ann, verb)) }
          seen.append(change)
        }
        return seen.joined(separator: "; ")
      },
      // rAthena runs an NPC's event only for a guild that it has to load.
      pair("guild-info", "the event of `requestguildinfo`") { cast, ann, bob in
        let guild = cast.number
        try cast.stage.rathena.query(
          "INSERT INTO guild (guild_id, name, master, guild_lv, max_member) VALUES (\(guild), 'Idle\(guild)', '', 1, 16)"
        )
        return try cast.change(of: "reach_answers", askedBy: bob) { try cast.ask(ann, "reach_guildinfo \(guild)") }
      },
      ShardRow("guild", "`guildchangegm`") { cast in
        let (ann, bob) = (try cast.guildMaster("Ann", at: .prontera), try cast.player("Bob", at: .prontera))
        try cast.ask(ann, "peace")
        try cast.join(bob, thenGoTo: .geffen, by: ann.inviteToGuild)
        return try [
          cast.change(of: "reach_guild", askedBy: bob) { try cast.ask(ann, "reach_master \(bob.name)") },
          cast.change(of: "reach_guild", askedBy: ann) { try cast.ask(ann, "reach_master \(ann.name)") },
        ].joined(separator: "; ")
      },
    ]
  }

  private func alone(_ name: String, _ title: String, _ verb: String) -> ShardRow {
    ShardRow(name, title) { cast in try cast.ask(try cast.player("Ann", at: .prontera), verb) }
  }

  private func pair(
    _ name: String, _ title: String, play: @escaping (ShardCast, GameClient, GameClient) throws -> String
  ) -> ShardRow {
    ShardRow(name, title) { cast in
      let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen))
      try cast.pause()
      return try play(cast, ann, bob)
    }
  }

  private func changes(_ name: String, _ title: String, _ verb: String, _ question: String) -> ShardRow {
    pair(name, title) { cast, ann, bob in
      try cast.change(of: question, askedBy: bob) { try cast.ask(ann, "\(verb) \(bob.name)") }
    }
  }
}
