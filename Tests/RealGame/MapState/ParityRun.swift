import MeshLab

/// Plays scenes in lockstep on a single map-server and on the mesh or the bench, so that the same time passes on both.
final class ParityRun {
  /// A scene on both servers, the single map-server's first.
  private struct Pair {
    let name: String
    let scenes: [any ParityScene]
    /// Why its rows cannot be observed.
    var failure: (single: String?, mesh: String?) = (nil, nil)
  }

  /// In the order of their rows. Ground items come first, because they expire.
  static var allScenes: [any ParityScene.Type] {
    [
      ItemScene.self, DialogueScene.self, PlayerScene.self, SessionScene.self, SameMapScene.self, RoomScene.self,
      MonsterScene.self, ScriptScene.self,
      ShopScene.self, FightScene.self, CompanionScene.self, BattleScene.self,
      WarScene.self, TowerScene.self, WorldScene.self,
    ]
  }

  /// Seconds until a step or a row without an answer fails.
  private static let patience: Double = 20
  /// Seconds from a player's map change until the scenes continue.
  private static let entryTime: Double = 0.5

  private let game: Game
  private let disturber: any ParityDisturber
  private let stages: [Stage]
  private let loop: GameLoop
  private let editedScript: String
  private let quietTime: Double
  private let playsRow: (ParityRow, Disturbance) -> Bool
  private var pairs: [Pair]

  /// Those of `allScenes` that have rows for these disturbances.
  static func scenes(for disturbances: Set<Disturbance>) -> [any ParityScene.Type] {
    allScenes.filter { !$0.disturbances.isDisjoint(with: disturbances) }
  }

  /// - Parameters:
  ///   - disturber: by default that of the game's mesh.
  ///   - quietTime: seconds between the last change and a disturbance, except for `ParityScene.interrupt`.
  ///   - playsRow: leaves out rows that another suite plays.
  static func play(
    _ scenes: [any ParityScene.Type], through disturbances: Set<Disturbance>,
    by disturber: (any ParityDisturber)? = nil, in game: Game, quietTime: Double = 2,
    where playsRow: @escaping (ParityRow, Disturbance) -> Bool = { _, _ in true }
  ) throws {
    let wanted = Disturbance.allCases.filter { disturbances.contains($0) && game.wants($0.rawValue + ".") }
    guard !wanted.isEmpty else { return }
    defer {
      game.loop.patience = GameLoop.patience
      for stage in game.stages { stage.dismissAll() }
    }
    let run = try ParityRun(
      scenes, by: disturber ?? Disturber(game.mesh), in: game, quietTime: quietTime, playsRow: playsRow
    ) { scene in
      wanted.contains { game.wants("\($0.rawValue).\(scene).") }
    }
    for disturbance in wanted { try run.play(disturbance) }
    for scene in run.pairs.flatMap(\.scenes) { try scene.end() }
  }

  private init(
    _ scenes: [any ParityScene.Type], by disturber: any ParityDisturber, in game: Game, quietTime: Double,
    playsRow: @escaping (ParityRow, Disturbance) -> Bool, isWanted: (String) -> Bool
  ) throws {
    (self.game, self.disturber, stages, loop) = (game, disturber, game.stages, game.loop)
    (self.quietTime, self.playsRow) = (quietTime, playsRow)
    pairs = scenes.filter { isWanted($0.name) }.map { Pair(name: $0.name, scenes: game.stages.map($0.init)) }
    editedScript = SceneContent.script(
      of: [WorldScene.editedContent, .common] + scenes.filter { $0 != WorldScene.self }.map { $0.content })
    try disturber.settle()
    step("setting up") { try $0.setUp() }
    loop.patience = ParityRun.patience
  }

  private func play(_ disturbance: Disturbance) throws {
    try settle()
    let wanted = wantedRows(after: disturbance)
    for stage in stages {
      stage.round += 1
      stage.disturbance = disturbance
      stage.wantsRow = { wanted.contains($0) }
      try stage.reconnect()
    }
    let movesPlayers = Disturbance.ofDoors.contains(disturbance)
    if movesPlayers { try stages[1].awaitAnswers() }
    // A scene whose preparation fails gets another chance in the next round.
    let failures = pairs.map(\.failure)
    defer { for index in pairs.indices { pairs[index].failure = failures[index] } }
    step("preparing") { try $0.prepare() }
    // On an overloaded machine, a host may have lost its copy or its standby meanwhile.
    try settle()
    let disturb = try disturber.plan(disturbance, editedScript: editedScript)
    if movesPlayers { try stages[1].awaitAnswers() }
    for observe in try begin(disturbance, disturb) { observe().record(in: game) }
    step("tidying up") { try $0.tidyUp() }
  }

