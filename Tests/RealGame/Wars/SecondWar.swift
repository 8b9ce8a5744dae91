/// The second edition in Mardol: two guardian stones that hold up a barrier, three gates of barricades, and the Emperium.
enum SecondWar {
  private static let (guardian, barricade, firstStone, secondStone): (Int, Int, Int, Int) = (1_899, 1_905, 1_907, 1_908)
  private static let chests: [Int] = [1_324, 1_943]
  /// A cell of the barrier and of each gate.
  private static let walls: [(x: Int, y: Int)] = [(241, 74), (241, 53), (109, 124), (87, 171)]

  static let edition: WarEdition = WarEdition(
    name: "second", suffix: "2", castle: (29, "arug_cas01"), guilds: (GuildRows(id: 3), GuildRows(id: 4)),
    outskirts: "aru_gld", stockScripts: ["guild2/agit_main_se", "guild2/arug_cas01"], treasurer: "Manager#arug_cas01",
    ownFacts: [
      .guardians: WarEdition.count([guardian]), .chests: WarEdition.count(chests),
      .stones: WarEdition.count([firstStone, secondStone]), .barricades: WarEdition.count([barricade]),
      .walls: digits(walls.map { "checkcell(.@map$, \($0.x), \($0.y), CELL_CHKNOPASS)" }),
      .briefing: digits((0..<6).map { "$agit_ar01[\($0)]" }),
    ])

  static var steps: [Siege.Step] {
    opening + assault + defence
      + Siege.rewards(steward: ("Steward", 92, 378), vault: (254, 367), chests: 12, of: chests[0])
  }

  private static var opening: [Siege.Step] {
    [
      Siege.arrival(finding: [.owner: "3", .stones: "0", .barricades: "0", .walls: "0000", .briefing: "000000"]),
      Siege.step("the guilds take their places") {
        try $0.send(.lord, to: 110, 193)
        try $0.send(.sentry, to: 89, 221)
        try $0.send(.soldier, to: 209, 234)
      },
      Siege.step(
        "the war starts", [.war: "1 1", .emperiums: "1", .stones: "2", .barricades: "20", .walls: "1111"],
        evicting: [.soldier]
      ) { try $0.ask("start") },
      Siege.step("the lord calls the guardians", [.guardians: "4", .briefing: "000001"]) {
        try $0.talk(.lord, to: "Brace", choosing: ["Increase"])
      },
    ]
  }

  private static var assault: [Siege.Step] {
    [
      Siege.step("the second stone is hit") {
        try $0.send(.chief, to: 307, 189)
        try $0.wound(secondStone, by: .chief)
      },
      Siege.step("the first stone falls", [.stones: "1", .guardians: "2", .briefing: "100001"]) {
        try $0.send(.soldier, to: 209, 234)
        try $0.destroy(of: firstStone, by: .soldier)
      },
      Siege.step(
        "the second stone falls", isDecisive: true,
        [.stones: "0", .guardians: "0", .barricades: "16", .walls: "0111", .briefing: "110001"]
      ) { try $0.destroy(of: secondStone, by: .chief) },
      Siege.step("the first gate is damaged", [.barricades: "12"]) {
        try $0.send(.soldier, to: 242, 56)
        try $0.destroy(4, of: barricade, by: .soldier)
      },
      Siege.step("the first gate falls", [.barricades: "10", .walls: "0011", .briefing: "111001"]) {
        try $0.destroy(2, of: barricade, by: .soldier)
      },
      Siege.step("the second gate falls", [.barricades: "4", .walls: "0001", .briefing: "111101"]) {
        try $0.send(.chief, to: 110, 121)
        try $0.destroy(6, of: barricade, by: .chief)
      },
      Siege.step("the third gate falls", [.barricades: "0", .walls: "0000", .briefing: "111111"]) {
        try $0.send(.soldier, to: 87, 169)
        try $0.destroy(4, of: barricade, by: .soldier)
      },
      Siege.step(
        "the Emperium falls", isDecisive: true,
        [.owner: "4", .economy: "39", .defence: "15", .investments: "0", .emperiums: nil, .briefing: nil],
        evicting: [.lord, .sentry]
      ) {
        try $0.send(.chief, to: 87, 218)
        try $0.destroy(of: WarEdition.emperium, by: .chief)
      },
    ]
  }

  private static var defence: [Siege.Step] {
    [
      Siege.step("the next Emperium appears", [.emperiums: "1", .briefing: "221120"]) { try $0.stage.loop.elapse(10) },
      Siege.step("the winners are offered to rebuild a stone") {
        try $0.send(.soldier, to: 209, 234)
        try $0.talk(.soldier, to: "1st Guardian Stone", choosing: ["No"])
      },
      Siege.step("the lord strikes back") {
        try $0.send(.lord, to: 88, 219)
        try $0.wound(WarEdition.emperium, by: .lord)
      },
      Siege.step("the war ends", [.war: "0 0", .emperiums: "0", .briefing: "111120"]) {
        try $0.ask("end")
      },
    ]
  }

  private static func digits(_ expressions: [String]) -> String { (["\"\""] + expressions).joined(separator: " + ") }
}
