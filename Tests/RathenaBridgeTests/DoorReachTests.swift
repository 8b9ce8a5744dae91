import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

private func address(_ text: String) -> LinkAddress {
  guard let address = Endpoint(text).flatMap(LinkAddress.init) else { preconditionFailure("\(text) is no address") }
  return address
}

/// A bridge with a door at 192.168.1.4, behind a router with the address 198.51.100.4.
private struct Home {
  static let lanPlayer: PlayerSide = .lan(address("192.168.1.77:1").ipv4)

  var rig: BridgeRig = BridgeRig()
  var site: DoorSite
  private var accounts: UInt32 = 0

  init(at endpoint: String = "198.51.100.4:7000", local: [String] = ["192.168.1.4:7001"]) {
    site = DoorSite(local: local.map(address))
    rig.mesh.admit(1, [.bridge, .door], class: 0)
    rig.mesh.endpoints[rig.mesh.ownHost] = Endpoint(endpoint)
    offer(DoorOffer(local: site.local), from: 1)
  }

  var closedDoors: [UInt64] {
    rig.bridge.events.compactMap { if case .doorPort(let host, false) = $0 { host.rawValue } else { nil } }
  }

  var warnings: Int { rig.bridge.events.count { if case .unprovenDoor = $0 { true } else { false } } }

  mutating func addDoor(_ number: UInt64, at endpoint: String, class trustClass: UInt8 = 1) {
    rig.mesh.endpoints[rig.mesh.admit(number, .door, class: trustClass)] = Endpoint(endpoint)
  }

  mutating func offer(_ offer: DoorOffer, from number: UInt64) {
    rig.receive(.offer(offer), from: HostID(rawValue: number))
    rig.handle(.site(site))
  }

  /// Probes what the bridge asks for. Only these addresses answer.
  mutating func probe(open: String...) {
    for target in rig.bridge.addressesToProbe(in: rig.mesh) {
      rig.handle(.probed(target, isOpen: open.contains("\(target)")))
    }
    rig.handle(.site(site))
  }

  /// Where many players from this side are sent.
  mutating func addresses(for side: PlayerSide) -> Set<String> {
    // New accounts each time, because the bridge remembers clients that have not arrived.
    accounts += 32
    return Set(
      (accounts - 31...accounts).compactMap {
        rig.bridge.chooseDoor(
          for: Made.player($0), on: nil, from: side, in: rig.mesh, into: &rig.effects)?.description
      })
  }
}

@Suite struct DoorReachTests {
  @Test(
    arguments: [
      (0, true, true, 5_121), (0, true, false, 5_121), (1, false, true, 5_121), (0, false, true, 7_001),
    ] as [(UInt8, Bool, Bool, Int)])
  func playersKeepRathenasMapPortUnlessOnlyTheDoorsOwnWorks(
    trustClass: UInt8, isStockOpen: Bool, isOwnOpen: Bool, port: Int
  ) {
    var home = Home()
    home.site.stockPort = 5_121
    home.addDoor(3, at: "203.0.113.3:7000", class: trustClass)
    home.probe(open: "203.0.113.3:7001")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:5121", "203.0.113.3:7001"])
    let ports = ["198.51.100.4:7001", "198.51.100.4:5121"].map(address)
    #expect(home.rig.effects.takeToHosts().contains(CharLinkMessage.FromBridge.order(.check(ports)).encoded()))
    home.offer(
      DoorOffer(checks: zip(ports, [isOwnOpen, isStockOpen]).map { DoorOffer.Check($0, isOpen: $1) }), from: 3)
    #expect(home.addresses(for: .internet) == ["198.51.100.4:\(port)", "203.0.113.3:7001"] && home.closedDoors.isEmpty)
  }

