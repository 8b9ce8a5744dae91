import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct MapDoorRedirectTests {
  /// The address in `MapDoorRig.otherServer`.
  private let redirect: DoorVerdict = .redirect(
    LinkAddress(ipv4: 0x7f00_0001, port: 0x14ca), DoorPlace(map: Made.map("geffen"), x: 119, y: 59))

  @Test(arguments: [true, false]) func theClientGetsTheStockPacketAndClosesFirst(closes: Bool) {
    var rig = MapDoorRig.playing()
    for _ in 1...2 { rig.handle(.verdict(.leave(atOnce: false))) }
    #expect(rig.reports == [MapDoorRig.question(.moved)] && rig.serverCloses == 1)
    rig.forget()
    for _ in 1...2 { rig.handle(.verdict(redirect)) }
    rig.client(MapDoorRig.askTick)
    rig.handle(.bridgeOpened)
    #expect(rig.toClient == MapDoorRig.otherServer("geffen", 119, 59) && rig.reports.isEmpty && rig.end == nil)
    if closes { rig.handle(.clientClosed) } else { rig.pass(Nanoseconds.seconds(30)) }
    #expect(rig.end == (closes ? .clientClosed : .left) && rig.reports == [.closed])
  }

  @Test func aLateClientKeepsItsChangeOfDoors() {
    var rig = MapDoorRig.playing()
    rig.handle(.verdict(.leave(atOnce: false)))
    rig.handle(.verdict(redirect))
    rig.forget()
    for _ in 1...9 {
      rig.pass(Nanoseconds.seconds(3))
      rig.client(MapDoorRig.askTick)
    }
    #expect(rig.reports.isEmpty && rig.end == nil && rig.toClient.count == 22)
  }

  @Test func aClientThatAnswersALaterMapChangeReEntersHere() {
    var rig = MapDoorRig.playing()
    rig.handle(.verdict(.leave(atOnce: false)))
    rig.handle(.verdict(redirect))
    rig.forget()
    rig.client(Array(MapDoorRig.askTick.prefix(3)))
    rig.pass(Nanoseconds.seconds(3))
    rig.client(Array(MapDoorRig.askTick.dropFirst(3)))
    #expect(rig.toClient.starts(with: [0x91, 0]) && rig.reports.isEmpty)
    rig.client([0x7d, 0])
    #expect(rig.reports == [.holds(MapDoorRig.player), MapDoorRig.question(.lost)])
    rig.reenter()
    rig.pass(Nanoseconds.seconds(15))
    rig.client(MapDoorRig.askTick)
    #expect(rig.door.isServed && rig.end == nil && rig.door.counters.unknownPackets == 0)
  }

  @Test func aFailedEntryAfterAChangeOfDoorsIsHiddenAndRepeated() {
    var rig = MapDoorRig()
    rig.client(MapDoorRig.first)
    let place = DoorPlace(map: Made.map("prontera"), x: 116, y: 73)
    rig.handle(.verdict(.resume(from: MapDoorRig.reign, place, isDead: false)))
    rig.handle(.verdict(.route(MapDoorRig.reign, map: place.map)))
    rig.handle(.serverOpened)
    rig.server(MapDoorRig.accountID + [0x81, 0, 1])
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.toClient.isEmpty && rig.reports == [.enter(MapDoorRig.player), MapDoorRig.question(.lost)])
    rig.reenter()
    #expect(rig.toClient == MapDoorRig.accountID + MapDoorRig.inventorySize + MapDoorRig.accepted && rig.door.isServed)
  }

  @Test func aClientThatIsNotInTheGameIsNeitherMovedNorRedirected() {
    var rig = MapDoorRig()
    rig.client(MapDoorRig.first)
    for verdict in [.leave(atOnce: true), redirect] { rig.handle(.verdict(verdict)) }
    #expect(rig.toClient.isEmpty && rig.end == nil && rig.reports == [.enter(MapDoorRig.player)])
  }
}
