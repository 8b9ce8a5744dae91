import MeshLab

/// A player who re-enters the same map has never left it.
final class SameMapScene: ParityScene {
  private static let gate: Stage.Place = Stage.Place("geffen", 119, 40)
  private static let arena: Stage.Place = Stage.Place("pvp_y_1-1", 156, 180)
  private static let street: Stage.Place = Stage.Place("prontera", 156, 90)

  static let name: String = "same-map"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static var content: SceneContent {
    var content = CarriedScene.content
    content.maps += ["pvp_y_1-1"]
    content.script += """

      geffen\tmapflag\tloadevent
      geffen\tmapflag\tallowks
      geffen\tmapflag\ttown\toff
      geffen,119,41,4\tscript\tParity Threshold\t4_F_KAFRA1,2,2,{
        end;
      OnTouch:
        parity_touches++;
        end;
      OnPCLoadMapEvent:
        if (strcharinfo(3) == "geffen") parity_loads++;
        end;
      }
      geffen,120,41,4\tscript\tParity Sentry\t4_F_KAFRA1,2,2,{
        end;
      OnTouch_:
        parity_challenges++;
        end;
      }
      geffen,118,41,4\tscript\tParity Ghost\t4_F_KAFRA1,{
        end;
      }
      """
    content.moreVerbs = [
      ("sameevents", #"return parity_loads + " loads, " + parity_touches + " touches, " + parity_challenges;"#),
      ("samesettle", #"cloakonnpc "Parity Ghost", getcharid(0); setpcblock PCBLOCK_EMOTION, true; sit;"#),
      ("samesitting", #"return "sits " + readparam(Sitting) + ", blocks " + getpcblock();"#),
      ("samedie", "if (Hp) unitkill getcharid(3);"),
      ("sameraise", "recovery 0;"),
      ("samelife", #"return "HP " + (Hp > 0) + " after " + PC_DIE_COUNTER + " deaths";"#),
      ("sameidle", #"return checkidle(getarg(0) + " " + getarg(1));"#),
      ("samestorage", "openstorage;"),
    ]
    return content
  }

  private let stage: Stage
  private var resident: GameClient!
  private var neighbour: GameClient!
  private var corpse: GameClient!
  private var suspect: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      row("notices", "notices about a rental item and kill stealing") { [self] in
        "\(resident.takeAll { $0.id == 0x0298 || $0.text(after: "Kill Steal") != nil ? $0 : nil }.count)"
      },
      ParityRow(
        "idle", "shift of the time from which `checkidle` counts", after: Disturbance.brief,
        .steady(tolerance: 1.9, unit: "s") { [self] in
          stage.loop.gameTime - Double(try stage.number(neighbour, "sameidle \(resident.name)"))
        }),
      row("events", "`OnPCLoadMapEvent`, `OnTouch` and `OnTouch_` of two players") { [self] in
        try [resident, neighbour].map { try stage.ask($0, "sameevents") }.joined(separator: "; ")
      },
      row("hourly", "hourly points by `attachnpctimer`") { [self] in try CarriedScene.hourlyPoint(of: resident) },
      row("look", "`setlook`, `changebase`, a title, an item's bonus and its `EquipScript`") { [self] in
        let job = try neighbour.see("the resident") { $0.unit(named: resident.name) }.kind
        return try "\(stage.ask(resident, "carriedlook")), job \(job)"
      },
      row("sitting", "sitting, and `setpcblock`") { [self] in try stage.ask(resident, "samesitting") },
      row("cloak", "an NPC that is cloaked for one player") { [self] in
        let ghost = try neighbour.see("the ghost") { $0.unit(named: "Parity Ghost") }
        try stage.ask(resident, "zeny")
        // Pandas also removes a cloaked NPC from the client.
        let cloaked = 4
        return "\(resident.view.units[ghost.id]?.options ?? cloaked) \(ghost.options)"
      },
      row("rights", "permissions that a script has changed", after: Disturbance.ofDoors) { [self] in
        try stage.ask(resident, "carriedrights")
      },
      row("storage", "an open storage", after: Disturbance.brief) { [self] in
        try neighbour.closeStorage()
        return "closed"
      },
      row("dead", "a dead player who waits to be revived", observeCorpse),
      row("captcha", "an open captcha after one wrong answer") { [self] in
        try suspect.receive(0x0a58)
        let story = try CarriedScene.solveCaptcha(as: suspect)
        // The other suite has volunteers, after whom class 0 gives all attempts again.
        return Disturbance.ofDoors.contains(stage.disturbance) ? story : String(story.drop { $0 != "," }.dropFirst(2))
      },
    ]
  }

  func setUp() throws {
    resident = try stage.newPlayer(
      .init(
        place: SameMapScene.gate, skills: [CarriedScene.firstAid],
        statements: { CarriedScene.hourly($0) + CarriedScene.wearingAmulet($0) }))
    corpse = try stage.newPlayer(.init(place: SameMapScene.street))
    suspect = try stage.newPlayer(.init(place: SameMapScene.street))
    try CarriedScene.dress(resident)
    for verb in ["samesettle", "carriedgrant"] { try stage.ask(resident, verb) }
    neighbour = try stage.newPlayer(.init(place: SameMapScene.gate))
  }

  func startTimers() throws {
    guard SameMapScene.disturbances.contains(stage.disturbance) else { return }
    // After two deaths, a PvP map sends the player away.
    if stage.disturbance == .move {
      try stage.warp(corpse, to: SameMapScene.arena)
    } else if corpse.map != SameMapScene.street.map || corpse.view.cell.y != SameMapScene.street.y {
      try stage.warp(corpse, to: SameMapScene.street)
    }
    corpse.say("@parity none samedie")
    try stage.loop.wait(for: "the death", every: 0.1) { try corpse.insist("samelife").hasPrefix("HP 0") }
    if Disturbance.brief.contains(stage.disturbance) { try stage.ask(neighbour, "samestorage") }
    suspect.forget(0x0a58)
    suspect.say("@parity none carriedcaptcha")
    try suspect.receive(0x0a59)
    try CarriedScene.answerCaptchaWrongly(as: suspect)
  }

  func interrupt() throws {
    resident.discardInbox()
    // The mesh must send these again, because a loading screen has cleared the client's.
    guard stage.mesh != nil else { return }
    suspect.forget(0x0a58)
    corpse.discardInbox()
  }

  /// A captcha blocks commands. rAthena ignores an answer or a closed storage that nobody has opened.
  func tidyUp() throws {
    guard SameMapScene.disturbances.contains(stage.disturbance) else { return }
    suspect.send(CarriedScene.solution)
    neighbour.send(GamePacket(0x0193))
    _ = try suspect.insist("place")
    try stage.ask(corpse, "sameraise")
  }

  private func observeCorpse() throws -> String {
    try corpse.receive(0x0080) { $0.u32(at: 2) == corpse.account && $0.u8(at: 6) == 1 }
    var story = try ["samelife", "place", "sameraise", "samelife", "place"].map { try stage.ask(corpse, $0) }
    if stage.disturbance == .move {
      try corpse.awaitMap { corpse.say("@parity none samedie") }
      story.append(try stage.ask(corpse, "place"))
    }
    return story.joined(separator: "; ")
  }

  private func row(
    _ name: String, _ title: String, after disturbances: Set<Disturbance> = SameMapScene.disturbances,
    _ read: @escaping ParityRow.Text
  ) -> ParityRow {
    ParityRow(name, title, after: disturbances, .text(read))
  }
}
