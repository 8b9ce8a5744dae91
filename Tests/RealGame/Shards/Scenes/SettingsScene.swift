import MeshLab

/// What scripts and GMs change for the whole game: battle flags, drops, item data, day and night.
/// Prontera's shard is on a class 0 host, and the other towns are on volunteers.
final class SettingsScene: ShardScene {
  private static let beast: Int = 31_960
  private static let (loot, bonus, ware, potion): (Int, Int, Int, Int) = (39_960, 39_961, 39_962, 39_963)
  /// Seconds for all map-servers to reload a database or all scripts.
  private static let reloadLimit: Double = 120

  static let name: String = "settings"
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityDraws\t-1,{
      OnInit:
        .rate = rand(101, 100000);
        setbattleflag "mvp_exp_rate", .rate;
        atcommand "@reloadmobdb";
        setarray .@town$, "prontera", "geffen", "payon";
        for (.@i = 0; .@i < 30; .@i++) donpcevent "ParityIn_" + .@town$[rand(3)] + "::OnDrawn";
        end;
      OnFestival:
        callshop "ParityStall", 1;
        end;
      }
      -\tshop\tParityStall\t-1,501:50
      \(ShardLayout.townNames.map { "\($0),1,3,4\tscript\tParityIn_\($0)\t-1,{\nOnDrawn:\n.draws++;\nend;\n}\n" }.joined())
      """,
    verbs: [
      // In the words of floating_rates.txt.
      "drawn": """
      .@flags$ = getbattleflag("base_exp_rate") + " " + getbattleflag("job_exp_rate") + " "
        + getbattleflag("item_rate_equip") + " " + getbattleflag("mvp_exp_rate");
      .@drawn$ = $@brate + " " + $@jrate + " " + $@drate + " " + getvariableofnpc(.rate, "ParityDraws");
      .@exp$ = getmonsterinfo(\(beast), MOB_BASEEXP) + " " + getmonsterinfo(\(beast), MOB_JOBEXP) + " " + $@drate + " "
        + getmonsterinfo(\(beast), MOB_MVPEXP);
      if (.@flags$ != .@drawn$ || .@exp$ != .@drawn$) return "drawn " + .@drawn$ + ", flags " + .@flags$ + ", exp " + .@exp$;
      return "1." + ($@brate - 100) + "x 1." + ($@jrate - 100) + "x 1." + ($@drate - 100) + "x";
      """,
      "draw": #"return getbattleflag("mvp_exp_rate") + " " + getvariableofnpc(.rate, "ParityDraws");"#,
      "draws": #"return getvariableofnpc(.draws, "ParityIn_" + strcharinfo(3));"#,
      "happyhour": """
      setbattleflag "job_exp_rate", 200;
      setbattleflag "base_exp_rate", 700, true;
      setbattleflag "job_exp_rate", 300;
      addmonsterdrop \(beast), \(bonus), 1234;
      delmonsterdrop "PARITY_\(beast)", \(loot);
      setiteminfo "Parity_\(ware)", ITEMINFO_BUY, 77;
      setitemscript \(potion), "{ Zeny += 50; }";
      """,
      "settings": """
      .@text$ = getbattleflag("base_exp_rate") + " " + getbattleflag("job_exp_rate") + ", exp "
        + getmonsterinfo(\(beast), MOB_BASEEXP) + " " + getmonsterinfo(\(beast), MOB_JOBEXP) + ", drops";
      getmobdrops \(beast);
      for (.@i = 0; .@i < $@MobDrop_count; .@i++) .@text$ += " " + $@MobDrop_item[.@i] + ":" + $@MobDrop_rate[.@i];
      return .@text$ + ", price " + getiteminfo(\(ware), ITEMINFO_BUY);
      """,
      "potion": "getitem \(potion), 1;",
      "zenyflag": #"return getbattleflag("zeny_penalty");"#,
      "festival": """
      night;
      npcshopitem "ParityStall", \(ware), 4321;
      bindatcmd "festival", "ParityDraws::OnFestival";
      """,
      "dusk": "night;",
      "dawn": "day;",
      "isnight": "return isnight();",
    ],
    items: [loot, bonus, ware].map(SceneContent.item) + [
      #"{Id: \#(potion), AegisName: Parity_\#(potion), Name: Parity potion, Type: Usable, Script: "Zeny += 1;"}"#
    ],
    monsters: [
      SceneContent.monster(
        beast, ", BaseExp: 100, JobExp: 100, MvpExp: 100, Drops: [{Item: Parity_\(loot), Rate: 10000}]")
    ],
    files: ["npc/re/scripts_main.conf": floatingRates, "npc/pre-re/scripts_main.conf": floatingRates])
  private static let floatingRates: String = "\nnpc: npc/custom/etc/floating_rates.txt\n"

  var rows: [ShardRow] {
    [
      ShardRow("start-up", "floating_rates.txt, and other draws in `OnInit` of an NPC without a map") { cast in
        try SettingsScene.drawn(SettingsScene.townsfolk(cast), cast).summary
      },
      ShardRow("night", "`night` and `day` are announced once") { cast in
        let players = try SettingsScene.townsfolk(cast)
        return try [("dusk", "Night Mode"), ("dawn", "Day Mode")].map { verb, text in
          try cast.ask(players[0], verb)
          return try cast.hearing(text, by: players[1]) + ", night \(cast.ask(players[2], "isnight"))"
        }.joined(separator: "; ")
      },
      ShardRow("volunteer-gm", "`@setbattleflag` by a GM on a class 1 host") { cast in
        let (ann, gm) = try (
          cast.player("Ann", at: .prontera), cast.player("Master", at: .payon, group: ShardCast.administrator)
        )
        return try [2, 0].map { value in
          try cast.change(of: "zenyflag", askedBy: ann) { gm.say("@setbattleflag zeny_penalty \(value)") }
        }.joined(separator: ", ")
      },
      ShardRow("reload", "the rates that floating_rates.txt announces after `@reloadscript`") { cast in
        let players = try SettingsScene.townsfolk(cast)
        let before = try cast.ask(players[0], "draw")
        try SettingsScene.reload("script", by: players, cast)
        let announced = try players[1].hear("Current rates are: ")
        let repeats = players[1].takeAll { $0.text(after: "Current rates are: ") }.count
        let after = try SettingsScene.drawn(players, cast)
        guard after.rates == announced else { throw LabError("\(announced) was announced, not \(after.rates)") }
        return try "\(after.summary); announced \(1 + repeats) ×; drawn again \(cast.ask(players[0], "draw") != before)"
      },
      ShardRow("happy-hour", "changes reach a successor and a shard that starts later", play: SettingsScene.happyHour),
      ShardRow("ends", "each reload of a database ends its changes on all shards") { cast in
        let players = try SettingsScene.townsfolk(cast)
        try cast.ask(players[0], "happyhour")
        return try ["mobdb", "itemdb", "battleconf"].map { part in
          try SettingsScene.reload(part, by: players, cast)
          return try "after @reload\(part) \(SettingsScene.state(of: players, cast))"
        }.joined(separator: "; ")
      },
    ]
  }

  /// The first is a GM.
  private static func townsfolk(_ cast: ShardCast) throws -> [GameClient] {
    try [
      cast.player("Master", at: .prontera, group: ShardCast.administrator), cast.player("Bob", at: .geffen),
      cast.player("Cat", at: .payon),
    ]
  }

  /// The answer that all players get.
  private static func agreed(_ verb: String, by players: [GameClient], _ cast: ShardCast) throws -> String {
    var answers: [String] = []
    try cast.stage.loop.wait(for: "one answer to \(verb), not \(answers)", upTo: 60, every: 0.2) {
      answers = try players.map { try $0.insist(verb) }
      return Set(answers).count == 1
    }
    return answers[0]
  }

  private static func drawn(_ players: [GameClient], _ cast: ShardCast) throws -> (rates: String, summary: String) {
    let rates = try agreed("drawn", by: players, cast)
    guard rates.first?.isNumber == true else { throw LabError(rates) }
    let events = try players.reduce(0) { $0 + (try cast.stage.number($1, "draws")) }
    return (rates, "flags as drawn in all towns, \(events) events")
  }

  private static func reload(_ part: String, by players: [GameClient], _ cast: ShardCast) throws {
    let (loop, patience) = (cast.stage.loop, cast.stage.loop.patience)
    loop.patience = reloadLimit
    defer { loop.patience = patience }
    players[0].discardInbox()
    if part == "script" {
      try players[0].forceReload(part)
    } else {
      // A reload that ends changes runs at the first command.
      players[0].say("@reload\(part)")
      try players[0].hear("reloaded")
    }
    try cast.pause(part == "script" ? 2 : 0.4)
    // A map-server that is still reloading answers afterwards.
    for player in players { try cast.ask(player, "zeny") }
  }

  private static func state(of players: [GameClient], _ cast: ShardCast) throws -> String {
    let settings = try agreed("settings", by: players, cast)
    let gains = try players.map { player in
      let before = try cast.stage.number(player, "zeny")
      try cast.ask(player, "potion")
      try player.use(item: potion)
      try player.receive(0x01c8) { $0.u32(at: 8) == player.account }
      return "\(try cast.stage.number(player, "zeny") - before)"
    }
    return "\(settings), potions \(gains.joined(separator: " "))"
  }

  /// Geffen's shard is away when the changes begin. Then the shard that made them fails over to a volunteer, and returns.
  private static func happyHour(_ cast: ShardCast) throws -> String {
    let players = try townsfolk(cast)
    try cast.mesh?.settle()
    let draw = try agreed("draw", by: players, cast)
    try cast.mesh?.killAllMapServers(of: "geffen")
    for verb in ["happyhour", "festival"] {
      players[0].say("@parity \(verb) \(verb)")
      // A call to all shards may wait for Geffen's.
      try cast.stage.loop.wait(for: "the end of \(verb)", upTo: Mesh.loadingLimit) {
        !players[0].takeAll { $0.text(after: "\(verb)=") }.isEmpty
      }
    }
    try cast.pause(1)
    let present = [players[0], players[2]]
    let before = try agreed("settings", by: present, cast)
    let after = try cast.afterFailover(of: ["prontera"], awaiting: [players[0]]) {
      try agreed("settings", by: present, cast)
    }
    try cast.mesh?.settle()
    let last = try state(of: players, cast)
    let rest = try
      "night \(agreed("isnight", by: players, cast)), same draw \(agreed("draw", by: players, cast) == draw)"
    try cast.ask(players[0], "dawn")
    let festival = try players.map { player in
      player.discardInbox()
      player.say("@festival")
      let price = try player.receive(0x0b77).u32(at: 8)
      // Closes the shop.
      player.send(GamePacket(0x09d4))
      return "\(price)"
    }
    return
      "\(before); after the failover \(after); in all towns \(last), shop \(festival.joined(separator: " ")), \(rest)"
  }
}
