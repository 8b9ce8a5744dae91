import Control
import Glibc
import MeshLab

/// Edits, refusals and rollbacks of `mesh-ctl deploy`, with a player in each of three towns.
struct DeployTests {
  private static let path: String = "npc/criers.txt"
  private static let (beast, loot, ware): (Int, Int, Int) = (31_870, 39_870, 39_871)
  static let content: SceneContent = SceneContent(
    verbs: [
      // What the deploys change, and then what `tamper` changes.
      "deployed": """
      return getiteminfo(\(loot), ITEMINFO_MAXCHANCE) + " " + getbattleflag("zeny_penalty") + " "
        + (getitemname(\(ware)) == "Parity \(ware)") + ", " + getbattleflag("death_penalty_base") + " "
        + getiteminfo(\(loot), ITEMINFO_WEIGHT) + " " + getmobdrops(\(beast)) * $@MobDrop_count;
      """,
      "tamper": """
      setbattleflag "zeny_penalty", 3;
      setbattleflag "death_penalty_base", 55;
      setiteminfo \(loot), ITEMINFO_WEIGHT, 70;
      addmonsterdrop \(beast), 909, 500;
      """,
    ], items: [SceneContent.item(loot)], monsters: [SceneContent.monster(beast, ", Drops: [\(drop(rate: 100))]")],
    files: [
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

  private static func drop(rate: Int) -> String { "{Item: Parity_\(loot), Rate: \(rate)}" }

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

  /// Each step builds on the earlier ones.
  func playDatabases() {
    defer { game.meshed.dismissAll() }
    let tree: GameTree = mesh.rathena.tree
    let settings: String = "conf/import/battle_conf.txt"
    func edit(_ path: String, _ old: String, into new: String) throws {
      try tree.replace(path, with: tree.text(of: path).replacing(old, with: new))
    }
    game.test("deploy.drop-rate") {
      try players[0].ask("tamper")
      try tree.append("\nitem_rate_common: 300\n", to: settings)
      try expectReload(of: "a drop setting", giving: "300 3 0, 55 70 2")
      try edit("db/import/mob_db.yml", DeployTests.drop(rate: 100), into: DeployTests.drop(rate: 200))
      try expectReload(of: "a monster's drop", giving: "600 3 0, 55 70 2")
    }
    game.test("deploy.battle-setting") {
      try tree.append("\nzeny_penalty: 7\n", to: settings)
      try expectReload(of: "a battle setting", giving: "600 7 0, 55 70 2")
    }
    game.test("deploy.new-item") {
      let (known, ware): (String, Int) = (SceneContent.item(DeployTests.loot), DeployTests.ware)
      try edit("db/import/item_db.yml", known, into: "\(known)\n  - \(SceneContent.item(ware))")
      for town in ShardLayout.townNames {
        let announcement: String = "mapannounce \"\(town)\", \"we sell \" + getitemname(\(ware)), 0;"
        try tree.append(
          "\(town),147,100,4\tscript\tSeller#\(town)\t100,{\n\tend;\nOnInit:\n\t\(announcement)\n\tend;\n}\n",
          to: DeployTests.path)
      }
      try expectReload(of: "a new item", giving: "600 7 1, 55 70 2")
      for player in players { try player.hear("we sell Parity \(ware)") }
    }
    game.test("deploy.databases-after-takeover") {
      try mesh.settle()
      let (player, loads): (GameClient, Int) = (players[0], players[0].loads)
      try mesh.killMapServer(of: mesh.shard(of: player.map))
      try mesh.wait(for: "the player's return") { player.loads > loads }
      try mesh.settle()
      try expect("600 7 1, 55 70 2")
    }
  }

  /// No player may see a loading screen.
  private func expectReload(of change: String, giving state: String) throws {
    try mesh.settle()
    for player in players { _ = try player.insist("zeny") }
    let (before, loads): ([pid_t], [Int]) = (try servers(), players.map { $0.loads })
    let start: Double = LabClock.now
    _ = try mesh.deploy(["--no-trial"]).demand("mesh-ctl deploy")
    try expect(state)
    let what: String = "`deploy --no-trial` until three towns have \(change)"
    Figure.note([Figure(what: what, measured: LabClock.now - start, unit: "s")])
    try mesh.settle()
    guard try servers() == before else { throw LabError("a serving map-server was replaced") }
    guard players.map({ $0.loads }) == loads else { throw LabError("a player has seen a loading screen") }
  }

  private func expect(_ state: String) throws {
    for player in players {
      let found: String = try player.insist("deployed")
      guard found == state else { throw LabError("\(player.map) has \(found) instead of \(state)") }
    }
  }

  private func servers() throws -> [pid_t] { try players.map { try mesh.mapServer(of: mesh.shard(of: $0.map)) } }

  private func deploy(edition: Int, by options: [String]) throws {
    try mesh.rathena.tree.replace(DeployTests.path, with: DeployTests.script(edition))
    try expectReload(of: edition, by: options)
  }

  /// Every player must hear the edition, from the map-server that was serving before.
  private func expectReload(of edition: Int, by options: [String]) throws {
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
