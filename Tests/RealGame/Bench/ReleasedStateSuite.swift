/// The extension of version 0.2.0 records the scenes, and the present one restores them.
enum ReleasedStateSuite {
  /// Those whose state 0.2.0 records.
  private static var scenes: [any ParityScene.Type] {
    [
      ItemScene.self, DialogueScene.self, PlayerScene.self, SameMapScene.self, RoomScene.self, MonsterScene.self,
      ScriptScene.self, ShopScene.self, WarScene.self, TowerScene.self,
    ]
  }
  /// In the tree, because rAthena changes to its program's folder.
  private static let program: String = "map-server-0.2.0"

  static var plan: GamePlan { Bench.plan(with: scenes.map { $0.content }) }

  /// Only the first map-server is the old one, so each disturbance needs a game of its own.
  static func play(_ disturbance: Disturbance, in game: Game) throws {
    let cache = try BuildCache(building: .version020, game.options)
    let root = game.mesh.rathena.tree.root
    try Command.demand(["cp", cache.folder + "/map-server", "\(root)/\(program)"], folder: root)
    let bench = try Bench(game, standbys: 1, firstProgram: program)
    try ParityRun.play(scenes, through: [disturbance], by: bench, in: game)
    game.record("reports", problems: bench.node.takeProblems())
  }
}
