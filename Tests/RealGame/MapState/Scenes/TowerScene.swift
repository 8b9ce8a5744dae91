import MeshLab

/// A party halfway through the second floor of the stock Endless Tower. Each round has a new party.
final class TowerScene: ParityScene {
  /// The cells of the gates that lead out of floors 1 and 2.
  private static let gates: [String] = ["12 393", "96 393"]

  static let name: String = "tower"
  static let disturbances: Set<Disturbance> = Set(Disturbance.allCases)
  static let content: SceneContent = SceneContent(
    maps: ["e_tower"] + (1...6).map { "\($0)@tower" }, stockScripts: ["EndlessTower"],
    verbs: [
      "tower": #"return instance_mapname("1@tower", instance_id(IM_PARTY));"#,
      "enter": #"warp callfunc("Parity_tower"), atoi(getarg(0)), atoi(getarg(1));"#,
      "floor": """
      getmapxy .@map$, .@x, .@y;
      if (instance_id(IM_PARTY) <= 0 || .@map$ != callfunc("Parity_tower")) return "outside, on " + .@map$;
      return "floor " + (1 + .@x / 86) + " at " + .@x + "," + .@y;
      """,
      // SURVIVORS: kills all other monsters, and wounds these.
      "clear": """
      for (.@i = getmapunits(BL_MOB, callfunc("Parity_tower"), .@id) - 1; .@i >= 0; .@i--) {
        if (!unitexists(.@id[.@i])) continue;
        getunitdata .@id[.@i], .@unit;
        if (.@unit[UMOB_HP] <= 0) continue;
        if (.@unit[UMOB_CLASS] != 1106 || .@left >= atoi(getarg(0))) unitkill .@id[.@i];
        else setunitdata .@id[.@i], UMOB_HP, 700 + (++.@left);
      }
      """,
      "remaining": """
      .@map$ = callfunc("Parity_tower");
      for (.@i = getmapunits(BL_MOB, .@map$, .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        .@hp += .@unit[UMOB_HP];
      }
      .@event$ = instance_npcname("1FGate102tower", instance_id(IM_PARTY)) + "::OnMyMobDead";
      return mobcount(.@map$, "all") + " alive, " + mobcount(.@map$, .@event$) + " with the event, " + .@hp + " HP";
      """,
      "remember": """
      setinstancevar 'parity, 41, instance_id(IM_PARTY);
      setinstancevar 'parity$[2], "wolves", instance_id(IM_PARTY);
      """,
      "recall": """
      .@id = instance_id(IM_PARTY);
      if (.@id <= 0) return "no instance";
      return instance_live_info(ILI_NAME, .@id) + ", own party " + (instance_live_info(ILI_OWNER, .@id) == getcharid(1))
        + ", variables " + getinstancevar('parity, .@id) + " " + getinstancevar('parity$[2], .@id);
      """,
      "abandon": "if (instance_id(IM_PARTY) > 0) instance_destroy instance_id(IM_PARTY);",
    ])

  private let stage: Stage
  /// The leader and a member.
  private var party: [GameClient] = []

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow(
        "places", "where the party is", after: Disturbance.keepingSessions,
        .text { [self] in try party.map { try stage.ask($0, "floor") }.joined(separator: "; ") }),
      ParityRow("instance", "owner and instance variables", .text { [self] in try stage.ask(party[0], "recall") }),
      ParityRow("monsters", "the rest of floor 2", .text { [self] in try stage.ask(party[0], "remaining") }),
      ParityRow("time", "shift of the time limit on screen", .steady(tolerance: 2, unit: "s", timeLimit)),
      ParityRow(
        "gates", "the open gate of floor 1 and the closed gate of floor 2 lead to",
        .text { [self] in try TowerScene.gates.map { try step(party[1], onto: $0) }.joined(separator: "; ") }),
      ParityRow(
        "progress", "the party clears the floor and goes on",
        .text { [self] in
          try clear(floor: "2nd")
          let places = try party.map { try step($0, onto: TowerScene.gates[1]) }
          return places.joined(separator: "; ")
        }),
    ]
  }

  func prepare() throws {
    if let leader = party.first { try stage.ask(leader, "abandon") }
    for member in party { stage.dismiss(member) }
    // In pre-renewal, a login on e_tower leads to the save point, because the map has the flag `nosave`.
    party = try stage.newPlayers(Array(repeating: .init(place: .init("prontera", 156, 270)), count: 2))
    for member in party { try stage.warp(member, to: .init("e_tower", 79, 105)) }
    try party[0].createParty("Climbers \(stage.round)")
    try party[0].inviteToParty(party[1])
    try stage.loop.run(for: 0.5)
    let stone = try party[0].see("the stone") { $0.unit(kind: 406) }.id
    try party[0].talk(to: stone, choosing: 1)
    try party[0].receive(0x02cd)
    try party[0].awaitMap { try party[0].talk(to: stone, choosing: 2) }
    try party[1].awaitMap { try party[1].talk(to: stone, choosing: 1) }
    try clear(floor: "1st")
    for member in party { _ = try step(member, onto: TowerScene.gates[0]) }
    try stage.ask(party[0], "clear 12")
    try stage.ask(party[0], "remember")
  }

  private func clear(floor: String) throws {
    // A login never leads into the tower.
    if stage.disturbance == .restart { _ = try step(party[0], onto: "52 354") }
    party[0].discardInbox()
    try stage.ask(party[0], "clear 0")
    // The tower's script waits that long.
    try stage.loop.elapse(5)
    try party[0].hear("All Monsters on the \(floor) Level have been defeated")
  }

  /// Puts the player on a cell of the tower, and returns where the player is once a gate there has had its effect.
  private func step(_ client: GameClient, onto cell: String) throws -> String {
    try client.awaitMap { client.say("@parity enter enter \(cell)") }
    try stage.loop.elapse(1)
    return try stage.ask(client, "floor")
  }

  /// In Unix seconds.
  private func timeLimit() throws -> Double {
    party[0].discardInbox()
    // A client sends this after each map change, and the answer includes the instance window.
    party[0].send(GamePacket(0x0447))
    return Double(try party[0].receive(0x02cd).u32(at: 63))
  }
}
