import MapShard
import ShardSim
import TestTier
import Testing

/// Every order of messages, deadlines, syncs and faults in a small world.
@Suite(.soak) struct ShardSearchTests {
  /// More than any setting needs: who comes here has not seen everything.
  private static let limit = 400_000

  @Test(arguments: ShardSearch.Setting.all.map(\.name))
  func noOrderBreaksARule(name: String) throws {
    let setting = try #require(ShardSearch.Setting.all.first { $0.name == name })
    let result = ShardSearch.run(setting, limit: ShardSearchTests.limit)
    print("search \(name): \(result.states) states, \(result.transitions) transitions, depth \(setting.depth)")
    #expect(result.violation == nil, "\(result.violation?.summary ?? "") after \(result.path)")
    #expect(result.isComplete)
    #expect(result.states > 1_000)
  }

  /// Rules whose absence shows only in some order of events: the search finds that order.
  @Test(
    .enabled(if: ShardSettings.canBeBroken, "rules can be broken with MESH_PLANTED_BUGS=1 only"),
    arguments: [
      ("doubtMissing", "takeover"), ("seriesMissing", "takeover"), ("criticalFromMemory", "write"),
      ("acknowledgeWithoutAct", "write"),
    ])
  func theSearchFinds(bug: String, in name: String) throws {
    var setting = try #require(ShardSearch.Setting.all.first { $0.name == name })
    setting.planted = try #require(ShardBugs.all.first { $0.name == bug }).bug
    let result = ShardSearch.run(setting, limit: ShardSearchTests.limit)
    #expect(result.violation != nil, "\(bug) was not found")
    // Not in the run that settles the world: there no order is tried.
    #expect(result.path.count > 3)
  }
}
