import MapShard
import NodeCore
import Testing
import Wire

@Test func aShardRestsAfterAFailoverWhileItHasPlayersAndItsHostHasRoom() {
  func stays(players: Int = 5, load: UInt64 = 1_400, queriesOften: Bool = false, hasFailedOver: Bool = true) -> Bool {
    let owner = HostID(rawValue: 1)
    var shard = PlacementShard(id: ShardID(rawValue: 9), maps: 1)
    (shard.players, shard.load, shard.queriesOften) = (players, load, queriesOften)
    shard.standing = ShardStanding(owner: owner, members: [owner], learners: [])
    var shards = [shard]
    FailoverRest.apply(to: &shards, cores: [owner: 2]) { _ in hasFailedOver }
    return shards[0].staysForGame
  }
  #expect(stays())
  #expect(!stays(players: 0))
  #expect(!stays(load: 1_500))
  #expect(!stays(queriesOften: true))
  #expect(!stays(hasFailedOver: false))
}