  /// Each with its scene's name.
  private func wantedRows(after disturbance: Disturbance) -> Set<String> {
    let names = pairs.flatMap { pair in
      pair.scenes[0].rows.filter { $0.disturbances.contains(disturbance) && playsRow($0, disturbance) }
        .map { "\(pair.name).\($0.name)" }
    }
    return Set(names.filter { game.wants("\(disturbance.rawValue).\($0)") })
  }

  /// A move makes the players load their map again, and rAthena drops what they type meanwhile.
  private func settle() throws {
    let players = stages[1].players
    let loads = players.map(\.loads)
    guard try disturber.settle() else { return }
    try awaitReturn(of: players, after: loads)
    try loop.run(for: ParityRun.entryTime)
  }

  private func awaitReturn(of players: [GameClient], after loads: [Int]) throws {
    try loop.wait(for: "the players' return", upTo: Mesh.loadingLimit) {
      zip(players, loads).allSatisfy { $0.loads > $1 || !$0.isConnected }
    }
  }

  /// Takes the earlier readings, disturbs the mesh and waits for its players. Returns the observations to complete.
  private func begin(_ disturbance: Disturbance, _ disturb: () throws -> Void) throws
    -> [() -> ParityResult]
  {
    step("starting timers") { try $0.startTimers() }
    step("starting short timers") { try $0.startShortTimers() }
    try loop.elapse(quietTime)
    let observations = pairs.flatMap { begin($0, disturbance) }
    step(disturbance.rawValue) { try $0.interrupt() }
    let players = stages[1].players
    let (loads, start) = (players.map(\.loads), LabClock.now)
    try disturb()
    if disturbance == .restart { try stages[1].reconnect() }
    try awaitReturn(of: players, after: loads)
    for stage in stages { stage.resumedAt = loop.gameTime }
    let wait = LabClock.now - start
    Report.note("the players are back after \(wait.shown) s")
    // Otherwise the rows with short timers would fail on the single map-server too, and hide the cause.
    let isLate = Disturbance.brief.contains(disturbance) && wait > ParityRun.patience
    if isLate { try disturber.diagnose(players).forEach(Report.note) }
    game.record(
      "\(disturbance.rawValue).return", problems: isLate ? ["the players are back after \(wait.shown) s"] : [],
      tolerating: disturbance == .restart ? [.bridgeLost] : [])
    try loop.elapse(ParityRun.entryTime)
    return (observations.filter { !$0.waits } + observations.filter(\.waits)).map(\.observe)
  }

  private func begin(_ pair: Pair, _ disturbance: Disturbance)
    -> [(waits: Bool, observe: () -> ParityResult)]
  {
    zip(pair.scenes[0].rows, pair.scenes[1].rows).compactMap { row, meshRow in
      let name = "\(disturbance.rawValue).\(pair.name).\(row.name)"
      guard stages[0].wantsRow("\(pair.name).\(row.name)") else { return nil }
      let single = pair.failure.single.map { reason in { .failure(reason) } } ?? row.begin(isReference: true)
      let meshed = pair.failure.mesh.map { reason in { .failure(reason) } } ?? meshRow.begin(isReference: false)
      return (
        row.waits, { ParityResult(name: name, title: row.title, single: single(), mesh: meshed()) }
      )
    }
  }

  /// Runs a step of every scene on both servers. A failure is reported in that scene's rows.
  private func step(_ title: String, _ action: (any ParityScene) throws -> Void) {
    Report.note("\(title) ...")
    for index in pairs.indices {
      func attempt(_ side: Int) -> String? {
        do { try action(pairs[index].scenes[side]) } catch {
          Report.note("\(pairs[index].name) on the \(side == 0 ? "single map-server" : "mesh"): \(error)")
          return "\(title): \(error)"
        }
        return nil
      }
      pairs[index].failure = (pairs[index].failure.single ?? attempt(0), pairs[index].failure.mesh ?? attempt(1))
    }
  }
}
