import MeshLab
import Wire

/// The memory of each node during an hour in which 30 players trade, travel, and log in and out.
enum MemoryFigures {
  static var plan: GamePlan {
    GamePlan(hosts: [0, 0, 1], shards: ShardLayout.towns, contents: [Economy.content], hasSingle: false)
  }

  private static let (minutes, minutesPerSample): (Int, Int) = (60, 5)

  static func measure(_ game: Game) throws {
    var chance: Chance = Chance(seed: game.options.seed)
    let economy: Economy = try Economy(game, playerCount: 30)
    let crowd: Crowd = try Crowd(economy, server: game.meshed.server, chance: &chance)
    game.test("memory") {
      defer { _ = try? crowd.dismiss() }
      for minute in stride(from: minutesPerSample, through: minutes, by: minutesPerSample) {
        try game.loop.run(for: Double(60 * minutesPerSample))
        try crowd.awaitActions(1, on: game.loop)
        Figure.note(
          try game.mesh.hosts.map { host in
            guard let node = host.node else { throw LabError("\(host.name) has no node") }
            return Figure(what: "\(host.name) after \(minute) min", measured: Machine.megabytes(of: node), unit: "MB")
          })
      }
    }
  }
}
