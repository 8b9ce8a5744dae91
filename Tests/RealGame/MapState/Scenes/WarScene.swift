import MeshLab

/// A War of Emperium in Kriemhild with the stock scripts. Two guilds take the castle from each other in turn.
final class WarScene: ParityScene {
  private static let castle: String = "prtg_cas01"
  private static let emperium: Int = 1_288
  private static let throne: Stage.Place = Stage.Place(castle, 197, 196)

  static let name: String = "war"
  static let content: SceneContent = SceneContent(
    maps: [castle, "prt_gld"], stockScripts: ["guild/agit_main", "guild/prtg_cas01"],
    verbs: [
      "claim": #"agitstart; doevent "Agit#\#(castle)::OnAgitBreak";"#,
      // What the castle's steward does after his dialogue.
      "hire": """
      for (.@i = 0; .@i < 3; .@i++) setcastledata "\(castle)", CD_ENABLED_GUARDIAN00 + .@i, 1;
      donpcevent "Guardian#\(castle)::OnSpawnGuardians";
      """,
      "smite": "unitkill atoi(getarg(0));",
      "guardians": """
      for (.@i = 0; .@i < 3; .@i++) .@hp$[.@i] = "" + guardianinfo("\(castle)", .@i, 2);
      return mobcount("\(castle)", "Guardian#\(castle)::OnGuardianDied") + " alive, HP " + implode(.@hp$, " ");
      """,
      "war": #"return "war " + agitcheck() + ", gvg " + getmapflag("\#(castle)", MF_GVG);"#,
      "lord": #"return getcastledata("\#(castle)", CD_GUILD_ID);"#,
    ])

  private let stage: Stage
  /// The masters of guilds 1 and 2.
  private var masters: [GameClient] = []
  private var attacker: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow("running", "the war is on", .text { [self] in try stage.ask(attacker, "war") }),
      ParityRow("owner", "the owning guild", .kept { [self] in try stage.ask(attacker, "lord") }),
      ParityRow(
        "attacker", "the attacker's place", after: Disturbance.keepingSessions,
        .text { [self] in try stage.ask(attacker, "place") }),
      ParityRow(
        "emperium", "the damaged Emperium",
        .kept { [self] in try stage.ask(attacker, "census \(WarScene.castle) \(WarScene.emperium)") }),
      ParityRow(
        "guardians", "three guardians: one dead, one wounded", .kept { [self] in try stage.ask(attacker, "guardians") }),
      ParityRow("conquest", "the attacker breaks the Emperium", .text(conquer)),
    ]
  }

  func setUp() throws {
    masters = try [1, 2].map { guild in
      try stage.newPlayer(.init(place: .init("prontera", 156, 40), statements: GuildRows(id: guild).join))
    }
    try stage.ask(masters[0], "claim")
    try stage.loop.wait(for: "the first owner", every: 0.3) { try stage.ask(masters[0], "lord") == "1" }
  }

  func prepare() throws {
    attacker = masters[try stage.ask(masters[0], "lord") == "1" ? 1 : 0]
    try stage.ask(attacker, "hire")
    try stage.ask(attacker, "smite \(try stage.monster(1_287, on: WarScene.castle, askedBy: attacker))")
    try stage.ask(
      attacker, "sethp \(try stage.monster(1_287, on: WarScene.castle, askedBy: attacker)) \(9_000 + stage.round)")
    try stage.warp(attacker, to: WarScene.throne)
    let emperium = try attacker.see("the Emperium") { $0.unit(kind: WarScene.emperium) }.id
    let full = try stage.number(attacker, "hp \(emperium)")
    try stage.loop.wait(for: "a hit on the Emperium") {
      attacker.attack(emperium)
      try stage.loop.elapse(1)
      return try stage.number(attacker, "hp \(emperium)") < full
    }
  }

  private func conquer() throws -> String {
    // A login never leads into a castle.
    if stage.disturbance == .restart { try stage.warp(attacker, to: WarScene.throne) }
    let before = try stage.ask(attacker, "lord")
    attacker.discardInbox()
    try stage.kill(try attacker.see("the Emperium") { $0.unit(kind: WarScene.emperium) }.id, by: attacker)
    try attacker.hear("The emperium has been destroyed")
    try attacker.see("the next Emperium") { $0.unit(kind: WarScene.emperium) }
    return "the castle goes from guild \(before) to guild \(try stage.ask(attacker, "lord"))"
  }
}
