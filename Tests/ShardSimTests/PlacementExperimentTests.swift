import ShardSim
import TestTier
import Testing

/// Short runs of the experiments on placement, with the budgets of DESIGN 12. Each run also checks every placement anew,
/// the budget and the residence of moves, and the balance in the end.
@Suite(.soak) struct PlacementExperimentTests {
  private func result(
    _ experiment: PlacementExperiment, hosts: Int, shards: Int = 1_200, runs: Int = 1
  ) -> ExperimentResult {
    var options = PlacementOptions()
    options.hosts = hosts
    options.shards = shards
    options.load = .zipfCapped
    options.runs = runs
    let result = experiment.run(options)
    #expect(result.violations.isEmpty, "\(result.violations.map(\.summary))")
    return result
  }

  @Test func loadIsBalanced() throws {
    let result = result(.balance, hosts: 50)
    #expect(try #require(result.metric("worst_max_over_mean")) <= 1.05)
    // The same world is far from balanced by rank alone.
    #expect(try #require(result.metric("hrw_max_over_mean")) > 1.5)
  }

  @Test func aJoinMovesLittleMoreThanItMust() throws {
    let result = result(.movement, hosts: 50)
    #expect(try #require(result.metric("join_moves_over_minimum")) <= 1.1)
    #expect(try #require(result.metric("leave_moves_over_minimum")) <= 1.1)
    #expect(try #require(result.metric("join_copies_over_minimum")) <= 1.1)
  }

  /// Each shard is under 1% of the fullest host's share, so no single round reaches the minimum gain.
  /// With seed 1, only the new host can take shards.
  @Test(arguments: [1, 3] as [UInt64]) func lightShardsRelieveAHostOverSeveralRounds(seed: UInt64) throws {
    var options = PlacementOptions()
    (options.hosts, options.load, options.runs, options.seed) = (5, .equal, 1, seed)
    let result = PlacementExperiment.movement.run(options)
    #expect(result.violations.isEmpty, "\(result.violations.map(\.summary))")
    #expect(try #require(result.metric("join_max_over_mean")) <= 1.25)
  }

  /// Loads wander and hosts come and go: few shards follow them.
  @Test func littleMovesInAMeshThatNeverRests() throws {
    let result = result(.churn, hosts: 20, shards: 300)
    let moves = try #require(result.metric("unforced_moves_per_step"))
    #expect(moves > 0 && moves <= 3)
    #expect(try #require(result.metric("bounded_load_unforced_moves_per_step")) > 5 * moves)
  }
}
