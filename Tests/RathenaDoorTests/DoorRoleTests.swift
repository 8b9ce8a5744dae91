import AllocationCounter
import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A door with one player on a map-server of host 2.
private struct DoorRig {
  static let client: PlainConnectionID = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
  static let owner: HostID = HostID(rawValue: 2)
  /// The wall clock of `FakeMesh`, plus one.
  static let number: UInt64 = 1_001

  var mesh: FakeMesh = FakeMesh()
  var door: Door = Door()
  var effects: RathenaEffects = RathenaEffects()

  init(packets: FrameTable? = FrameTable.client(date: 2021_11_03)) {
    door.settings.playerLimit = 1
    door.settings.packets = packets.map { ($0, $0) }
    handle(.bridgeOpened)
    handle(.player(DoorRig.client, from: nil))
    client(MapDoorRig.first)
    handle(.verdict(door: DoorRig.number, .route(Made.reign(1, host: 2), map: Made.map("prontera"))))
    handle(.stream(.opened(1), from: DoorRig.owner))
    (MapDoorRig.accountID + MapDoorRig.accepted).withUnsafeBytes {
      handle(.stream(.toClient(1, $0), from: DoorRig.owner))
    }
    client(MapDoorRig.loadEnd)
    _ = effects.takeToPlayerLinks()
  }

  mutating func handle(_ input: DoorInput) { door.handle(input, in: mesh, into: &effects) }

  mutating func client(_ bytes: [UInt8]) {
    #expect(bytes.withUnsafeBytes { door.handle(.received($0), on: DoorRig.client, in: mesh, into: &effects) })
  }

  mutating func takeIntents() -> [ClientIntent] {
    effects.takeToBridge().compactMap { message in
      message.withUnsafeBytes {
        if case .door(DoorRig.number, .intent(let intent))? = try? CharLinkMessage.FromHost($0) { intent } else { nil }
      }
    }
  }
}

@Suite struct DoorRoleTests {
  private let characterSelect: [UInt8] = [0xb2, 0, 1]
  private let unknownPacket: [UInt8] = [0xff, 0xff]

  @Test(arguments: [true, false])
  func aBundleUsesOnlyThePacketsOfItsOwnLink(isSameHost: Bool) {
    var rig = DoorRig()
    rig.effects.removeAll()
    let forAnother = [UInt8](hex: "46 0900000000000000 0540 72") + Made.walk(1) + [0, 0]
    forAnother.withUnsafeBytes { rig.handle(.bundle($0, from: isSameHost ? DoorRig.owner : HostID(rawValue: 3))) }
    [UInt8](hex: "46 0100000000000000 0580 0580 0000").withUnsafeBytes { rig.handle(.bundle($0, from: DoorRig.owner)) }
    let writes: [[UInt8]] = rig.effects.actions.compactMap {
      if case .write(DoorRig.client, let message) = $0 { [UInt8](rig.effects.bytes(of: message)) } else { nil }
    }
    #expect(writes == (isSameHost ? [Made.walk(1) + Made.walk(1)] : []))
    #expect(rig.door.guests.map(\.isServed) == [isSameHost])
  }

  @Test func theBridgesAliasReplacesTheDoorsOwn() {
    var (door, effects, mesh) = (Door(), RathenaEffects(), FakeMesh())
    let aliases = [1, 2].map { AddressAlias(of: Endpoint(ipv4: 0xcb00_7101, port: 1), key: [$0]) }
    door.settings.playerLimit = 1
    door.handle(.bridgeOpened, in: mesh, into: &effects)
    door.handle(.player(DoorRig.client, from: aliases[0]), in: mesh, into: &effects)
    _ = MapDoorRig.first.withUnsafeBytes { door.handle(.received($0), on: DoorRig.client, in: mesh, into: &effects) }
    door.handle(.alias(AliasOrder(session: DoorRig.number, alias: aliases[1])), in: mesh, into: &effects)
    let route: DoorVerdict = .route(Made.reign(1, host: 2), map: Made.map("prontera"))
    door.handle(.verdict(door: DoorRig.number, route), in: mesh, into: &effects)
    let streams: [UInt64] = effects.takeToPlayerLinks().compactMap { message in
      message.withUnsafeBytes { if case .open(let number, _, _)? = try? PlayerMessage($0) { number } else { nil } }
    }
    #expect(streams.map(AddressAlias.init(stream:)) == [aliases[1]])
  }

