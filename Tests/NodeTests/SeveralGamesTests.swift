import Control
import Foundation
import MeshLab
import Testing

extension NodeTests.SetupTests {
  @Test func twoGamesShareMachinesAndAccountsWithoutHarm() async throws {
    try await onOwnThread {
      guard let scene = try SetupScene(name: "games") else { return }
      let games = try SeveralGames(scene)
      try games.refuseBesidePlainRathena()
      try games.setUpBesideAStoppedNode()
      try games.refuseCommandsForTheWrongGame()
      try games.backUpAndRestore()
    }
  }
}

/// The scene's game, and the game `low` from a copy of its tree. Both networks are called `rathena`.
private struct SeveralGames {
  private let scene: SetupScene
  private let tree: String
  private var setup: [String] { ["setup", tree, "--yes", "--game", "low", "--network", "rathena"] }

  init(_ scene: SetupScene) throws {
    (self.scene, tree) = (scene, scene.folder + "/low rate")
    let tables = ["vendings", "vending_items", "buyingstores", "buyingstore_items", "`char`"]
    try sql(
      "ALTER TABLE login ADD account_id INT DEFAULT 1, ADD state INT; CREATE TABLE `char` (account_id INT); "
        + "CREATE DATABASE low; " + tables.map { "CREATE TABLE low.\($0) LIKE \($0);" }.joined())
    try add(
      "char_server_ip: localhost\nchar_server_id: \(LabDatabase.user)\nchar_server_pw: \(LabDatabase.password)",
      to: "inter", of: scene.tree(0))
    try #require(try scene.run(["cp", "-a", scene.tree(0), tree]).code == 0)
  }

  @discardableResult
  private func sql(_ statements: String) throws -> String {
    try scene.database.rows(statements, in: "ragnarok").joined(separator: " ")
  }

  private func add(_ lines: String, to server: String, of root: String) throws {
    let path = "\(root)/conf/import/\(server)_conf.txt"
    try scene.write(scene.text(path) + lines + "\n", to: path)
  }

