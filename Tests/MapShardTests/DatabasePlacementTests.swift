import MapShard
import Testing
import Wire

@Suite struct DatabasePlacementTests {
  /// Only the first two hosts are of class 0, and every shard is restricted.
  private func view(_ seed: UInt64) -> PlacementView {
    var sample = PlacementSample(seed: seed)
    var view = sample.view(hosts: 20, shards: 6)
    view.hosts[0].roles.insert(.home)
    for index in view.hosts.indices { view.hosts[index].trustClass = index < 2 ? 0 : 1 }
    for index in view.shards.indices { view.shards[index].needsClassZero = true }
    return view
  }

  private func checked(_ view: PlacementView) -> Placement {
    let placement = view.placed()
    #expect(PlacementCheck.violations(of: placement, on: view) == [])
    return placement
  }

  @Test(arguments: [0, 1] as [UInt8]) func onlyPossibleOwnersHoldTheBridgesState(ownersTrustClass: UInt8) throws {
    var view = view(1)
    view.rules.ownersTrustClass = ownersTrustClass
    view.hosts[0].roles.insert(.bridge)
    view.shards[0].kind = .bridge
    view.shards[0].needsClassZero = false
    let replicas: [HostID] = try #require(checked(view).shard(view.shards[0].id)).replicas
    #expect(Set(replicas).isSubset(of: view.hosts.prefix(2).map(\.id)) == (ownersTrustClass == 0))
  }

  @Test(arguments: UInt64(1)...5) func restrictedShardsWaitRatherThanLeaveClassZero(seed: UInt64) {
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
    #expect(checked(view).shards.allSatisfy { $0.owner == nil && $0.reason == .nobody })
    // A volunteer's replica has taken over, and hands the shard to the first host that returns.
    let keeper = view.hosts[5].id
    view.hosts[0].presence = .returning
    for index in view.shards.indices {
      view.shards[index].standing = ShardStanding(owner: keeper, members: [keeper, homes[0]])
    }
    #expect(checked(view).shards.allSatisfy { $0.owner == homes[0] && $0.reason == .unfit })
  }

  @Test(arguments: [(true, 5, false), (false, 5, true), (false, 2, true)])
  func pinsDoNotOverrideTheNeed(need: Bool, host: Int, isFollowed: Bool) {
    var view = view(1)
    view.shards[0].needsClassZero = need
    view.shards[0].pin = view.hosts[host].id
    #expect((checked(view).shard(view.shards[0].id)?.owner == view.hosts[host].id) == isFollowed)
  }

  @Test(arguments: UInt64(1)...5) func onlyAShardThatQueriesOftenMovesToTheDatabase(seed: UInt64) throws {
    var sample = PlacementSample(seed: seed)
    var view = sample.view(hosts: 3, shards: 12)
    let home = view.hosts[0].id
    view.hosts[0].isNearDatabase = true
    let withoutSQL = checked(view)
    for index in view.shards.indices { view.shards[index].needsClassZero = true }
    #expect(checked(view).shards == withoutSQL.shards)
    view = view.fulfilled(withoutSQL)
    let index = try #require(view.shards.firstIndex { $0.standing?.owner != home })
    view.shards[index].queriesOften = true
    let moved = checked(view).shards.filter { $0.reason != .incumbent }
    #expect(
      moved.map(\.id) == [view.shards[index].id] && moved.first?.owner == home && moved.first?.reason == .placement)
    view.hosts[0].isDraining = true
    #expect(checked(view).shard(view.shards[index].id)?.reason == .incumbent)
  }

  @Test func explanationNamesTheDatabase() throws {
    let view = view(1)
    var ranking = Ranking(salt: view.salt)
    let explanation = Explanation(of: view.shards[0].id, on: view, ranking: &ranking)
    let rows = try #require(explanation).rows
    #expect(Set(rows.filter { !$0.unfit.contains(.classZero) }.map(\.host)) == Set(view.hosts.prefix(2).map(\.id)))
  }
}
