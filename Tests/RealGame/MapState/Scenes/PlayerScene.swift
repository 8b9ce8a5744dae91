import MeshLab

/// What belongs to a session rather than to the saved character.
final class PlayerScene: ParityScene {
  /// Full Throttle, whose cooldown is at least 30 minutes.
  private static let skill: Int = 5_014
  private static let place: Stage.Place = Stage.Place("prontera", 156, 60)

  static let name: String = "players"
  static let disturbances: Set<Disturbance> = Set(Disturbance.allCases)
  static let content: SceneContent = SceneContent(verbs: [
    "bless": """
    sc_end SC_BLESSING;
    sc_start SC_BLESSING, 1800000, atoi(getarg(0));
    if (getstatus(SC_INCREASEAGI)) sc_end SC_INCREASEAGI; else sc_start SC_INCREASEAGI, 1800000, 10;
    bonus_script_clear;
    bonus_script "{ bonus bMaxHP," + getarg(0) + "; }", 1800;
    """,
    "statuses": """
    return "Blessing " + getstatus(SC_BLESSING, 1) + ", Increase AGI " + getstatus(SC_INCREASEAGI, 1)
      + ", maximum SP " + MaxSp;
    """,
    // Ends the skill's own status changes, which would expire during a row.
    "calm": "sc_end SC_FULL_THROTTLE; sc_end SC_REBOUND;",
    "blessing": "return getstatus(SC_BLESSING, 5);",
    "health": "return MaxHp;",
    "address": "return getcharip();",
  ])

  private let stage: Stage
  private var player: GameClient!
  private var earner: GameClient!
  private var earned: Int = 0
  /// As shown at the cast.
  private var cooldownEnd: Double = 0

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow(
        "connected", "players who were disconnected", after: Disturbance.keepingSessions,
        .text { [self] in "\(stage.players.count { !$0.isConnected })" }),
      ParityRow(
        "zeny-shown", "zeny on screen minus zeny on the server, after a gain in the last moment",
        .text { [self] in
          let actual = try stage.number(earner, "zeny")
          return "\(earner.view.zeny - actual)"
        }),
      ParityRow(
        "zeny-kept", "zeny lost of that gain", after: Disturbance.orderly,
        .text { [self] in "\(earned - (try stage.number(earner, "zeny")))" }),
      ParityRow("place", "map and cell", .kept { [self] in try stage.ask(player, "place") }),
      ParityRow("statuses", "status changes, started and ended", .text { [self] in try stage.ask(player, "statuses") }),
      ParityRow(
        "status-time", "shift of a status change's end", after: Disturbance.keepingSessions,
        .steady(tolerance: 2, unit: "s") { [self] in
          Double(try stage.number(player, "blessing")) / 1_000 + stage.loop.gameTime
        }),
      ParityRow("bonus", "maximum HP with a bonus script", .text { [self] in try stage.ask(player, "health") }),
      ParityRow(
        "cooldown-time", "shift of a cooldown's end on screen", after: Disturbance.keepingSessions,
        .number(tolerance: 2, unit: "s") { [self] in try shownCooldownEnd() - cooldownEnd }),
      ParityRow("cooldown", "a skill during its cooldown", .text(cast)),
      ParityRow("address", "getcharip()", .text { [self] in try stage.ask(player, "address") }),
    ]
  }

  func setUp() throws {
    player = try stage.newPlayer(
      .init(place: PlayerScene.place, skills: [PlayerScene.skill], sourceAddress: GameNetwork.fixedPlayerAddress))
    earner = try stage.newPlayer(.init(place: PlayerScene.place))
    guard try cast() == "cast" else { throw LabError("the skill was refused") }
    cooldownEnd = try shownCooldownEnd()
    try stage.ask(player, "calm")
  }

  func prepare() throws {
    try stage.ask(player, "bless \(3 * stage.round)")
    player.walk(x: PlayerScene.place.x, y: PlayerScene.place.y + stage.round)
  }

  func interrupt() throws {
    try stage.ask(earner, "earn")
    earned = earner.view.zeny
  }

  private func shownCooldownEnd() throws -> Double {
    try player.see("the cooldown") { $0.cooldowns[PlayerScene.skill] }
  }

  private func cast() throws -> String {
    player.discardInbox()
    player.use(skill: PlayerScene.skill)
    // The skill has no cast time, and a refusal has no packet.
    try stage.ask(player, "place")
    return player.hasReceived(0x043d) ? "cast" : "refused"
  }
}
