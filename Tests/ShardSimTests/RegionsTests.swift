import ShardSim
import TestTier
import Testing

@Suite(.soak) struct RegionsTests {
  @Test func followingPlayersLowersTheirPing() {
    let (before, after) = (
      RegionalScene().run(days: 1, followsPlayers: false, seed: 1),
      RegionalScene().run(days: 1, followsPlayers: true, seed: 1)
    )
    #expect(after.ping < 0.8 * before.ping && after.ping < after.plainPing && after.complaints.isEmpty)
  }

  /// Without a preference the regions are closest to a tie. Without a rhythm, only chance can move a shard.
  @Test(arguments: [true, false]) func shardsDoNotOscillateInAWeek(hasRhythm: Bool) {
    for seed: UInt64 in tier(quick: [2], full: [1, 2, 3, 4]) {
      let week = RegionalScene(preference: 0, hasRhythm: hasRhythm).run(days: 7, followsPlayers: true, seed: seed)
      #expect(
        week.movesPerShardAndDay <= (hasRhythm ? 3 : 1) && week.quickReturns <= 12 && week.complaints.isEmpty,
        "seed \(seed): \(week)")
    }
  }
}
