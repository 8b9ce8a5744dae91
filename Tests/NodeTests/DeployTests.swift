import Control
import Foundation
import MeshLab
import Testing
import WorldData

extension NodeTests {
  @Suite("Deploy", .serialized)
  struct DeployTests {
    @Test func hostsFetchTheGameAndFollowDeploysAndRollbacks() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "deploy") else { return }
        let script = "/npc/custom/guide.txt"
        try scene.write("mes \"one\";\n", to: scene.tree(0) + script)
        // Like rAthena, it reports a broken script and loads on.
        try scene.write(
          """
          #!/bin/sh
          grep -rn BROKEN npc | sed 's/^\\([^:]*\\):\\([0-9]*\\):.*/[Error]: \\nscript error on \\1 line \\2/'
          ! grep -rq SLOW npc || sleep 60
          exec \(scene.programs)/mesh-standin map-server "$@"

          """, to: scene.tree(0) + "/trial-server", mode: 0o755)
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        let tokens = try (0..<2).map { _ in try scene.succeed(0, "invite", "--class", "0").token }
        try scene.expect(.confirmationMissing, 1, "join", tokens[0], "--name", "prt")
        try scene.succeed(1, "join", tokens[0], "--name", "prt", "--yes")
        try scene.succeed(2, "join", tokens[1], "--name", "pay", "--rathena", scene.tree(2), "--yes")
        func scripts() -> Set<String> {
          Set([scene.tree(0), scene.node(1) + "/rathena", scene.tree(2)].map { scene.text($0 + script) })
        }
        #expect(scripts() == ["mes \"one\";\n"])
        #expect(try scene.succeed(0, "deploy").output.contains("nothing to deploy"))

        try scene.succeed(0, "pin", "prontera", "prt", "--yes")
        try #require(LabClock.wait(upTo: 60) { servingHost(scene) == "prt" })
        try scene.expectPlayersGetIn(from: 2)
        try checkFailures(scene, script: scene.tree(0) + script)
        #expect(scripts() == ["mes \"one\";\n"])

        try checkCatalogue(scene)

