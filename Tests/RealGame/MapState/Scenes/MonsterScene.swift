import MeshLab

/// Stock bosses and spawns, and spawn lines whose delays are short enough to watch.
final class MonsterScene: ParityScene {
  /// Stock monsters. The Greatest General never moves.
  private static let (phreeoni, mistress, general, poring): (Int, Int, Int, Int) = (1_159, 1_059, 1_277, 1_002)
  private static let (quickBoss, quick, slow, summoned): (Int, Int, Int, Int) = (31_010, 31_011, 31_012, 31_013)
  private static let tomb: Int = 565
  private static let arena: Stage.Place = Stage.Place("prontera", 156, 90)

  static let name: String = "monsters"
  static let content: SceneContent = SceneContent(
    maps: ["mjolnir_04", "moc_fild17", "pay_fild10"],
    stockScripts: ["mobs/fields/mjolnir", "mobs/fields/morocc", "mobs/fields/payon"],
    script: """
      prontera,156,91,1,1\tboss_monster\tQuick boss\t\(quickBoss),1,40000,0,1
      prontera,155,90,1,1\tmonster\tQuick\t\(quick),1,35000,0
      prontera,157,90,1,1\tmonster\tSlow\t\(slow),8,3600000,0
      pay_fild10,0,0\tmonster\tWalker\t\(poring),1,5000,0
      -\tscript\tParitySummoner\t-1,{
      OnKilled:
        dispbottom "event for " + strcharinfo(0) + ", monster " + killedrid;
        end;
      }
      """,
    verbs: [
      "mirror": "sc_end SC_BOSSMAPINFO; sc_start SC_BOSSMAPINFO, 1500, 0;",
      "wound": """
      for (.@i = getmapunits(BL_MOB, "pay_fild10", .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        if (.@unit[UMOB_CLASS] == \(general) && .@unit[UMOB_HP] > 100 && rand(2))
          setunitdata .@id[.@i], UMOB_HP, .@unit[UMOB_HP] - rand(1, 50);
      }
      """,
      // Slaves come and go by themselves.
      "population": """
      for (.@i = getmapunits(BL_MOB, getarg(0), .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        if (.@unit[UMOB_HP] > 0 && !.@unit[UMOB_MASTERAID]) .@alive++;
      }
      return .@alive;
      """,
      "cell": "getunitdata atoi(getarg(0)), .@unit; return .@unit[getarg(1) == \"x\" ? UMOB_X : UMOB_Y];",
      "call": """
      monster "prontera", 154, 88 + atoi(getarg(0)), "Called", \(summoned), 2, "ParitySummoner::OnKilled";
      setunitdata $@mobid[0], UMOB_HP, 1234;
      """,
      "called": #"return mobcount("prontera", "ParitySummoner::OnKilled");"#,
    ],
    monsters: [SceneContent.monster(quickBoss, ", Class: Boss, MvpExp: 1, Modes: {Mvp: true}")]
      + [quick, slow, summoned].map { SceneContent.monster($0) })

