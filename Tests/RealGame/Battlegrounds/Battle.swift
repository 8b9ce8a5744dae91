import MeshLab

/// The two teams of a stock battleground on one server.
final class Battle {
  struct Arena {
    /// In `battleground_db.yml`.
    let name: String
    let map: String
    let teamSize: Int
    /// The variables with the teams' ids add 1 and 2 to this.
    let variable: String
    /// The start of the names of the NPCs that reward each team.
    let officers: [String]
    /// The verb that counts a player's reward.
    let reward: String

    static let kvm: Arena = Arena(
      name: "KVM (Level 80 and up)", map: "bat_c01", teamSize: 5, variable: "$@KvM01BG_id", officers: ["KVM Officer"],
      reward: "points")
    static let kvmWithRooms: Arena = Arena(
      name: "KVM (Level 60~79)", map: "bat_c02", teamSize: 5, variable: "$@KvM02BG_id", officers: ["KVM Officer"],
      reward: "points")
    static let flavius: Arena = Arena(
      name: "Flavius", map: "bat_b01", teamSize: 6, variable: "$@FlaviusBG1_id", officers: vintenars,
      reward: "count 7829")
    static let tierra: Arena = Arena(
      name: "Tierra Gorge", map: "bat_a01", teamSize: 6, variable: "$@TierraBG1_id", officers: vintenars,
      reward: "count 7828")

    private static let vintenars: [String] = ["Guillaume Vintenar", "Croix Vintenar"]
  }

  private static let maps: [String] = ["bat_a01", "bat_a02", "bat_b01", "bat_b02", "bat_c01", "bat_c02"]

  static let content: SceneContent = SceneContent(
    maps: maps + ["bat_room"],
    stockScripts: ["kvm/kvm01", "kvm/kvm02", "flavius01", "tierra01", "npc/battleground/bg_common"],
    // Only a real node can bring a player back to a map with `nosave`. The suite `shards` has such an arena.
    script: "-\tscript\tParityArenas\t-1,{\nOnInit:\n" + maps.map { "removemapflag \"\($0)\", MF_NOSAVE;\n" }.joined()
      + "end;\n}",
    verbs: [
      "points": "return kvm_point;",
      "variable": "return getd(getarg(0));",
      "noqueues": #"setbattleflag "feature.bgqueue", 0;"#,
      "fell": "unitkill atoi(getarg(0));",
      "roster": """
      .@count = bg_get_data(getd(getarg(0)), 1);
      for (.@i = 0; .@i < .@count; .@i++) .@list$ += " " + $@arenamembers[.@i];
      return .@list$;
      """,
      // MAP KIND X: the id of such a monster in that part of the map.
      "target": """
      for (.@i = getmapunits(BL_MOB, getarg(0), .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        .@gap = .@unit[UMOB_X] - atoi(getarg(2));
        if (.@unit[UMOB_CLASS] == atoi(getarg(1)) && .@unit[UMOB_HP] > 0 && .@gap * .@gap < 6400)
          return .@id[.@i];
      }
      """,
      // CHARACTER MONSTER
      "fetch": """
      getunitdata atoi(getarg(1)), .@unit;
      warp mapid2name(.@unit[UMOB_MAPID]), .@unit[UMOB_X], .@unit[UMOB_Y], atoi(getarg(0));
      """,
      // Leaves a monster with 1 HP, and says whether it lives.
      "wound": """
      if (!unitexists(atoi(getarg(0))) || callfunc("Parity_hp", getarg(0)) <= 0) return 0;
      setunitdata atoi(getarg(0)), UMOB_HP, 1;
      return 1;
      """,
    ])

  let stage: Stage
  let players: [GameClient]
  /// Stays in town, so that no warp drops a question.
  let referee: GameClient
  /// In their teams' order. A queue draws the sides.
  private(set) var guillaume: [GameClient] = []
  private(set) var croix: [GameClient] = []
  private let arena: Arena
  /// What each account's screen shows.
  private var scores: [Int: String] = [:]

