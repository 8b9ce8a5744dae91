import Control
import MeshLab

/// Upgrades a mesh of version 0.1.0 as the manual says: home, the other nodes one at a time, then the extension.
struct UpgradeTests {
  /// Only the map state keeps these variables.
  private static let content: SceneContent = SceneContent(verbs: [
    "count": "$@upgrade_count += 1; return $@upgrade_count;"
  ])

  /// A node of 0.1.0 mixes a map-server's two streams within a line. The small world's errors at each start would
  /// therefore differ from those of the single map-server.
  static var plan: GamePlan {
    GamePlan(
      shards: ShardLayout.single, contents: [content], hasWholeWorld: true, startsPlain: true, buildsExtension: true,
      release: .version010, rehearses: true)
  }

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    try game.startMesh()
    // `setup` stops the plain map-server, the char-server and the login-server, in this order.
    game.record("switch", problems: [], expecting: [.bridgeLost, .charServerLost])
    var count = 0
    /// A new player, because the node under the last one's door may have stopped.
    func countOn() throws {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      count += 1
      let answer = try game.meshed.newPlayer(.init(place: .prontera)).ask("count")
      guard answer == "\(count)" else { throw LabError("the script counts \(answer) instead of \(count)") }
    }

    game.test("nodes", expecting: [.bridgeLost]) {
      try countOn()
      for host in mesh.hosts {
        try host.upgrade(to: game.options.release)
        try countOn()
      }
      let versions = (try mesh.home.ask(.members) as MembersReply).members.map(\.version)
      guard versions.allSatisfy({ $0 == ProductVersion.text }) else { throw LabError("the hosts run \(versions)") }
    }
    game.test("extension") {
      defer { game.meshed.dismissAll() }
      let shard = try mesh.shard(of: "prontera")
      let (player, before) = (try game.meshed.newPlayer(.init(place: .prontera)), try mesh.mapServer(of: shard))
      try mesh.rebuildExtension()
      _ = try mesh.deploy().demand("mesh-ctl deploy")
      try mesh.settle()
      guard try mesh.mapServer(of: shard) != before else { throw LabError("the old map-server still serves") }
      _ = try player.insist("zeny")
      try countOn()
    }
  }
}
