import MeshLab
import Wire

/// How many statements a crowd of hunters costs the operator's database.
struct SaveFigures {
  /// The shard is at home, so that its logs take as many statements as on the single map-server.
  static var plan: GamePlan { GamePlan(hosts: [], shards: ShardLayout.single) }
  private static let players: Int = 500
  private static let counters: [String] = ["Questions", "Com_select", "Com_insert", "Com_update"]

  let stage: Stage

  static func measure(in game: Game) throws {
    try game.mesh.settle()
    // Stock autosave begins 300 s after the start, at a pace that suits the players who are in by then.
    for stage in [game.single, game.meshed] { try ParityFigures.addPlayers(to: stage, upTo: players) }
    let meshed = try SaveFigures(stage: game.meshed).hunt()
    try SaveFigures(stage: game.single).awaitAutosave()
    let single = try SaveFigures(stage: game.single).hunt()
    Figure.note(
      zip(meshed, single).map {
        Figure(what: $0.what, measured: $0.rate, unit: "/s", reference: "single map-server", referenceMeasured: $1.rate)
      })
  }

  private func awaitAutosave() throws {
    let updates = try counts().last
    try stage.loop.wait(for: "an autosave", upTo: 320, every: 2) { try counts().last != updates }
  }

  private func hunt() throws -> [(what: String, rate: Double)] {
    var (chance, turn) = (Chance(seed: 1), 0)
    let start = LabClock.now
    stage.loop.repeating(every: 0.02) { [stage] in
      while !stage.players.isEmpty, Double(turn) < (LabClock.now - start) * Double(SaveFigures.players) {
        ParityFigures.act(stage.players[turn % stage.players.count], &chance)
        turn += 1
      }
      return !stage.players.isEmpty
    }
    defer { stage.dismissAll() }
    // The first round of saves has what the logins have changed.
    try stage.loop.run(for: 60)
    let steady = try rates("nobody leaves") { try stage.loop.run(for: 60) }
    return try steady
      + rates("a logout every 10 s") {
        for player in stage.players.prefix(4) {
          stage.dismiss(player)
          try stage.loop.run(for: 10)
        }
      }
  }

  private func rates(_ what: String, during play: () throws -> Void) throws -> [(what: String, rate: Double)] {
    let (before, start) = (try counts(), LabClock.now)
    try play()
    let (after, seconds) = (try counts(), LabClock.now - start)
    guard stage.players.allSatisfy(\.isConnected) else { throw LabError("players were disconnected") }
    return SaveFigures.counters.enumerated().map { ("\(what): \($1)", (after[$0] - before[$0]) / seconds) }
  }

  private func counts() throws -> [Double] {
    let rows = try stage.rathena.query("SHOW GLOBAL STATUS").map { $0.split(separator: "\t") }
    return try SaveFigures.counters.map { name in
      guard let text = rows.first(where: { $0[0] == name })?.last, let count = Double(text) else {
        throw LabError("the database has no counter \(name)")
      }
      return count
    }
  }
}
