import MapShard
import Testing

@Suite struct DoorDistanceTests {
  /// Three equal hosts, which all hold every shard.
  private func view(_ seed: UInt64, shards: Int, distances: [Int]) -> PlacementView {
    var sample = PlacementSample(seed: seed)
    var view = sample.view(hosts: 3, shards: shards)
    for index in view.shards.indices { view.shards[index].load = 100 }
    for (index, distance) in distances.enumerated() {
      view.hosts[index].weight = 1
      view.hosts[index].doorDistance = DoorDistance(milliseconds: distance)
    }
    return view
  }

  @Test(arguments: UInt64(1)...5) func loadIsSharedByNearnessToDoors(seed: UInt64) {
    let view = view(seed, shards: 26, distances: [0, 60, 400])
    let placement = view.placed()
    #expect(view.hosts.map { host in placement.shards.count { $0.owner == host.id } } == [16, 8, 2])
    #expect(placement.balancePerMille == 1_000 && placement.loads.allSatisfy { $0.weight == 1 })
    #expect(PlacementCheck.violations(of: placement, on: view) == [])
  }

  @Test(arguments: UInt64(1)...5) func aLowRatingLowersTheShare(seed: UInt64) {
    var view = view(seed, shards: 16, distances: [0, 0, 0])
    for (index, score) in [80, 79, 39].enumerated() { view.hosts[index].grade = HostGrade(score: score) }
    let placement = view.placed()
    #expect(view.hosts.map { host in placement.shards.count { $0.owner == host.id } } == [8, 6, 2])
  }

  @Test(arguments: UInt64(1)...5) func theNearerReplicaSucceedsADeadOwner(seed: UInt64) {
    var view = view(seed, shards: 1, distances: [0, 90, 40])
    #expect(view.placed().shards[0].owner == view.hosts[0].id)
    view = view.fulfilled(view.placed())
    view.hosts[0].presence = .gone
    #expect(view.placed().shards[0].owner == view.hosts[2].id)
  }
}
