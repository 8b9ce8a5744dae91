import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

extension NodeTests.PlacementTests {
  @Test("a shared value applies on each host, or is refused, or is named by status")
  func noSharedValueIsDropped() async throws {
    try await onOwnThread {
      var options = Lab.Options.seeded(binaries: try binaries(), seed: "no shared value is dropped")
      options.plays = true
      let lab = try LabRun(nodes: 3, options: options, world: .small, say: { _ in }).start().0
      defer { lab.stop() }
      let (home, volunteer) = (lab.members[0], lab.members[1])
      func run(_ words: String..., at member: Lab.Member) throws -> Lab.Output {
        try lab.runControl(words + ["--dir", member.folder])
      }
      func write(_ text: String, to name: String, at member: Lab.Member) throws {
        try Data(text.utf8).write(to: URL(filePath: "\(member.folder)/\(name)"))
      }
      func expectWaiting(_ expected: [String], location: SourceLocation = #_sourceLocation) {
        var found: [String]?
        let isMet = LabClock.wait(upTo: 60, every: 0.2) {
          found = lab.status(of: home)?.warnings.filter { $0.code == "M035" }.map(\.sentence)
          return found?.count == expected.count && zip(found ?? [], expected).allSatisfy { $0.contains($1) }
        }
        #expect(isMet, "\(found ?? [])", sourceLocation: location)
      }
      func restart(_ member: Lab.Member, after change: () throws -> Void) throws {
        member.process?.kill()
        _ = member.process?.waitForEnding(within: 20)
        try change()
        try lab.start(member)
        try #require(lab.agree(on: 3, among: lab.members, within: 60).agreed)
      }
      let (minimum, factor) = ("map_settings.min_replication", "map_settings.replication_factor")

      // A volunteer's own file comes to clash with a shared value.
      #expect(try run("config", "set", minimum, "3", at: home).status == 0)
      try write("p2p_settings.\(factor): 2\n", to: "p2p_athena.conf", at: volunteer)
      #expect(try run("reload", at: volunteer).status == 0)
      expectWaiting(["\(volunteer.name) does not use 1 shared value: `p2p_settings.\(minimum)` clashes"])
      #expect(try run("config", "set", factor, "4", at: home).status == 0)
      expectWaiting([])
      let unset = try run("config", "unset", factor, at: home)
      #expect(unset.status == 78 && unset.errors.contains("on \(volunteer.name),"), "\(unset.errors)")
      #expect(try run("config", "set", minimum, "5", at: home).status == 78)

      // Edits of a host's own file neither come into force with a shared value, nor keep it out.
      for (rate, edit) in [(71, "p2p_settings.supervisor.warm_standby: 3\n"), (72, "p2p_settings: {\n")] {
        try write(edit, to: "p2p_athena.conf", at: home)
        let set = try run("config", "set", "clients.packet_rate", "\(rate)", "--plain", at: home)
        #expect(set.output == "now\tp2p_settings.clients.packet_rate\n", "\(set.errors)")
      }
      try write("", to: "p2p_athena.conf", at: home)

      // A value that counts only from a start survives the loss of either file that has it.
      #expect(try run("config", "set", "map_settings.hold_limit", "200s", at: home).status == 0)
      expectWaiting([String](repeating: "hold_limit` needs a restart", count: 3))
      try restart(volunteer) { try write("p2p_settings.map_sett", to: "data/shared.conf", at: volunteer) }
      try restart(lab.members[2]) { try write("damaged", to: "data/book", at: lab.members[2]) }
      expectWaiting(["\(home.name) does not use 1 shared value"])
    }
  }
}
