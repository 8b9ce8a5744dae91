import Control
import Foundation
import MeshLab
import Testing

extension NodeTests {
  @Suite("Containers and old kernels", .serialized)
  struct OtherSystemsTests {
    static let hasLandlock: Bool = {
      guard let programs = try? binaries(), let folder = try? Lab.scratchFolder() else { return false }
      defer { Lab.removeScratch(folder) }
      return (try? LabCommand.demand([programs + "/mesh-sandbox", "--probe"], folder: folder)) != nil
    }()

    @Test func setupAndUndoWorkOnAnOldKernel() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "old") else { return }
        try scene.imitate("old-kernel")
        let setup = try scene.succeed(0, "setup", scene.tree(0), "--yes")
        #expect(setup.errors.contains(ErrorCode.trialNotIsolated.rawValue), setup.comment)
        try scene.expectPlayersGetIn(from: 2)
        try scene.succeed(0, "setup", "--undo", "--yes")
        try scene.expectPlayersGetIn(from: 0)
        // Such a kernel knows only the time of a file's last change, and that makes no copy.
        try #require(chmod(scene.node(0) + "/data/store-id", 0o600) == 0)
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
      }
    }

    @Test(.enabled(if: hasLandlock, "the kernel has no Landlock"))
    func aContainerRunsTheGameAndConfinesItsTrial() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "box") else { return }
        try scene.imitate("container")
        let setup = try scene.succeed(0, "setup", scene.tree(0), "--yes")
        #expect(!setup.errors.contains(ErrorCode.trialNotIsolated.rawValue), setup.comment)
        let status: StatusReply? = scene.ask(0, StatusRequest())
        #expect(status?.warnings.map(\.code).contains(ErrorCode.memoryNotLocked.rawValue) == true)
        try scene.expectPlayersGetIn(from: 2)
        try checkTrial(scene)
        try scene.succeed(1, "join", scene.succeed(0, "invite").token, "--name", "prt", "--no-maps")
      }
    }

    /// The map-server's script makes each attempt, and then starts the real program.
    private func checkTrial(_ scene: SetupScene) throws {
      let (root, program) = (scene.tree(0), scene.tree(0) + "/map-server")
      try scene.write("", to: root + "/log/old.log")
      let allowed: [String] = ["<conf/map_athena.conf", ">>log/new.log", ">>new.txt"]
      let denied: [String] = [
        "<\"\(scene.node(0))/keys/identity\"", "<\(scene.folder)/passphrase", ">>conf/login_athena.conf",
        ">>\"\(root)/log/old.log\"", "<>/dev/tcp/127.0.0.2/6121", "<>/dev/tcp/10.77.0.1/6121",
        "<>/dev/tcp/127.0.0.1/7000", "<>/dev/udp/10.77.0.1/7000",
      ]
      let attempts: String = (allowed + denied).map { "if (: \($0)) 2>/dev/null; then echo 'reached \($0)'; fi\n" }
        .joined()
      func reached(_ output: String) -> [String] { output.matches(of: /reached (.*)/).map { String($0.1) } }
      try scene.write(
        scene.text(program).replacing("#!/bin/sh\n", with: "#!/bin/bash\n" + attempts), to: program, mode: 0o755)

      try scene.succeed(0, "deploy", "--dry-run")
      #expect(reached(scene.text(scene.node(0) + "/data/game-files/trial.log")) == allowed)
      #expect(["log/new.log", "new.txt"].allSatisfy { access("\(root)/\($0)", F_OK) != 0 })
      #expect(
        reached(try scene.run(scene.on(0, ["env", "-C", root, "bash", "-c", attempts])).output) == allowed + denied)
    }
  }
}
