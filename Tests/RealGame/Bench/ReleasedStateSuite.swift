/// A released extension records the scenes, and the present one restores them.
enum ReleasedStateSuite: String {
  case previous
  /// It stands for the map state that a stopped game of that time has stored. No node of that release is involved.
  case version020 = "0.2.0"

  /// Those whose state that extension records.
  private var scenes: [any ParityScene.Type] {
    switch self {
    case .previous: ParityRun.scenes(for: Disturbance.ofBench)
    case .version020:
      [
        ItemScene.self, DialogueScene.self, PlayerScene.self, SameMapScene.self, RoomScene.self, MonsterScene.self,
        ScriptScene.self, ShopScene.self, WarScene.self, TowerScene.self,
      ]
    }
  }

  var plan: GamePlan { Bench.plan(with: scenes.map { $0.content }) }

  /// Only the first map-server is the old one, so each disturbance needs a game of its own.
  func play(_ disturbance: Disturbance, in game: Game) throws {
    let cache: BuildCache =
      switch self {
      case .previous: try BuildCache.ofPreviousRelease(game.options)
      case .version020: try BuildCache.ofExtension(at: "12a24ce8", game.options)
      }
    // In the tree, because rAthena changes to its program's folder.
    let (root, program): (String, String) = (game.mesh.rathena.tree.root, "map-server-" + rawValue)
    try Command.demand(["cp", cache.folder + "/map-server", "\(root)/\(program)"], folder: root)
    let bench = try Bench(game, standbys: 1, firstProgram: program)
    try ParityRun.play(scenes, through: [disturbance], by: bench, in: game)
    game.record("reports", problems: bench.node.takeProblems())
  }
}
