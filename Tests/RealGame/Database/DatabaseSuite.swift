/// One database for every host: home and two class 0 hosts, 40 ms apart, each with one town.
enum DatabaseSuite {
  static let roundTrip: Double = 0.04

  private static var contents: [SceneContent] {
    [
      // All players come from one address.
      SceneContent(files: ["conf/import/packet_conf.txt": "\nallow: 198.18.0.0/15\n"]),
      QueryTests.content,
      ScriptWaitTests.content,
      QueryCrashTests.content,
      WebsiteTests.content,
    ]
  }

  static var plan: GamePlan {
    GamePlan(shards: ShardLayout.towns, contents: contents, network: .internet(roundTrip: roundTrip))
  }

  static func play(_ game: Game) throws {
    for stage in game.stages { stage.sourceAddress = 0 }
    try game.network.addMachine("players").visit {
      try pinTowns(game)
      QueryTests(game: game).play()
      ScriptWaitTests(game: game).play()
      try WebsiteTests(game: game).play()
      MergedSaveScene(game: game).play()
      QueryCrashTests(game: game).play()
      VolunteerScene(game: game).play()
    }
  }

  /// Prontera is on home. Geffen and Payon are on one other host each.
  static func pinTowns(_ game: Game) throws {
    for (town, host) in zip(ShardLayout.townNames, game.mesh.hosts) { try game.mesh.pin(town, to: host) }
    try game.mesh.settle()
  }
}
