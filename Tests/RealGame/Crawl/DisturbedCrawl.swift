import MeshLab
import Wire

/// Visits NPCs again, with a crash or a move of all shards at a random question of each dialogue.
final class DisturbedCrawl {
  /// Visits that share a disturbance. The quick tier has one batch for a crash and one for a move.
  private static let batchSize: (quick: Int, full: Int) = (25, 80)
  /// Visits to the single map-server that show whether a difference is random.
  private static let probes: Int = 6
  /// A difference counts if it comes with so many disturbances.
  private static let attempts: Int = 3

  private let game: Game
  private let visitors: Visitors
  /// How many questions each NPC has asked in a visit that was alike on both servers.
  private let questions: [CrawlTarget: Int]
  private var problems: [String] = []
  private var interrupted: [Disturbance: Int] = [:]

  init(_ game: Game, _ visitors: Visitors, questions: [CrawlTarget: Int]) {
    (self.game, self.visitors, self.questions) = (game, visitors, questions.filter { $0.value > 0 })
  }

  func play() throws {
    let start = LabClock.now
    let size = game.options.isFull ? DisturbedCrawl.batchSize.full : DisturbedCrawl.batchSize.quick
    // An NPC that answers alike only by chance does not change the rest of the sample.
    let ranked = questions.keys.map { target in
      var chance = target.chance(seed: game.options.seed &+ 3)
      return (rank: chance.next(), target: target)
    }.sorted { ($0.rank, $0.target.place) < ($1.rank, $1.target.place) }
    var waiting = ranked.map { (suspect: Suspicion($0.target), attempts: 0) }
    var round = 0
    while !waiting.isEmpty {
      var (batch, rest) = (waiting[..<0], waiting[..<0])
      for entry in waiting {
        let fits =
          batch.count < size && batch.allSatisfy { Visitors.areApart($0.suspect.target, entry.suspect.target) }
        if fits { batch.append(entry) } else { rest.append(entry) }
      }
      let suspects = try visit(batch.map(\.suspect), through: round % 2 == 0 ? .kill : .move)
      round += 1
      let open = zip(suspects, batch).map { (suspect: $0, attempts: $1.attempts + 1) }.filter { !$0.suspect.isCleared }
      problems += open.filter { $0.attempts == DisturbedCrawl.attempts }.map(\.suspect.finding)
      waiting = open.filter { $0.attempts < DisturbedCrawl.attempts }
      waiting += rest.filter { game.options.isFull || round < 2 || $0.attempts > 0 }
    }
    let (crashed, moved) = (interrupted[.kill] ?? 0, interrupted[.move] ?? 0)
    Report.write(
      "figure: \(crashed) dialogues went through a crash and \(moved) through a move, in \(round) disturbances; "
        + "\(Int(LabClock.now - start)) s")
    if crashed + moved == 0 { problems.append("no dialogue was interrupted") }
    game.record("dialogues", problems: problems.map { "seed \(game.options.seed): \($0)" })
  }

  private func visit(_ earlier: [Suspicion], through disturbance: Disturbance) throws -> [Suspicion] {
    try game.mesh.settle()
    let visits = earlier.map { suspect in
      var chance = suspect.target.chance(seed: game.options.seed &+ 4)
      let stop = 1 + chance.below(questions[suspect.target] ?? 1)
      return Visitors.Visit(target: suspect.target, isPatient: true, stop: stop)
    }
    let results = try visitors.send(visits, interruptedBy: try Disturber(game.mesh).plan(disturbance))
    var suspects = earlier
    for (index, sides) in results.enumerated() {
      if sides[1].questions >= visits[index].stop ?? 1 { interrupted[disturbance, default: 0] += 1 }
      // No repeat excuses a page that has not come back.
      if let failure = sides[1].failure, sides[0].failure == nil, !failure.hasPrefix("disconnected") {
        problems.append("\(visits[index].target), \(disturbance) at question \(visits[index].stop ?? 0): \(failure)")
      }
      suspects[index].add(single: sides[0].aspects, mesh: sides[1].aspects)
    }
    for _ in 0..<DisturbedCrawl.probes {
      let open = suspects.indices.filter { !suspects[$0].isCleared }
      let probes = try visitors.send(
        open.map { .init(target: suspects[$0].target, isPatient: true) }, to: [game.single])
      for (index, sides) in zip(open, probes) {
        suspects[index].add(single: sides[0].aspects, mesh: results[index][1].aspects)
      }
    }
    for suspect in suspects where !suspect.isCleared { Report.note("after \(disturbance): \(suspect.finding)") }
    return suspects
  }
}
