import Hashing
import MapShard
import NodeCore
import SecureChannel
import Testing
import Wire

@Suite struct DoorDrainTests {
  @Test func theStewardAwaitsTheReportOfEachDrainedDoorButItsOwn() throws {
    let network = try TestNetwork()
    let steward = try Stage(network, number: 7_001, roles: .all)
    let door = try Stage(network, number: 7_002, roles: .all)
    steward.start()
    door.start(through: [steward.known])
    Stage.exchange(door, steward)
    let salt = try #require([UInt8](repeating: 3, count: 16).withUnsafeBytes { ShortHash(key: $0) })
    let seats = VoterSetDescription(number: 1, voters: [VoterSeat(host: steward.host, store: 7_001)])
    steward.command(
      .steward(.activate(ActiveWorld(version: 1, salt: salt, rules: PlacementRules(), voters: seats, shards: []))))
    var orders = StewardOrders()
    orders.drained = [steward.host, door.host]
    steward.command(.steward(.order(orders)))
    #expect(steward.node.awaitsClearance(ofDoor: door.host))
    #expect(!steward.node.awaitsClearance(ofDoor: steward.host))
  }
}
