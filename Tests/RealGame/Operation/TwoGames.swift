import Control
import Glibc
import MeshLab

/// Two games on the same three hosts and one login-server. One account visits both, and each game is drilled, backed up and
/// restored while another player goes on in the other.
struct TwoGames {
  private struct Side {
    let mesh: Mesh
    /// The same two accounts on both sides.
    let (traveller, bystander): (GameClient, GameClient)
  }

  static var plan: GamePlan {
    let verbs = SceneContent(verbs: ["visit": "##visits += 1; return ##visits;"])
    return GamePlan(shards: ShardLayout.single, contents: [verbs])
  }

  private static let name: String = "low"

  private let game: Game
  private let first: Side
  private let second: Side

  init(_ game: Game) throws {
    func side(_ mesh: Mesh, _ stage: Stage, charPort: UInt16) throws -> Side {
      var server = stage.server
      server.charPort = charPort
      let clients = try (0..<2).map { _ in
        game.loop.addClient(user: try stage.newAccount(.init(place: .prontera)), server: server)
      }
      return Side(mesh: mesh, traveller: clients[0], bystander: clients[1])
    }
    let (mesh, stage) = try game.installSecondGame(named: TwoGames.name)
    self.game = game
    first = try side(game.mesh, game.meshed, charPort: Rathena.charPort)
    second = try side(mesh, stage, charPort: Rathena.charPort + 1)
    try mesh.rathena.query("DELETE FROM login")
  }

  func play() throws {
    game.test("refusals.setup") {
      let words = ["setup", second.mesh.rathena.tree.root, "--yes"] + game.mesh.passphrase
      try refuse(words + ["--shared-login"], at: first, "runs another game")
      try refuse(words, at: second, "the login-server's port \(Rathena.loginPort)")
    }
    try second.mesh.setUp(["--shared-login"])
    for host in game.mesh.hosts.dropFirst() { try second.mesh.join(host.machine, trustClass: 0) }
    try second.mesh.settle()
    game.test("refusals.failover") {
      let words = ["home", "enable", "host2", "host3", "--yes"] + game.mesh.passphrase
      try refuse(words, at: first, "several games can use the login-server")
      try refuse(words, at: second, "another game's login-server")
    }
    game.test("one-account") {
      let seen = try [first, second, first].map { side in
        try visit(side) { player -> String in
          try player.ask("earn")
          return try "\(player.ask("visit")) \(game.meshed.number(player, "zeny") - Stage.startingZeny)"
        }
      }
      try require(seen, ["1 7", "2 7", "3 14"], "the account's visits and each character's earnings")
      try require(game.mesh.home.machine.processes(named: "login-server").count, 1, "the login-servers")
    }
    game.test("points.char-server", expecting: [.charServerLost]) {
      try visitOnce(away: second, other: first) {
        try second.mesh.rathena.stop(.char)
      } resume: {
        try second.mesh.startAtHome([.char])
      }
    }
    game.test("points.bridge", expecting: [.bridgeLost]) {
      try visitOnce(away: first, other: second) {
        if let node = first.mesh.home.node { kill(node, SIGKILL) }
        try game.loop.wait(for: "the end of home's node") { first.mesh.home.node == nil }
      } resume: {
        try first.mesh.home.startNode()
      }
    }
    game.test("drill.first") { try playing(second) { try drill(first) } }
    game.test("drill.second") { try playing(first) { try drill(second) } }
    game.test("restore.second", expecting: [.bridgeLost, .charServerLost]) {
      try playing(first) { try backUpAndRestore(second, keeping: []) }
    }
    game.test("restore.first", expecting: KnownLine.lostLinks + [.loginServerAway]) {
      try playing(second) {
        try backUpAndRestore(
          first, keeping: ["login", "global_acc_reg_num", "global_acc_reg_str", "ipbanlist", "loginlog"])
      }
      try visit(second) { _ in }
    }
  }

  private func require<Value: Equatable>(_ value: Value, _ expected: Value, _ subject: String) throws {
    guard value == expected else { throw LabError("\(subject): \(value) instead of \(expected)") }
  }

  private func refuse(_ words: [String], at side: Side, _ reason: String) throws {
    let result = try side.mesh.home.run(words)
    guard result.status != 0, result.errors.contains(reason) else {
      throw LabError("`\(words[0])` has not refused with `\(reason)`: \(result.errors)")
    }
  }

  // MARK: Players

  /// A char-server calls a new login-server only every 10 s, and the news of a logout takes a moment.
  private func logIn(_ player: GameClient) throws {
    var refusal: (any Error)?
    try game.loop.wait(for: "a login: \(String(describing: refusal))", every: 0.5) {
      refusal = nil
      do { try player.logIn() } catch { refusal = error }
      return refusal == nil
    }
  }

  private func visit<Value>(_ side: Side, as client: GameClient? = nil, _ body: (GameClient) throws -> Value) throws
    -> Value
  {
    let player = client ?? side.traveller
    defer { player.disconnect() }
    try logIn(player)
    let value = try body(player)
    try player.logOut()
    try game.meshed.awaitText("0") {
      try side.mesh.rathena.query("SELECT online FROM `char` WHERE char_id = \(player.character)").joined()
    }
    return value
  }