  private func refuse(_ words: [String], on host: Int = 0, _ reasons: String...) throws {
    let outcome = try scene.run(scene.command(host, words))
    try #require(outcome.code != 0, outcome.comment)
    for reason in reasons { #expect(outcome.errors.contains(reason), outcome.comment) }
  }

  @discardableResult
  private func succeed(_ words: [String]) throws -> String {
    let outcome = try scene.run(scene.command(0, words))
    try #require(outcome.code == 0, outcome.comment)
    return outcome.token
  }

  /// Returns once the process has closed its ports.
  private func end(_ processFile: String) throws {
    let process = try #require(Int32(scene.text(processFile).trimmingCharacters(in: .newlines)))
    kill(process, SIGTERM)
    let hasEnded = LabClock.wait(upTo: 120) {
      let threads = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/task")) ?? []
      return threads.count < 2 && access("/proc/\(process)/cwd", F_OK) != 0
    }
    try #require(hasEnded)
  }

  func refuseBesidePlainRathena() throws {
    try scene.expectPlayersGetIn(from: 0)
    try refuse(setup, "port 6900", "port 6121", "port 5121", "server account `s1`", "the database ragnarok")
    try add("char_port: 6122\nuserid: s2\npasswd: p2", to: "char", of: tree)
    try add("char_port: 6122\nmap_port: 5122", to: "map", of: tree)
    try add("char_server_db: low\nmap_server_db: low\nlogin_server_db: low", to: "inter", of: tree)
    try refuse(setup + ["--shared-login"], "names another login database")
    try add("login_server_db: ragnarok", to: "inter", of: tree)
    try sql("INSERT INTO login VALUES ('s2', 'p2', 'S', 5, 0)")
    try refuse(setup + ["--shared-login"], "not a further server account", "mesh-ctl --game low setup --help")
    try sql("UPDATE login SET account_id = 2 WHERE userid = 's2'")
    #expect(try scene.isOriginalGameRunning && scene.serverPassword() == "p1p2")
    #expect(!FileManager.default.fileExists(atPath: scene.node(0) + "@low"))
  }

  func setUpBesideAStoppedNode() throws {
    try succeed(["setup", scene.tree(0), "--yes"])
    try end(scene.node(0) + "/data/lock")
    try refuse(setup + ["--shared-login", "--set", "network.port_range=7500-7600"], "ports of the range 7500-7600")
    let outcome = try scene.run(scene.command(0, setup + ["--shared-login"]))
    try #require(outcome.code == 0, outcome.comment)
    #expect(!outcome.errors.contains("`##` variables"), outcome.comment)
    let report = outcome.token
    #expect(report.contains("8000 UDP") && report.contains("mesh-ctl --game low invite"), "\(report)")
    try succeed(["rathena", "start", "--game", "low"])
    #expect(!FileManager.default.fileExists(atPath: tree + "/.login-server.pid"))
    try succeed(["setup", "--yes"])
    try scene.expectPlayersGetIn(from: 2)

    let tokens = try [succeed(["invite"]), succeed(["invite", "--game", "low"])]
    try scene.succeed(1, "join", tokens[0], "--no-maps", "--name", "prt")
    try refuse(["join", tokens[1], "--no-maps"], on: 1, "add --game NAME")
    let joined = try scene.succeed(1, "join", tokens[1], "--no-maps", "--name", "prt", "--game", "low")
    #expect(!joined.output.contains("Open these ports"), joined.comment)
    let status = try scene.succeed(1, "config", "show", "--changed", "--plain", "--game", "low")
    #expect(status.output.contains("8000"), status.comment)
    #expect(try succeed(["--game", "low", "connect-config"]).ranges(of: "operator_key:").count == 2)
  }

  func refuseCommandsForTheWrongGame() throws {
    try refuse(["setup", tree, "--yes"], "runs another game")
    try refuse(["setup", tree, "--undo", "--yes"], "low rate already")
    try refuse(["setup", scene.tree(0), "--yes", "--game", "third"], "the game 0 already")
    try refuse(["home", "enable", "prt", "pay", "--yes"], "several games can use the login-server")
    try refuse(["home", "enable", "prt", "pay", "--yes", "--game", "low"], "another game's login-server")
  }

  func backUpAndRestore() throws {
    let backup = ["backup", scene.folder + "/backups", "--keep", "1", "--plain"]
    let first = try succeed(backup)
    // A backup's name has whole seconds.
    let now = time(nil)
    _ = LabClock.wait(upTo: 5) { time(nil) > now + 1 }
    let second = try succeed(backup + ["--game", "low"])
    #expect(!FileManager.default.fileExists(atPath: second + "/database-2.sql.gz"))
    try sql("INSERT INTO login VALUES ('later', 'p', 'M', 2000001, 0); INSERT INTO low.`char` VALUES (2000005)")

    try succeed(["invite", "--cancel"])
    try scene.powerOff(1)
    try end(scene.node(0) + "/data/lock")
    for server in ["char", "login"] { try end("\(scene.tree(0))/.\(server)-server.pid") }
    for folder in [scene.node(0), scene.tree(0)] { try #require(rename(folder, folder + ".old") == 0) }
    let admin = try scene.administratorFile()
    try refuse(["restore", second, scene.tree(0), "--yes", "--client-options", admin], "port 6122", "range 8000-8999")
    let restore = ["restore", first, scene.tree(0), "--yes", "--client-options", admin]
    try refuse(restore, "Drop all its tables except login,")
    #expect(!FileManager.default.fileExists(atPath: scene.tree(0)))
    let others = try sql("SHOW TABLES").split(separator: " ").filter { $0 != "login" }
    try sql(others.map { "DROP TABLE `\($0)`;" }.joined())
    try succeed(restore)
    #expect(try sql("SELECT userid FROM login ORDER BY account_id") == "s1 s2 later reserved2000006")
    #expect(try sql("SHOW TABLES LIKE 'mesh_restoring%'").isEmpty)
    try scene.expectPlayersGetIn(from: 2)

    try succeed(["setup", "--undo", "--yes", "--game", "low"])
    #expect(try sql("SELECT userid FROM login WHERE user_pass IN ('p1', 'p2')") == "s2")
    #expect(!FileManager.default.fileExists(atPath: tree + "/.login-server.pid"))
  }
}
