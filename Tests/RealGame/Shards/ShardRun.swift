import MeshLab

/// Plays each row of some scenes on the single map-server and then on the mesh.
final class ShardRun {
  /// The parts of the suite `shards`.
  enum Subject: String, CaseIterable {
    case outages, commands, scripts, players
  }

  /// For `ShardLayout.towns`. Scenes that reload or kill map-servers come after the others.
  static var townScenes: [(scene: any ShardScene.Type, subject: Subject)] {
    [
      (CrossingScene.self, .players), (CarriedScene.self, .players), (SocialScene.self, .players),
      (CallScene.self, .scripts), (VariableScene.self, .scripts), (LockScene.self, .scripts),
      (DatabaseScene.self, .scripts), (CompanionCrossingScene.self, .players), (RequestScene.self, .scripts),
      (DuplicateScene.self, .scripts), (ReachScene.self, .scripts), (InstanceScene.self, .commands),
      (SettingsScene.self, .commands), (LookUpScene.self, .commands), (CommandScene.self, .commands),
      (GuildStorageScene.self, .players), (NoticeScene.self, .players), (OutageScene.self, .outages),
      (LockMoveScene.self, .outages), (DepartureScene.self, .outages), (KeptAnswerScene.self, .outages),
      (KickScene.self, .commands),
    ]
  }

  /// Seconds until a row without an answer fails.
  private static let rowPatience: Double = 20

  private let game: Game
  /// Of the last row. It makes names and guild ids unique.
  private var number: Int = 0

  init(_ game: Game) { self.game = game }

  func play(_ scenes: [any ShardScene.Type]) throws {
    game.loop.patience = ShardRun.rowPatience
    defer { game.loop.patience = GameLoop.patience }
    for scene in scenes where game.wants(scene.name + ".") {
      try game.mesh.settle()
      // The char-server needs ten minutes to forget a failed entry of an earlier scene.
      let earlier = try game.stages.map {
        try $0.rathena.query("SELECT COALESCE(MAX(char_id), 0) FROM `char`").joined()
      }
      play(scene)
      for stage in game.stages { stage.dismissAll() }
      // rAthena keeps a player who has fought for ten seconds, and the next scene may list or recall all players.
      for (stage, last) in zip(game.stages, earlier) {
        try game.loop.wait(for: "the logouts after \(scene.name)", upTo: 90, every: 0.5) {
          try stage.rathena.query("SELECT name FROM `char` WHERE online AND char_id > \(last)").isEmpty
        }
      }
    }
  }

  private func play(_ scene: any ShardScene.Type) {
    let rows = zip(scene.init().rows, scene.init().rows).filter { game.wants("\(scene.name).\($0.0.name)") }
    let begun = rows.map { row, meshRow in
      number += 1
      let sides = zip([row, meshRow], game.stages).map { row, stage in
        let cast = ShardCast(stage, number: number, seed: game.options.seed, isFull: game.options.isFull)
        return (cast: cast, observation: Result { try row.begin(cast) })
      }
      return (row: row, sides: sides)
    }
    for (row, sides) in begun.filter({ !$0.row.isSlow }) + begun.filter(\.row.isSlow) {
      let values = sides.map { side in
        defer { side.cast.dismiss() }
        return ParityValue { .text(try side.observation.get()()) }
      }
      ParityResult(name: "\(scene.name).\(row.name)", title: row.title, single: values[0], mesh: values[1]).record(
        in: game, tolerating: row.tolerated)
    }
  }
}
