import Gossip
import Testing
import Wire

@Suite struct SourceAddressTests {
  @Test(arguments: [2, 4]) func aHostWithAConfiguredEndpointLearnsItsNewSourceAddress(hosts: Int) {
    let mesh = TestMesh(seed: 1, settings: .lan)
    for index in 0..<hosts { mesh.add().endpoint = Endpoint(ipv4: 0xcb00_7101 + UInt32(index), port: 7_000) }
    let (home, configured) = (mesh.nodes[0], mesh.nodes[0].endpoint)
    mesh.input(.command(.setEndpoint(configured)), to: 0)
    for index in 0..<hosts { mesh.start(index, through: index == 0 ? [] : [0]) }
    #expect(mesh.run(until: 60) { mesh.allAgree })
    for (round, source) in [configured, Endpoint(ipv4: 0xc633_6405, port: 40_000)].enumerated() {
      home.endpoint = source
      mesh.input(.command(.askForSourceAddress), to: 0)
      #expect(mesh.run(until: 70 + 10 * Double(round)) { home.membership.sourceAddress == source.withPort(0) })
    }
    #expect(home.membership.endpoint == configured)
  }
}
