/// Scripts that use both the database and shared variables, on distant shards.
final class TurnAndLockScene: ShardScene {
  private static let query: String = #"query_sql "SELECT 1", .@one;"#

  static let name: String = "turn-and-lock"
  static let content: SceneContent = SceneContent(
    verbs: [
      "turn_inside": TicketRace.draw("$turn_inside", between: query),
      "turn_first": query + TicketRace.draw("$turn_order") + query,
      "turn_last": TicketRace.draw("$turn_order") + query + query,
    ])

  var rows: [ShardRow] {
    [
      ShardRow("inside", "a query between a read and a write") { try TicketRace($0).play(verb: "turn_inside") },
      ShardRow("order", "one script begins with the query, and one with the variable") { cast in
        try TicketRace(cast).play { $0.say("@parity drawn turn_\($0.map == "geffen" ? "first" : "last")") }
      },
    ]
  }
}
