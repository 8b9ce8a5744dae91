import MeshLab
import Wire

/// Visits NPCs again, with a crash or a move of all shards at a random question of each dialogue.
final class DisturbedCrawl {
  private struct Entry {
    let suspect: Suspicion
    /// Nil before the first visit. A repeat gets the same one.
    var disturbance: Disturbance?
    var attempts: Int = 0
  }

  /// Visits that share a disturbance. The quick tier has one batch for a crash and one for a move.
  private static let batchSize: (quick: Int, full: Int) = (100, 250)
  /// Visits to the single map-server that show whether a difference is random. They miss the random prize of an NPC that
  /// hides after one visit, so only the repeat clears that.
  private static let probes: Int = 6
  /// Disturbances with which a difference must come before the scripts are reloaded.
  private static let attempts: Int = 2
  /// Seconds for which a visitor waits on the single map-server, to see whether an NPC's timer warps it away.
  private static let timerWait: Double = 60
  /// Seconds after a disturbance. The single map-server's visitors would otherwise answer earlier than the mesh's.
  private static let reentryWait: Double = 4

  private let game: Game
  private let visitors: Visitors
  /// How many questions each NPC has asked in a visit that was alike on both servers.
  private let questions: [CrawlTarget: Int]
  private var problems: [String] = []
  private var interrupted: [Disturbance: Int] = [:]
  private var endedByTimer: Int = 0
  private var rounds: Int = 0

  init(_ game: Game, _ visitors: Visitors, questions: [CrawlTarget: Int]) {
    (self.game, self.visitors, self.questions) = (game, visitors, questions.filter { $0.value > 0 })
  }

  /// Timers and random numbers let the two servers' variables drift apart. `reloadScripts` resets them.
  func play(reloadScripts: () throws -> Void) throws {
    let start = LabClock.now
    var suspects = try visitAll(ranked().map { Entry(suspect: Suspicion($0)) }, attempts: DisturbedCrawl.attempts)
    let beforeReloads = suspects.count
    for _ in 0..<CrawlRun.reloads where !suspects.isEmpty {
      try reloadScripts()
      suspects = try visitAll(suspects.map { Entry(suspect: $0.suspect, disturbance: $0.disturbance) }, attempts: 1)
    }
    problems += suspects.map(\.suspect.finding)
    try visitors.repeatFailedWarps()
    let (crashed, moved) = (interrupted[.kill] ?? 0, interrupted[.move] ?? 0)
    Report.write(
      "figure: \(crashed) dialogues went through a crash and \(moved) through a move, in \(rounds) disturbances; "
        + "a script's timer ended \(endedByTimer) on the single map-server too, and \(beforeReloads - suspects.count) "
        + "differed only until the scripts were reloaded; \(Int(LabClock.now - start)) s")
    if crashed + moved == 0 { problems.append("no dialogue was interrupted") }
    game.record("dialogues", problems: problems.map { "seed \(game.options.seed): \($0)" })
  }

  /// Returns those that have differed in every attempt.
  private func visitAll(_ entries: [Entry], attempts: Int) throws -> [Entry] {
    let size = game.options.isFull ? DisturbedCrawl.batchSize.full : DisturbedCrawl.batchSize.quick
    var (waiting, differing) = (entries, [Entry]())
    while !waiting.isEmpty {
      let (turn, other): (Disturbance, Disturbance) = rounds % 2 == 0 ? (.kill, .move) : (.move, .kill)
      let disturbance = waiting.allSatisfy { $0.disturbance == other } ? other : turn
      var (batch, rest) = ([Entry](), [Entry]())
      for entry in waiting {
        let fits =
          batch.count < size && entry.disturbance ?? disturbance == disturbance
          && batch.allSatisfy { Visitors.areApart($0.suspect.target, entry.suspect.target) }
        if fits { batch.append(entry) } else { rest.append(entry) }
      }
      let open = zip(try visit(batch.map(\.suspect), through: disturbance), batch).compactMap { suspect, entry in
        suspect.map { Entry(suspect: $0, disturbance: disturbance, attempts: entry.attempts + 1) }
      }
      rounds += 1
      differing += open.filter { $0.attempts == attempts }
      waiting = open.filter { $0.attempts < attempts }
      waiting += rest.filter { game.options.isFull || rounds < 2 || $0.disturbance != nil }
      Report.note("disturbance \(rounds) hit \(batch.count) visits; \(waiting.count) wait, \(differing.count) differ")
    }
    return differing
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
    let results = try visitors.send(visits, to: game.stages) {
      try Disturber(game.mesh).plan(disturbance)()
      try game.loop.run(for: DisturbedCrawl.reentryWait)
    }
    let ended = try findEnded(visits, results, disturbance)
    var suspects = earlier
    for (index, sides) in results.enumerated() where !ended.contains(index) {
      if visits[index].hasStopped(in: sides[1]) { interrupted[disturbance, default: 0] += 1 }
      if let failure = sides[0].failure { Report.note("on the single map-server: \(visits[index].target): \(failure)") }
      suspects[index].add(single: sides[0].aspects, mesh: sides[1].aspects)
    }
    func open() -> [Int] { suspects.indices.filter { !ended.contains($0) && !suspects[$0].isCleared } }
    for _ in 0..<DisturbedCrawl.probes {
      let indices = open()
      let probes = try visitors.send(indices.map { visits[$0] }, to: [game.single], interruptedBy: {})
      for (index, sides) in zip(indices, probes) {
        suspects[index].add(single: sides[0].aspects, mesh: results[index][1].aspects)
      }
    }
    let left = open()
    for index in left { Report.note("after \(disturbance): \(suspects[index].finding)") }
    return suspects.indices.map { left.contains($0) ? suspects[$0] : nil }
  }

  /// The visits whose dialogue did not outlast the stop. Only a script that ends it on the single map-server too is an
  /// excuse for a page that has not come back. A repeat decides only if the single map-server has not shown that page.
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
    var failed: [Int] = []
    for (index, sides) in zip(lost, waits) {
      let (visit, mesh) = (visits[index], results[index][1])
      let finding =
        "\(visit.target), \(disturbance) at question \(visit.stop ?? 0): \(mesh.failure ?? ""), "
        + "and the visitor is at \(mesh.aspects["map"] ?? ""),\(mesh.aspects["cell"] ?? "")"
      Report.note(finding)
      if sides[0].wasWarpedAway {
        excused.append(index)
      } else if visit.hasStopped(in: sides[0]) {
        failed.append(index)
        problems.append(finding)
      }
    }
    for index in excused { Report.note("ended by a timer: \(visits[index].target)") }
    endedByTimer += excused.count
    return Set(excused + failed)
  }
}
