import Control
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  @Suite("Client checks", .serialized)
  struct ClientTests {
    @Test("a flooding client is blocked until the operator lifts the block, and other players stay")
    func blockAndLift() async throws {
      try await onOwnThread {
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 3, options: options, say: { _ in }).start()
        defer { lab.stop() }
        let play = try #require(lab.play)
        try play.startPlayers(20)
        let account = "2009000"
        func control(_ words: String...) throws -> Lab.Output {
          try lab.runControl(["clients"] + words + ["--socket", lab.members[0].socket])
        }
        func ask(_ subject: String?) -> ClientsReply? {
          lab.ask(lab.members[0], ClientsRequest(name: subject), within: 5)
        }
        func client(_ words: String...) throws -> LabProcess {
          try LabProcess(
            name: "client", executable: options.binaries + "/mesh-standin",
            arguments: ["player", "--char", "127.0.0.1:\(play.charDoorPort)", "--account", account] + words,
            logPath: lab.folder + "/client\(words.count).log")
        }
        func count(_ check: String) -> UInt64 { ask(nil)?.counts.first { $0.check == check }?.count ?? 0 }

        let flooder = try client("--repeat-steps", "3000")
        defer { flooder.kill() }
        #expect(LabClock.wait(upTo: 60, every: 0.5) { ask(account)?.blocked == 1 && count("blocked") > 0 })
        flooder.kill()
        let shown = try control(account).output
        #expect(shown.contains("packet_rate") && shown.contains("035f/5"), "\(shown)")
        let all = try #require(ask(nil))
        #expect(all.findings.allSatisfy { $0.account == UInt32(account) })
        #expect(all.sources.allSatisfy { $0.address == "127.0.0.1" } && !all.sources.isEmpty)

        #expect(try control("unblock", account).status == 0)
        #expect(try control("unblock", account).errors.contains("M270"))
        #expect(try control("block", "Ayla").errors.contains("M271"))
        let reformed = try client()
        defer { reformed.kill() }
        #expect(LabClock.wait(upTo: 60, every: 0.2) { reformed.logTail(lines: 1_000).contains("position") })
        #expect(try control("block", account, "--for", "1h").status == 0)
        #expect(LabClock.wait(upTo: 30, every: 0.2) { reformed.logTail(lines: 1_000).contains("disconnected") })
        #expect(try play.stopPlayers().disconnected == 0)
      }
    }
  }
}
