import Control
import Foundation
import MeshLab
import Testing

extension NodeTests {
  @Suite("Setup, invite and join", .serialized)
  struct SetupTests {
    @Test func fiveCommandsPutTheGameOnThreeHostsAndUndoRestoresIt() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "five") else { return }
        let plain = try scene.homeConfiguration()
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        #expect((scene.ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.map(\.state) == [.serving])
        #expect(try scene.serverPassword() + "\n" == scene.text(scene.node(0) + "/keys/char-link"))
        #expect(scene.text(scene.tree(0) + "/conf/subnet_athena.conf").contains("\nsubnet: 255.255.0.0"))
        // The end of a tunnel, and a VPN that comes up later.
        _ = try scene.start(scene.on(0, ["ip", "address", "add", "172.16.0.1/16", "dev", "lo"])).waitForEnding(
          within: 10)
        let isListening = LabClock.wait(upTo: 30) {
          let probe = try? scene.start(scene.on(0, ["bash", "-c", ": </dev/tcp/172.16.0.1/6121"]))
          return probe?.waitForEnding(within: 10) == .exited(0)
        }
        #expect(isListening)
        for address in ["127.0.0.1", "172.16.0.1"] {
          _ = try scene.startPlayers(from: 0, through: address).terminate(within: 5)
        }
        // The second token is made while the first is still open.
        let tokens = try (0..<2).map { _ in try scene.succeed(0, "invite", "--class", "0").token }
        try scene.succeed(1, "join", tokens[0], "--name", "prt", "--rathena", scene.tree(1), "--yes")
        let bare = try scene.succeed(2, "join", tokens[1], "--name", "pay", "--no-maps")
        #expect(bare.output.contains("holds replicas but runs no maps"), bare.comment)
        try scene.expectPlayersGetIn(from: 2)

