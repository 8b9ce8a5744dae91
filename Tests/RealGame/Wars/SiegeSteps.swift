// The steps that both editions share.
extension Siege {
  static func arrival(finding ownFacts: [Fact: String?]) -> Step {
    let common: [Fact: String?] = [
      .war: "0 0", .economy: "44", .defence: "20", .investments: "2", .emperiums: "0", .guardians: "0", .chests: "0",
      .zeny: "\(Stage.startingZeny)", .treasure: "0",
    ]
    return step("the guilds log in", common.merging(ownFacts) { $1 }) { try $0.logIn() }
  }

  /// The winners invest, and get their treasure. The castle's economy must be 39, and its defence 15.
  /// - Parameters:
  ///   - steward: with a cell beside him.
  ///   - vault: a cell among the chests.
  static func rewards(steward: (name: String, x: Int, y: Int), vault: (x: Int, y: Int), chests: Int, of kind: Int)
    -> [Step]
  {
    [
      step("the chief invests", [.investments: "1", .zeny: "\(Stage.startingZeny - 145_000)"]) {
        try $0.send(.chief, to: steward.x, steward.y)
        try $0.talk(.chief, to: steward.name, choosing: ["ommercial", "ommercial"])
      },
      step("midnight passes", [.investments: "0", .economy: "40", .chests: "\(chests)"]) { try $0.ask("midnight") },
      step("the chief opens a chest", [.chests: "\(chests - 1)"]) {
        try $0.send(.chief, to: vault.x, vault.y)
        try $0.destroy(of: kind, by: .chief)
      },
      step("the chief takes the treasure", [.treasure: "1"]) { try $0[.chief].pickUp(treasure) },
      step("the database has the castle") { siege in
        let (stage, edition) = (siege.stage, siege.edition)
        let query =
          "SELECT guild_id, economy, defense, triggerE FROM guild_castle WHERE castle_id = \(edition.castle.id)"
        var rows: [Substring] = []
        try stage.loop.wait(for: "the castle's row, which is \(rows)", every: 0.2) {
          rows = try stage.rathena.query(query)
          return rows == ["\(edition.guilds.attacking.id)\t40\t15\t0"]
        }
      },
    ]
  }
}
