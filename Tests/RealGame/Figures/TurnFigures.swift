import Control
import MeshLab

/// The longest turn of any node's loop while a shard has 200,000 records, which are items on the ground.
struct TurnFigures {
  static var plan: GamePlan {
    let content = SceneContent(
      maps: [field],
      verbs: [
        // Items stack only in an inventory, and the player stands elsewhere.
        "litter": """
        freeloop 1;
        for (.@i = 0; .@i < \(step); .@i++) makeitem 501, 1, "\(field)", 0, 0;
        """
      ], files: ["conf/import/battle_conf.txt": "\nflooritem_lifetime: 36000000\n"])
    return GamePlan(shards: ShardLayout.single, contents: [content], hasSingle: false)
  }

  private static let field: String = "prt_fild08"
  private static let (records, step): (Int, Int) = (200_000, 1_000)
  /// Seconds that the metric covers.
  private static let window: Double = 61

  let game: Game
  private var mesh: Mesh { game.mesh }

  func measure() throws {
    let (shard, player) = (try mesh.shard(of: TurnFigures.field), try game.meshed.newPlayer(.poor(at: .prontera)))
    for _ in 0..<TurnFigures.records / TurnFigures.step {
      try player.ask("litter")
      try game.loop.run(for: 0.1)
    }
    try note("growth")
    try game.loop.run(for: TurnFigures.window)
    for host in mesh.hosts {
      let reply: PlacementReply = try host.control(json: ["map", TurnFigures.field])
      let count = reply.mapState?.counts.reduce(0) { $0 + $1.records } ?? 0
      guard count >= TurnFigures.records else { throw LabError("\(host.name) has \(count) records") }
    }
    try note("`map`")
    try mesh.home.control(["backup", mesh.home.machine.folder + "/../backups"])
    try note("also a backup")
    let loads = player.loads
    try mesh.killMapServer(of: shard)
    try game.loop.wait(for: "the re-entry", upTo: 120) { player.loads > loads }
    try mesh.settle()
    try note("also a takeover")
  }

  private func note(_ title: String) throws {
    try game.loop.run(for: 3)
    let turns = try mesh.hosts.map { host in
      let own = (try host.ask(StatusRequest()) as StatusReply).own
      return "\(host.name) \((1_000 * (own.longestTurnSeconds ?? .nan)).shown) ms (\(own.longestTurnCause ?? "none"))"
    }
    Report.write("figure: longest turn during \(title): \(turns.joined(separator: ", "))")
  }
}