  /// The traveller changes a `##` variable while its game cannot save, and tries the other game until that one names the cause.
  private func visitOnce(away: Side, other: Side, interrupt: () throws -> Void, resume: () throws -> Void) throws {
    let shard = try away.mesh.shard(of: "prontera")
    try away.mesh.settle()
    try away.mesh.pin(shard, to: away.mesh.hosts[1])
    defer { away.traveller.disconnect() }
    try logIn(away.traveller)
    let isAtHomesDoor = try away.mesh.door(of: away.traveller)?.name == away.mesh.home.name
    var visits = try game.meshed.number(away.traveller, "visit")
    try interrupt()
    if away.mesh.home.node != nil || !isAtHomesDoor { visits = try game.meshed.number(away.traveller, "visit") }
    // The login-server itself may refuse the account for 30 s after the first attempt.
    try game.loop.wait(for: "a refusal by the other game", upTo: 120, every: 2) {
      defer { other.traveller.disconnect() }
      guard (try? other.traveller.logIn()) == nil else { throw LabError("the account is in both games") }
      return try other.mesh.home.run(["status"]).output.contains("M570")
    }
    away.traveller.disconnect()
    try resume()
    try away.mesh.settle()
    try require(visit(other) { try game.meshed.number($0, "visit") }, visits + 1, "the account's visits")
    try away.mesh.unpin(shard)
  }

  /// A player earns zeny every second during `body`, and must neither lose any nor see a loading screen.
  private func playing(_ side: Side, during body: () throws -> Void) throws {
    // Otherwise this game's own steward might move the shard.
    let shard = try side.mesh.shard(of: "prontera")
    try side.mesh.settle()
    try side.mesh.pin(shard, to: side.mesh.serving(shard) ?? side.mesh.home)
    try visit(side, as: side.bystander) { player in
      let loads = player.loads
      var (zeny, isPlaying) = (try game.meshed.number(player, "zeny"), true)
      defer { isPlaying = false }
      game.loop.repeating(every: 1) {
        guard isPlaying else { return false }
        player.say("@parity earned earn")
        zeny += 7
        return true
      }
      try body()
      isPlaying = false
      try require(game.meshed.number(player, "zeny"), zeny, "the zeny in the other game")
      try require(player.loads, loads, "the loading screens in the other game")
    }
    try side.mesh.unpin(shard)
  }

  // MARK: The operator

  private func drill(_ side: Side) throws {
    try side.mesh.settle()
    try visit(side) { player in
      let (zeny, shard) = try (player.ask("zeny"), side.mesh.shard(of: player.map))
      let reply: DrillReply = try side.mesh.home.control(json: ["drill", "run", "--shard", shard])
      try require(reply.drill.players, 1, "the players in the drill")
      try require(player.insist("zeny"), zeny, "the zeny after the drill")
    }
  }

  /// The character returns to the backup. The account, which the other game uses too, does not.
  private func backUpAndRestore(_ side: Side, keeping tables: [String]) throws {
    let (mesh, rathena) = (side.mesh, side.mesh.rathena)
    try mesh.settle()
    let (backup, zeny, visits) = try visit(side) { player -> (BackupReply, String, Int) in
      let zeny = try player.ask("zeny")
      let backup: BackupReply = try mesh.home.control(json: ["backup", rathena.machine.folder + "/backups"])
      try player.ask("earn")
      return (backup, zeny, try game.meshed.number(player, "visit"))
    }
    try require(backup.databases, [rathena.ownDatabase], "the databases of the backup")
    try remove(mesh)
    let dropped = try rathena.query("SHOW TABLES").map(String.init).filter { !tables.contains($0) }
    let names = dropped.map { "`\($0)`" }.joined(separator: ", ")
    try rathena.query("SET foreign_key_checks = 0; DROP TABLE " + names)
    try mesh.home.control(
      ["restore", backup.path, rathena.tree.root, "--yes", "--client-options", rathena.administratorFile()]
        + mesh.passphrase)
    try visit(side) { player in
      try require(player.ask("zeny"), zeny, "the restored zeny")
      try require(game.meshed.number(player, "visit"), visits + 1, "the account's visits")
    }
  }

  /// The manual's steps before a restore on the same machines.
  private func remove(_ mesh: Mesh) throws {
    let rathena = mesh.rathena
    try mesh.home.control(["invite", "--cancel"])
    try Host.stopNodes(of: mesh.hosts)
    try game.awaitLine(.bridgeLost)
    try rathena.stop(.char)
    try game.awaitLine(.charServerLost)
    if rathena.process(of: .login) != nil {
      try rathena.stop(.login)
      try game.awaitLine(.loginServerAway)
    }
    if let web = rathena.process(named: "web-server") { kill(web, SIGKILL) }
    try game.loop.wait(for: "the end of the web-server") { rathena.process(named: "web-server") == nil }
    for folder in mesh.hosts.map(\.nodeFolder) + [rathena.tree.root] {
      try Command.demand(["mv", folder, folder + ".old"], folder: rathena.machine.folder)
    }
  }
}
