import MeshLab

/// A script sees what it would see on one server, or it waits. Three class 0 hosts serve one town each.
enum WaitSuite {
  /// The last one reloads the scripts.
  private static var scenes: [any ShardScene.Type] {
    [FarEventScene.self, FarAnswerScene.self, FarCallScene.self, EventLockScene.self, WaitingBuyerScene.self]
  }

  static var plan: GamePlan { GamePlan(shards: ShardLayout.towns, contents: scenes.map { $0.content }) }

  static func play(_ game: Game) throws { try ShardRun(game).play(scenes) }
}

extension ShardRow {
  /// A row that begins with the towns on their hosts, and in which both servers must give `wanted`.
  init(
    _ name: String, _ title: String, gives wanted: String, tolerating lines: [KnownLine] = [],
    play: @escaping (ShardCast) throws -> String
  ) {
    self.init(name, title, tolerating: lines) { cast in
      try cast.mesh?.pinTowns()
      let found: String = try play(cast)
      guard found == wanted else { throw LabError("`\(found)` instead of `\(wanted)`") }
      return found
    }
  }
}

extension ShardCast {
  /// Runs `body` while the script that `start` has caused waits for the table. A single map-server would stand still,
  /// so there the script ends first.
  func whileWaiting(for table: String, after start: () throws -> Void, _ body: () throws -> Void) throws {
    if let mesh { return try mesh.rathena.whileQueryWaits(for: table, after: start, body) }
    try start()
    try pause()
    try body()
  }

  /// Runs `body` during the stop, and returns once the mesh has settled. The single map-server is not disturbed.
  ///
  /// - Parameter stop: one that has a length.
  func during(_ stop: Stop, _ body: () throws -> Void) throws {
    guard let mesh else { return try body() }
    try stop.play(in: mesh, on: "geffen", meanwhile: body)
    try mesh.settle()
  }

  /// Kills the shard's map-server, and returns once the mesh has settled.
  func crash(_ shard: String) throws {
    guard let mesh else { return }
    try Stop.shardKilled.play(in: mesh, on: shard) {}
    try mesh.settle()
  }
}
