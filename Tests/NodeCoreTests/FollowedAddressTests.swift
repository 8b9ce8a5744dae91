import NodeCore
import Testing
import Wire

@Suite struct FollowedAddressTests {
  private static let old: Endpoint = Endpoint(ipv4: 0xc633_6404, port: 7_100)
  private static let new: Endpoint = Endpoint(ipv4: 0xc633_6405, port: 7_100)

  @Test func aReplacedAddressIsFollowedAndLeftAgain() {
    var address = FollowedAddress(configured: Self.old)
    address.peersSee(Self.old.withPort(0))
    #expect(address.addressesToProbe.isEmpty)
    address.peersSee(Self.new.withPort(0))
    #expect(address.current == Self.old && address.addressesToProbe == [Self.old, Self.new])
    address.probed(Self.old, isOpen: false)
    #expect(address.current == Self.new)
    address.peersSee(Self.old.withPort(0))
    #expect(address.current == Self.old)
  }

  @Test func anAddressThatStillAnswersIsKept() {
    var address = FollowedAddress(configured: Self.old)
    for seen in [Self.old, Self.new] { address.peersSee(seen) }
    for probed in [Self.new, Self.old] { address.probed(probed, isOpen: true) }
    #expect(address.current == Self.old)
  }

  /// The host may always have sent from another address than the one at which it is reached.
  @Test(arguments: [true, false]) func afterARestartTheNewAddressMustAnswer(answers: Bool) {
    var address = FollowedAddress(configured: Self.old)
    address.peersSee(Self.new)
    address.probed(Self.old, isOpen: false)
    address.probed(Self.new, isOpen: answers)
    #expect(address.current == (answers ? Self.new : Self.old))
  }

  @Test func gatewaysAreReadFromTheRouteTable() {
    let table = "Iface\tDestination\tGateway \tFlags\neth0\t00000000\t0101A8C0\t0003\neth0\t0001A8C0\t00000000\t0001\n"
    #expect(RouteTable.gateways(in: table) == [0xc0a8_0101])
  }
}