        try scene.write("mes \"two\";\n", to: scene.tree(0) + script)
        let deploy = try scene.succeed(0, "deploy", "--yes")
        #expect(deploy.errors.contains("1 + mes \"two\";") && deploy.output.contains("live on 3 hosts"), deploy.comment)
        #expect(scripts() == ["mes \"two\";\n"])
        #expect(try catalogue(scene).supportContact == "help@example.org" && catalogue(scene).files.map(\.size) == [3])
        try scene.succeed(0, "deploy", "--rollback", "--yes", "--no-wait")
        #expect(LabClock.wait(upTo: 30) { scripts() == ["mes \"one\";\n"] })
        try scene.succeed(0, "deploy", "--rollback", "--yes", "--no-wait")
        try scene.expect(.deployBlocked, 0, "deploy", "--rollback", "--yes")
        try scene.expect(.deployBlocked, 1, "deploy", "--yes")
        try checkBlockedHost(scene, script: "/npc/custom/new.txt")
      }
    }

    /// An owner that waited for the standby would need 5 minutes, and a command has only 3.
    @Test func aDeployDoesNotWaitForAStandbyThatItsHostHasGivenUp() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "no-room") else { return }
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        try scene.succeed(1, "join", scene.succeed(0, "invite", "--class", "0").token, "--name", "prt", "--yes")
        try scene.succeed(0, "pin", "prontera", "home", "--yes")
        func hasStandby() -> Bool? {
          (scene.ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.contains { $0.state == .standby }
        }
        try #require(LabClock.wait(upTo: 120) { servingHost(scene) == "home" && hasStandby() == true })
        // The owner looks for standbys every 5 s.
        sleep(7)
        let (settings, old) = (scene.node(1) + "/setup.conf", try scene.mapServerProcesses(0))
        try scene.write(scene.text(settings) + "p2p_settings.supervisor.warm_standby: 0\n", to: settings)
        try scene.succeed(1, "reload")
        try #require(LabClock.wait(upTo: 60) { hasStandby() == false })
        try scene.write("mes \"one\";\n", to: scene.tree(0) + "/npc/custom/guide.txt")
        try scene.succeed(0, "deploy", "--yes", "--no-trial", "--replace")
        #expect(try !old.isEmpty && scene.mapServerProcesses(0).isDisjoint(with: old))
      }
    }

    /// `status` names a host that cannot install the files, at home and on that host, until the cause is gone.
    private func checkBlockedHost(_ scene: SetupScene, script: String) throws {
      func blockedHosts(seenFrom host: Int) -> [String?]? {
        (scene.ask(host, StatusRequest()) as StatusReply?)?.warnings.filter {
          $0.code == ErrorCode.rollOutFailed.rawValue
        }
        .map(\.subject?.name)
      }
      let obstacle = scene.node(1) + "/rathena" + script
      try scene.write("", to: obstacle + "/file")
      try scene.write("mes \"three\";\n", to: scene.tree(0) + script)
      try scene.succeed(0, "deploy", "--yes", "--no-trial", "--no-wait")
      #expect(LabClock.wait(upTo: 30) { (0...1).allSatisfy { blockedHosts(seenFrom: $0) == ["prt"] } })
      try FileManager.default.removeItem(atPath: obstacle)
      #expect(LabClock.wait(upTo: 60) { (0...1).allSatisfy { blockedHosts(seenFrom: $0) == [] } })
    }

    private func servingHost(_ scene: SetupScene) -> String? {
      (scene.ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.first { $0.state == .serving }?.host.name
    }

    /// Of the active world on a host other than home.
    private func catalogue(_ scene: SetupScene) throws -> ClientCatalogue {
      let version = try #require((scene.ask(1, WorldRequest()) as WorldReply?)?.active)
      let bytes = try #require((scene.ask(1, WorldDocumentRequest(version: version)) as WorldDocumentReply?)?.bytes)
      return try #require(SignedWorld(bytes).world.catalogue)
    }

    /// Client files and the contact change, and roll back, without a new map-server. Leaves one more deploy.
    private func checkCatalogue(_ scene: SetupScene) throws {
      let (client, servers) = (scene.folder + "/client", try scene.mapServerProcesses(1))
      #expect(try !servers.isEmpty && catalogue(scene).files.isEmpty)
      try scene.write("one", to: client + "/data.grf")
      try scene.succeed(0, "deploy", "--yes", "--client-files", client, "--support-contact", "help@example.org")
      let first = try catalogue(scene)
      #expect(try scene.succeed(1, "world", "show").output.contains("support: help@example.org"))
      #expect(try scene.succeed(0, "deploy", "--client-files", client).output.contains("nothing to deploy"))
      try scene.write("patched", to: client + "/data.grf")
      let patch = try scene.succeed(0, "deploy", "--yes", "--client-files", client)
      #expect(patch.errors.contains("client_file data.grf") && !patch.errors.contains("in a trial"), patch.comment)
      #expect(try catalogue(scene).files.map(\.size) == [7])
      try scene.succeed(0, "deploy", "--rollback", "--yes")
      #expect(try catalogue(scene) == first && scene.mapServerProcesses(1) == servers)
      #expect(try scene.succeed(0, "connect-config").output.contains("\nserver: 10.77.0.1:6900\n"))
    }

    /// A broken script and an interruption leave the game as it was.
    private func checkFailures(_ scene: SetupScene, script: String) throws {
      let (program, log) = (scene.tree(0) + "/map-server", scene.node(0) + "/data/game-files/trial.log")
      let original = scene.text(program)
      try scene.write(scene.text(scene.tree(0) + "/trial-server"), to: program, mode: 0o755)
      try scene.write("mes \"one\";\nBROKEN\n", to: script)
      let broken = try scene.run(scene.command(0, ["deploy", "--yes"]))
      #expect(broken.code == 65 && broken.errors.contains("npc/custom/guide.txt:2"), broken.comment)

      try scene.write("BROKEN SLOW\n", to: script)
      let slow = try scene.start(scene.command(0, ["deploy", "--yes"]))
      try #require(LabClock.wait(upTo: 30) { scene.text(log).contains("line 1") })
      try scene.expect(.deployBlocked, 0, "deploy", "--yes")
      _ = slow.terminate(within: 10)
      #expect(scene.text(slow.logPath + ".err").contains(ErrorCode.deployInterrupted.rawValue))

      try scene.write("mes \"one\";\n", to: script)
      // It sends the login of plain rAthena.
      let wrapper = """
        #!/bin/bash
        exec 3<>"/dev/tcp/127.0.0.1/$(sed -n 's/^char_port: //p' "$2")"
        { printf '\\xf8\\x2a'; head -c 58 /dev/zero; } >&3
        exec sleep 600

        """
      for plain in ["\u{7f}ELF", wrapper] {
        try scene.write(plain, to: program, mode: 0o755)
        try scene.expect(.extensionLost, 0, "deploy", "--yes")
        try scene.expect(.extensionLost, 0, "deploy", "--yes", "--no-trial")
      }
      #expect(try scene.run(scene.command(0, ["deploy", "--yes", "--accept", "M525"])).code == 64)

      try scene.succeed(0, "deploy", "--discard", "--yes")
      #expect(scene.text(program) == original)
      #expect((scene.ask(0, WorldRequest()) as WorldReply?)?.versions.map(\.version) == [1])
      try scene.expectPlayersGetIn(from: 2)
    }
  }
}
