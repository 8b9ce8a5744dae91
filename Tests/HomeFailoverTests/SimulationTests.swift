import HomeFailover
import TestTier
import Testing

struct FailoverSimulationTests {
  private func simulate(_ seed: Int, bugs: FailoverBugs = []) -> FailoverSimulation {
    let simulation = FailoverSimulation(seed: UInt64(seed), bugs: bugs)
    simulation.run()
    return simulation
  }

  @Test func keepsEveryConfirmedWrite() {
    var (writes, terms) = (0, 0)
    let seeds = tier(quick: 100, full: 1_000)
    for seed in 0..<seeds {
      let simulation = simulate(seed)
      #expect(simulation.violation == nil, "seed \(seed)")
      (writes, terms) = (writes + simulation.confirmed.count, terms + simulation.promotions.count)
    }
    #expect(writes > 30 * seeds && terms > 3 * seeds, "\(writes) writes in \(terms) terms")
  }

  @Test(
    .plantsBugs,
    arguments: [
      (FailoverBugs.gateIgnoresReplicas, FailoverSimulation.Violation.lostWrite), (.gateIgnoresOwnDisk, .lostWrite),
      (.confirmsAfterPromise, .lostWrite), (.electsAlone, .lostWrite), (.ignoresLongerLog, .lostWrite),
      (.emptyHostVotes, .lostWrite), (.followsWhenDiverged, .differentDatabases),
      (.trustsCrashedPrimary, .repeatedWrite),
    ])
  func catchesPlantedBug(bug: FailoverBugs, violation: FailoverSimulation.Violation) {
    // The rarest of these bugs needs one of the last seeds.
    #expect((0..<1_000).reversed().contains { simulate($0, bugs: bug).violation == violation })
  }
}
