import Control
import Foundation
import MeshLab
import Testing

extension SetupScene {
  /// The files in a node's folder that contain these bytes.
  fileprivate func files(at host: Int, with bytes: Data) -> [String] {
    let paths: [String] = (try? FileManager.default.subpathsOfDirectory(atPath: node(host))) ?? []
    return paths.filter { !$0.hasPrefix("data/database/") }.filter { path in
      var status = stat()
      guard lstat("\(node(host))/\(path)", &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return false }
      return FileManager.default.contents(atPath: "\(node(host))/\(path)")?.range(of: bytes) != nil
    }
  }

  /// In the stored book, the key is followed by a stamp and a length.
  fileprivate func aliasSecret(at host: Int) -> Data? {
    guard let book = FileManager.default.contents(atPath: node(host) + "/data/book"),
      let key = book.range(of: Data("alias-secret".utf8))
    else { return nil }
    return Data(book[key.upperBound...].dropFirst(9).prefix(32))
  }

  fileprivate func status(_ host: Int) -> StatusReply? { ask(host, StatusRequest()) }

  fileprivate func ringEntry(of name: String) -> RingReply.Host? {
    (ask(0, RingRequest()) as RingReply?)?.hosts.first { $0.host.name == name }
  }

  fileprivate var servingHost: String? {
    (ask(0, BridgeStatusRequest()) as BridgeReply?)?.servers.first { $0.state == .serving }?.host.name
  }

  fileprivate func expectOK(_ hosts: Int..., location: SourceLocation = #_sourceLocation) {
    let isOK: Bool = LabClock.wait(upTo: 60) { hosts.allSatisfy { status($0)?.verdict.health == .ok } }
    #expect(isOK, "\(hosts.map { status($0)?.warnings.map(\.sentence) })", sourceLocation: location)
  }
}

extension NodeTests {
  @Suite("What volunteers get", .serialized)
  struct VolunteerTests {
    private let script: String = "/npc/custom/guide.txt"

    @Test(.enabled(if: OtherSystemsTests.hasLandlock, "the kernel has no Landlock"))
    func aHostHasTheGameOnlyWhileItMayOwnShards() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "class2") else { return }
        func deploy(_ text: String) throws -> SetupScene.Outcome {
          try scene.write("mes \"\(text)\";\n", to: scene.tree(0) + script)
          return try scene.succeed(0, "deploy", "--yes", "--no-trial")
        }
        func has(_ text: String) -> Bool { !scene.files(at: 1, with: Data(text.utf8)).isEmpty }
        try scene.write("mes \"the first riddle\";\n", to: scene.tree(0) + script)
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        let join = try scene.succeed(
          1, "join", scene.succeed(0, "invite", "--class", "2").token, "--name", "prt", "--yes")
        let said: String = join.output + join.errors
        #expect(said.contains("runs no maps: it has class 2") && !said.contains("Open these ports"), join.comment)

        let second = try deploy("the second riddle")
        #expect(!second.errors.contains("prt"), second.comment)
        #expect(LabClock.wait(upTo: 60) { (scene.ask(1, WorldRequest()) as WorldReply?)?.active == 2 })
        scene.expectOK(0, 1)
        #expect(try scene.succeed(1, "deploy", "--status").output.contains("keeps only replicas"))
        try scene.succeed(1, "doctor", "hardware")
        try scene.succeed(1, "doctor", "sandbox")
        #expect(!has("riddle") && !has("feature.roulette") && access(scene.node(1) + "/rathena/map-server", F_OK) != 0)

        try scene.succeed(0, "config", "set", "map_settings.owners_trust_class", "2")
        try scene.succeed(0, "deploy", "--yes", "--no-trial")
        try #require(LabClock.wait(upTo: 120) { scene.ringEntry(of: "prt").map { $0.unfit == nil } == true })
        #expect(has("the second riddle"))
        try scene.succeed(0, "pin", "prontera", "prt", "--yes")
        try #require(LabClock.wait(upTo: 60) { scene.servingHost == "prt" })

        try scene.succeed(0, "unpin", "prontera")
        try scene.succeed(0, "config", "set", "map_settings.owners_trust_class", "1")
        _ = try deploy("the third riddle")
        #expect(LabClock.wait(upTo: 120) { scene.servingHost == "home" && (try? scene.mapServerProcesses(1)) == [] })
        scene.expectOK(0, 1)
        #expect(!has("the third riddle"))
      }
    }

    @Test func aVolunteerWithoutASandboxKeepsOnlyReplicas() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "unboxed") else { return }
        try scene.write("mes \"a riddle\";\n", to: scene.tree(0) + script)
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        let token: String = try scene.succeed(0, "invite").token
        try scene.imitate("old-kernel")
        let join = try scene.succeed(1, "join", token, "--name", "prt", "--yes")
        #expect(
          (join.output + join.errors).contains("runs no maps: the map-server sandbox is unavailable"), join.comment)
        let isTold: Bool = LabClock.wait(upTo: 60) {
          (0...1).allSatisfy { scene.status($0)?.warnings.contains { $0.isOne(of: [.noSandbox]) } == true }
            && scene.ringEntry(of: "prt").map { $0.copies > 0 && $0.unfit?.contains("no sandbox") == true } == true
        }
        #expect(isTold, "\(String(describing: scene.ringEntry(of: "prt")))")
        let explanation = try scene.succeed(0, "explain", "prontera")
        #expect(explanation.output.contains("no sandbox"), explanation.comment)
        try scene.succeed(0, "deploy", "--yes", "--no-trial", "--replace")
        scene.expectOK(0, 1)
        #expect(try scene.mapServerProcesses(1).isEmpty && scene.files(at: 1, with: Data("riddle".utf8)).isEmpty)
      }
    }

    @Test func secretsAndAddressesStayWithTheHostsThatNeedThem() async throws {
      try await onOwnThread {
        guard let scene = try SetupScene(name: "secret") else { return }
        try scene.write("deny: 198.51.100.77\n", to: scene.tree(0) + "/conf/import/packet_conf.txt")
        try scene.succeed(0, "setup", scene.tree(0), "--yes")
        try scene.succeed(0, "config", "set", "clients.packet_rate", "77")
        try scene.succeed(0, "config", "set", "map_settings.check_interval", "77s")
        let secret: Data = try #require(scene.aliasSecret(at: 0))
        try scene.succeed(1, "join", scene.succeed(0, "invite", "--class", "0").token, "--name", "prt", "--no-maps")
        try scene.succeed(2, "join", scene.succeed(0, "invite").token, "--name", "pay", "--yes")
        func rules(at host: Int) -> Data? {
          FileManager.default.contents(atPath: scene.node(host) + "/data/home-settings")
        }
        func settings(at host: Int) -> String { scene.text(scene.node(host) + "/data/shared.conf") }
        try #require(
          LabClock.wait(upTo: 60) {
            scene.aliasSecret(at: 1) == secret
              && (1...2).allSatisfy { rules(at: $0) != nil && settings(at: $0).contains("check_interval") }
          })
        #expect(scene.aliasSecret(at: 0) == secret && scene.files(at: 2, with: secret).isEmpty)
        #expect((1...2).map { rules(at: $0)?.range(of: Data([77, 100, 51, 198])) != nil } == [true, false])
        #expect((1...2).map { settings(at: $0).contains("packet_rate") } == [true, false])
      }
    }
  }
}
