import Control
import MeshLab

/// The operator loads older dumps. Another host serves the only shard, and keeps running with a player.
struct RollbackTests {
  static var plan: GamePlan {
    GamePlan(
      hosts: [0], shards: ShardLayout.single,
      contents: [
        SceneContent(
          verbs: [
            "win": #"Zeny += 1; $wins += 1; setd "$won" + $wins, 1;"#,
            "wins": #"return "" + Zeny % 10 + $wins + $won2;"#,
            "cart": "setcart 1;",
          ],
          // `@reloadscript` forgets the files of `map_conf.txt`.
          files: ["npc/scripts_custom.conf": "\nnpc: \(GameTree.scriptPath)\n"])
      ], hasSingle: false)
  }
  private static let jellopy: Int = 909

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    try moveShardAway()
    let keeper = try openShop()
    let player = try game.meshed.newPlayer(.init(place: .prontera, group: 99, items: [Self.jellopy: 5]))
    try player.ask("win")
    try awaitRow("`char` WHERE char_id = \(player.character) AND zeny % 10 = 1")
    try awaitRow("mapreg WHERE varname = '$wins'")
    try awaitRow("vendings WHERE autotrade = 1")
    let old = try dump("old")

    func playOn() throws {
      try awaitStamp()
      try player.ask("win")
      try player.drop(2, of: Self.jellopy)
      try awaitRow("mapreg WHERE varname = '$won2'")
    }
    func expectDump() throws {
      try awaitStamp()
      try moveShardAway()
      player.disconnect()
      try game.meshed.reconnect()
      try expect(player, "110 5")
      try game.loop.wait(for: "the dump's shop") { player.view.shops[keeper.account] != nil }
      guard player.view.groundItems.isEmpty else { throw LabError("the dropped items exist twice") }
    }

    game.test("stopped", tolerating: KnownLine.lostLinks) {
      try playOn()
      try Host.stopNodes(of: [mesh.home])
      // This save stays in the other host's outbox.
      try player.ask("win")
      try withoutCharServer { try mesh.rathena.query("source " + old) }
      try mesh.home.startNode()
      try expectDump()
      // This reads the other host's own table.
      try player.forceReload("script")
      try expect(player, "110 5")
    }
    game.test("newer-database-put-back", tolerating: KnownLine.lostLinks) {
      try playOn()
      try withoutCharServer {
        let new = try dump("new")
        try load(old)
        try mesh.rathena.query("source " + new)
      }
      try mesh.home.control(["bridge", "rollback", "--ignore", "--yes"])
      try awaitStamp()
      try player.logOut()
      try game.meshed.reconnect()
      try expect(player, "221 3")
    }
    game.test("maintenance", tolerating: [.bridgeLost]) {
      try Host.stopNodes(of: [mesh.home])
      try player.ask("win")
      try mesh.rathena.query(
        "DELETE FROM char_reg_num WHERE char_id NOT IN (SELECT char_id FROM `char`); ALTER TABLE `char` FORCE")
      try mesh.home.startNode()
      try awaitRow("char_reg_num WHERE `key` = 'mesh_stamp'")
      try awaitStamp()
      try player.logOut()
      try game.meshed.reconnect()
      try expect(player, "331 3")
    }
    game.test("running", tolerating: KnownLine.lostLinks) {
      let jackpot = "SELECT value FROM mapreg WHERE varname = '$wins'"
      try awaitRow("mapreg WHERE varname = '$wins' AND value = 3")
      try withoutCharServer {
        try game.loop.run(for: 2)
        try player.ask("win")
        try game.loop.run(for: 3)
        guard try mesh.rathena.query(jackpot) == ["3"] else { throw LabError("a variable could overwrite a dump") }
        try load(old)
      }
      try mesh.home.control(["bridge", "rollback", "--yes"])
      try expectDump()
    }
  }

  private var isHeld: Bool {
    let warnings = (try? mesh.home.ask(StatusRequest()) as StatusReply)?.warnings ?? []
    return warnings.contains { $0.code == ErrorCode.databaseRolledBack.rawValue }
  }

  private func moveShardAway() throws {
    try mesh.pin(try mesh.shard(of: "prontera"), to: mesh.hosts[1])
    try mesh.settle()
  }

  /// Stock group 1 may use @autotrade. The skills are Pushcart and Vending.
  private func openShop() throws -> GameClient {
    defer { game.meshed.dismissAll() }
    let keeper = try game.meshed.newPlayer(
      .init(place: .prontera, group: 1, skills: [39, 41], items: [Self.jellopy: 9]))
    try keeper.ask("cart")
    try keeper.openShop("Jellopies", selling: 9, of: Self.jellopy, at: 10)
    keeper.say("@autotrade")
    try keeper.awaitDisconnect()
    return keeper
  }

  private func dump(_ name: String) throws -> String {
    let (folder, account) = (mesh.home.machine.folder, try mesh.rathena.administratorFile())
    let file = "\(folder)/\(name).sql"
    try Command.demand(
      ["mariadb-dump", "--defaults-file=" + account, "--result-file=" + file, Rathena.databaseName], folder: folder)
    return file
  }

  private func load(_ dump: String) throws {
    try mesh.rathena.query("source " + dump)
    try game.loop.wait(for: "`status` to report the rollback", every: 0.2) { isHeld }
  }

  private func withoutCharServer(_ body: () throws -> Void) throws {
    for server in [Rathena.Server.char, .login] { try mesh.rathena.stop(server) }
    try body()
    try mesh.startAtHome([.login, .char])
  }

  private func awaitRow(_ source: String) throws {
    try game.loop.wait(for: source, upTo: 120, every: 0.3) {
      try !mesh.rathena.query("SELECT 1 FROM " + source).isEmpty
    }
  }

  /// The stamp advances only while the bridge accepts the database.
  private func awaitStamp() throws {
    let row = "char_reg_num WHERE `key` = 'mesh_stamp'"
    try awaitRow(row + " AND value > " + mesh.rathena.query("SELECT value FROM " + row).joined())
  }

  private func expect(_ player: GameClient, _ wanted: String) throws {
    let found = try player.insist("wins") + " " + player.insist("count \(Self.jellopy)")
    guard found == wanted else { throw LabError("zeny, variables and items are \(found) instead of \(wanted)") }
  }
}
