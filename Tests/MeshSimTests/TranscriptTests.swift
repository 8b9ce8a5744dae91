import Foundation
import MeshSim
import RathenaBridge
import TestTier
import Testing

@Suite struct TranscriptTests {
  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("Transcripts")

  @Test func everyTranscriptHoldsAndAllRareBranchesAreReached() throws {
    var reached: Set<RareBranch> = []
    for name in try FileManager.default.contentsOfDirectory(atPath: Self.folder.path).sorted() {
      let transcript = try Transcript(String(contentsOf: Self.folder.appendingPathComponent(name), encoding: .utf8))
      for seed in 1...tier(quick: 1, full: 10) as ClosedRange<UInt64> {
        let replay = "mesh-sim play Tests/MeshSimTests/Transcripts/\(name) --first-seed \(seed)"
        let result = transcript.run(seed: seed, replay: replay)
        #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "")")
        reached.formUnion(result.rareBranches)
      }
    }
    // A transcript has the product's own limits.
    #expect(Set(RareBranch.allCases).subtracting(reached) == [.backlogFull])
  }

  @Test func aWrongExpectationFails() throws {
    let result = try Transcript("\u{feff}wait 10 ms\r\n\r\nexpect player 0 on shard 1 # no warp\r\n").run(
      seed: 1, replay: "")
    #expect(result.violation?.check == 55)
  }

  @Test(arguments: [
    "player 2 logs out", "player -1 logs out", "wait 300001 ms", "wait 1 s", "kill host 3 for 1 ms", "expect nothing",
    "delay answer 1ffff by 1 ms", "move shard 2 to host 1", "player",
  ])
  func aMistakeNamesItsLine(line: String) {
    let mistake = #expect(throws: Transcript.Mistake.self) { try Transcript("wait 1 ms\n\n\(line)") }
    #expect(mistake?.description == "line 3: \"\(line)\" is no command")
  }
}
