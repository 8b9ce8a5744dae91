import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The map door: a stay at one map-server")
struct MapDoorTests {
  private typealias Rig = MapDoorRig

  @Test(
    "the first packet, whole, is a question to the bridge; its map-server gets it as it came, and what came behind it")
  func enters() {
    for split in 1..<Rig.first.count {
      var rig = MapDoorRig()
      rig.client(Array(Rig.first[..<split]))
      #expect(rig.reports.isEmpty && rig.end == nil)
      rig.client(Array(Rig.first[split...]) + Rig.askTick + [0x7d])
      #expect(rig.reports == [.enter(Rig.player)] && rig.opened.isEmpty && rig.toServer.isEmpty)
      rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
      #expect(rig.opened == [Rig.reign] && rig.door.reign == Rig.reign)
      rig.client([0x00])
      #expect(rig.toServer.isEmpty)
      rig.handle(.serverOpened)
      rig.client(Rig.askTick)
      // rAthena refuses a first packet that does not come alone.
      #expect(rig.toServer == Rig.first)
      let answer = Rig.accountID + Rig.inventorySize + Rig.accepted + Rig.mapChange("prontera", 1, 2)
      rig.server(answer)
      #expect(rig.toServer == Rig.first + Rig.askTick + Rig.loadEnd + Rig.askTick)
      #expect(rig.toClient == answer && rig.reports.count == 1 && rig.events.isEmpty)
    }
  }

  @Test(
    "another first packet is that of another version: the bridge knows the player, and all passes as it comes",
    arguments: ["7d00", "3704", "ffff", "6003"])
  func otherVersion(command: String) {
    let first = [UInt8](hex: command) + Rig.first[2...]
    for split in 1...first.count {
      var rig = MapDoorRig()
      rig.client(Array(first[..<split]))
      rig.client(Array(first[split...]) + [0x01])
      #expect(rig.reports == [.enter(Rig.player), .intent(.unreadable)] && rig.events.count == 1)
      rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
      rig.handle(.serverOpened)
      rig.client("ffff")
      rig.server("1234")
      #expect(rig.toServer == first + [0x01, 0xff, 0xff] && rig.toClient == [0x12, 0x34])
      rig.handle(.serverClosed)
      #expect(rig.end == .serverLost)
    }
  }

