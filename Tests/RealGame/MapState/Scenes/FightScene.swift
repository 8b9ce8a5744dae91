import MeshLab

/// Ground skills, status changes and targets. The skills last for hours, so that they meet every disturbance.
final class FightScene: ParityScene {
  private static let (boss, provoked, trapped, slowed, dummy): (Int, Int, Int, Int, Int) = (
    31_360, 31_361, 31_362, 31_363, 31_364
  )
  private static let (provoke, safetyWall, pneuma, ankleSnare, flasher, marionette): (Int, Int, Int, Int, Int, Int) = (
    6, 12, 25, 117, 120, 396
  )
  /// Walls, traps, fields and storms, with one cell or many.
  private static let groundSkills: [Int] = [
    18, 70, 79, 80, 87, 89, 92, 115, 116, 119, 122, 125, 140, 229, 404, 2_238, 2_239, 2_299, 2_453, 2_465, 2_479, 288,
  ]
  /// Ground skills that follow their caster. A song is one only in pre-renewal.
  private static let (whistle, warmth): (Int, Int) = (319, 428)
  private static let trapItem: Int = 1_065
  private static let (x, y): (Int, Int) = (156, 130)
  /// Far from monsters, which would use the traps up.
  private static let field: Stage.Place = Stage.Place("prontera", 156, 250)

  static let name: String = "fights"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static let content: SceneContent = SceneContent(
    script: """
      prontera,\(x - 4),\(y + 4),1,1\tboss_monster\tHealer\t\(boss),1,3600000,0,1
      prontera,\(x - 4),\(y - 6),1,1\tmonster\tSlowed\t\(slowed),1,5000,0
      """,
    verbs: [
      "fight_master": #"atcommand "@addperm skill_unconditional";"#,
      "fight_lay": "unitskillusepos getcharid(3), atoi(getarg(0)), 1, atoi(getarg(1)), atoi(getarg(2)), -100;",
      "fight_cloud": "unitskillusepos atoi(getarg(0)), \(pneuma), 1, \(x - 4), \(y - 5), -100;",
      "fight_spawn": #"monster "prontera", atoi(getarg(1)), atoi(getarg(2)), "Foe", atoi(getarg(0)), 1;"#,
      "fight_slow": "sc_start SC_MARSHOFABYSS, \(SceneContent.hours), 5, 10000, SCSTART_NOAVOID, atoi(getarg(0));",
      "fight_speed": "getunitdata atoi(getarg(0)), .@unit; return .@unit[UMOB_SPEED];",
      "fight_anger": """
      getunitdata atoi(getarg(0)), .@unit;
      return .@unit[UMOB_TARGETID] == getcharid(3) ? "attacks the player" : "is calm";
      """,
      "fight_charge": "unitattack atoi(getarg(0)), getcharid(3);",
      // The charm's immunity to magic includes Safety Wall.
      "fight_bare": "nude;",
      "fight_cell": #"getunitdata atoi(getarg(0)), .@unit; return .@unit[UMOB_X] + "," + .@unit[UMOB_Y];"#,
      "fight_wall": "return getstatus(SC_SAFETYWALL);",
      "fight_strings": "return getstatus(SC_MARIONETTE, 1) + getstatus(SC_MARIONETTE2, 1);",
      "fight_sing": "unitskilluseid getcharid(3), checkre(0) ? \(warmth) : \(whistle), 1, getcharid(3), -100;",
      "fight_song": "percentheal 0, 100; return getstatus(SC_DANCING) || getstatus(SC_WARM);",
      "fight_rest": "unitstopattack getcharid(3);",
    ],
    monsters: [SceneContent.monster(boss, ", Class: Boss"), SceneContent.monster(slowed, ", WalkSpeed: 200")]
      + [(provoked, "01"), (trapped, "01"), (dummy, "06")].map {
        "{Id: \($0), AegisName: PARITY_\($0), Name: Foe, Level: 1, Hp: 9000000, AttackRange: 1, SkillRange: 10, "
          + "ChaseRange: 12, AttackDelay: 1000, WalkSpeed: 200, Ai: '\($1)'}"
      },
    entries: [
      SceneContent.skillDatabase: (groundSkills + [safetyWall, pneuma, ankleSnare, whistle, warmth]).map(
        SceneContent.lastingSkill)
        + ["{Id: \(flasher), Duration1: 25000}"]
    ],
    files: [
      "db/import/mob_skill_db.txt":
        "\n\(boss),Healer@AL_HEAL,idle,28,11,10000,0,3600000,no,self,myhpltmaxrate,50,,,,,,,\n"
    ])

