import MeshLab

/// An instance is created in one town, and its members are in others.
final class InstanceScene: ShardScene {
  private typealias Play = (ShardCast, _ leader: GameClient, _ member: GameClient) throws -> String

  private static let template: String = "1@def03"

  static let name: String = "instances"
  static let content: SceneContent = SceneContent(
    maps: [template],
    script: """
      \(template),80,74,4\tscript\tParityWarden\t-1,{
        end;
      OnInstanceInit:
        'floor = 1;
        setarray 'rooms$[0], "hall", "cellar";
        end;
      OnCall:
        instance_announce 0, "the warden is on floor " + 'floor, bc_map;
        end;
      }
      // A slow login makes the timers that it has started due at once.
      -\tscript\tParitySlowLogin\t-1,{
      OnPCLoginEvent:
        if (strcharinfo(3) != "\(template)") end;
        freeloop 1;
        for (.@end = gettimetick(0) + 10; gettimetick(0) < .@end;) .@rounds++;
        end;
      }
      """,
    verbs: [
      "icreate": """
      .@id = instance_create("Parity Cave", getarg(0) == "" ? IM_PARTY : atoi(getarg(0)));
      return .@id > 0 ? "created" : "refused with " + .@id;
      """,
      "ienter": """
      if (getarg(0) == "") return instance_enter("Parity Cave");
      return instance_enter("Parity Cave", -1, -1, getcharid(0), instance_id(atoi(getarg(0))));
      """,
      "isend": #"return instance_enter("Parity Cave", 81, 69, getcharid(0, getarg(0)));"#,
      "iwarp": #"warp instance_mapname("\#(template)", instance_id(IM_PARTY)), 80, 68;"#,
      "igather": #"warpparty instance_mapname("\#(template)", instance_id(IM_PARTY)), 78, 69, getcharid(1);"#,
      "iplace": """
      getmapxy .@map$, .@x, .@y;
      .@id = instance_id(getarg(0) == "" ? IM_PARTY : atoi(getarg(0)));
      return (.@map$ == instance_mapname("\(template)", .@id) ? "inside" : "on " + .@map$) + " at " + .@x + "," + .@y;
      """,
      "iabout": """
      .@id = instance_id(IM_PARTY);
      if (!.@id) return "none";
      for (.@i = instance_list("\(template)", IM_PARTY) - 1; .@i >= 0; .@i--) .@listed += .@instance_list[.@i] == .@id;
      return instance_live_info(ILI_NAME, .@id) + ", own " + (instance_live_info(ILI_OWNER, .@id) == getcharid(1))
        + ", listed " + .@listed;
      """,
      "ienough": """
      .@id = getcharid(1);
      return instance_check_party(.@id, 2) + " " + instance_check_party(.@id, 3) + " "
        + instance_check_party(.@id, 1, 60) + " " + instance_check_party(.@id, 2, 50, 99);
      """,
      "iguild": #"return instance_check_guild(getcharid(2), 2) + " " + instance_check_guild(getcharid(2), 3);"#,
      "iclan": #"return instance_check_clan(getcharid(5), 2) + " " + instance_check_clan(getcharid(5), 3);"#,
      "iread": """
      .@id = instance_id(IM_PARTY);
      return getinstancevar('floor, .@id) + " " + getinstancevar('rooms$[1], .@id) + ", players "
        + getmapusers(instance_mapname("\(template)", .@id));
      """,
      "iraise": """
      .@id = instance_id(IM_PARTY);
      setinstancevar 'floor, 5, .@id;
      set getinstancevar('floor, .@id), getinstancevar('floor, .@id) + 2;
      donpcevent instance_npcname("ParityWarden", .@id) + "::OnCall";
      """,
      "ishout": #"instance_announce instance_id(IM_PARTY), "a voice from outside", bc_map;"#,
      "imove": #"instance_warpall "\#(template)", 82, 71;"#,
      "idestroy": #"instance_destroy instance_id(getarg(0) == "" ? IM_PARTY : atoi(getarg(0)));"#,
      "ireconnect": #"setbattleflag "feature.instance_allow_reconnect", atoi(getarg(0));"#,
    ],
    entries: [
      "db/import/instance_db.yml": [
        "{Id: 397, Name: Parity Cave, Enter: {Map: \(template), X: 80, Y: 70}}"
      ]
    ])

