import MeshLab

/// Tests of the extension that need no second host.
///
/// The bench has no door, replica, second shard or SQL proxy. A dropped record or a report of the extension fails a
/// test. To test that some state survives, add a `ParityRow` to a scene in `MapState/Scenes`. To test what a packet
/// does to records and saves, follow `BatchTests`. `SeededOutages` interrupts an event at moments that `--seed`
/// chooses.
enum BenchSuite {
  /// Without those about a new world or a change of doors.
  private static var scenes: [any ParityScene.Type] { ParityRun.scenes(for: Disturbance.ofBench) }

  static var plan: GamePlan { Bench.plan(with: scenes.map { $0.content } + [BatchTests.content]) }

  static func play(_ game: Game) throws {
    let bench = try Bench(game, standbys: Disturbance.ofBench.count { game.wants($0.rawValue + ".") })
    game.record("admission", problems: bench.node.takeProblems())
    FieldTests(game: game).check()
    game.test("clock") { try checkClock(in: game) }
    BatchTests(bench: bench, game: game).play()
    try ParityRun.play(scenes, through: Disturbance.ofBench, by: bench, in: game)
    game.record("reports", problems: bench.node.takeProblems())
  }

  /// Whether the row waits for a timer, and the bench checks it after a crash or a planned stop in much less time.
  static func steps(_ row: ParityRow, after disturbance: Disturbance) -> Bool {
    row.waits && Disturbance.brief.contains(disturbance)
  }

  /// Steps do not reach a tree that reads the processor's counter (`--enable-rdtsc`).
  private static func checkClock(in game: Game) throws {
    func ticks() throws -> [Int] {
      try game.stages.map { try $0.players[0].request(GamePacket(0x0360, .u32(0)), answer: 0x007f).u32(at: 2) }
    }
    let (start, before) = (game.loop.gameTime, try ticks())
    try game.loop.elapse(5)
    let seconds = zip(try ticks(), before).map { Double(UInt32(truncatingIfNeeded: $0 - $1)) / 1_000 }
    let limit = game.loop.gameTime - start
    // A tick is rounded down to a millisecond.
    guard seconds.allSatisfy({ $0 >= 5 && $0 <= limit + 0.001 }) else {
      throw LabError("in \(limit.shown) s of game time, the map-servers' clocks have advanced by \(seconds) s")
    }
  }
}
