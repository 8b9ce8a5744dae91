import HostSetup
import Testing
import Wire

@Suite struct OutgoingAddressTests {
  private let loopback: Endpoint = Endpoint(ipv4: 0x7f00_0001, port: 0)
  private let cable: Endpoint = Endpoint(ipv4: 0x0a00_0002, port: 0)
  private let containers: Endpoint = Endpoint(ipv4: 0xac11_0001, port: 0)
  private let peer: Endpoint = Endpoint(ipv4: 0x0a00_0003, port: 7_000)

  private func address(of interfaces: [Endpoint], peers: [Endpoint] = [], byDefault: Endpoint? = nil) -> Endpoint? {
    ThisMachine.outgoingAddress(peers: peers, interfaces: interfaces) { target in
      interfaces.first { $0.ipv4 >> 8 == target.ipv4 >> 8 } ?? byDefault
    }
  }

  @Test func theDefaultRouteComesFirst() {
    #expect(address(of: [cable, containers], peers: [peer], byDefault: containers) == containers)
  }

  @Test func aMachineNeedsNoDefaultRoute() {
    #expect(address(of: [loopback, cable]) == cable)
    #expect(address(of: [loopback, containers, cable], peers: [loopback, peer]) == cable)
    #expect(address(of: [loopback, containers, cable]) == nil, "it does not guess")
    #expect(address(of: [loopback]) == nil)
  }

  @Test func theKernelNamesTheSource() { #expect(ThisMachine.source(towards: loopback) == loopback) }
}