  var rows: [ShardRow] { partyRows + travelRows + otherRows }

  private var partyRows: [ShardRow] {
    [
      row("second", "a party creates a second instance in another town", in: .payon) { cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        return try "\(cast.ask(member, "icreate")); \(cast.ask(member, "iabout"))"
      },
      row("race", "two members create an instance at the same moment") { cast, leader, member in
        for player in [leader, member] { player.say("@parity race icreate") }
        return try [leader, member].map { try $0.hear("race=") }.sorted().joined(separator: ", ")
      },
      row("enough", "`instance_check_party` with a member of level 55 in another town") { cast, leader, _ in
        try cast.ask(leader, "ienough")
      },
      row("window", "the instance window of a far member") { cast, leader, member in
        member.discardInbox()
        try cast.ask(leader, "icreate")
        let own = try leader.receive(0x02cd) { $0.u32(at: 63) != 0 }
        let far = try member.receive(0x02cd) { $0.u32(at: 63) != 0 }
        try cast.arrive(leader, on: InstanceScene.template) { leader.say("@parity go ienter") }
        let entered = try member.receive(0x02ce).u32(at: 2)
        leader.say("@parity go idestroy")
        let ended = try member.receive(0x02ce).u32(at: 2)
        return try "\(far.text(at: 2)), same limits \(far.bytes == own.bytes), notices \(entered) \(ended), "
          + "then \(cast.ask(member, "iabout")) and \(cast.ask(member, "icreate"))"
      },
      row("leave", "a far member may not leave the party") { cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        member.send(GamePacket(0x0100))
        try cast.pause()
        return try cast.ask(member, "iabout")
      },
      row("button", "the leader destroys the instance from another town") { cast, leader, member in
        try InstanceScene.create(by: member, seenBy: leader, cast)
        return try cast.change(of: "iabout", askedBy: member) { leader.send(GamePacket(0x02cf, .u32(3))) }
      },
    ]
  }

  private var travelRows: [ShardRow] {
    [
      row("enter", "`instance_enter` from another town, and the end of the instance", in: .payon) {
        cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        let inside = try InstanceScene.entry(of: member, cast) { member.say("@parity go ienter") }
        let result = try member.hear("go=")
        try member.awaitMap { try cast.ask(leader, "idestroy") }
        return try "result \(result), \(inside); then \(cast.ask(member, "place"))"
      },
      row("warp", "`warp` to `instance_mapname` from another town") { cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        return try InstanceScene.entry(of: member, cast) { member.say("@parity go iwarp") }
      },
      row("send", "`instance_enter` for a member in another town") { cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        return try InstanceScene.entry(of: member, cast) { try cast.ask(leader, "isend \(member.name)") }
      },
      row("warpparty", "`warpparty` into the instance") { cast, leader, member in
        try cast.ask(leader, "icreate")
        return try InstanceScene.entry(of: member, cast) { leader.say("@parity go igather") }
      },
      row("recall", "`@recall` into the instance") { cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        _ = try InstanceScene.entry(of: leader, cast) { leader.say("@parity go ienter") }
        return try InstanceScene.entry(of: member, cast) { leader.say("@recall \(member.name)") }
      },
      row("outside", "variables, events, announcements and `instance_warpall` from another town") {
        cast, leader, member in
        try InstanceScene.create(by: member, seenBy: leader, cast)
        _ = try InstanceScene.entry(of: member, cast) { member.say("@parity go ienter") }
        try cast.pause()
        let before = try cast.ask(leader, "iread")
        try cast.ask(leader, "iraise")
        try cast.ask(leader, "ishout")
        let heard = try ["the warden is on floor ", "a voice from outside"].map { try cast.hearing($0, by: member) }
        let moved = try InstanceScene.entry(of: member, cast) { try cast.ask(leader, "imove") }
        return "\(before); \(heard.joined(separator: "; ")); \(moved)"
      },
      row("reconnect", "a new login returns to an instance") { cast, leader, member in
        try cast.ask(leader, "ireconnect 1")
        defer { _ = try? cast.ask(leader, "ireconnect 0") }
        try InstanceScene.create(by: member, seenBy: leader, cast)
        _ = try InstanceScene.entry(of: member, cast) { member.say("@parity go ienter") }
        try member.reselectCharacter()
        var place = ""
        try cast.stage.loop.wait(for: "the instance, not \(place)", every: 0.2) {
          place = try member.insist("iplace")
          return place.hasPrefix("inside")
        }
        return place
      },
    ]
  }