  init(in arena: Arena, on stage: Stage) throws {
    (self.arena, self.stage) = (arena, stage)
    players = try stage.newPlayers((0..<2 * arena.teamSize).map { .init(place: Stage.Place("prontera", 156, 80 + $0)) })
    referee = try stage.newPlayer(.init(place: Stage.Place("prontera", 156, 120)))
  }

  static func expect<Value: Equatable>(_ value: Value, _ expected: Value, line: Int = #line) throws {
    guard value == expected else { throw LabError("line \(line) expects \(expected), and got \(value)") }
  }

  func dismiss() { (players + [referee]).forEach(stage.dismiss) }

  func apply(_ applicants: ArraySlice<GameClient>) throws {
    for player in applicants { try player.queue(for: arena.name) }
  }

  func accept(_ invited: ArraySlice<GameClient>) throws {
    for player in invited { try player.acceptBattle(arena.name) }
  }

  func awaitTeams() throws {
    try stage.loop.wait(for: "everybody in the arena") { players.allSatisfy { $0.map == arena.map } }
    for player in players { _ = try player.insist("zeny") }
    (guillaume, croix) = (try roster(1), try roster(2))
  }

  /// On every screen in the arena.
  func awaitScore(_ first: Int, _ second: Int) throws {
    try stage.loop.elapse(upTo: 90, for: "the score \(first):\(second)") {
      for player in players { scores[player.account] = player.takeScore() ?? scores[player.account] }
      return players.filter(\.isConnected).allSatisfy { scores[$0.account] == "\(first):\(second)" }
    }
  }

  func fell(_ player: GameClient) throws { try referee.ask("fell \(player.account)") }

  /// The player's own attack kills the monster, which only an enemy of its team can do.
  func destroy(_ kind: Int, near x: Int, by player: GameClient) throws {
    let target = try stage.number(referee, "target \(arena.map) \(kind) \(x)")
    guard target != 0 else { throw LabError("no monster \(kind) is near x = \(x)") }
    try player.awaitMap { try referee.ask("fetch \(player.character) \(target)") }
    try stage.loop.wait(for: "the death of monster \(kind)") {
      player.attack(target)
      try stage.loop.elapse(0.3)
      return try referee.ask("wound \(target)") == "0"
    }
  }

  /// Also checks that the teams still have all who are in the arena, in their order.
  func reward(_ members: [GameClient]) throws {
    // The last who fell respawns after a second.
    try stage.loop.elapse(1.5)
    let isInArena: (GameClient) -> Bool = { [arena] in $0.map == arena.map }
    try Battle.expect(
      try (roster(1) + roster(2)).filter(isInArena).map(\.name), (guillaume + croix).filter(isInArena).map(\.name))
    for player in members {
      _ = try player.insist("zeny")
      let officer = try player.see("the officer") { view in
        view.units.values.first { arena.officers.contains(where: $0.name.hasPrefix) }
      }
      try player.awaitMap { try player.converse(with: officer.id) }
    }
  }

  func awaitEnd() throws {
    let end = stage.loop.gameTime + 90
    while try ["1", "2"].contains(where: { try referee.ask("variable \(arena.variable)\($0)") != "0" }) {
      guard stage.loop.gameTime < end else { throw LabError("the script has not destroyed its teams") }
      try stage.loop.elapse(1)
    }
  }

  /// How many of each team have which reward and place.
  func outcome() throws -> String {
    try [guillaume, croix].map { team in
      let states = try team.map { player in
        let place = try player.ask("place")
        let isBack = players.firstIndex { $0 === player }.map { "prontera 156,\(80 + $0)" } == place
        return "with \(try player.ask(arena.reward)) at \(isBack ? "their entry points" : place)"
      }
      return Set(states).sorted().map { state in "\(states.count { $0 == state }) \(state)" }.joined(separator: ", ")
    }.joined(separator: "; ")
  }

  private func roster(_ side: Int) throws -> [GameClient] {
    try referee.ask("roster \(arena.variable)\(side)").split(separator: " ").compactMap { account in
      players.first { $0.account == Int(account) }
    }
  }
}
