import Control
import EventLoop
import MeshLab
import SecureChannel
import Testing
import Wire

extension ShellTests {
  /// A real node that is a bridge, without a char-server and without a world.
  @Suite("What a node answers about its bridge")
  struct BridgeAnswersTests {
    @Test("before there is a world and a char-server")
    func alone() async throws {
      try await onOwnThread {
        let scratch = ScratchFolder()
        let port = try StartupTests.freePort()
        let process = try Self.bridge(in: scratch, port: port, "bridge.char_server=127.0.0.1:\(port + 5)")
        defer { process.kill() }
        func ask<Answer: Reply>(_ request: any ServiceRequest) throws -> Answer {
          try ControlClient(socket: scratch.path + "/n1/data/control.sock", timeout: .seconds(5)).ask(request)
        }
        func fault(_ request: any ServiceRequest) -> String? {
          do {
            let _: PlayersReply = try ask(request)
            return nil
          } catch {
            return (error as? Fault)?.code
          }
        }
        var status: BridgeReply?
        _ = LabClock.wait(upTo: 20) {
          status = try? ask(BridgeStatusRequest())
          // It answers before it has begun its life.
          return status?.charServer != nil
        }
        let reply = try #require(status, "\(process.logTail(lines: 20))")
        #expect(reply.view.host.name == "home" && reply.view.role == .standby && reply.view.bridge == nil)
        #expect(reply.charServer?.linked == false && reply.charServer?.address == "127.0.0.1:\(port + 5)")
        #expect(reply.servers.isEmpty && reply.maps?.world == 0 && reply.verdict.health == .degraded)
        let frames: BridgeFramesReply = try ask(BridgeFramesRequest())
        #expect(frames.bridge?.up == 0 && frames.latest.isEmpty)
        let queue: BridgeQueueReply = try ask(BridgeQueueRequest())
        #expect(queue.waiting?.frames == 0 && queue.shards.isEmpty)
        let players: PlayersReply = try ask(PlayersRequest())
        #expect(players.players.isEmpty && players.total == 0 && !players.more)
        #expect(fault(PlayersRequest(map: "prontera")) == ErrorCode.noWorld.rawValue)
        #expect(fault(PlayerRequest(name: "Ayla")) == ErrorCode.playerUnknown.rawValue)
      }
    }

    @Test("status warns about a door that is not of class 0", arguments: [UInt8(0), 1])
    func untrustedDoor(trustClass: UInt8) async throws {
      try await onOwnThread {
        let scratch = ScratchFolder()
        let port = try StartupTests.freePort()
        let process = try Self.bridge(
          in: scratch, port: port, "bridge.char_server=127.0.0.1:\(port + 5)", trustClass: trustClass)
        defer { process.kill() }
        var status: StatusReply?
        _ = LabClock.wait(upTo: 20) {
          status = try? ControlClient(socket: scratch.path + "/n1/data/control.sock", timeout: .seconds(5)).ask(
            StatusRequest())
          return status != nil
        }
        let warnings = try #require(status, "\(process.logTail(lines: 20))").warnings
        #expect(warnings.count { $0.code == ErrorCode.untrustedDoor.rawValue } == Int(trustClass))
      }
    }

    @Test("a char door at an address that this machine lacks: the node waits, and names the setting")
    func foreignDoor() async throws {
      try await onOwnThread {
        let scratch = ScratchFolder()
        // An address for documentation: no machine has it.
        let process = try Self.bridge(in: scratch, port: StartupTests.freePort(), "bridge.char_door=192.0.2.5:6121")
        defer { process.kill() }
        #expect(LabClock.wait(upTo: 20) { process.logTail(lines: 20).contains(ErrorCode.startWaits.rawValue) })
        let words = process.logTail(lines: 20)
        #expect(words.contains("M034") && words.contains("mesh-ctl explain bridge.char_door"), "\(words)")
      }
    }

    /// The only node of a network of its own: a bridge with `setting`, whose output is in `log`.
    static func bridge(in scratch: ScratchFolder, port: UInt16, _ setting: String, trustClass: UInt8 = 0) throws
      -> LabProcess
    {
      try TestNetwork(seed: 5).admit(
        "home", into: scratch.path + "/n1", from: SystemClock.now.wallSeconds - 60, roles: [.host, .bridge, .door],
        trustClass: trustClass)
      return try LabProcess(
        name: "mesh-node", executable: try StartupTests.binaries() + "/mesh-node",
        arguments: [
          "--dir", scratch.path + "/n1", "--set", "network.listen=127.0.0.1", "--set",
          "network.port_range=\(port)-\(port + 9)", "--set", "bridge.enable=yes", "--set", setting, "--log-format",
          "text",
        ], logPath: scratch.path + "/log")
    }
  }
}