  private var otherRows: [ShardRow] {
    [
      ShardRow("character", "a character's instance after a crossing") { cast in
        let ann = try cast.player("Ann", at: .geffen)
        try cast.ask(ann, "icreate 1")
        try cast.stage.warp(ann, to: .prontera)
        let second = try cast.ask(ann, "icreate 1")
        return try "\(second); \(InstanceScene.entry(of: ann, mode: "1", cast) { ann.say("@parity go ienter 1") })"
      },
      ShardRow("guild", "a guild's instance") { cast in
        let (master, bob) = try (cast.guildMaster("Ann", at: .prontera), cast.player("Bob", at: .prontera))
        try cast.join(bob, thenGoTo: .geffen, by: master.inviteToGuild)
        return try InstanceScene.group(mode: "3", counting: "iguild", master, bob, cast)
      },
      ShardRow("clan", "a clan's instance") { cast in
        let players = try [("Ann", .prontera), ("Bob", Stage.Place.geffen)].map {
          try cast.player($0, at: $1, columns: ", clan_id = 4")
        }
        try cast.pause()
        return try InstanceScene.group(mode: "4", counting: "iclan", players[0], players[1], cast)
      },
      row("failover", "a second creation and an entry while and after the instance's shard fails over", in: .payon) {
        cast, leader, member in
        try InstanceScene.create(by: leader, seenBy: member, cast)
        try cast.mesh?.settle()
        var second = ""
        return try cast.afterFailover(of: ["payon"], awaiting: [leader]) {
          try cast.pause(0.2)
          second = try cast.ask(member, "icreate")
        } observe: {
          try "\(second); \(InstanceScene.entry(of: member, cast) { member.say("@parity go ienter") })"
        }
      },
    ]
  }

  private static func create(by creator: GameClient, seenBy other: GameClient, _ cast: ShardCast) throws {
    let result = try cast.ask(creator, "icreate")
    guard result == "created" else { throw LabError("the instance was \(result)") }
    try other.receive(0x02cd)
  }

  private static func entry(
    of player: GameClient, mode: String = "", _ cast: ShardCast, after action: () throws -> Void
  )
    throws -> String
  {
    try cast.arrive(player, on: template, after: action)
    return try cast.ask(player, "iplace \(mode)")
  }

  private static func group(
    mode: String, counting verb: String, _ ann: GameClient, _ bob: GameClient, _ cast: ShardCast
  )
    throws -> String
  {
    let first = try "\(cast.ask(ann, verb)); \(cast.ask(ann, "icreate \(mode)"))"
    try bob.receive(0x02cd)
    let second = try cast.ask(bob, "icreate \(mode)")
    let place = try entry(of: bob, mode: mode, cast) { bob.say("@parity go ienter \(mode)") }
    try bob.awaitMap { try cast.ask(ann, "idestroy \(mode)") }
    return "\(first); \(second); \(place)"
  }

  /// The leader is a GM in `town`, and the other member is in Geffen.
  private func row(_ name: String, _ title: String, in town: Stage.Place = .prontera, play: @escaping Play) -> ShardRow
  {
    ShardRow(name, title) { cast in
      let leader = try cast.player("Ann", at: town, group: ShardCast.administrator)
      let member = try cast.player("Bob", at: .geffen, columns: ", base_level = 55")
      try leader.createParty("Delvers\(cast.number)")
      try cast.pause(0.2)
      try leader.inviteToParty(member)
      try cast.pause()
      return try play(cast, leader, member)
    }
  }
}