  private let stage: Stage
  /// Stands at Phreeoni's tomb.
  private var hunter: GameClient!
  /// Stays on pay_fild10, so that its monsters stay too.
  private var ranger: GameClient!
  private var fighter: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow(
        "walker-x", "a wandering monster has moved east by", after: Disturbance.brief,
        .steady(tolerance: 25, unit: "cells") { [self] in try walker("x") }),
      ParityRow(
        "walker-y", "and north by", after: Disturbance.brief,
        .steady(tolerance: 25, unit: "cells") { [self] in try walker("y") }),
      ParityRow(
        "boss-timer", "shift of Phreeoni's respawn in a Convex Mirror", .steady(tolerance: 2, unit: "min", respawnTime)),
      ParityRow("tomb", "Phreeoni's tomb", .kept(readTomb)),
      ParityRow(
        "boss-hp", "HP of a wounded Mistress on a map without players",
        .kept { [self] in
          try stage.ask(fighter, "hp \(try stage.monster(MonsterScene.mistress, on: "mjolnir_04", askedBy: fighter))")
        }),
      ParityRow(
        "places", "places and HP of the Greatest Generals on pay_fild10",
        .kept { [self] in try stage.ask(ranger, "census pay_fild10 \(MonsterScene.general)") }),
      ParityRow(
        "population", "monsters on pay_fild10", .text { [self] in try stage.ask(ranger, "population pay_fild10") }),
      ParityRow(
        "dead", "a spawn of 8 with a delay of an hour, one killed per round",
        .kept { [self] in try stage.ask(fighter, "census prontera \(MonsterScene.slow)") }),
      ParityRow(
        "scripted", "script-spawned monsters",
        .kept { [self] in try stage.ask(fighter, "census prontera \(MonsterScene.summoned)") }),
      ParityRow("event", "killing one of them", .text(killSummoned)),
      ParityRow(
        "respawn", "a monster respawns after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try respawnDelay(of: MonsterScene.quick) }),
      ParityRow(
        "boss-respawn", "a boss respawns after", after: Disturbance.brief, waits: true,
        .number(tolerance: 1.5, unit: "s") { [self] in try respawnDelay(of: MonsterScene.quickBoss) }),
    ]
  }

  func setUp() throws {
    hunter = try stage.newPlayer(.init(place: .init("mjolnir_04", 0, 0)))
    let mistress = try stage.monster(MonsterScene.mistress, on: "mjolnir_04", askedBy: hunter)
    try stage.ask(hunter, "sethp \(mistress) \(try stage.number(hunter, "hp \(mistress)") - 4_321)")
    try stage.warp(hunter, to: .init("moc_fild17", 0, 0))
    try stage.kill(try stage.monster(MonsterScene.phreeoni, on: "moc_fild17", askedBy: hunter), by: hunter)
    ranger = try stage.newPlayer(.init(place: .init("pay_fild10", 0, 0)))
    fighter = try stage.newPlayer(.init(place: MonsterScene.arena))
  }

  func prepare() throws {
    try stage.ask(ranger, "wound")
    try stage.ask(fighter, "call \(stage.round)")
    try kill(MonsterScene.slow)
    try hunter.see("the tomb") { $0.unit(kind: MonsterScene.tomb) }
    guard timesRespawns else { return }
    for kind in [MonsterScene.quick, MonsterScene.quickBoss] {
      try fighter.see("monster \(kind)") { $0.unit(kind: kind) }
    }
  }

  func startTimers() throws {
    guard timesRespawns else { return }
    for kind in [MonsterScene.quick, MonsterScene.quickBoss] { try kill(kind) }
  }

  /// Only these rows wait until the two monsters are back for the next round.
  private var timesRespawns: Bool { stage.wantsRow("monsters.respawn") || stage.wantsRow("monsters.boss-respawn") }

  private func kill(_ kind: Int) throws {
    try stage.kill(try stage.monster(kind, on: "prontera", askedBy: fighter), by: fighter)
  }

  private func walker(_ axis: String) throws -> Double {
    let id = try stage.monster(MonsterScene.poring, on: "pay_fild10", askedBy: ranger)
    return Double(try stage.number(ranger, "cell \(id) \(axis)"))
  }

  /// In minutes of game time.
  private func respawnTime() throws -> Double {
    hunter.discardInbox()
    try stage.ask(hunter, "mirror")
    // Older versions first show every boss as alive.
    let mirror = try hunter.receive(0x0293) { $0.u8(at: 2) == 3 }
    return Double(mirror.u16(at: 11) * 60 + mirror.u16(at: 13)) + stage.loop.gameTime / 60
  }

  private func readTomb() throws -> String {
    let tomb = try hunter.see("the tomb") { $0.unit(kind: MonsterScene.tomb) }
    let text = try hunter.talk(to: tomb.id).joined(separator: " ")
    return "\(tomb.x),\(tomb.y) " + text.replacing("^EE0000", with: "").replacing("^000000", with: "")
  }

  private func killSummoned() throws -> String {
    fighter.discardInbox()
    try kill(MonsterScene.summoned)
    return "event for \(try fighter.hear("event for ")); \(try stage.ask(fighter, "called")) left"
  }

  private func respawnDelay(of kind: Int) throws -> Double {
    try stage.seconds(from: fighter.view.deaths[kind] ?? 0, upTo: 50, to: "the respawn of \(kind)") {
      fighter.view.unit(kind: kind)?.seenAt
    }
  }
}
