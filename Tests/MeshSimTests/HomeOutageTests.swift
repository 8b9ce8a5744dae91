import MeshSim
import TestTier
import Testing
import Wire

@Suite(.soak) struct HomeOutageTests {
  private static let seeds: [UInt64] = tier(quick: [1], full: [1, 2, 3, 4])
  /// The kind, its seconds, and whether doors are fixed.
  typealias Outage = (HomeOutage.Kind, UInt64, Bool)
  private static let outages: [Outage] = tier(
    quick: [(.cutOff, 3, false), (.killed, 45, true)],
    full: [false, true].flatMap { [(.cutOff, 3, $0), (.cutOff, 45, $0), (.killed, 45, $0)] })

  /// Whatever the voters, the other hosts keep their shards and map-servers, and each shard ends with one standby.
  private func run(_ outage: Outage, voters: Int, seed: UInt64) -> HomeOutage.Outcome {
    let (kind, seconds, isFixed) = outage
    let outcome = HomeOutage(
      seed: seed, voters: voters, kind, for: Nanoseconds.seconds(seconds), hasFixedDoors: isFixed
    ).run()
    print(
      "home \(kind) for \(seconds) s, \(voters) voters, \(outcome.stranded) stranded, seed \(seed): longest pause",
      "\(outcome.longestPause / 1_000_000) ms, resumed after \(outcome.resumedAfter / 1_000_000) ms")
    let comment: Comment = "seed \(seed): \(outcome)"
    #expect(outcome.violation == nil && outcome.bystanders > 0 && (outcome.stranded > 0 || !isFixed), comment)
    #expect(outcome.shardsMoved == 0 && outcome.shardsGivenToHome == 0 && outcome.mapServersStopped == 0, comment)
    #expect(outcome.mapServers == 2 * HomeOutage.shards, comment)
    return outcome
  }

  @Test(arguments: outages, seeds)
  func withThreeVotersOthersPlayOn(outage: Outage, seed: UInt64) {
    let outcome = run(outage, voters: 3, seed: seed)
    // Players take a step every second.
    #expect(outcome.longestPause < Nanoseconds.milliseconds(1_500), "seed \(seed)")
    #expect(outcome.resumedAfter < Nanoseconds.seconds(5), "seed \(seed)")
  }

  @Test(arguments: outages, seeds)
  func withOneVoterPlayResumesWhereItPaused(outage: Outage, seed: UInt64) {
    let outcome = run(outage, voters: 1, seed: seed)
    #expect(outcome.resumedAfter < Nanoseconds.seconds(5), "seed \(seed)")
  }
}
