import MeshLab

/// Scripts that follow `attachrid` to other shards, which only class 0 hosts may start.
final class TravellingScriptScene: ShardScene {
  private static let boss: Int = 31_880
  private static let arena: String = "guild_vs2-2"
  /// The ladder's rewards for a round, for the end, and for speed.
  private static let rewards: [Int] = [512, 501, 504]

  static let name: String = "travelling"
  static let content: SceneContent = SceneContent(
    maps: [arena],
    script: """
      prontera,1,5,4\tscript\tTravelNap\t-1,{
        end;
      OnNap:
        attachrid $@travel_far;
        dispbottom "napping";
        sleep 600000;
        announce "the nap is over", bc_all;
        end;
      }
      """,
    verbs: [
      "travel_ladder": """
      set getvariableofnpc(.register_min, "MvP Ladder Warper"), 3;
      set getvariableofnpc(.totalround, "MvP Ladder Warper"), 2;
      set getvariableofnpc(.delay, "MvP Ladder Warper"), 1;
      setarray getvariableofnpc(.mvpid[1], "MvP Ladder Warper"), \(boss), \(boss);
      return getnpcid(0, "MvP Ladder Warper");
      """,
      "travel_names": """
      .@own = getcharid(3);
      getpartymember getcharid(1);
      getpartymember getcharid(1), 2;
      getmobdrops 1002;
      for (.@i = 0; .@i < $@partymembercount; .@i++) {
        attachrid $@partymemberaid[.@i];
        .@seen$ += $@partymembername$[.@i] + " in " + strcharinfo(3) + " with " + $@MobDrop_item[.@i] + ", ";
      }
      attachrid .@own;
      return .@seen$;
      """,
      "travel_sleep": """
      getpartymember getcharid(1);
      warp "payon", 179, 100;
      sleep2 500;
      return $@partymembercount + " " + $@partymembername$[2];
      """,
      "travel_party": #"warpparty "geffen", 119, 59, getcharid(1); Zeny += 1;"#,
      "travel_area": #"areawarp "geffen", 100, 40, 140, 80, "payon", 179, 100; Zeny += 10;"#,
      "travel_map": #"mapwarp "payon", "prontera", 156, 180, 2, getcharid(1); Zeny += 100;"#,
      "travel_nap": #"$@travel_far = atoi(getarg(0)); donpcevent "TravelNap::OnNap";"#,
      "travel_awake": #"awake "TravelNap";"#,
    ], monsters: [SceneContent.monster(boss)],
    files: ["npc/scripts_custom.conf": "\nnpc: npc/custom/events/mvp_ladder.txt\n"])

  var rows: [ShardRow] {
    [
      ShardRow(
        "ladder", "the MvP ladder pays its players while one member is in town", play: TravellingScriptScene.ladder),
      ShardRow("results", "the results of commands after `attachrid`, and after a crossing in `sleep2`") { cast in
        let party = try TravellingScriptScene.party(cast)
        try cast.stage.warp(party[1], to: .geffen)
        try cast.pause()
        return "\(try cast.ask(party[0], "travel_names"))then \(try cast.ask(party[0], "travel_sleep"))"
      },
      ShardRow("group-warps", "a script goes on after it has warped its player's group to another shard") { cast in
        let party = try TravellingScriptScene.party(cast)
        return try [("party", "geffen"), ("area", "payon"), ("map", "prontera")].map { verb, town in
          party[0].say("@parity warped travel_\(verb)")
          try cast.stage.loop.wait(for: "the party to reach \(town)") { party.allSatisfy { $0.map == town } }
          return try party.map { try $0.insist("zeny") }.joined(separator: " ")
        }.joined(separator: "; ")
      },
      ShardRow("awake", "`awake` for a script that has followed a player") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen))
        try cast.pause()
        try cast.ask(ann, "travel_nap \(bob.account)")
        _ = try bob.hear("napping")
        try cast.ask(ann, "travel_awake")
        return try cast.hearing("the nap is over", by: ann)
      },
    ]
  }

  private static func party(_ cast: ShardCast) throws -> [GameClient] {
    let players = try ["Ann", "Bob", "Cat"].map { try cast.player($0, at: .prontera) }
    try players[0].createParty("Travellers\(cast.number)")
    for member in players.dropFirst() { try players[0].inviteToParty(member) }
    try cast.pause()
    return players
  }

  private static func ladder(_ cast: ShardCast) throws -> String {
    let (players, stage) = (try party(cast), cast.stage)
    let (ann, bob) = (players[0], players[1])
    try ann.converse(with: stage.number(ann, "travel_ladder"), choosing: ["Yes"])
    try stage.loop.wait(for: "the party to reach the arena") { players.allSatisfy { $0.map == arena } }
    for player in players { _ = try player.insist("zeny") }
    try stage.warp(bob, to: .geffen)
    try cast.pause()
    for _ in 1...2 {
      try stage.loop.wait(for: "the next boss", every: 0.2) { try stage.number(ann, "find \(arena) \(boss)") != 0 }
      try stage.kill(stage.monster(boss, on: arena, askedBy: ann), by: ann)
    }
    _ = try ann.hear("And you broke the record")
    try stage.loop.wait(for: "the party to leave the arena") { players.allSatisfy { $0.map != arena } }
    for player in players { _ = try player.insist("zeny") }
    return try players.map { player in
      "\(player.name): " + (try rewards.map { try cast.ask(player, "count \($0)") }.joined(separator: ", "))
    }.joined(separator: "; ")
  }
}
