import MeshSim
import TestTier
import Testing
import Wire

@Suite(.soak) struct CutTests {
  private func play(_ seed: UInt64, _ faults: [GameFault]? = nil) -> GameSoakResult {
    let result = GameSoak.run(seed: seed, kind: .cuts, faults: faults)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    return result
  }

  @Test func playersPlayThroughEveryListedCut() {
    let seeds = stride(from: 1, through: 2 * UInt64(Cut.listed.count), by: tier(quick: 13, full: 1))
    let checked = seeds.count { play($0).longestWaitInCut != nil }
    #expect(checked > 0)
  }

  @Test(arguments: 1...tier(quick: 2, full: 20) as ClosedRange<UInt64>) func lossCausesNoFailover(seed: UInt64) {
    let result = play(seed, [.loss(0.05, for: Nanoseconds.seconds(45))])
    #expect(result.takeovers == 0 && result.reEntries == 0, "seed \(seed)")
  }
}