        let log = scene.node(0) + "/invitations.log"
        try #require(
          LabClock.wait(upTo: 30) { scene.text(log).contains("the operator key is locked") }, "\(scene.text(log))")
        #expect((scene.ask(0, VotersRequest()) as VotersReply?)?.voters.count == 3)
        let isPlaced = LabClock.wait(upTo: 30) {
          let placement: PlacementReply? = scene.ask(0, PlacementRequest(map: "prontera"))
          return Set(placement?.candidates.filter(\.eligible).map(\.host.shown) ?? []) == ["home", "prt"]
        }
        #expect(isPlaced)

        try checkHomeSettings(scene)
        try checkRepeats(scene, token: tokens[0])
        try checkPrivateDatabase(scene)
        try scene.succeed(0, "pin", "prontera", "prt", "--yes")
        try #require(
          LabClock.wait(upTo: 30) {
            (scene.ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.contains {
              $0.host.name == "prt" && $0.state == .serving
            } == true
          })
        try checkUndoWithoutAnAnswer(scene)
        try checkUndoAndSecondSetup(scene)

        try scene.succeed(0, "setup", "--undo", "--yes")
        #expect(try scene.homeConfiguration() == plain && scene.serverPassword() == "p1")
        try scene.expectPlayersGetIn(from: 0)
        try scene.succeed(1, "setup", "--undo", "--yes")
        #expect(!scene.text(scene.tree(1) + "/conf/import/inter_conf.txt").contains("map_server"))
        #expect(!FileManager.default.fileExists(atPath: scene.node(1) + "/data/database/data/server.pid"))
        #expect(try scene.succeed(0, "setup", "--undo").output == "nothing was changed\n")
      }
    }

    @Test func setupOnATerminalNamesTheHostAndSparesAWrapperScript() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "tty") else { return }
        let words: [String] = scene.command(0, ["setup", scene.tree(0), "--no-pager"])
        let line: String = words.map { "'\($0)'" }.joined(separator: " ")
        let outcome = try scene.run(["sh", "-c", "echo y | script --quiet --return --command \"$0\" /dev/null", line])
        try #require(outcome.code == 0, outcome.comment)
        #expect(outcome.output.contains("Put all maps into one shard"), outcome.comment)
        let status: StatusReply? = scene.ask(0, StatusRequest())
        #expect(status?.own.name == "host1")
      }
    }

    @Test func aTreeThatCannotTakeTheExtensionIsRefusedUnchanged() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "plain") else { return }
        // The plain map-server must have read its script before that is replaced.
        let hasStarted = LabClock.wait(upTo: 30) {
          let processes: Set<Substring> = (try? scene.mapServerProcesses(0)) ?? []
          return processes.contains { scene.text("/proc/\($0)/cmdline").hasPrefix(scene.folder + "/map-server") }
        }
        try #require(hasStarted)
        try scene.write("\u{7f}ELF", to: scene.tree(0) + "/map-server", mode: 0o755)
        try scene.write("CXXFLAGS=\"$CXXFLAGS -std=c++14\"\n", to: scene.tree(0) + "/configure.ac")
        for name in ["atcommand", "atcommand_def", "script", "script_def"] {
          try scene.write("", to: "\(scene.tree(0))/src/custom/\(name).inc")
        }
        let before = try scene.homeConfiguration()
        let outcome = try scene.run(scene.command(0, ["setup", scene.tree(0), "--yes"]))
        #expect(outcome.code == ExitCode.refused.rawValue && outcome.errors.contains("needs C++17"), outcome.comment)
        #expect(try scene.homeConfiguration() == before)
        #expect(scene.isOriginalGameRunning)
        #expect(
          scene.text(scene.node(0) + "/keys/network") + scene.text(scene.tree(0) + "/src/custom/script.inc") == "")
      }
    }

    private func checkUndoWithoutAnAnswer(_ scene: SetupScene) throws {
      let unusable = scene.folder + "/" + String(repeating: "x", count: ControlClient.pathLimit)
      try scene.expect(.socketPathTooLong, 0, "setup", "--undo", "--dry-run", "--socket", unusable)
      try scene.succeed(0, "setup", "--undo", "--dry-run", "--socket", unusable, "--discard-waiting")
      let stopped = try scene.succeed(0, "setup", "--undo", "--dry-run", "--socket", scene.folder + "/none")
      #expect((stopped.output + stopped.errors).contains("checked"), stopped.comment)
    }

    private func checkUndoAndSecondSetup(_ scene: SetupScene) throws {
      let players = try scene.startPlayers(from: 2)
      // Commit 96750f4d left the shops from before `setup` in the table.
      try scene.database.rows("INSERT INTO vendings VALUES (1, 'prontera', 1)", in: "ragnarok")
      try scene.succeed(0, "setup", "--undo", "--yes")
      #expect(scene.text(players.logPath).ranges(of: #""event":"disconnected""#).count >= 3, "\(players.logTail())")
      _ = players.terminate(within: 5)
      #expect(try scene.database.rows("SELECT id FROM vendings", in: "ragnarok").isEmpty)
      #expect(try scene.mapServerProcesses(1).isEmpty)
      #expect((scene.ask(1, MapsRequest()) as MapsReply?)?.shards.map(\.owner?.name).contains("prt") == false)

      try scene.succeed(0, "setup", scene.tree(0), "--yes")
      try scene.expectPlayersGetIn(from: 2)
      // The operator's pin has lasted, and counts again after the fresh start.
      let isBack = LabClock.wait(upTo: 90, every: 0.2) {
        (scene.ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.contains {
          $0.host.name == "prt" && $0.state == .serving
        } == true
      }
      #expect(isBack && LabClock.wait(upTo: 10) { access(scene.node(0) + "/data/fresh-start", F_OK) != 0 })
    }

    /// The plain map-server's time zone and port, and an IP rule that is added later.
    private func checkHomeSettings(_ scene: SetupScene) throws {
      for host in [0, 1] {
        let hasZone = LabClock.wait(upTo: 60, every: 0.2) {
          let processes = (try? scene.mapServerProcesses(host)) ?? []
          return !processes.isEmpty
            && processes.allSatisfy {
              FileManager.default.contents(atPath: "/proc/\($0)/environ")?.contains(Data(SetupScene.zone.utf8)) == true
            }
        }
        #expect(hasZone, "host \(host)")
      }
      // A door waits for an admitted client's first packet, and closes the connection of a denied one.
      func admits(_ door: String) -> Bool {
        let script = "exec 3<>/dev/tcp/\(door) || exit 1; read -t 1 -u 3; [ $? -gt 128 ]"
        return (try? scene.run(scene.on(2, ["bash", "-c", script])))?.code == 0
      }
      let (doors, path) = (
        ["10.77.0.1/5121", "10.77.0.1/6121", "10.77.0.2/7001"], scene.tree(0) + "/conf/packet_athena.conf"
      )
      let rules = scene.text(path)
      #expect(doors.allSatisfy(admits))
      try scene.write(rules + "deny: 10.77.0.3\n", to: path)
      #expect(LabClock.wait(upTo: 30) { !doors.contains(where: admits) })
      try scene.write(rules, to: path)
      #expect(LabClock.wait(upTo: 30) { doors.allSatisfy(admits) })
    }

    /// A repeated command restarts nothing.
    private func checkRepeats(_ scene: SetupScene, token: String) throws {
      func processes() -> [String] {
        [0, 1].map { "\((scene.ask($0, StatusRequest()) as StatusReply?)?.own.processId ?? 0)" }
          + [scene.text(scene.tree(0) + "/.char-server.pid")]
      }
      let before = processes()
      try scene.succeed(0, "setup", "--yes")
      try scene.succeed(1, "join", token, "--yes")
      #expect(processes() == before)
      #expect((scene.ask(0, WorldRequest()) as WorldReply?)?.active == 1)
    }

    private func checkPrivateDatabase(_ scene: SetupScene) throws {
      let settings = scene.text(scene.tree(1) + "/conf/import/inter_conf.txt")
      let password = try #require(settings.firstMatch(of: /map_server_pw: (\w+)/)).1
      func answers(_ query: String) -> Bool {
        let words = ["mariadb", "--no-defaults", "-h127.0.0.1", "-P17000", "-uragnarok", "-p\(password)", "-e", query]
        return (try? scene.run(scene.on(1, words)))?.code == 0
      }
      #expect(answers("INSERT INTO ragnarok.picklog VALUES (1)") && !answers("SELECT * FROM mysql.user"))
      #expect(answers("SELECT IF(TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(), NOW()) = 345, 1, (SELECT 1 UNION SELECT 2))"))
      let file = scene.node(1) + "/data/database/data/server.pid"
      func warns() -> Bool? {
        (scene.ask(1, StatusRequest()) as StatusReply?)?.warnings.contains {
          $0.code == ErrorCode.privateDatabaseDown.rawValue
        }
      }
      // Without its settings, the server cannot be restarted.
      let path = scene.tree(1) + "/conf/import/inter_conf.txt"
      try FileManager.default.moveItem(atPath: path, toPath: path + ".away")
      kill(try #require(Int32(scene.text(file).trimmingCharacters(in: .newlines))), SIGKILL)
      #expect(LabClock.wait(upTo: 30, every: 0.2) { warns() == true })
      try FileManager.default.moveItem(atPath: path + ".away", toPath: path)
      #expect(LabClock.wait(upTo: 60, every: 0.2) { warns() == false })
      #expect(
        LabClock.wait(upTo: 30, every: 0.5) {
          answers("SELECT IF(COUNT(*), 1, (SELECT 1 UNION SELECT 2)) FROM ragnarok.picklog")
        })
    }

    @Test func failuresNameTheirCauseAndLeaveTheGameRunning() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "fail") else { return }
        try checkFailedSetups(scene)
        try checkWrongPassphrase(scene)
        try checkTokens(scene)
        try checkClones(scene)
        try scene.expectPlayersGetIn(from: 2)
      }
    }

    private func checkFailedSetups(_ scene: SetupScene) throws {
      let (plain, root) = (try scene.homeConfiguration(), scene.tree(0))
      try scene.succeed(0, "setup", root, "--dry-run")
      try scene.expect(.confirmationMissing, 0, "setup", root)
      try scene.expect(.setupBlocked, 0, "setup", root, "--yes", "--no-restart")
      try scene.database.rows("UPDATE login SET user_pass = 'hashed'", in: "ragnarok")
      try scene.expect(.setupBlocked, 0, "setup", root, "--yes")
      try scene.database.rows("UPDATE login SET user_pass = 'p1'", in: "ragnarok")
      try scene.expect(.portInUse, 0, "setup", root, "--yes", "--set", "network.port_range=6121-7120")
      #expect(!FileManager.default.fileExists(atPath: scene.node(0)))

      let killed = try scene.start(scene.command(0, ["setup", root, "--yes"]))
      try #require(LabClock.wait(upTo: 30, every: 0.001) { access(scene.node(0) + "/keys/operator", F_OK) == 0 })
      killed.kill()
      #expect(try scene.isOriginalGameRunning && scene.homeConfiguration() == plain)

      // The char door's port is taken, which shows only in the middle of the switch.
      try scene.expect(.programFailed, 0, "setup", root, "--yes", "--set", "bridge.char_door=10.77.0.1:7001")
      #expect(try scene.homeConfiguration() == plain && scene.serverPassword() == "p1")
      try scene.expectPlayersGetIn(from: 0)
      try scene.succeed(0, "setup", root, "--yes", "--set", "bridge.char_door=10.77.0.1:6121")
    }

    private func checkWrongPassphrase(_ scene: SetupScene) throws {
      func state() -> [String] {
        [
          "\((scene.ask(0, StatusRequest()) as StatusReply?)?.own.processId ?? 0)",
          scene.text(scene.node(0) + "/setup.conf"),
        ]
      }
      let (before, file) = (state(), scene.folder + "/passphrase")
      let passphrase: String = scene.text(file)
      try scene.write("another passphrase\n", to: file, mode: 0o600)
      try scene.expect(.passphraseWrong, 0, "setup", "--yes", "--shards", "auto 1", "--set", "node.log_level=debug")
      try scene.write(passphrase, to: file, mode: 0o600)
      #expect(state() == before)
    }

    /// The third machine gets a copy of the second one's folder.
    private func checkClones(_ scene: SetupScene) throws {
      let (clone, token) = (scene.folder + "/clone", try scene.succeed(0, "invite", "--class", "2").token)
      func signed() throws -> [Data?] {
        let folder: String = scene.node(0) + "/keys/renewals/"
        return try FileManager.default.contentsOfDirectory(atPath: folder).sorted().map {
          FileManager.default.contents(atPath: folder + $0)
        }
      }
      let before: [Data?] = try signed()
      _ = try scene.run(["cp", "-a", scene.node(1), clone])
      try scene.expect(.folderCopied, 2, "join", token, "--no-maps", "--name", "gef", directory: clone)
      try scene.expect(.folderCopied, 2, "init", "--name", "gef", directory: clone)
      // Now only the inviter can tell.
      try FileManager.default.removeItem(atPath: clone + "/data")
      try scene.expect(.enrolmentRefused, 2, "join", token, "--no-maps", "--name", "gef", directory: clone)
      let request: String = try scene.run(scene.command(2, ["init", "--name", "gef"], directory: clone)).token
      try scene.expect(.identityConflict, 0, "admit", request, "--passphrase-file", scene.folder + "/passphrase")
      #expect(try signed() == before)
      let renamed = try scene.succeed(1, "join", token, "--no-maps", "--name", "gef")
      #expect(renamed.output.contains("gef has joined rathena in class 2"), renamed.comment)
    }

    private func checkTokens(_ scene: SetupScene) throws {
      let brief = try scene.succeed(0, "invite", "--for", "1s").token
      let token = try scene.succeed(0, "invite").token
      try scene.expect(.tokenDamaged, 1, "join", String(token.dropLast(3)))
      try scene.expect(.setupBlocked, 0, "join", token, "--no-maps")
      try scene.expect(.enrolmentRefused, 1, "join", token, "--no-maps", "--name", "home")
      try scene.succeed(2, "network", "create", "other", "--passphrase-file", scene.folder + "/passphrase")
      try scene.expect(.tokenForeign, 2, "join", token, "--no-maps")

      // As if the welcome had been lost: the host has its keys and the inviter has used up the token.
      try scene.succeed(1, "join", token, "--no-maps", "--name", "prt")
      try scene.succeed(1, "leave")
      try #require(LabClock.wait(upTo: 10) { (scene.ask(1, StatusRequest()) as StatusReply?) == nil })
      for name in ["network", "certificate", "invitation"] { unlink("\(scene.node(1))/keys/\(name)") }
      try scene.succeed(1, "join", token, "--no-maps", "--name", "prt")

      let other = scene.folder + "/other"
      try scene.expect(.tokenUsed, 2, "join", token, "--no-maps", directory: other)
      try scene.expect(.tokenExpired, 2, "join", brief, "--no-maps", directory: other)
      try scene.succeed(0, "invite", "--cancel")
      try scene.expect(.inviterUnreachable, 2, "join", token, "--no-maps", directory: other)
      try scene.succeed(0, "invite")
      try scene.expect(.tokenUnknown, 2, "join", token, "--no-maps", directory: other)
    }
  }
}