  @Test func anIntentIsReportedWhenItsPacketIsForwarded() {
    var rig = DoorRig()
    rig.client(MapDoorRig.askTick + characterSelect.prefix(2))
    #expect(rig.takeIntents() == [])
    _ = rig.effects.takeToPlayerLinks()
    rig.client([1])
    #expect(rig.takeIntents() == [.characterSelect])
    #expect(
      rig.effects.takeToPlayerLinks() == [characterSelect.withUnsafeBytes { PlayerMessage.toServer(1, $0).encoded() }])
  }

  @Test(.enabled(if: allocation_counter_works() == 1, "the sanitizer has malloc's place"))
  func forwardingAllocatesNothing() {
    var rig = DoorRig()
    let mesh: any MeshView = rig.mesh
    let (request, answer): ([UInt8], [UInt8]) = (MapDoorRig.askTick, [0x7f, 0, 1, 2, 3, 4])
    var (allocations, forwarded): ([UInt64], [Int]) = ([], [])
    request.withUnsafeBytes { request in
      answer.withUnsafeBytes { answer in
        for _ in 1...3 {
          rig.effects.removeAll()
          rig.effects.toPlayerLinks.clear()
          allocation_counter_start()
          _ = rig.door.handle(.received(request), on: DoorRig.client, in: mesh, into: &rig.effects)
          rig.door.handle(.stream(.toClient(1, answer), from: DoorRig.owner), in: mesh, into: &rig.effects)
          let count = allocation_counter_stop()
          allocations.append(count)
          forwarded.append(rig.effects.toPlayerLinks.count + rig.effects.actions.count)
        }
      }
    }
    #expect(forwarded == [2, 2, 2])
    // Unoptimised code allocates boxes.
    #if !DEBUG
      #expect(allocations.dropFirst() == [0, 0])
    #endif
  }

  @Test func intentsAreRateLimited() {
    var rig = DoorRig()
    let flood = Array(repeatElement(characterSelect, count: 100).joined())
    rig.client(flood)
    #expect(rig.takeIntents().count == 16)
    rig.mesh.now.monotonic += Nanoseconds.seconds(1)
    rig.client(flood)
    #expect(rig.takeIntents().count == 4)
  }

  @Test func anUnreadableClientIsReportedOnceToEachBridge() {
    var rig = DoorRig()
    rig.client(unknownPacket)
    rig.client(unknownPacket + characterSelect)
    #expect(rig.takeIntents() == [.unreadable])
    rig.handle(.bridgeClosed)
    rig.handle(.bridgeOpened)
    #expect(rig.takeIntents() == [.unreadable])
    var opaque = DoorRig(packets: nil)
    #expect(opaque.takeIntents() == [.unreadable])
  }

  @Test func onlyTheChosenHostAnswersOnAStream() {
    var rig = DoorRig()
    for (host, writes) in [(HostID(rawValue: 3), 0), (DoorRig.owner, 1)] {
      rig.effects.actions = []
      MapDoorRig.tick(5).withUnsafeBytes { rig.handle(.stream(.toClient(1, $0), from: host)) }
      #expect(rig.effects.actions.count == writes)
    }
  }
}

@Suite struct PlayerAddressTests {
  @Test(arguments: [(0, true), (1, false)] as [(UInt8, Bool)])
  func onlyATrustedHostIsToldTheAddress(trustClass: UInt8, isTold: Bool) {
    var (mesh, door, effects) = (FakeMesh(), Door(), RathenaEffects())
    mesh.admit(2, .host, class: trustClass)
    door.settings.playerLimit = 1
    door.handle(.player(DoorRig.client, from: nil, address: 0xc633_6407), in: mesh, into: &effects)
    _ = MapDoorRig.first.withUnsafeBytes { door.handle(.received($0), on: DoorRig.client, in: mesh, into: &effects) }
    door.handle(
      .verdict(door: DoorRig.number, .route(Made.reign(1, host: 2), map: Made.map("prontera"))), in: mesh,
      into: &effects)
    _ = effects.takeToPlayerLinks()
    door.handle(.stream(.opened(1), from: DoorRig.owner), in: mesh, into: &effects)
    let first = MapDoorRig.first.withUnsafeBytes { PlayerMessage.toServer(1, $0).encoded() }
    #expect(effects.takeToPlayerLinks() == (isTold ? [PlayerMessage.address(1, 0xc633_6407).encoded()] : []) + [first])
  }
}

@Suite struct DoorOfferTests {
  @Test func theBridgeHearsThatTheDoorIsBusy() {
    var (mesh, offers, effects, site) = (FakeMesh(), DoorOffers(), RathenaEffects(), DoorSite())
    mesh.admit(2, .bridge, class: 0)
    site.uplink = 10_000_000
    for megabytes: UInt64 in [0, 5, 12] {
      offers.publish(site, bytesSent: megabytes * 1_000_000, in: mesh, into: &effects)
      mesh.now.monotonic += Nanoseconds.seconds(8)
    }
    let expected = [false, true].map { isBusy in
      var offer = DoorOffer()
      offer.upload = DoorOffer.Upload(megabits: 10, isBusy: isBusy)
      return CharLinkMessage.FromHost.offer(offer).encoded()
    }
    #expect(effects.takeToHosts() == expected)
  }

  @Test func eachLinkedBridgeGetsEachChangeOnce() {
    var (mesh, offers, effects) = (FakeMesh(), DoorOffers(), RathenaEffects())
    let bridge = mesh.admit(2, .bridge, class: 0)
    mesh.unlinked = [mesh.admit(3, .bridge, class: 0)]
    let (behindBridge, elsewhere) = (LinkAddress(ipv4: 0x0a00_0002, port: 7_001), LinkAddress.virtual)
    offers.check([behindBridge, elsewhere], for: bridge, in: mesh)
    #expect(offers.addressesToProbe == [behindBridge])
    offers.note(behindBridge, isOpen: true)
    let offer = DoorOffer(publicPort: 443, checks: [DoorOffer.Check(behindBridge, isOpen: true)])
    for _ in 1...2 {
      for _ in 1...2 { offers.publish(DoorSite(publicPort: 443), in: mesh, into: &effects) }
      #expect(effects.takeToHosts() == [CharLinkMessage.FromHost.offer(offer).encoded()])
      offers.linkDown(bridge)
    }
  }
}