  @Test("who is refused, or whose map nobody serves in time, hears the end of his connection")
  func refused() {
    for verdict in [DoorVerdict.refused, .notYet] {
      var rig = MapDoorRig()
      rig.client(Rig.first)
      rig.handle(.verdict(verdict))
      #expect(rig.end == (verdict == .refused ? .refused : .limboTooLong))
      #expect(rig.reports == [.enter(Rig.player), .closed] && rig.serverCloses == 0)
    }
    var rig = MapDoorRig()
    rig.client(Rig.first)
    rig.pass(Nanoseconds.seconds(29))
    #expect(rig.end == nil)
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.end == .limboTooLong)
  }

  @Test("only whole packets reach client and map-server, at any segmentation")
  func wholePackets() {
    let talk = [UInt8](hex: "8e00 0800 61626300")
    for split in 1..<talk.count {
      var rig = MapDoorRig.playing()
      rig.server(talk + talk[..<split])
      #expect(rig.toClient == talk)
      rig.server(Array(talk[split...]))
      #expect(rig.toClient == talk + talk)
      let said = [UInt8](hex: "f300 0800 61626300")
      rig.client(said + said[..<split])
      #expect(rig.toServer == said)
      rig.client(Array(said[split...]))
      #expect(rig.toServer == said + said)
    }
  }

  @Test("what is said in a guild gets a letter that other map-servers may lose")
  func guildTalk() {
    var rig = MapDoorRig.playing()
    rig.client("7e01 0600 6869  7e01 0700 686900")
    #expect(rig.toServer == [UInt8](hex: "7e01 0700 686920  7e01 0700 686920"))
  }

  @Test("a map-server that cannot be reached is asked for again; one that has answered has used up the login")
  func firstServerFails() {
    var rig = MapDoorRig()
    rig.client(Rig.first)
    let route = MapDoorInput.verdict(.route(Rig.reign, map: Made.map("prontera")))
    rig.handle(route)
    rig.handle(.serverClosed)
    #expect(rig.end == nil && rig.reports.count == 1)
    rig.pass(Nanoseconds.milliseconds(100))
    #expect(rig.reports == [.enter(Rig.player), .enter(Rig.player)])
    rig.handle(route)
    rig.handle(.serverOpened)
    rig.server(Rig.accountID)
    rig.handle(.serverClosed)
    #expect(rig.end == .serverLost && rig.toServer == Rig.first)
  }

  @Test("who was told that he may go is let go with his map-server, and hears its last word")
  func leaves() {
    for answer in ["8b01 0000", "b300 01"] {
      var rig = MapDoorRig.playing()
      rig.server(answer)
      rig.server("8100 0f")
      rig.handle(.serverClosed)
      #expect(rig.end == .left && rig.toClient == [UInt8](hex: answer) + [0x81, 0, 0x0f])
      #expect(rig.reports == [.closed])
    }
    // "Not now": he stays.
    var rig = MapDoorRig.playing()
    rig.server("8b01 0100")
    rig.handle(.serverClosed)
    #expect(rig.end == nil && rig.reports == [Rig.question(.lost)])
  }

  @Test("the client closes: so does the side of the map-server, and the bridge is told")
  func clientCloses() {
    var rig = MapDoorRig.playing()
    rig.handle(.clientClosed)
    #expect(rig.serverCloses == 1 && rig.reports == [.closed] && rig.end == .clientClosed)
    rig.server("8b01 0000")
    rig.handle(.serverClosed)
    #expect(rig.toClient.isEmpty && rig.reports == [.closed])
    rig = MapDoorRig()
    rig.client([0x36])
    rig.handle(.clientClosed)
    #expect(rig.reports.isEmpty && rig.serverCloses == 0)
  }

  @Test("of an unknown version all passes as it comes, and he is dropped where stock drops him")
  func unknownVersion() {
    var rig = MapDoorRig(packets: nil)
    rig.client(Array(Rig.first[..<13]))
    #expect(rig.reports.isEmpty)
    rig.client(Array(Rig.first[13...]))
    #expect(rig.reports == [.enter(Rig.player), .intent(.unreadable)])
    rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    #expect(rig.toServer == Rig.first)
    rig.server([1, 2, 3])
    rig.client([0xff])
    rig.pass(Nanoseconds.seconds(200))
    rig.server(Rig.otherServer("geffen", 1, 2) + [0x81, 0])
    #expect(rig.toClient == [1, 2, 3] + Rig.otherServer("geffen", 1, 2) + [0x81, 0])
    #expect(rig.toServer == Rig.first + [0xff] && rig.end == nil)
    rig.handle(.serverClosed)
    #expect(rig.end != nil && rig.opened.count == 1)
  }

  @Test("behind a packet that the version does not have all passes as it comes, in that direction")
  func unknownPacket() {
    let strange = [UInt8](hex: "3412 8100")
    var rig = MapDoorRig.playing()
    rig.server([UInt8](hex: "7f00 01000000") + strange)
    rig.server([0x81])
    #expect(rig.toClient == [UInt8](hex: "7f00 01000000") + strange + [0x81])
    #expect(rig.events == [.opaque(.unknown(0x1234))] && rig.door.counters.unknownPackets == 1)
    rig.client([0x7d])
    #expect(rig.toServer.isEmpty)
    rig.handle(.serverClosed)
    #expect(rig.end == .serverLost && rig.reports == [.closed])

    rig = MapDoorRig.playing()
    rig.client(Rig.loadEnd + strange)
    rig.client([0x7d])
    rig.server([0x81])
    #expect(rig.toServer == Rig.loadEnd + strange + [0x7d] && rig.toClient.isEmpty)
    rig.handle(.serverClosed)
    #expect(rig.end == .serverLost)

    // In front of the game too.
    rig = MapDoorRig()
    rig.client(Rig.first + strange)
    rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    rig.server(strange)
    #expect(rig.toServer == Rig.first + strange && rig.toClient == strange)
    rig.pass(Nanoseconds.seconds(40))
    #expect(rig.end == nil)
  }

  @Test("what a client says before its first map-server is there has a limit")
  func early() {
    var rig = MapDoorRig()
    rig.client(Rig.first)
    for _ in 0..<(MapDoor.earlyLimit / 6) { rig.client(Rig.askTick) }
    #expect(rig.end == nil)
    rig.client(Rig.askTick)
    #expect(rig.end == .tooMuch)
  }

  @Test("a new bridge hears whom the door holds, or the question that it has not heard")
  func newBridge() {
    var rig = MapDoorRig()
    rig.handle(.bridgeOpened)
    #expect(rig.reports.isEmpty)
    rig.client(Rig.first)
    rig.handle(.bridgeOpened)
    #expect(rig.reports == [.enter(Rig.player), .enter(Rig.player)])
    rig = MapDoorRig.playing()
    rig.handle(.bridgeOpened)
    #expect(rig.reports == [.holds(Rig.player)])
    rig.handle(.serverClosed)
    rig.handle(.bridgeOpened)
    #expect(rig.reports.dropFirst() == [Rig.question(.lost), Rig.question(.lost)])
  }
}
