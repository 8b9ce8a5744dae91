import MeshLab

/// Compares a crowd's streams, also during an upgrade from the previous release, and fills a map-server.
enum CrowdSuite {
  static func play(_ game: Game) {
    game.test("streams") { try StreamTests(game, neighbour: game.mesh.hosts[2]).play() }
  }

  /// This crowd has more output than one write per round can carry, and fills a small machine.
  static func playThousand(_ game: Game) {
    game.test("street") {
      let street = Street(game.meshed)
      try game.mesh.pin(Street.shard, to: game.mesh.hosts[1])
      try game.mesh.settle()
      try street.grow(to: 1_000)
      street.workload = .street
      let pings = try street.play(for: 30)
      street.workload = nil
      try game.meshed.awaitAnswers()
      Report.note("the median ping was \(Figure.milliseconds(pings, at: 50).shown) ms")
      let reloaded = street.players.count { $0.loads > 1 }
      guard reloaded == 0 else { throw LabError("\(reloaded) players have seen a loading screen") }
    }
  }

  static var mixedPlan: GamePlan {
    var plan = Street.plan
    plan.startsReleased = true
    return plan
  }

  /// In the manual's order, home is first and the extension last. In both tests, one door is old and one is new. The
  /// neighbour is the only host of its version, so the crash there also leads to the other version.
  static func playMixed(_ game: Game) throws {
    let hosts = game.mesh.hosts
    try upgrade(hosts[0], in: game)
    game.record("upgrade", problems: [], expecting: [.bridgeLost])
    game.test("old-owner") { try StreamTests(game, neighbour: hosts[0]).play() }
    try upgrade(hosts[1], in: game)
    game.test("new-owner") { try StreamTests(game, neighbour: hosts[2]).play() }
  }

  private static func upgrade(_ host: Host, in game: Game) throws {
    try game.loop.wait(for: "all players to leave", every: 0.2) { try game.mesh.players().isEmpty }
    try host.restart(with: game.options.release)
    try game.mesh.settle()
    try game.mesh.awaitOK(at: host)
  }
}
