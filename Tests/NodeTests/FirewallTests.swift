import Control
import Glibc
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  /// The firewall and its commands, on real nodes with the stand-ins of rAthena and default settings.
  @Suite("Firewall", .serialized)
  struct FirewallTests {
    private struct Operator {
      let lab: Lab

      func run(_ words: [String]) throws -> Lab.Output {
        try lab.runControl(words + ["--socket", lab.members[0].socket, "--no-input"])
      }

      func ask<Answer: Reply>(_ words: String...) throws -> Answer { try decode(run(words + ["--json"])) }

      func decode<Answer: Reply>(_ output: Lab.Output) throws -> Answer {
        try #require(JSONLine.decode(Answer.self, from: Array(output.lastLine.utf8)), "\(output)")
      }

      func confirm(_ words: String...) throws -> Lab.Output {
        let plan: FirewallChangeReply = try decode(run(words + ["--dry-run", "--json"]))
        return try run(words + ["--confirm", plan.plan, "--reason", "a test", "--json"])
      }

      var status: FirewallReply? { lab.ask(lab.members[0], FirewallStatusRequest(), within: 5) }

      func quarantined(_ host: Lab.Member) -> FirewallHost? {
        status?.hosts.first { $0.host.name == host.name && $0.quarantined }
      }

      func held() throws -> [Incident] {
        (try ask("firewall", "list") as IncidentsReply).incidents.filter { $0.state == .held }
      }

      /// Starts a mesh in which a host of class 1 serves the first town.
      static func start(_ settings: [String] = []) throws -> (Operator, LabPlay, cheat: Lab.Member) {
        var options = Lab.Options.seeded(binaries: try binaries())
        (options.plays, options.hasDoorsEverywhere) = (true, false)
        let (lab, _, _) = try LabRun(nodes: 3, options: options, say: { _ in }).start { $1.settings = settings }
        let (play, cheat) = (try #require(lab.play), lab.members[2])
        try lab.pin(LabPlay.maps[0], to: cheat, within: 20)
        try #require(
          LabClock.wait(upTo: 90) { play.serving(LabPlay.maps[0]) === cheat && play.hasAllServers }, "\(play.unready)")
        return (Operator(lab: lab), play, cheat)
      }
    }

    @Test("minted zeny quarantines the host, its player goes on elsewhere, and a restore undoes what passed")
    func quarantine() async throws {
      try await onOwnThread {
        let (admin, play, cheat) = try Operator.start()
        let lab = admin.lab
        defer { lab.stop() }
        try play.startPlayers(1, saying: ["@zeny 100000000", "@save"], interval: 200)
        try #require(LabClock.wait(upTo: 30) { admin.quarantined(cheat) != nil }, "\(String(describing: admin.status))")
        #expect(try play.savedZeny() <= 500_000_000)
        #expect(LabClock.wait(upTo: 90) { admin.quarantined(cheat)?.shards == 0 }, "\(lab.shards())")
        #expect(play.report.disconnected == 0 && play.serving(LabPlay.maps[0]) !== cheat)
        #expect(
          lab.status(of: lab.members[0])?.warnings.contains { $0.code == ErrorCode.hostQuarantined.rawValue } == true)

        let touched: TouchedReply = try admin.ask("char", "touched", cheat.name, "--since", "1h")
        let character = try #require(touched.characters.first)
        let (name, version) = (try #require(character.name), "\(try #require(character.restoreVersion))")
        let diff: CharacterDiffReply = try admin.ask("char", "diff", name, version)
        #expect(diff.changes.map(\.field) == ["zeny"] && diff.changes.first?.before == 0)
        let refusal: Fault = try admin.decode(admin.confirm("char", "restore", name, version))
        #expect(refusal.code == ErrorCode.characterOnline.rawValue)
        #expect(
          try admin.run(["char", "restore", name, version, "--reason", "x"]).status != 0, "it needs a confirmation")
        _ = try play.stopPlayers()
        var restored: FirewallChangeReply = try admin.decode(
          admin.confirm("char", "restore", name, version, "--disconnect"))
        let minted = try #require(restored.changes.first?.before)
        #expect(try restored.done && minted >= 500_000_000 && play.savedZeny() == 0)
        restored = try admin.decode(admin.confirm("char", "restore", name, "\(try #require(restored.undoVersion))"))
        #expect(try play.savedZeny() == minted, "the restore is undone")

        let held = try admin.held()
        let save = try #require(held.first { $0.host.name == cheat.name })
        #expect(lab.stopAll())
        for member in lab.members { try lab.start(member) }
        try #require(LabClock.wait(upTo: 60) { admin.quarantined(cheat) != nil }, "the quarantine survives a restart")
        #expect(try admin.held() == held)
        #expect(try admin.confirm("firewall", "drop", "\(save.id)").status == 0)
        let dropped: IncidentsReply = try admin.ask("firewall", "show", "\(save.id)")
        #expect(dropped.incidents.map(\.state) == [.dropped] && dropped.incidents.first?.evidence == save.evidence)
        #expect(try admin.run(["audit", "show", "--dir", lab.operatorFolder]).output.contains("firewall.drop"))
        #expect(try admin.confirm("firewall", "release", "--host", cheat.name).status == 0)
        #expect(LabClock.wait(upTo: 120) { play.serving(LabPlay.maps[0]) === cheat }, "\(lab.shards())")
      }
    }

    @Test("a sale of 600 million zeny is kept, and class 0 takes the shard over")
    func sale() async throws {
      try await onOwnThread {
        let (admin, play, volunteer) = try Operator.start()
        defer { admin.lab.stop() }
        let lines: [String] = ["@item 501 100", "@save", "@item 501 -100", "@zeny 600000000", "@save"]
        try play.startPlayers(1, saying: lines, interval: 200, repeats: false)
        try #require(LabClock.wait(upTo: 90) { admin.status?.recalled.map(\.name) == [volunteer.name] })
        try #require(
          LabClock.wait(upTo: 90) { play.serving(LabPlay.maps[0]) === admin.lab.members[0] }, "\(admin.lab.shards())")
        #expect(admin.status?.held == 0 && admin.quarantined(volunteer) == nil && play.report.disconnected == 0)
        #expect(try play.stopPlayers().zeny == 600_000_000 && play.savedZeny() == 600_000_000)
      }
    }

    @Test("a held save lets its player in again, and is delivered once, after a disconnect")
    func release() async throws {
      try await onOwnThread {
        let (admin, play, cheat) = try Operator.start(["firewall.on_hard_limit=hold"])
        defer { admin.lab.stop() }
        try play.startPlayers(1, saying: ["@zeny 1000000000", "@save"], interval: 200, repeats: false)
        try #require(LabClock.wait(upTo: 30) { admin.status?.held == 1 })
        let id = "\(try #require(admin.held().first).id)"
        let shown = try admin.run(["firewall", "show", id]).output
        #expect(
          try shown.contains("zeny: 0 -> 1000000000") && play.savedZeny() == 0 && admin.quarantined(cheat) == nil,
          "\(shown)")
        let released = try admin.confirm("firewall", "release", id, "--disconnect")
        #expect(try released.status == 0 && play.savedZeny() == 1_000_000_000, "\(released)")
        #expect(LabClock.wait(upTo: 20) { play.report.entered == 2 } && play.report.disconnected == 1)
        let again: Fault = try admin.ask("firewall", "release", id, "--dry-run")
        #expect(again.code == ErrorCode.incidentUnknown.rawValue)
        #expect(try play.stopPlayers().zeny == 1_000_000_000)
      }
    }
  }
}
