import MeshLab

/// Measures a map-server's CPU time in a war, first without the extension and then on the bench.
enum WarFigures {
  private static let players: Int = 300
  /// Seconds.
  private static let (warmUp, sample): (Int, Int) = (5, 20)

  static var plan: GamePlan { Bench.plan(with: [SecondWar.edition.content, Army.content]) }

  static func measure(_ game: Game) throws {
    let armies = try game.stages.map { try Army(of: players, on: $0, seed: game.options.seed) }
    let bench = try Bench(game, standbys: 0)
    let single = try measure(armies[0], on: game.single)
    var figures = try measure(armies[1], on: game.meshed)
    for index in figures.indices {
      figures[index].reference = "single map-server"
      figures[index].referenceMeasured = single[index].measured
    }
    Figure.note(figures)
    game.record("war", problems: bench.node.takeProblems())
  }

  private static func measure(_ army: Army, on stage: Stage) throws -> [Figure] {
    defer { army.dismiss() }
    try army.march()
    _ = try army.fight(for: warmUp)
    let (loads, start) = (ProcessLoads(on: [stage.rathena.machine]), LabClock.now)
    let deeds = try army.fight(for: sample)
    guard let load = loads.read().first(where: { $0.program == Rathena.Server.map.rawValue }) else {
      throw LabError("the map-server has ended")
    }
    let seconds = LabClock.now - start
    let missing = Army.Deed.allCases.filter { deeds[$0] == nil }
    guard missing.isEmpty else { throw LabError("nobody has succeeded in \(missing)") }
    return [
      Figure(
        what: "the map-server's CPU time with \(players) players", measured: load.share * seconds * 1_000, unit: "ms"),
      Figure(what: "\(sample) rounds", measured: seconds, unit: "s"),
    ] + Army.Deed.allCases.map { Figure(what: "\($0)", measured: Double(deeds[$0, default: 0]), unit: "times") }
  }
}