  private let stage: Stage
  private var hunter: GameClient!
  /// Stands in the hunter's Safety Wall, and is the hunter's marionette.
  private var partner: GameClient!
  private var wizard: GameClient!
  private var bard: GameClient!
  private var laid: String = ""
  private var trapSetAt: Double = 0

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    let (sessions, x, y) = (FightScene.disturbances, FightScene.x, FightScene.y)
    func row(_ name: String, _ title: String, is text: String, _ read: @escaping ParityRow.Text) -> ParityRow {
      ParityRow(name, title, after: sessions, .text { [stage] in try stage.awaitText(text, read) })
    }
    return [
      row("ground", "the cells of many kinds of ground skills", is: "as laid") { [self] in
        ground() == laid ? "as laid" : "\(ground()) instead of \(laid)"
      },
      row("casters", "cells of Safety Wall, Ankle Snare and a monster's Pneuma", is: "true true true") { [self] in
        let cells = partner.view.groundSkills.values
        return [(x + 1, y), (x, y + 3), (x - 4, y - 5)].map { place in "\(cells.contains { ($0.x, $0.y) == place })"
        }
        .joined(separator: " ")
      },
      row("wall", "the protection of another player's Safety Wall", is: "1") { [self] in try partner.ask("fight_wall")
      },
      ParityRow("song", "the cells of a song or an aura after its caster's step", after: sessions, .text(song)),
      row("marionette", "Marionette Control", is: "both") { [self] in try strings() },
      row("provoked", "a provoked monster", is: "attacks the player") { [self] in
        try ask("fight_anger", about: FightScene.provoked)
      },
      row("marsh", "the step time of an unhurt monster in Marsh of Abyss", is: "300") { [self] in
        try ask("fight_speed", about: FightScene.slowed)
      },
      ParityRow(
        "held", "a snared monster that tries to reach the player, and a boss after its hourly heal", after: sessions,
        .text(held)),
      ParityRow(
        "attack", "a player's continuous attack", after: Disturbance.brief,
        .text { [self] in
          let before = try ask("hp", about: FightScene.dummy)
          return try stage.awaitText("goes on") {
            try ask("hp", about: FightScene.dummy) != before ? "goes on" : "ended"
          }
        }),
      ParityRow(
        "trap-item", "an unused trap turns into its item after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in
          try stage.seconds(from: trapSetAt, upTo: 35, to: "the trap's item") { wizard.view.drops[FightScene.trapItem] }
        }),
    ]
  }

  func setUp() throws {
    let (x, y) = (FightScene.x, FightScene.y)
    hunter = try stage.newPlayer(
      .init(place: .init("prontera", x, y), skills: [FightScene.provoke, FightScene.marionette]))
    partner = try stage.newPlayer(.init(place: .init("prontera", x + 2, y)))
    try hunter.createParty("Puppets")
    try hunter.inviteToParty(partner)
    try hunter.ask("fight_master")
    try hunter.ask("fight_lay \(FightScene.safetyWall) \(x + 1) \(y)")
    try hunter.ask("fight_lay \(FightScene.ankleSnare) \(x) \(y + 3)")
    try partner.ask("fight_bare")
    partner.walk(x: x + 1, y: y)
    try stage.awaitText("1") { try partner.ask("fight_wall") }
    for (kind, east, north) in [(FightScene.trapped, 0, 3), (FightScene.provoked, -1, 0), (FightScene.dummy, 2, -1)] {
      try hunter.ask("fight_spawn \(kind) \(x + east) \(y + north)")
    }
    try stage.awaitText("attacks the player") {
      hunter.use(skill: FightScene.provoke, on: try monster(FightScene.provoked))
      return try ask("fight_anger", about: FightScene.provoked)
    }
    try stage.awaitText("both") {
      hunter.use(skill: FightScene.marionette, on: partner.account)
      return try strings()
    }
    for verb in ["fight_cloud", "fight_slow"] { try ask(verb, about: FightScene.slowed) }
    let boss = try monster(FightScene.boss)
    try hunter.ask("sethp \(boss) 2000")
    try stage.awaitText("5000") { try hunter.ask("hp \(boss)") }
    try hunter.ask("sethp \(boss) 2000")
    try layField()
    bard = try stage.newPlayer(.init(place: .init("prontera", x, 281)))
    for verb in ["fight_master", "fight_bare", "fight_sing"] { try bard.ask(verb) }
  }

  func startShortTimers() throws {
    if stage.wantsRow("fights.attack") { partner.send(GamePacket(0x0437, .u32(try monster(FightScene.dummy)), .u8(7))) }
    guard stage.wantsRow("fights.trap-item") else { return }
    try wizard.ask("fight_master")
    try wizard.ask("fight_lay \(FightScene.flasher) \(FightScene.field.x + 3) \(FightScene.field.y)")
    trapSetAt = stage.loop.gameTime
  }

  func tidyUp() throws { try partner.ask("fight_rest") }

  /// In three columns to the north and south of the wizard. Ground skills outlast a warp within their map.
  private func layField() throws {
    let field = FightScene.field
    wizard = try stage.newPlayer(.init(place: field))
    try wizard.ask("fight_master")
    for (index, skill) in FightScene.groundSkills.enumerated() {
      let (x, y) = (field.x + 4 * (index % 3 - 1), field.y + [-13, -10, -7, -4, 3, 6, 9, 13][index / 3])
      try stage.warp(wizard, to: .init(field.map, x + (x < field.x ? 2 : -2), y + 2))
      _ = try wizard.insist("zeny")
      let before = Set(wizard.view.groundSkills.keys)
      try wizard.ask("fight_lay \(skill) \(x) \(y)")
      guard !before.isSuperset(of: wizard.view.groundSkills.keys) else { throw LabError("skill \(skill) was refused") }
    }
    try stage.warp(wizard, to: field)
    _ = try wizard.insist("zeny")
    laid = ground()
  }

  /// For each look: the number of cells, and the sum of their places. Without the trap that expires.
  private func ground() -> String {
    let cells = wizard.view.groundSkills.values.filter { ($0.x, $0.y) != (FightScene.field.x + 3, FightScene.field.y) }
    return Dictionary(grouping: cells, by: \.look).sorted { $0.key < $1.key }
      .map { "\($0): \($1.count) at \($1.reduce(0) { $0 + $1.x * $1.y })" }.joined(separator: ", ")
  }

  private func song() throws -> String {
    try stage.awaitText("1") { try bard.ask("fight_song") }
    let y = 281 + stage.round % 2
    bard.walk(x: FightScene.x, y: y)
    try stage.awaitText("prontera \(FightScene.x),\(y)") { try bard.ask("place") }
    let cells = bard.view.groundSkills.values
    return "\(cells.count), off centre by \(cells.reduce(0) { $0 + $1.y - y })"
  }

  private func strings() throws -> String {
    let partners = try [hunter, partner].map { try stage.number($0, "fight_strings") }
    return partners == [partner.account, hunter.account] ? "both" : "\(partners)"
  }

  private func held() throws -> String {
    try ask("fight_charge", about: FightScene.trapped)
    // An idle monster considers its skills once a second.
    try stage.loop.elapse(1.2)
    return try stage.awaitText("at \(FightScene.x),\(FightScene.y + 3); 2000 HP") {
      try "at \(ask("fight_cell", about: FightScene.trapped)); \(ask("hp", about: FightScene.boss)) HP"
    }
  }

  private func monster(_ kind: Int) throws -> Int { try stage.monster(kind, on: "prontera", askedBy: hunter) }

  @discardableResult
  private func ask(_ verb: String, about kind: Int) throws -> String { try hunter.ask("\(verb) \(try monster(kind))") }
}
