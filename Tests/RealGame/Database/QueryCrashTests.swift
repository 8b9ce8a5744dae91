import MeshLab
import Wire

/// Players on three shards write rows and compete for prizes while map-servers crash and move.
struct QueryCrashTests {
  static let content: SceneContent = SceneContent(
    verbs: [
      "sql_vote":
        #"if (query_sql("INSERT INTO query_ballots VALUES (" + atoi(getarg(0)) + ")") >= 0) return getarg(0);"#,
      "sql_claim": """
      if (query_sql("SELECT 1 FROM query_prizes WHERE prize = " + atoi(getarg(0)), .@one)) return 0;
      query_sql "INSERT INTO query_prizes VALUES (" + atoi(getarg(0)) + ")";
      Zeny += 1;
      return getarg(0);
      """,
    ],
    files: [
      "sql-files/real-game.sql":
        "CREATE TABLE query_ballots (ballot INT) ENGINE=MyISAM; CREATE TABLE query_prizes (prize INT) ENGINE=MyISAM;\n"
    ])

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    game.test("query.crashes") {
      defer { game.meshed.dismissAll() }
      let players = try game.meshed.newPlayers([Stage.Place.prontera, .geffen, .payon].map { .init(place: $0) })
      var (round, isPlaying, votes, prizes) = (0, true, [Int](), [Int]())
      defer { isPlaying = false }
      func collect() {
        func numbers(_ marker: String) -> [Int] {
          players.flatMap { $0.takeAll { $0.text(after: marker) } }.compactMap { Int($0) }.filter { $0 > 0 }
        }
        (votes, prizes) = (votes + numbers("voted="), prizes + numbers("won="))
      }
      game.loop.repeating(every: 0.2) {
        guard isPlaying else { return false }
        round += 1
        for (index, player) in players.enumerated() {
          player.say(round % 2 == 0 ? "@parity won sql_claim \(round)" : "@parity voted sql_vote \(3 * round + index)")
        }
        collect()
        return true
      }
      let crashes = try disturb()
      isPlaying = false
      let paid = try players.reduce(0) { try $0 + (Int($1.insist("zeny")) ?? 0) - Stage.startingZeny }
      collect()
      _ = try rows(of: "query_ballots", confirmed: votes)
      let claimed = try rows(of: "query_prizes", confirmed: prizes)
      guard paid == claimed else { throw LabError("\(claimed) prizes paid \(paid) zeny") }
      Report.note("\(votes.count) confirmed votes; \(paid) prizes; \(crashes) crashes")
      try game.mesh.pinTowns()
    }
  }

  /// Returns the number of crashes.
  private func disturb() throws -> Int {
    for town in ShardLayout.townNames { try mesh.unpin(town) }
    let saboteur = Saboteur(game, shards: ShardLayout.townNames, seed: game.options.seed)
    var chance = Chance(seed: game.options.seed)
    let count = game.options.isFull ? 15 : 2
    for fault in (0..<count).flatMap({ _ in [Saboteur.Fault.kill, .move] }).shuffled(using: &chance) {
      try mesh.settle()
      let time = try saboteur.cause(fault)
      try game.loop.run(for: max(0, time + Mesh.failoverPause - LabClock.now) + chance.unit())
    }
    return count
  }

  private func rows(of table: String, confirmed: [Int]) throws -> Int {
    let stored = try mesh.rathena.query("SELECT * FROM \(table)").compactMap { Int($0) }
    guard !confirmed.isEmpty else { throw LabError("no write to \(table) was confirmed") }
    for list in [stored, confirmed] where Set(list).count != list.count {
      throw LabError("\(list.count - Set(list).count) writes to \(table) happened twice")
    }
    let lost = Set(confirmed).subtracting(stored)
    guard lost.isEmpty else { throw LabError("\(table) lacks the confirmed rows \(lost.sorted())") }
    return stored.count
  }
}
