/// The first edition in Kriemhild: guardians and the Emperium.
enum FirstWar {
  private static let (soldierGuardian, chest): (Int, Int) = (1_287, 1_354)

  static let edition: WarEdition = WarEdition(
    name: "first", suffix: "", castle: (15, "prtg_cas01"), guilds: (GuildRows(id: 1), GuildRows(id: 2)),
    outskirts: "prt_gld", stockScripts: ["guild/agit_main", "guild/prtg_cas01"], treasurer: "Treasure#prtg_cas01",
    ownFacts: [.guardians: WarEdition.count([soldierGuardian]), .chests: WarEdition.count([chest, chest + 1])])

  static var steps: [Siege.Step] {
    [
      Siege.arrival(finding: [.owner: "1"]),
      Siege.step("the lord hires two guardians", [.guardians: "2"]) { siege in
        try siege.send(.lord, to: 112, 183)
        for _ in 0..<2 {
          try siege.talk(.lord, to: "Ahvray", choosing: ["Summon Guardian", "Not Implemented", "Summon"])
        }
        try siege.send(.sentry, to: 199, 199)
        try siege.send(.soldier, to: 196, 197)
      },
      Siege.step("the war starts", [.war: "1 1", .emperiums: "1"], evicting: [.soldier]) { try $0.ask("start") },
      Siege.step("a guardian falls", [.guardians: "1"]) {
        try $0.send(.soldier, to: 196, 197)
        let guardian = try $0.stage.monster(soldierGuardian, on: edition.castle.map, askedBy: $0[.soldier])
        try $0.stage.kill(guardian, by: $0[.soldier])
      },
      Siege.step("the Emperium is hit") {
        try $0.send(.chief, to: 197, 196)
        try $0.wound(WarEdition.emperium, by: .chief)
      },
      Siege.step(
        "the Emperium falls", isDecisive: true,
        [.owner: "2", .economy: "39", .defence: "15", .investments: "0", .guardians: "0", .emperiums: nil],
        evicting: [.lord, .sentry]
      ) { try $0.destroy(of: WarEdition.emperium, by: .soldier) },
      Siege.step("the next Emperium appears", [.emperiums: "1"]) { try $0.stage.loop.elapse(1) },
      Siege.step("the lord strikes back") {
        try $0.send(.lord, to: 198, 197)
        try $0.wound(WarEdition.emperium, by: .lord)
      },
      Siege.step("the war ends", [.war: "0 0", .emperiums: "0"]) { try $0.ask("end") },
    ] + Siege.rewards(steward: ("Ahvray", 112, 183), vault: (10, 207), chests: 11, of: chest)
  }
}
