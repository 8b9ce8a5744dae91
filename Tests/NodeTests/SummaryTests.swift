import Control
import MeshLab
import SeededDraws
import Summary
import Testing

extension NodeTests.MeshTests {
  @Test("the bridge's summaries name hosts, owners and copies as they are, also after a crash")
  func summaries() async throws {
    try await onOwnThread {
      let lab = try Lab(Lab.Options.seeded(binaries: binaries()))
      defer { lab.stop() }
      let bridge = lab.members[0]
      bridge.settings = ["bridge.enable=yes"]
      let other = try lab.admit()
      for member in lab.members { try lab.start(member) }
      let joined = lab.agree(on: 2, among: lab.members, within: 30)
      #expect(joined.agreed, explain(joined, lab))
      try lab.publish(LabWorld(.generated(12), shards: "auto 4", copies: 2))
      let owned = lab.waitForOwners(copies: 2, within: 60)
      #expect(owned.missing.isEmpty, "\(owned.missing)")

      func rows(_ query: String) -> [[String?]] {
        guard let file = try? SQLiteConnection(path: bridge.folder + "/data/summaries.sqlite") else { return [] }
        defer { file.close() }
        return (try? file.rows(query)) ?? []
      }
      let owners = "SELECT map_name, host_id FROM p2p_maps WHERE role = 'owner' AND status = 'acting' ORDER BY map_name"
      let isTold = LabClock.wait(upTo: 30) {
        let shards = lab.shards()
        let pairs = shards.flatMap { shard in shard.maps.map { [$0, shard.owner?.id] } }
        return pairs.count == 12 && rows(owners) == pairs.sorted { ($0[0] ?? "") < ($1[0] ?? "") }
      }
      #expect(isTold, "\(rows("SELECT * FROM p2p_maps")) \(bridge.process?.logTail() ?? "")")
      let copies = "SELECT COUNT(*) FROM p2p_maps WHERE role = 'copy'"
      #expect(LabClock.wait(upTo: 30) { rows(copies) == [["12"]] }, "\(rows("SELECT * FROM p2p_maps"))")
      #expect(rows("SELECT name, status FROM p2p_hosts ORDER BY name") == [["n1", "alive"], ["n2", "alive"]])
      let measured = "SELECT COUNT(DISTINCT host_id) FROM p2p_performance WHERE memory_usage > 0"
      #expect(LabClock.wait(upTo: 40) { rows(measured) == [["2"]] }, "\(rows("SELECT * FROM p2p_performance"))")

      other.process?.kill()
      let isKnown = LabClock.wait(upTo: 30) {
        rows("SELECT status FROM p2p_hosts WHERE name = 'n2'") == [["dead"]] && rows(owners).count == 12
          && Set(rows(owners).map { $0[1] }).count == 1
      }
      #expect(isKnown, "\(rows("SELECT * FROM p2p_maps")) \(rows("SELECT * FROM p2p_hosts"))")
      #expect(lab.stopAll(), "not all ended by themselves with code 0")
      #expect(rows("SELECT status FROM p2p_hosts WHERE name = 'n1'") == [["left"]])
      #expect(bridge.process?.logTail(lines: 1_000).contains("did not close cleanly") == false, "\(bridge.process?.logTail() ?? "")")
    }
  }
}
