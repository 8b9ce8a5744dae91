import MeshLab
import Wire

/// Plays steps in lockstep on the single map-server and on the bench, whose map-server is replaced at seeded moments.
final class SeededOutages {
  /// `Side` holds the players of one server.
  struct Step<Side> {
    let title: String
    /// A further crash follows at the next checkpoint, and then a move.
    let isDecisive: Bool
    let action: (Side) throws -> Void

    /// Both servers share a clock. A step that waits for a timer must therefore also pass if the timer has already run.
    init(_ title: String, isDecisive: Bool = false, _ action: @escaping (Side) throws -> Void) {
      (self.title, self.isDecisive, self.action) = (title, isDecisive, action)
    }
  }

  /// Steps of the clock between an action and its outage. A crash may lose what is newer than the last checkpoint.
  private static let pauses: ClosedRange<Int> = 1...10

  private let bench: Bench
  private let game: Game
  private var chance: Chance

  /// - Parameter name: of the test, so that its moments do not depend on which other tests run.
  init(_ name: String, on bench: Bench, in game: Game) {
    (self.bench, self.game) = (bench, game)
    chance = Chance(seed: name.utf8.reduce(game.options.seed) { mix64($0 ^ UInt64($1)) })
  }

  /// One planned move and one crash each follow some step but the last. Throws if a record is dropped or the extension reports.
  /// - Parameter sides: in the order of `Game.stages`.
  func play<Side>(_ steps: [Step<Side>], on sides: [Side]) throws {
    precondition(steps.count > 1 && sides.count == game.stages.count)
    let kinds = [Disturbance.kill, .move]
    let outages = kinds.shuffled(using: &chance).map { (kind: $0, after: chance.below(steps.count - 1)) }
    try bench.loadStandbys(outages.count)
    for (index, step) in steps.enumerated() {
      var due = outages.filter { $0.after == index }.map {
        ($0.kind, Int.random(in: SeededOutages.pauses, using: &chance))
      }
      if step.isDecisive { due = kinds.map { ($0, SeededOutages.pauses.lowerBound) } + due }
      try bench.loadStandbys(due.count)
      for (side, server) in zip(sides, ["the single map-server", "the bench"]) {
        try attempt("\(step.title), on \(server)") { try step.action(side) }
      }
      for (disturbance, pause) in due {
        try attempt("\(disturbance.rawValue) \(pause) checkpoints after \"\(step.title)\"") {
          // A step's answer leaves before that round's batch, so only the next step proves the checkpoint.
          for _ in 0...pause { try game.loop.clock?.step() }
          try requireNone(try bench.disturb(disturbance))
        }
      }
    }
  }

  private func attempt(_ title: String, _ body: () throws -> Void) throws {
    Report.note("\(title) ...")
    do {
      try body()
      try requireNone(bench.node.takeProblems())
    } catch {
      throw LabError("seed \(game.options.seed), \(title): \(error)")
    }
  }

  private func requireNone(_ problems: [String]) throws {
    guard problems.isEmpty else { throw LabError(problems.joined(separator: "; ")) }
  }
}
