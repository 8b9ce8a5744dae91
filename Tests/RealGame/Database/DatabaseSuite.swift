/// One database for every host: home and two class 0 hosts, 40 ms apart, each with one town.
enum DatabaseSuite {
  static let roundTrip: Double = 0.04

  static var plan: GamePlan {
    plan(with: [
      QueryTests.content, ScriptWaitTests.content, QueryCrashTests.content, WebsiteTests.content,
      TravellingScriptScene.content, TurnAndLockScene.content, LockFigures.content, ReplayedEventTests.content,
    ])
  }

  static func plan(with contents: [SceneContent]) -> GamePlan {
    // All players come from one address.
    let allowance = SceneContent(files: ["conf/import/packet_conf.txt": "\nallow: 198.18.0.0/15\n"])
    return GamePlan(
      shards: ShardLayout.towns, contents: [allowance] + contents, network: .internet(roundTrip: roundTrip),
      blindsAnalysis: true)
  }

  static func play(_ game: Game) throws {
    try fromAfar(game) {
      QueryTests(game: game).play()
      ScriptWaitTests(game: game).play()
      try ShardRun(game).play([TravellingScriptScene.self, TurnAndLockScene.self])
      game.test("lock-figures") { try LockFigures.measure(on: game.meshed) }
      try WebsiteTests(game: game).play()
      MergedSaveScene(game: game).play()
      ReplayedEventTests(game: game).play()
      QueryCrashTests(game: game).play()
      VolunteerScene(game: game).play()
    }
  }

  static func playOutages(_ game: Game) throws {
    let tests = DatabaseOutageTests(game: game, places: [.prontera, .geffen, .payon])
    try fromAfar(game, tests.play)
  }

  private static func fromAfar(_ game: Game, _ play: () throws -> Void) throws {
    try game.playFromAfar {
      try game.mesh.pinTowns()
      try play()
    }
  }
}
