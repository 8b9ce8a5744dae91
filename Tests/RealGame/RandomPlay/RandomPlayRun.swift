import Control
import Glibc
import MeshLab
import Wire

/// Fifty players move items and zeny about while faults strike. After each round, they log out and everything is counted.
final class RandomPlayRun {
  static var plan: GamePlan {
    GamePlan(shards: ShardLayout.towns, contents: [Economy.content, Saboteur.content, BackupRun.content])
  }

  private let game: Game
  private let economy: Economy
  private let saboteur: Saboteur
  private var chance: Chance
  private var expected: Economy.Holdings
  private var actions: [Couple.Action: Int] = [:]
  private var failures: [Couple.Action: String] = [:]
  private var hasPlayedRound: Bool = false

  init(_ game: Game) throws {
    (self.game, economy, chance) = (game, try Economy(game), Chance(seed: game.options.seed))
    saboteur = Saboteur(game, shards: economy.towns.map(\.shard), seed: chance.next())
    expected = try economy.count().total
  }

  func play() throws {
    let end = LabClock.now + (try RandomPlayRun.fullLength())
    for fault in Saboteur.Fault.allCases.shuffled(using: &chance) where game.wants(fault.rawValue) {
      try playRound(fault.rawValue, faults: [fault])
    }
    if game.options.isFull, game.wants("resources") { try playOn(until: end) }
    if try BackupRun(game: game, economy: economy, expected: expected).play(chance: &chance) {
      try playRound("restore.play", faults: [])
    }
    guard hasPlayedRound else { return }
    Report.write(
      "figure: " + Couple.Action.allCases.map { "\($0.rawValue) \(actions[$0] ?? 0)" }.joined(separator: ", "))
    let missing = Couple.Action.allCases.filter {
      actions[$0] == nil && ($0 != .guildStorage || economy.hasGuildStorage)
    }
    game.record(
      "actions", problems: missing.map { "no \($0.rawValue) has succeeded: \(failures[$0] ?? "no chance for it")" })
  }

  static var chosenLength: String? { getenv("MESH_RANDOM_PLAY_SECONDS").map { String(cString: $0) } }

  /// In seconds.
  private static func fullLength() throws -> Double {
    guard let text = chosenLength else { return 3_600 }
    guard let seconds = Int(text), seconds > 0 else {
      throw LabError("MESH_RANDOM_PLAY_SECONDS is not a number of seconds: \(text)")
    }
    return Double(seconds)
  }

  private func playOn(until end: Double) throws {
    var resources = ResourceLog(game.mesh, spared: try saboteur.spare())
    while LabClock.now < end || resources.count < ResourceLog.leastSamples {
      let faults = (0...chance.below(3)).map { _ in Saboteur.Fault.allCases[chance.below(Saboteur.Fault.allCases.count)]
      }
      try playRound("round-\(resources.count + 1)", faults: faults)
      try resources.sample()
    }
    game.record("resources", problems: resources.growth())
    guard RandomPlayRun.chosenLength == nil else { return Report.note("shortened play has no test `log-expiry`") }
    game.test("log-expiry") { [resources] in
      try game.loop.wait(for: "a log segment to be an hour old", upTo: 1_800, every: 5) { resources.isSegmentDue }
      if let path = resources.keptSegment { throw LabError("the store has kept \(path) for over an hour") }
    }
  }

  private func playRound(_ name: String, faults: [Saboteur.Fault]) throws {
    let crowd = try Crowd(economy, server: game.meshed.server, chance: &chance)
    var problems: [String] = []
    do {
      try crowd.awaitActions(3, on: game.loop)
      for fault in faults {
        Report.note("\(name): \(fault.rawValue)")
        _ = try saboteur.cause(fault)
        Report.note("\(name): the mesh has settled")
        try crowd.awaitActions(3, on: game.loop)
      }
    } catch {
      problems.append("\(error)")
    }
    let summary = try crowd.dismiss()
    hasPlayedRound = true
    actions.merge(summary.actions, uniquingKeysWith: +)
    failures.merge(summary.failures) { _, newer in newer }
    Report.note("\(name): \(summary.actions.values.reduce(0, +)) actions have succeeded")
    for (action, failure) in summary.failures where !problems.isEmpty || summary.actions[action] == nil {
      Report.note("\(action.rawValue) has failed: \(failure)")
    }
    problems += try audit()
    game.record(
      name,
      problems: problems.map { "seed \(game.options.seed), \(faults.map(\.rawValue).joined(separator: ", ")): \($0)" })
  }

  /// The next round starts from what this one has left, so that each fault is blamed only for its own damage.
  private func audit() throws -> [String] {
    let count = try economy.count(expecting: expected)
    let total = count.total
    defer { expected = total }
    return Set(total.keys).union(expected.keys).sorted().compactMap { key in
      let change = (total[key] ?? 0) - (expected[key] ?? 0)
      guard change != 0 else { return nil }
      let what = "\(abs(change)) " + (key == Economy.zeny ? "zeny" : "of item \(key)")
      return "\(what) \(change > 0 ? "DUPLICATED" : "lost") (now: \(count.whereabouts(of: key)))"
    }
  }
}
