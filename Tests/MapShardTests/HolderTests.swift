import MapShard
import Testing
import Wire

@Suite struct HolderTests {
  @Test func aClassTwoHostCannotRelieveAReplicaOfTheBridge() {
    var sample = PlacementSample(seed: 1)
    var view = sample.view(hosts: 3, shards: 1)
    for index in view.hosts.indices { view.hosts[index].trustClass = UInt8(index) }
    let hosts = view.hosts.map(\.id)
    #expect(Set(view.holders(of: .maps)) == Set(hosts))
    #expect(Set(view.holders(of: .bridge)) == Set(hosts.prefix(2)))
  }
}
