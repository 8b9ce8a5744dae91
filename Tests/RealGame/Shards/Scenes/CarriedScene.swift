import Glibc
import MeshLab

/// What rAthena keeps in a player through a warp is kept through a crossing. `SameMapScene` shares the scripts.
final class CarriedScene: ShardScene {
  static let name: String = "carried"
  /// Its `EquipScript` counts, and First Aid triggers its bonus.
  static let amulet: Int = 39_655
  static let firstAid: Int = 142
  private static let picture: String = "db/import/parity_captcha.bmp"
  static let solution: GamePacket = GamePacket(0x0a5c, .text("parity", size: 16))

  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityHourly\t-1,{
      OnPCLoginEvent:
        if (!parity_hourly) end;
        attachnpctimer "" + strcharinfo(0) + "";
        initnpctimer;
        end;
      OnTimer500:
        @halves++;
        end;
      OnTimer1000:
        #parity_points++;
        dispbottom "hourly point, " + (@halves - #parity_points) + " labels repeated";
        stopnpctimer;
        initnpctimer;
        end;
      OnTimerQuit:
        parity_quits++;
        end;
      }
      prontera,154,178,4\tscript\tParity Sandglass\t4_F_KAFRA1,{
        initnpctimer 1;
        dispbottom "sandglass turned";
        end;
      OnTimer2000:
        @sand$ = "first at " + getnpctimer(0) / 1000;
        end;
      OnTimer3000:
        dispbottom "sandglass: " + @sand$ + ", last on " + strcharinfo(3);
        end;
      }
      """,
    verbs: [
      "carriedquits": "return parity_quits;",
      "carrieddress": """
      setlook LOOK_HEAD_TOP, 17;
      changebase Job_Wizard;
      setunittitle getcharid(3), "the Same";
      killedrid = 1002;
      rentitem 1201, 86400;
      """,
      "carriedlook": """
      return "hat " + getlook(LOOK_HEAD_TOP) + ", " + getunittitle(getcharid(3)) + ", killed " + killedrid + ", equipped "
        + parity_equips + " times, maximum HP " + MaxHp;
      """,
      "carriedgrant": "permission_add PC_PERM_VIEW_EQUIPMENT; permission_remove PC_PERM_PARTY;",
      "carriedrights": #"return permission_check(PC_PERM_VIEW_EQUIPMENT) + " " + permission_check(PC_PERM_PARTY);"#,
      "carriedcaptcha": #"macro_detector getcharid(3); if (getarg(0) != "") warp getarg(0), 0, 0;"#,
      "carriedmute": #"setpcblock PCBLOCK_EMOTION, true; warp "geffen", 119, 59;"#,
      "carriedblocks": "return getpcblock();",
      "carriedgroup": #"if (getarg(0) != "") atcommand "@adjgroup " + getarg(0); return getgroupid();"#,
      "carriedcoin": "RouletteGold += 10;",
      "carriedhealth": "return MaxHp;",
    ],
    items: [
      """
      {Id: \(amulet), AegisName: Parity_Amulet, Name: Parity Amulet, Type: Armor, ArmorLevel: 1, \
      Locations: {Head_Mid: true}, EquipScript: "parity_equips++;", \
      Script: 'autobonus3 "{ bonus bMaxHP,777; }",1000,7200000,\(firstAid);'}
      """
    ],
    entries: ["db/import/captcha_db.yml": ["{Id: 71, Filename: \(picture), Answer: parity}"]],
    files: [
      picture: "BM" + String(repeating: "x", count: 60_000),
      "conf/import/battle_conf.txt": "\nmacro_detection_timeout: 900000\n",
    ])

  /// For a character whom `ParityHourly` pays.
  static func hourly(_ id: Int) -> String {
    "INSERT INTO char_reg_num (char_id, `key`, value) VALUES (\(id), 'parity_hourly', 1);"
  }

  static func wearingAmulet(_ id: Int) -> String {
    "INSERT INTO inventory (char_id, nameid, amount, identify, equip) VALUES (\(id), \(amulet), 1, 1, 512);"
  }

  /// Waits for the next point.
  static func hourlyPoint(of player: GameClient) throws -> String {
    _ = player.takeAll { $0.text(after: "hourly point") }
    return try "\(player.hear("hourly point, ")), \(player.ask("carriedquits")) times OnTimerQuit"
  }

  /// The player must wear the amulet and know First Aid.
  static func dress(_ player: GameClient) throws {
    let plain = try player.ask("carriedhealth")
    let cast = GamePacket(0x0438, .u16(1), .u16(firstAid), .u32(player.account))
    let maximumHP = 6
    try player.insist(on: cast, answer: 0x00b0) { $0.u16(at: 2) == maximumHP && "\($0.u32(at: 4))" != plain }
    try player.ask("carrieddress")
  }

  static func answerCaptchaWrongly(as player: GameClient) throws {
    try player.request(GamePacket(0x0a5c, .text("wrong", size: 16)), answer: 0x0a5b)
  }

  static func solveCaptcha(as player: GameClient) throws -> String {
    let attempts = try player.request(GamePacket(0x0a5a), answer: 0x0a5b).u8(at: 2)
    let status = try player.request(solution, answer: 0x0a5d).u32(at: 2)
    return "\(attempts) attempts left, status \(status), blocks " + (try player.ask("carriedblocks"))
  }

  var rows: [ShardRow] {
    [
      ShardRow("hourly", "hourly points by `attachnpctimer`, and `OnTimerQuit`") { cast in
        let ann = try cast.player("Ann", at: .prontera, statements: CarriedScene.hourly)
        for place in [.payon, Stage.Place.geffen, .prontera] { try cast.stage.warp(ann, to: place) }
        let point = try CarriedScene.hourlyPoint(of: ann)
        try ann.reselectCharacter()
        return "\(point), and \(try cast.ask(ann, "carriedquits")) after a logout"
      },
      ShardRow("sandglass", "a player's timer of an NPC on the map that the player leaves") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        ann.click(try ann.see("the sandglass") { $0.unit(named: "Parity Sandglass") }.id)
        try ann.hear("sandglass turned")
        try cast.stage.warp(ann, to: .geffen)
        return try cast.hearing("sandglass: ", by: ann)
      },
      ShardRow("look", "`setlook`, `changebase`, a title, an item's bonus, and what a login does once") { cast in
        let ann = try cast.player(
          "Ann", at: .prontera, skills: [CarriedScene.firstAid], statements: CarriedScene.wearingAmulet)
        let bob = try cast.player("Bob", at: .geffen)
        try CarriedScene.dress(ann)
        ann.discardInbox()
        for place in [.payon, Stage.Place.geffen] { try cast.stage.warp(ann, to: place) }
        let job = try bob.see("Ann") { $0.unit(named: ann.name) }.kind
        return try "\(cast.ask(ann, "carriedlook")), job \(job), rental notice \(ann.hasReceived(0x0298))"
      },
      ShardRow("rights", "the group and permissions that a script on a class 0 host has changed") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        for verb in ["carriedgroup 1", "carriedgrant"] { try cast.ask(ann, verb) }
        try cast.stage.warp(ann, to: .geffen)
        return try "\(cast.ask(ann, "carriedgroup")): \(cast.ask(ann, "carriedrights"))"
      },
      ShardRow("roulette", "a roulette prize that has not been claimed") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.ask(ann, "carriedcoin")
        try ann.request(GamePacket(0x0a19), answer: 0x0a1a)
        let prize = try ann.request(GamePacket(0x0a1f), answer: 0x0a20).u16(at: 5)
        try cast.stage.warp(ann, to: .geffen)
        return "\(try ann.request(GamePacket(0x0a19), answer: 0x0a1a).u8(at: 8) == prize)"
      },
      ShardRow("captcha", "an open captcha, from class 0 to a volunteer and back") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        return try ["geffen", "prontera"].map { town in
          try cast.arrive(ann, on: town) { ann.say("@parity none carriedcaptcha \(town)") }
          try CarriedScene.answerCaptchaWrongly(as: ann)
          return try CarriedScene.solveCaptcha(as: ann)
        }.joined(separator: "; ")
      },
      ShardRow("blocks", "`setpcblock`, if the next map-server crashes during the loading screen") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.arrive(ann, on: "geffen", upTo: Mesh.loadingLimit) {
          ann.loadsSlowly = true
          defer { ann.loadsSlowly = false }
          ann.say("@parity none carriedmute")
          try ann.wait(for: "the loading screen") { ann.map == "geffen" }
          try cast.stage.loop.run(for: 2)
          if let mesh = cast.mesh { kill(try mesh.mapServer(of: try mesh.shard(of: "geffen")), SIGKILL) }
          try cast.stage.loop.run(for: 1)
        }
        try cast.mesh?.settle()
        return try ann.insist("carriedblocks")
      },
    ]
  }
}
