import MeshLab
import Wire

/// Visits NPCs again, with a crash or a move of all shards at a random question of each dialogue.
final class DisturbedCrawl {
  /// Visits that share a disturbance. The quick tier has one batch for a crash and one for a move.
  private static let batchSize: (quick: Int, full: Int) = (100, 250)
  /// Visits to the single map-server that show whether a difference is random.
  private static let probes: Int = 6
  /// A difference counts if it comes with so many disturbances.
  private static let attempts: Int = 3
  /// Seconds for which a visitor waits on the single map-server, to see whether an NPC's timer warps it away.
  private static let timerWait: Double = 60

  private let game: Game
  private let visitors: Visitors
  /// How many questions each NPC has asked in a visit that was alike on both servers.
  private let questions: [CrawlTarget: Int]
  private var problems: [String] = []
  private var interrupted: [Disturbance: Int] = [:]
  private var endedByTimer: Int = 0

  init(_ game: Game, _ visitors: Visitors, questions: [CrawlTarget: Int]) {
    (self.game, self.visitors, self.questions) = (game, visitors, questions.filter { $0.value > 0 })
  }

  func play() throws {
    let start = LabClock.now
    let size = game.options.isFull ? DisturbedCrawl.batchSize.full : DisturbedCrawl.batchSize.quick
    var waiting = ranked().map { (suspect: Suspicion($0), attempts: 0) }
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
      let open = zip(suspects, batch).compactMap { suspect, entry in
        suspect.map { (suspect: $0, attempts: entry.attempts + 1) }
      }
      problems += open.filter { $0.attempts == DisturbedCrawl.attempts }.map(\.suspect.finding)
      waiting = open.filter { $0.attempts < DisturbedCrawl.attempts }
      waiting += rest.filter { game.options.isFull || round < 2 || $0.attempts > 0 }
      Report.note("disturbance \(round) hit \(batch.count) visits; \(waiting.count) wait, \(problems.count) failed")
    }
    let (crashed, moved) = (interrupted[.kill] ?? 0, interrupted[.move] ?? 0)
    Report.write(
      "figure: \(crashed) dialogues went through a crash and \(moved) through a move, in \(round) disturbances; "
        + "a script's timer ended \(endedByTimer) on the single map-server too; \(Int(LabClock.now - start)) s")
    if crashed + moved == 0 { problems.append("no dialogue was interrupted") }
    game.record("dialogues", problems: problems.map { "seed \(game.options.seed): \($0)" })
  }

  /// Neighbours cannot share a batch, so crowded places come first. Otherwise many small batches would be left.
  private func ranked() -> [CrawlTarget] {
    let byMap = Dictionary(grouping: game.options.isFull ? Array(questions.keys) : [], by: \.map)
    return questions.keys.map { target in
      // An NPC that answers alike only by chance does not change the rest of the sample.
      var chance = target.chance(seed: game.options.seed &+ 3)
      let neighbours = byMap[target.map, default: []].count { !Visitors.areApart($0, target) }
      return (rank: (-neighbours, chance.next(), target.place), target: target)
    }.sorted { $0.rank < $1.rank }.map(\.target)
  }

  /// Returns nil for each NPC that needs no further visit.
  private func visit(_ earlier: [Suspicion], through disturbance: Disturbance) throws -> [Suspicion?] {
    try game.mesh.settle()
    let visits = earlier.map { suspect in
      var chance = suspect.target.chance(seed: game.options.seed &+ 4)
      let stop = 1 + chance.below(questions[suspect.target] ?? 1)
      return Visitors.Visit(target: suspect.target, isPatient: true, stop: stop)
    }
    let results = try visitors.send(visits, to: game.stages, interruptedBy: try Disturber(game.mesh).plan(disturbance))
    let ended = try findEnded(visits, results, disturbance)
    var suspects = earlier
    for (index, sides) in results.enumerated() where !ended.contains(index) {
      if sides[1].questions >= visits[index].stop ?? 1 { interrupted[disturbance, default: 0] += 1 }
      if let failure = sides[0].failure { Report.note("on the single map-server: \(visits[index].target): \(failure)") }
      suspects[index].add(single: sides[0].aspects, mesh: sides[1].aspects)
    }
    func open() -> [Int] { suspects.indices.filter { !ended.contains($0) && !suspects[$0].isCleared } }
    for _ in 0..<DisturbedCrawl.probes {
      let indices = open()
      let probes = try visitors.send(
        indices.map { .init(target: suspects[$0].target, isPatient: true) }, to: [game.single])
      for (index, sides) in zip(indices, probes) {
        suspects[index].add(single: sides[0].aspects, mesh: results[index][1].aspects)
      }
    }
    let left = open()
    for index in left { Report.note("after \(disturbance): \(suspects[index].finding)") }
    return suspects.indices.map { left.contains($0) ? suspects[$0] : nil }
  }

  /// The visits whose dialogue did not outlast the stop. Only a script that ends it on the single map-server too is an
  /// excuse for a page that has not come back; no repeat is.
  private func findEnded(_ visits: [Visitors.Visit], _ results: [[Visitors.Observation]], _ disturbance: Disturbance)
    throws -> Set<Int>
  {
    var excused = results.indices.filter { results[$0][0].wasWarpedAway }
    let lost = results.indices.filter {
      results[$0][0].failure == nil && results[$0][1].failure?.hasPrefix("disconnected") == false
    }
    // The timers of the two servers are not in step.
    let waits = try visitors.send(lost.map { visits[$0] }, to: [game.single]) {
      try game.loop.run(for: DisturbedCrawl.timerWait)
    }
    for (index, sides) in zip(lost, waits) {
      guard !sides[0].wasWarpedAway else {
        excused.append(index)
        continue
      }
      let (visit, failure) = (visits[index], results[index][1].failure ?? "")
      problems.append("\(visit.target), \(disturbance) at question \(visit.stop ?? 0): \(failure)")
      Report.note(problems[problems.count - 1])
    }
    for index in excused { Report.note("ended by a timer: \(visits[index].target)") }
    endedByTimer += excused.count
    return Set(excused + lost)
  }
}
