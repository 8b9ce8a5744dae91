import MeshSim
import ShardSim
import TestTier
import Testing

/// A few seeds of each world, for the default run of `bootstrap/test`. Its suite `soaks` plays more.
@Suite(.soak) struct WorldTests {
  private static let seeds: [UInt64] = [1, 2]

  @Test(arguments: seeds) func gossip(seed: UInt64) { expectNone(Soak.run(seed: seed).violation) }

  @Test(arguments: seeds) func shards(seed: UInt64) { expectNone(ShardSoak.run(seed: seed).violation) }

  /// A copied voter is a known failure.
  @Test(arguments: [MeshSoak.Extra.none, .lostDisks, .lies], seeds) func mesh(extra: MeshSoak.Extra, seed: UInt64) {
    expectNone(MeshSoak.run(seed: seed, extra: extra).violation)
  }

  @Test(arguments: GameSoak.Kind.allCases) func game(kind: GameSoak.Kind) {
    // A world with hundreds of players costs as much as five to ten of the others.
    for seed in [.crowd, .stalls].contains(kind) ? [1] : Self.seeds {
      expectNone(GameSoak.run(seed: seed, kind: kind).violation)
    }
  }

  /// A violation names the command that replays it.
  private func expectNone<Failure>(_ violation: Failure?) {
    if let violation { Issue.record("\(violation)") }
  }
}