  @Test func aSubnetLineLeadsToItsMapAddress() throws {
    var home = Home(local: ["192.168.1.4:7001", "25.1.2.3:7001"])
    home.site.stockPort = 5_121
    home.site.subnets = ["127.0.0.1:1", "25.1.2.3:1"].map(address).compactMap {
      SubnetLine(mask: 0xff00_0000, charAddress: $0.ipv4, mapAddress: $0.ipv4)
    }
    home.addDoor(3, at: "203.0.113.3:7000")
    home.probe(open: "203.0.113.3:7001")
    let sent = ["127.0.0.1:1", "25.9.9.9:1", "26.9.9.9:1"].map { home.addresses(for: home.site.side(of: Endpoint($0))) }
    #expect(
      sent == [["127.0.0.1:5121"], ["25.1.2.3:5121", "203.0.113.3:7001"], ["198.51.100.4:5121", "203.0.113.3:7001"]])
  }

  @Test func behindAProxyOnlyLANPlayersUseOtherAddresses() {
    var home = Home()
    home.site.home = HomeSettings(origin: home.rig.mesh.ownHost, timeZone: .utc)
    home.site.home?.proxy = address("203.0.113.9:5121")
    home.site.home?.rules.allowed = [AddressRules.Range(address: address("10.8.0.9:1").ipv4, mask: .max)]
    home.addDoor(3, at: "203.0.113.3:7000")
    home.probe(open: "203.0.113.3:7001")
    for side in [.internet, .unknown, home.site.side(of: Endpoint("10.8.0.9:1"))] {
      #expect(home.addresses(for: side) == ["203.0.113.9:5121"])
    }
    #expect(home.addresses(for: Home.lanPlayer) == ["192.168.1.4:7001", "203.0.113.3:7001"])
  }

  @Test func aDoorWithOnlyALANAddressGetsOnlyLANPlayers() {
    var home = Home()
    home.addDoor(3, at: "192.168.1.9:7000")
    home.probe(open: "192.168.1.9:7001")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001"])
    #expect(home.addresses(for: .unknown) == ["198.51.100.4:7001"])
    #expect(home.addresses(for: Home.lanPlayer) == ["192.168.1.4:7001", "192.168.1.9:7001"])
    #expect(home.warnings == 0 && home.closedDoors.isEmpty)
  }

  @Test func lanPlayersUseThePublicAddressIfTheRouterAllowsIt() {
    var home = Home()
    home.probe(open: "198.51.100.4:7001")
    #expect(home.addresses(for: Home.lanPlayer) == ["198.51.100.4:7001"])
  }

  @Test func lanPlayersAreNotSentIntoTheVPNOfTheHosts() {
    var home = Home(local: ["10.8.0.1:7001", "192.168.1.4:7001"])
    home.addDoor(3, at: "10.8.0.2:7000")
    home.probe(open: "10.8.0.2:7001")
    #expect(home.addresses(for: Home.lanPlayer) == ["192.168.1.4:7001"])
  }

  @Test func aDoorIsUsedOnlyAfterAProbeOfItsCurrentAddress() {
    var home = Home()
    home.addDoor(3, at: "203.0.113.3:7000")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001"])
    home.probe(open: "203.0.113.3:7001")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001", "203.0.113.3:7001"])
    home.offer(DoorOffer(publicPort: 443, local: [address("192.168.1.4:22")]), from: 3)
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001"])
    // The private addresses of a door on another line are never probed.
    #expect(
      home.rig.bridge.addressesToProbe(in: home.rig.mesh) == ["198.51.100.4:7001", "203.0.113.3:443"].map(address))
    home.probe(open: "203.0.113.3:443")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001", "203.0.113.3:443"])
    home.probe()
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001"] && home.closedDoors == [3])
  }

  @Test func aNeighbourBehindTheSameRouterNeedsAWitness() {
    var home = Home()
    home.addDoor(3, at: "198.51.100.4:7100")
    home.addDoor(4, at: "203.0.113.4:7000")
    home.offer(DoorOffer(local: [address("192.168.1.9:7101")]), from: 3)
    let order = DoorOrder.check(["198.51.100.4:7001", "198.51.100.4:7101"].map(address))
    #expect(home.rig.effects.takeToHosts() == [CharLinkMessage.FromBridge.order(order).encoded()])
    home.probe(open: "192.168.1.9:7101")
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001"])
    #expect(home.addresses(for: Home.lanPlayer) == ["192.168.1.4:7001", "192.168.1.9:7101"])
    home.offer(DoorOffer(checks: [DoorOffer.Check(address("198.51.100.4:7101"), isOpen: true)]), from: 4)
    #expect(home.addresses(for: .internet) == ["198.51.100.4:7001", "198.51.100.4:7101"])
  }

  @Test(arguments: [UInt8(0), 1]) func onlyAClassZeroWitnessClosesTheOwnDoor(trustClass: UInt8) {
    var home = Home()
    home.addDoor(4, at: "203.0.113.4:7000", class: trustClass)
    home.probe(open: "198.51.100.4:7001", "203.0.113.4:7001")
    home.offer(DoorOffer(checks: [DoorOffer.Check(address("198.51.100.4:7001"), isOpen: false)]), from: 4)
    #expect(home.addresses(for: .internet).contains("198.51.100.4:7001") == (trustClass != 0))
    #expect(home.closedDoors == (trustClass == 0 ? [1] : []))
  }

  @Test func theLastResortIsReported() {
    var home = Home(at: "192.168.1.4:7000")
    #expect(home.addresses(for: Home.lanPlayer) == ["192.168.1.4:7001"] && home.warnings == 0)
    // At the 1st, 2nd, 4th, 8th, 16th and 32nd login.
    #expect(home.addresses(for: .internet) == ["192.168.1.4:7001"] && home.warnings == 6)
  }

  @Test func offersNeedTheDoorRole() {
    var home = Home()
    home.offer(DoorOffer(), from: 2)
    #expect(home.rig.missingRoles == [.door])
  }

  @Test func aClientBehindTheGatewayMayBeAnywhere() {
    let site = DoorSite(gateways: [address("172.17.0.1:1").ipv4])
    let clients = ["172.17.0.1:1", "127.0.0.1:1", "192.168.1.77:1", "203.0.113.9:1"].map { Endpoint($0) }
    #expect(clients.map(site.side) == [.unknown, .unknown, Home.lanPlayer, .internet])
  }
}
