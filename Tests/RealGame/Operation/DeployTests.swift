import Control
import Glibc
import MeshLab

/// Edits, refusals and rollbacks of `mesh-ctl deploy`, with a player in each of three towns.
struct DeployTests {
  private static let path: String = "npc/criers.txt"
  private static let (beast, loot, ware): (Int, Int, Int) = (31_870, 39_870, 39_871)
  private static let (stone, prize): (Int, Int) = (39_872, 39_873)
  static let content: SceneContent = SceneContent(
    verbs: [
      "load": "getitem \(stone), 100;",
      "trade": "delitem \(stone), 100; getitem \(prize), 1; return countitem(\(prize)) + \" \" + Weight;",
      "weight": #"return Weight + " " + getvariableofnpc(.weight, "Scales");"#,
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
    ], items: [SceneContent.item(loot), item(stone, weight: 20), item(prize, weight: 10)],
    monsters: [SceneContent.monster(beast, ", Drops: [\(drop(rate: 100))]")],
    files: [
      path: script(0), "conf/import/map_conf.txt": "\nnpc: \(path)\nnpc: npc/scales.txt\n",
      "npc/scales.txt":
        "-\tscript\tScales\t-1,{\nOnInit:\n\t.weight = getiteminfo(\(stone), ITEMINFO_WEIGHT);\n\tend;\n}\n",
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

  private static func item(_ id: Int, weight: Int) -> String {
    SceneContent.item(id).dropLast() + ", Weight: \(weight)}"
  }

  private func edit(_ path: String, _ old: String, into new: String) throws {
    try mesh.rathena.tree.replace(path, with: mesh.rathena.tree.text(of: path).replacing(old, with: new))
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

  /// Each step builds on the earlier ones.
  func playDatabases() {
    defer { game.meshed.dismissAll() }
    let tree: GameTree = mesh.rathena.tree
    let settings: String = "conf/import/battle_conf.txt"
    game.test("deploy.drop-rate") {
      try players[0].ask("tamper")
      try tree.append("\nitem_rate_common: 300\n", to: settings)
      try expectReplacement(for: "a drop setting", giving: "300 3 0, 55 70 2")
      try edit("db/import/mob_db.yml", DeployTests.drop(rate: 100), into: DeployTests.drop(rate: 200))
      try expectReplacement(for: "a monster's drop", giving: "600 3 0, 55 70 2")
    }
    game.test("deploy.battle-setting") {
      try tree.append("\nzeny_penalty: 7\n", to: settings)
      try expectReplacement(for: "a battle setting", giving: "600 7 0, 55 70 2")
    }
    game.test("deploy.new-item") {
      let (known, ware): (String, Int) = (SceneContent.item(DeployTests.loot), DeployTests.ware)
      try edit("db/import/item_db.yml", known, into: "\(known)\n  - \(SceneContent.item(ware))")
      try tree.append("prontera,147,100,4\tshop\tSeller\t100,\(ware):5\n", to: DeployTests.path)
      try expectReplacement(for: "a new item", giving: "600 7 1, 55 70 2")
    }
    game.test("deploy.item-weight") {
      let (player, stone): (GameClient, Int) = (players[0], DeployTests.stone)
      try player.ask("load")
      try edit("db/import/item_db.yml", DeployTests.item(stone, weight: 20), into: DeployTests.item(stone, weight: 50))
      try expectReplacement(for: "another weight", giving: "600 7 1, 55 70 2")
      let found: [String] = [try player.insist("weight"), try player.ask("trade")]
      guard found == ["5000 50", "1 10"] else { throw LabError("the weights and the prize are \(found)") }
    }
    game.test("deploy.motd") {
      try mesh.settle()
      let before: [pid_t] = try servers()
      try tree.replace("conf/motd.txt", with: "A deployed greeting\n")
      _ = try mesh.deploy(["--no-trial"]).demand("mesh-ctl deploy")
      try game.meshed.newPlayer(.init(place: .prontera)).hear("A deployed greeting")
      guard try servers() == before else { throw LabError("a serving map-server was replaced") }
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

  /// Each player sees one loading screen, and no map-server stops before a successor is running.
  private func expectReplacement(for change: String, giving state: String) throws {
    try mesh.settle()
    for player in players { _ = try player.insist("zeny") }
    let (shard, before, loads) = (try mesh.shard(of: players[0].map), try servers(), players.map { $0.loads })
    func processes() -> Set<pid_t> {
      Set(mesh.hosts.flatMap { $0.machine.processes(named: "map-server", with: "/map-servers/\(shard)/") })
    }
    let old: Set<pid_t> = processes()
    var (answeredAt, pause, hasOverlapped, isDeploying): (Double, Double, Bool, Bool) = (LabClock.now, 0, false, true)
    defer { isDeploying = false }
    game.loop.repeating(every: 0.1) {
      if !players[0].takeAll({ $0.id == 0x007f ? $0 : nil }).isEmpty {
        (answeredAt, pause) = (LabClock.now, max(pause, LabClock.now - answeredAt))
      }
      players[0].send(GamePacket(0x0360, .u32(0)))
      if !hasOverlapped { hasOverlapped = !processes().isSubset(of: old) && kill(before[0], 0) == 0 }
      return isDeploying
    }
    _ = try mesh.deploy(["--no-trial"]).demand("mesh-ctl deploy")
    try expect(state)
    Figure.note([Figure(what: "a player's longest wait in a deploy of \(change)", measured: pause, unit: "s")])
    guard hasOverlapped else { throw LabError("the map-server has stopped before its successor was there") }
    guard Set(try servers()).isDisjoint(with: before) else { throw LabError("a map-server was not replaced") }
    let screens: [Int] = zip(players, loads).map { $0.loads - $1 }
    guard screens.allSatisfy({ $0 == 1 }) else { throw LabError("the players have seen \(screens) loading screens") }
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
