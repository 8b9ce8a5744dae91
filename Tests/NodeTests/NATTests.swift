import Control
import MeshLab
import SeededDraws
import SimulatedInternet
import Testing

extension NodeTests.PlayTests {
  @Test("two hosts behind NAT get the world, replicate to each other, and take over each other's town")
  func hostsBehindNAT() async throws {
    try await onOwnThread {
      let scratch = try Lab.scratchFolder()
      defer { Lab.removeScratch(scratch) }
      guard LabInternet.isPossible(folder: scratch) else {
        print("skipped: no network namespaces here, so no NAT")
        return
      }
      let internet = try LabInternet(roundTrip: 0.01, loss: 0, folder: scratch)
      let home = try internet.addSite()
      let hidden = try (0..<2).map { _ in try internet.addSite().addMachine(isSymmetric: true).namespace }
      let visit = try LabVisit(home.namespace)
      defer { visit.end() }
      var options = Lab.Options.seeded(binaries: try binaries())
      (options.plays, options.hasDoorsEverywhere, options.address) = (true, false, home.address)
      let (lab, _, _) = try LabRun(nodes: 3, options: options, say: { _ in }).start { index, member in
        if index > 0 { (member.namespace, member.address) = (hidden[index - 1], "0.0.0.0") }
      }
      defer { withExtendedLifetime(internet) { lab.stop() } }
      let (play, town) = (try #require(lab.play), LabPlay.maps[0])
      func nat(at member: Lab.Member) -> Finding? {
        (lab.ask(member, DoctorRequest(checks: ["nat"]), within: 20) as DoctorReply?)?.checks.first
      }
      #expect(nat(at: lab.members[0])?.sentence.hasPrefix("no NAT") == true)
      #expect(nat(at: lab.members[1])?.evidence.first == "relays: n1", "\(String(describing: nat(at: lab.members[1])))")
      try play.startPlayers(6, saying: ["@zeny 10"])
      for member in lab.members.dropFirst() { try play.move(town, to: member, within: 60) }
      #expect(play.killHost(lab.members[2], within: 60) != nil, "\(play.report)")
      let report = try play.stopPlayers()
      #expect(report.playing == 6 && report.disconnected == 0, "\(report)")
    }
  }
}
