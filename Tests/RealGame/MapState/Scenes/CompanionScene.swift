import MeshLab

/// A homunculus, a mercenary, an elemental, a pet and summoned monsters. `CompanionCrossingScene` shares the scripts.
final class CompanionScene: ParityScene {
  private static let summonAgni: Int = 2_457
  private static let (egg, prize): (Int, Int) = (9_001, 39_361)
  /// What `buffs` gives while all three have theirs.
  static let allBuffs: String = "true true true, 500 more flee"
  /// Pre-renewal has no elementals.
  static let agni: String =
    "{Id: 2114, AegisName: EL_AGNI_S, Name: Agni, Level: 100, Size: Small, Element: Fire, ElementLevel: 4}"

  static let name: String = "companions"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static let content: SceneContent = SceneContent(
    verbs: [
      // With less SP, the elemental's attack is negative, and the database rejects it.
      "team_hire": """
      bonus_script "{ bonus bMaxSP,5000; }", 7200;
      atcommand "@addperm skill_unconditional";
      atcommand "@makehomun 6001";
      mercenary_create 6017, \(SceneContent.hours);
      """,
      "team_elemental": "unitskilluseid getcharid(3), \(summonAgni), 1, getcharid(3), -100;",
      "team_ids": #"return gethominfo(7) + " " + getmercinfo(8) + " " + geteleminfo(1);"#,
      // Clients see this status change as an option.
      "team_buff": """
      sc_start SC_ORCISH, \(SceneContent.hours), 1, 10000, SCSTART_NOAVOID, atoi(getarg(0));
      sc_start SC_INCFLEE, \(SceneContent.hours), 500, 10000, SCSTART_NOAVOID, atoi(getarg(0));
      """,
      "team_flee": "getunitdata gethominfo(7), .@unit; return .@unit[UHOM_FLEE] / 500 * 500;",
      "team_summon": """
      getmapxy .@map$, .@x, .@y;
      summon "Servant", 1007, \(SceneContent.hours);
      clone .@map$, .@x, .@y + 1, "", getcharid(0), getcharid(0), MD_CANMOVE, 1, \(SceneContent.hours / 1_000);
      monster .@map$, .@x, .@y, "Legion", 1004, 1, "", Size_Small, AI_LEGION;
      setunitdata $@mobid[0], UMOB_MASTERAID, gethominfo(7);
      sc_start4 SC_DEVOTION, \(SceneContent.hours), getmercinfo(8), 0, 14, 0;
      """,
      "team_robot": #"setunitdata summon("Robot", 1007, \#(SceneContent.hours)), UMOB_AI, AI_ABR;"#,
      "team_summons": """
      for (.@i = getmapunits(BL_MOB, strcharinfo(3), .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        if (!.@unit[UMOB_MASTERAID]) continue;
        .@own += .@unit[UMOB_MASTERAID] == getcharid(3);
        .@clones += getunitname(.@id[.@i]) == strcharinfo(0);
        .@legion += .@unit[UMOB_MASTERAID] == gethominfo(7);
      }
      return .@own + " own, " + .@clones + " cloned, " + .@legion + " of the homunculus";
      """,
      "team_devotion": "return getstatus(SC_DEVOTION, 1) == getmercinfo(8);",
      "team_egg": "makepet 1002;",
      "team_hatch": "bpet;",
      // Also hands the loot to the owner.
      "team_loot": "petloot 10; return getpetinfo(PETINFO_CLASS);",
    ],
    items: [SceneContent.item(prize)],
    entries: [
      SceneContent.skillDatabase: [SceneContent.lastingSkill(summonAgni)],
      "db/import/elemental_db.yml": [agni],
    ])

  private let stage: Stage
  private var owner: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  /// Gives the player three companions with status changes.
  static func hire(for owner: GameClient, on stage: Stage) throws {
    for verb in ["team_hire", "team_elemental"] { try owner.ask(verb) }
    try stage.awaitText("3") { "\(try ids(of: owner).count)" }
    for id in try ids(of: owner) { try owner.ask("team_buff \(id)") }
  }

  static func hatchPet(for owner: GameClient, on stage: Stage) throws {
    try owner.ask("team_egg")
    let hatching = GamePacket(0x01a7, .u16(try owner.slot(of: CompanionScene.egg)))
    try owner.ask("team_hatch")
    owner.send(hatching)
    try stage.awaitText("1002") { try owner.insist("team_loot") }
  }

  static func buffs(of owner: GameClient) throws -> String {
    let shown = try ids(of: owner).map { "\(owner.view.units[$0].map { $0.options & 0x800 != 0 } ?? false)" }
    return try "\(shown.joined(separator: " ")), \(owner.ask("team_flee")) more flee"
  }

  private static func ids(of owner: GameClient) throws -> [Int] {
    try owner.insist("team_ids").split(separator: " ").compactMap { Int($0) }.filter { $0 != 0 }
  }

  var rows: [ParityRow] {
    let sessions = CompanionScene.disturbances
    func answer(_ verb: String, is text: String) -> ParityRow.Probe {
      .text { [self] in try stage.awaitText(text) { try owner.ask(verb) } }
    }
    return [
      ParityRow(
        "buffs", "status changes of a homunculus, a mercenary and an elemental", after: sessions,
        .text { [self] in try stage.awaitText(CompanionScene.allBuffs) { try CompanionScene.buffs(of: owner) } }),
      ParityRow("devotion", "a mercenary's Devotion", after: sessions, answer("team_devotion", is: "1")),
      ParityRow(
        "summons", "summoned monsters", after: sessions,
        answer("team_summons", is: "2 own, 1 cloned, 1 of the homunculus")),
      ParityRow(
        "loot", "of three items that a pet has picked up, the owner gets", after: [.kill, .move],
        .text { [self] in
          try owner.ask("team_loot")
          let count = try owner.ask("count \(CompanionScene.prize)")
          return owner.view.groundItem(CompanionScene.prize) == nil ? count : count + ", and more lie on the ground"
        }),
    ]
  }

  func setUp() throws {
    owner = try stage.newPlayer(.init(place: .init("prontera", 60, 205), items: [CompanionScene.prize: 3]))
    try CompanionScene.hire(for: owner, on: stage)
    try owner.ask("team_summon")
    try CompanionScene.hatchPet(for: owner, on: stage)
  }

  func prepare() throws {
    guard stage.wantsRow("companions.loot") else { return }
    try owner.drop(3, of: CompanionScene.prize)
    try stage.loop.elapse(upTo: 30, for: "the pet to take the items") {
      owner.view.groundItem(CompanionScene.prize) == nil
    }
  }
}
