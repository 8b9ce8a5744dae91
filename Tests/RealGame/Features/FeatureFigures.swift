import Control
import MeshLab
import WorldData

/// Times every feature through its interface, on three hosts. The figures mean something only on an otherwise idle machine.
struct FeatureFigures {
  private struct Size {
    /// The multiple of the tree's scripts; nil for a small world.
    let scripts: Int?
    let characters: Int
    let players: Int

    static let small: Size = Size(scripts: nil, characters: 500, players: 6)

    /// A multiple of a usual game.
    static func large() throws -> Size {
      let scale: Int = try Figure.numbers(in: "MESH_FEATURE_SCALE")?.first ?? 10
      return Size(scripts: scale, characters: 5_000 * scale, players: 50 * scale)
    }
  }

  /// It runs until Ctrl-C.
  private static let endlessCommand: String = "state watch"

  static var suites: [Suite] {
    [false, true].map { isLarge in
      Suite("feature-figures", .benchmark, part: Suite.Part(name: isLarge ? "large" : "small", tests: [""])) {
        options in
        var plan = GamePlan(
          shards: "shard geffen: geffen gef_fild07\nauto 1\n", contents: [PlayFigures.content, DeployFigures.content],
          hasWholeWorld: isLarge, hasMesh: false, hasSingle: false, rehearses: true)
        plan.edit = { tree in
          guard isLarge, let multiple = try Size.large().scripts else { return }
          try ScriptCopies.add(multiple - 1, to: tree, isRenewal: options.measureTree().isRenewal)
        }
        return plan
      } play: { game in
        try FeatureFigures(game, size: isLarge ? .large() : .small).measure()
      }
    }
  }

  private let game: Game
  private let size: Size
  private let stopwatch: Stopwatch
  private var mesh: Mesh { game.mesh }

  private init(_ game: Game, size: Size) throws {
    (self.game, self.size) = (game, size)
    stopwatch = Stopwatch(
      loop: game.loop, folder: game.mesh.home.machine.folder, commands: try CommandTable(of: game.mesh.home))
    (game.loop.stopwatch, game.loop.patience) = (stopwatch, Mesh.loadingLimit / 4)
  }

  private func measure() throws {
    let scripts: String = size.scripts.map { "\($0) times the tree's scripts" } ?? "a small world"
    defer { stopwatch.printTable(of: "\(scripts), \(size.characters) characters and \(size.players) players") }
    try start()
    let commands = CommandFigures(game: game, stopwatch: stopwatch)
    let deploys = DeployFigures(game: game, stopwatch: stopwatch)
    group("play", PlayFigures(game: game, stopwatch: stopwatch).measure)
    group("questions", commands.measureQuestions)
    group("dashboard", DashboardFigures(game: game, stopwatch: stopwatch).measure)
    group("orders", commands.measureOrders)
    group("tools", commands.measureTools)
    group("deploys", deploys.measureDailyKinds)
    // Each of these loads the scripts several times more.
    let isComplete: Bool = size.scripts == nil || game.options.isFull
    if isComplete {
      group("rare-deploys", deploys.measureRareKinds)
      group("restarts", commands.measureRestarts)
      group("hosts", commands.measureChangesOfHosts)
    }
    group("restore") { try commands.measureRestore(andRemoval: isComplete) }
    guard isComplete else { return }
    game.test("all-commands") {
      let missing: [String] = stopwatch.untimedCommands.filter { $0 != FeatureFigures.endlessCommand }
      guard missing.isEmpty else { throw LabError("these commands were not timed: \(missing)") }
    }
  }

  private func start() throws {
    try OldDatabase.fill(mesh.rathena, variables: 3 * size.characters)
    try mesh.setUp()
    for name in ["host2", "host3"] { try mesh.join(game.network.addMachine(name), trustClass: 0) }
    try stopwatch.time("after `join`, until each shard has a standby") { try mesh.settle() }
    for number in 0..<size.players {
      // A door takes 200 players of one subnet, so every other address stays unused.
      _ = GameNetwork.nextPlayerAddress()
      // Cell 0,0 stands for a random one.
      let player = try game.meshed.newOfflinePlayer(.init(place: .init(ShardLayout.townNames[number % 3], 0, 0)))
      try number < size.players - PlayFigures.samples ? player.logIn() : stopwatch.time("a login", player.logIn)
    }
  }

  private func group(_ name: String, _ measure: () throws -> Void) {
    game.test(name, tolerating: KnownLine.changeOfHome) {
      try mesh.settle()
      for player in game.meshed.players { player.discardInbox() }
      try measure()
    }
  }
}
