import MeshNode
import Testing
import Wire

@Test func linkTrafficIsAttributedOnlyToAHostWithAnAddressOfItsOwn() {
  let hosts = ["192.0.2.1:7000", "192.0.2.2:7000", "192.0.2.2:7100", "192.0.2.3:7000"].map { Endpoint($0)! }
  let traffic = LinkTraffic(links: [(hosts[0], 5), (hosts[0].withPort(40_000), 7), (hosts[1], 9)], hosts: hosts)
  #expect(hosts.map(traffic.bytes) == [12, nil, nil, 0])
}
