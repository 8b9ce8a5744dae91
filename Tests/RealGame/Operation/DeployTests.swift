import Control
import Glibc
import MeshLab

/// Edits, refusals and rollbacks of `mesh-ctl deploy`, with a player in each of three towns.
struct DeployTests {
  private static let path: String = "npc/criers.txt"
  static let content: SceneContent = SceneContent(files: [
    path: script(0), "conf/import/map_conf.txt": "\nnpc: \(path)\n",
  ])

  private let game: Game
  private let players: [GameClient]
  private var mesh: Mesh { game.mesh }

  init?(_ game: Game) throws {
    guard game.wants("deploy.") else { return nil }
    self.game = game
    players = try game.meshed.newPlayers([.prontera, .geffen, .payon].map { .init(place: $0) })
  }

  private static func script(_ edition: Int) -> String {
    ShardLayout.townNames.map {
      "\($0),150,100,4\tscript\tCrier#\($0)\t100,{\n\tend;\nOnInit:\n\tmapannounce \"\($0)\", \"edition \(edition). \", 0;\n\tend;\n}\n"
    }.joined()
  }

  /// The deploys whose output the manual shows.
  func playExamples() {
    defer { game.meshed.dismissAll() }
    game.test("deploy.edit") { try deploy(edition: 1, by: []) }
    game.test("deploy.broken") {
      let live = mesh.rathena.tree.text(of: DeployTests.path)
      try mesh.rathena.tree.append(
        "prontera,1,1,4\tscript\tBroken\t100,{\n\tno_such_command(;\n}\n", to: DeployTests.path)
      let result = try mesh.deploy()
      _ = try mesh.deploy(["--discard"]).demand("mesh-ctl deploy --discard")
      guard result.status != 0, result.errors.contains(DeployTests.path) else {
        throw LabError("the deploy has not named the broken script: \(result.errors)")
      }
      guard mesh.rathena.tree.text(of: DeployTests.path) == live else {
        throw LabError("`deploy --discard` has not restored the script")
      }
    }
  }

  func playOptions() {
    defer { game.meshed.dismissAll() }
    var live = 0
    game.test("deploy.no-trial") {
      try deploy(edition: 2, by: ["--no-trial"])
      live = 2
    }
    game.test("deploy.rollback") {
      try deploy(edition: 3, by: ["--no-trial"])
      try expectReload(of: live, by: ["--rollback"])
    }
  }

  private func deploy(edition: Int, by options: [String]) throws {
    try mesh.rathena.tree.replace(DeployTests.path, with: DeployTests.script(edition))
    try expectReload(of: edition, by: options)
  }

  /// Every player must hear the edition, from the map-server that was serving before.
  private func expectReload(of edition: Int, by options: [String]) throws {
    func servers() throws -> [pid_t] { try players.map { try mesh.mapServer(of: mesh.shard(of: $0.map)) } }
    let before = try servers()
    for player in players { player.discardInbox() }
    let start = LabClock.now
    _ = try mesh.deploy(options).demand("mesh-ctl deploy")
    for player in players { try player.hear("edition \(edition).") }
    let heard = players.compactMap { $0.view.announcements["edition \(edition). "] }.max() ?? start
    Figure.note([
      Figure(what: "`deploy \(options.joined())` until three towns have the edit", measured: heard - start, unit: "s")
    ])
    guard try servers() == before else { throw LabError("a serving map-server was replaced") }
  }
}
