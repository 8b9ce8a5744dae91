import RathenaBridge
import RathenaDoor
import RathenaProtocol
import TestTier
import Testing
import Wire

@Suite("Doors apply rAthena's IP rules")
struct AddressRuleTests {
  /// `GuardRig.cafe`.
  private static let proxy: AddressRules.Range = AddressRules.Range(address: 0xc633_6407, mask: .max)

  @Test(arguments: [ClientPort.char, .map])
  func aListedProxyHasNoConnectionLimits(port: ClientPort) {
    var rig = GuardRig { $0.addressRules.allowed = [Self.proxy] }
    for number: UInt32 in 0..<400 { rig.logIn(2_000_000 + number, to: port) }
    #expect(rig.clients.allSatisfy { $0.isOpen })
    for number: UInt32 in 0..<51 { rig.logIn(3_000_000 + number, from: "198.51.100.8", to: port) }
    #expect(rig.clients.count { !$0.isOpen } == 1)
  }

  @Test(.soak) func floodsThroughAProxyBlockAccountsOnly() {
    var rig = GuardRig { $0.addressRules.allowed = [Self.proxy] }
    rig.send(GuardRig.walk, times: 100_000, from: rig.logIn())
    for _ in 1...40 { rig.send(GuardRig.walk, times: 100_000, from: rig.connect()) }
    rig.pass(milliseconds: 3_000)
    #expect(rig.blocks == [.account(2_000_000)])
    let other = rig.logIn(2_000_001)
    #expect(rig.clients[other].isOpen)
  }

  @Test func theOperatorCanStillBlockAListedAddress() throws {
    var rig = GuardRig { $0.addressRules.order = .disabled }
    _ = rig.ledger.obey(.add(try #require(BlockSubject(GuardRig.cafe)), seconds: 60), at: rig.now)
    rig.pass(milliseconds: 2_000)
    rig.connect()
    rig.connect(from: "198.51.100.8")
    #expect(rig.clients.map(\.isOpen) == [false, true])
  }

  @Test(arguments: [ClientPort.char, .map])
  func aDeniedAddressGetsInNowhere(port: ClientPort) {
    var rig = GuardRig {
      $0.addressRules.denied = [Self.proxy]
      $0.allowed = [GuardRig.cafe].compactMap(AllowedRange.init)
    }
    rig.connect(to: port)
    rig.connect(to: port, isRelay: true)
    rig.connect(from: "198.51.100.8", to: port)
    #expect(rig.clients.map(\.isOpen) == [false, false, true])
  }
}
