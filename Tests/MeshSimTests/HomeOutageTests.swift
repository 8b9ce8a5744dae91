import MeshSim
import TestTier
import Testing
import Wire

@Suite struct HomeOutageTests {
  private static let seeds: [UInt64] = tier(quick: [1], full: [1, 2, 3, 4])
  private static let outages: [(HomeOutage.Kind, UInt64)] = tier(
    quick: [(.cutOff, 3), (.killed, 45)], full: [(.cutOff, 3), (.cutOff, 45), (.killed, 45)])

  /// Whatever the voters, the other hosts keep their shards and map-servers, and each shard ends with one standby.
  private func run(_ kind: HomeOutage.Kind, seconds: UInt64, voters: Int, seed: UInt64) -> HomeOutage.Outcome {
    let outcome = HomeOutage(seed: seed, voters: voters, kind, for: Nanoseconds.seconds(seconds)).run()
    print(
      "home \(kind) for \(seconds) s, \(voters) voters, seed \(seed): longest pause",
      "\(outcome.longestPause / 1_000_000) ms, resumed after \(outcome.resumedAfter / 1_000_000) ms")
    let comment: Comment = "seed \(seed): \(outcome)"
    #expect(outcome.violation == nil && outcome.bystanders > 0, comment)
    #expect(outcome.shardsMoved == 0 && outcome.shardsGivenToHome == 0 && outcome.mapServersStopped == 0, comment)
    #expect(outcome.mapServers == 2 * HomeOutage.shards, comment)
    return outcome
  }

  @Test(arguments: outages, seeds)
  func withThreeVotersOthersPlayOn(outage: (HomeOutage.Kind, UInt64), seed: UInt64) {
    let outcome = run(outage.0, seconds: outage.1, voters: 3, seed: seed)
    // Players take a step every second.
    #expect(outcome.longestPause < Nanoseconds.milliseconds(1_500), "seed \(seed)")
    #expect(outcome.resumedAfter < Nanoseconds.seconds(5), "seed \(seed)")
  }

  @Test(arguments: outages, seeds)
  func withOneVoterPlayResumesWhereItPaused(outage: (HomeOutage.Kind, UInt64), seed: UInt64) {
    let outcome = run(outage.0, seconds: outage.1, voters: 1, seed: seed)
    #expect(outcome.resumedAfter < Nanoseconds.seconds(5), "seed \(seed)")
  }
}
