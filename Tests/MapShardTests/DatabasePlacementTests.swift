import MapShard
import Testing
import Wire

@Suite struct DatabasePlacementTests {
  /// The first two hosts have the operator's database, and every shard needs it.
  private func view(_ seed: UInt64) -> PlacementView {
    var sample = PlacementSample(seed: seed)
    var view = sample.view(hosts: 20, shards: 6)
    for index in 0..<3 { view.hosts[index].roles.insert(.home) }
    view.hosts[2].trustClass = 1
    for index in view.shards.indices { view.shards[index].needsOperatorDatabase = true }
    return view
  }

  private func checked(_ view: PlacementView) -> Placement {
    let placement = view.placed()
    #expect(PlacementCheck.violations(of: placement, on: view) == [])
    return placement
  }

  @Test(arguments: UInt64(1)...5) func shardsLeaveDatabaseHostsOnlyWhileNoneIsAlive(seed: UInt64) {
    var view = view(seed)
    let homes = view.hosts.prefix(2).map(\.id)
    for shard in checked(view).shards {
      #expect(Set(shard.replicas.prefix(2)) == Set(homes) && shard.replicas.count == 3)
      #expect(homes.contains { $0 == shard.owner })
    }
    view = view.fulfilled(checked(view))
    view.hosts[0].presence = .gone
    #expect(checked(view).shards.allSatisfy { $0.owner == homes[1] })
    view = view.fulfilled(checked(view))
    view.hosts[1].presence = .gone
    #expect(checked(view).shards.allSatisfy { $0.owner.map(homes.contains) == false })
    view = view.fulfilled(checked(view))
    view.hosts[0].presence = .returning
    #expect(checked(view).shards.allSatisfy { $0.reason == .waitsForCopy })
    view = view.fulfilled(checked(view))
    view.hosts[0].presence = .alive
    #expect(checked(view).shards.allSatisfy { $0.owner == homes[0] && $0.reason == .unfit })
  }

  @Test func explanationNamesTheDatabase() throws {
    let view = view(1)
    var ranking = Ranking(salt: view.salt)
    let explanation = Explanation(of: view.shards[0].id, on: view, ranking: &ranking)
    let rows = try #require(explanation).rows
    #expect(Set(rows.filter { !$0.unfit.contains(.database) }.map(\.host)) == Set(view.hosts.prefix(2).map(\.id)))
  }
}
