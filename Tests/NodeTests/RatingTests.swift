import Control
import MeshLab
import SeededDraws
import Testing

extension NodeTests.MeshTests {
  @Test("every host shows the bridge's ratings, also one that has joined after a failure")
  func sameRatings() async throws {
    try await onOwnThread {
      let lab = try Lab(Lab.Options.seeded(binaries: binaries()))
      defer { lab.stop() }
      let bridge = lab.members[0]
      bridge.settings = ["bridge.enable=yes"]
      let own = try lab.admit(count: 2, with: ["--class", "0"])
      let volunteer = try lab.admit(count: 1, with: ["--class", "1", "--contributor", "2000113"])[0]
      let (early, late) = ([bridge, own[0], volunteer], own[1])
      for member in early { try lab.start(member) }
      let joined = lab.agree(on: 3, among: early, within: 30)
      #expect(joined.agreed, explain(joined, lab))
      try lab.publish(LabWorld(.generated(4), shards: "auto 1", copies: 2))
      func rating(at member: Lab.Member) -> HostRating? {
        lab.members(seenBy: member)?.members.first { $0.contributor == 2_000_113 }?.rating
      }
      func failures(in rating: HostRating?) -> Int? { rating?.reasons.first { $0.topic == .failures }?.points }
      #expect(LabClock.wait(upTo: 60) { failures(in: lab.status(of: volunteer)?.own.rating) == 0 })

      volunteer.process?.kill()
      #expect(LabClock.wait(upTo: 60) { failures(in: rating(at: bridge)) == 5 })
      for member in [volunteer, late] { try lab.start(member) }
      var shown: [HostRating?] = []
      let isSame = LabClock.wait(upTo: 60) {
        shown = lab.members.map(rating) + [lab.status(of: volunteer)?.own.rating]
        return Set(shown).count == 1 && failures(in: shown[0]) == 5
      }
      #expect(isSame, "\(shown)")
      #expect(lab.members(seenBy: volunteer)?.members.count { $0.rating != nil } == 1)
    }
  }
}
