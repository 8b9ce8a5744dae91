import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The map door: from one map-server to the next")
struct MapDoorLimboTests {
  private typealias Rig = MapDoorRig

  @Test("his map-server is gone: the next one gets his first packet, he sees a change of map and the new time")
  func reenters() {
    var rig = MapDoorRig.playing()
    rig.server("8700 fda33a00 258b4264b788 8e00")
    rig.forget()
    rig.handle(.serverClosed)
    // He stands where he was going, and half a packet is nobody's.
    #expect(rig.reports == [Rig.question(.lost, "prontera", 153, 183)])
    #expect(rig.end == nil && rig.events == [.limbo(.lost, silence: 0)] && rig.serverCloses == 0)
    rig.pass(Nanoseconds.milliseconds(3))
    rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
    #expect(rig.opened == [Rig.next] && rig.toServer.isEmpty)
    rig.handle(.serverOpened)
    #expect(rig.toServer == Rig.first)
    let largerInventory = [UInt8](hex: "180b 0a00")
    rig.server(Rig.accountID + Rig.inventorySize + largerInventory)
    #expect(rig.toClient.isEmpty)
    let behind = [UInt8](hex: "0102 0400")
    rig.server(Rig.accepted + behind)
    #expect(
      rig.toClient == Rig.mapChange("prontera", 116, 73) + Rig.tick(0x3a8c7e) + largerInventory + behind)
    #expect(rig.events == [.limbo(.lost, silence: 0), .reentered(.lost, after: 3_000_000)])
    #expect(rig.door.reign == Rig.next && rig.door.counters.reentries == 1)
    // It goes on, and may happen again.
    rig.forget()
    rig.handle(.serverClosed)
    #expect(rig.reports == [Rig.question(.lost, from: Rig.next)])
  }

  @Test("what a client says of a world that is gone is dropped until it has loaded the next; its ticks are answered")
  func oldWorld() {
    let (attack, ping) = ([UInt8](hex: "3704 01020304 07"), [UInt8](hex: "1c0b"))
    var rig = MapDoorRig.playing()
    rig.server(Rig.tick(5_000))
    rig.client(Array(attack[..<3]))
    rig.forget()
    rig.handle(.serverClosed)
    rig.pass(Nanoseconds.milliseconds(250))
    // The end of a packet that had begun before.
    rig.client(Array(attack[3...]) + Rig.askTick + attack + ping + Rig.loadEnd)
    #expect(rig.toClient == Rig.tick(5_250) && rig.toServer.isEmpty)
    rig.forget()
    rig.reenter()
    #expect(rig.toServer == Rig.first)
    rig.forget()
    rig.client(attack + Rig.askTick + attack + ping)
    #expect(rig.toServer == Rig.askTick + ping)
    rig.client(Rig.loadEnd + attack)
    #expect(rig.toServer == Rig.askTick + ping + Rig.loadEnd + attack)
    #expect(rig.door.counters.packetsDropped == 5 && rig.door.counters.ticksAnswered == 1)
  }

  @Test("he is sent to another map-server: the door goes there instead of him")
  func crosses() {
    var rig = MapDoorRig.playing()
    rig.server([UInt8](hex: "7f00 01000000") + Rig.otherServer("geffen", 119, 59) + [0x8e])
    #expect(rig.toClient == [UInt8](hex: "7f00 01000000") && rig.serverCloses == 1)
    #expect(rig.reports == [Rig.question(.crossing, "geffen", 119, 59)])
    rig.reenter(map: "geffen")
    #expect(rig.toClient.dropFirst(6).prefix(22) == Rig.mapChange("geffen", 116, 73)[...])
    rig.forget()
    rig.handle(.serverClosed)
    #expect(rig.reports == [Rig.question(.lost, "geffen", from: Rig.next)])
  }

  @Test("who was told that he may go, and plays on, stays in the game")
  func staysAfterAll() {
    var rig = MapDoorRig.playing()
    rig.server("8b01 0000")
    rig.client(Rig.askTick)
    rig.client("5f03 010203")
    rig.server(Rig.otherServer("geffen", 119, 59))
    #expect(rig.reports == [Rig.question(.crossing, "geffen", 119, 59)] && rig.end == nil)
  }

  @Test("sent away: he hears it only if it was he who was meant, and not a map-server that stops")
  func dismissed() {
    var rig = MapDoorRig.playing()
    rig.server("8100 0f")
    #expect(rig.toClient.isEmpty && rig.serverCloses == 1 && rig.reports == [Rig.question(.dismissed)])
    rig.handle(.verdict(.refused))
    #expect(rig.toClient == [0x81, 0, 0x0f] && rig.end == .refused && rig.reports.last == .closed)

    rig = MapDoorRig.playing()
    rig.server("8100 0f")
    rig.reenter()
    #expect(rig.toClient.prefix(2) == [0x91, 0] && rig.end == nil)
    // Not yet in again: that map-server still knows him from before.
    rig.handle(.serverClosed)
    rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    rig.forget()
    rig.server("8100 08")
    #expect(rig.toClient.isEmpty && rig.serverCloses == 1 && rig.end == nil && rig.reports.isEmpty)
    rig.pass(Nanoseconds.milliseconds(100))
    #expect(rig.reports == [Rig.question(.lost, from: Rig.next)])
    rig.reenter()
    #expect(rig.events.last == .reentered(.lost, after: 100_000_000))
    // One that was dismissed by a map-server that stopped is not meant by the next one that fails.
    rig = MapDoorRig.playing()
    rig.server("8100 0f")
    rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
    rig.handle(.serverClosed)
    rig.pass(Nanoseconds.milliseconds(100))
    #expect(rig.reports.last == Rig.question(.lost))
    rig.handle(.verdict(.refused))
    #expect(rig.toClient.isEmpty && rig.end == .refused)
  }

  @Test func aCharacterThatIsKeptOutIsNotEnteredAgain() {
    var rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    rig.forget()
    rig.server("8100 0f 8100 00")
    #expect(rig.toClient == [0x81, 0, 0x0f])
    #expect(rig.end == .refused)
    #expect(rig.reports == [.closed])
  }

  @Test("the dead are told as such, until they stand up or come to another map")
  func dead() {
    let dies = "8000 80841e00 01"
    func last(_ packets: [UInt8]) -> DoorReport? {
      var rig = MapDoorRig.playing()
      rig.server(packets)
      rig.handle(.serverClosed)
      return rig.reports.last
    }
    #expect(last([UInt8](hex: dies)) == Rig.question(.lost, isDead: true))
    #expect(last([UInt8](hex: "8000 80841e00 03")) == Rig.question(.lost))
    #expect(last([UInt8](hex: "8000 81841e00 01")) == Rig.question(.lost))
    #expect(last([UInt8](hex: dies + "4801 80841e00 0000")) == Rig.question(.lost))
    #expect(
      last([UInt8](hex: dies) + Rig.mapChange("payon", 5, 6)) == Rig.question(.lost, "payon", 5, 6))
  }

  @Test("where he stands: of what map-servers say, that which is about him")
  func places() {
    for command in ["8800", "ff01", "d208"] {
      var rig = MapDoorRig.playing()
      rig.server(command + "80841e00 0700 0800" + command + "81841e00 0900 0900")
      rig.handle(.serverClosed)
      #expect(rig.reports == [Rig.question(.lost, "prontera", 7, 8)], "\(command)")
    }
  }

  @Test("a change of doors closes the side of the map-server; who fights is left there until he has been quiet")
  func moves() {
    var rig = MapDoorRig.playing()
    rig.handle(.verdict(.leave(atOnce: false)))
    #expect(rig.serverCloses == 1 && rig.reports == [Rig.question(.moved)] && rig.toClient.isEmpty)
    let struck = [UInt8](hex: "c808 01000000 80841e00") + [UInt8](repeating: 0, count: 24)
    let strikes = [UInt8](hex: "de01 0500 80841e00") + [UInt8](repeating: 0, count: 25)
    for packet in [struck, strikes] {
      rig = MapDoorRig.playing()
      rig.server(packet)
      rig.pass(Nanoseconds.seconds(4))
      rig.handle(.verdict(.leave(atOnce: false)))
      #expect(rig.serverCloses == 0 && rig.events == [.movePostponed])
      rig.pass(Nanoseconds.seconds(5))
      #expect(rig.serverCloses == 0)
      rig.pass(Nanoseconds.seconds(1))
      #expect(rig.serverCloses == 1 && rig.reports == [Rig.question(.moved)])
    }
    // Not for ever.
    rig = MapDoorRig.playing()
    rig.client("3804 0500 0100 01020304")
    rig.handle(.verdict(.leave(atOnce: false)))
    for second in 1...30 {
      #expect(rig.serverCloses == 0, "\(second)")
      rig.pass(Nanoseconds.seconds(1))
      rig.client("3804 0500 0100 01020304")
    }
    rig.pass(Nanoseconds.seconds(10))
    #expect(rig.serverCloses == 1)
    // One who has left it already has nothing to leave.
    rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.handle(.verdict(.leave(atOnce: false)))
    rig.reenter()
    #expect(rig.serverCloses == 0 && rig.reports == [Rig.question(.lost)])
  }

  @Test("when a door must close, nobody waits for the end of a fight")
  func urgentMoves() {
    var rig = MapDoorRig.playing()
    rig.client("3804 0500 0100 01020304")
    rig.handle(.verdict(.leave(atOnce: false)))
    #expect(rig.serverCloses == 0)
    rig.handle(.verdict(.leave(atOnce: true)))
    #expect(rig.serverCloses == 1 && rig.reports == [Rig.question(.moved)])
  }

  @Test("the door answers ticks for a silent map-server, and leaves it after two minutes")
  func silentServer() {
    var rig = MapDoorRig.playing()
    rig.client(Rig.askTick)
    rig.pass(Nanoseconds.seconds(4))
    rig.client(Rig.askTick)
    #expect(rig.toClient.isEmpty)
    rig.pass(Nanoseconds.seconds(115))
    rig.client(Rig.askTick)
    #expect(rig.serverCloses == 0 && rig.toClient.count == 6)
    rig.pass(Nanoseconds.seconds(1))
    rig.client(Rig.askTick)
    #expect(rig.serverCloses == 1 && rig.reports == [Rig.question(.lost)])
    // One that says anything lives.
    rig = MapDoorRig.playing()
    for _ in 1...10 {
      rig.client(Rig.askTick)
      rig.pass(Nanoseconds.seconds(10))
      rig.server(Rig.tick(1))
    }
    #expect(rig.serverCloses == 0)
  }

  @Test("who loads a map for long stays: a map-server answers no ticks before he is there")
  func slowClient() {
    var rig = MapDoorRig.playing()
    rig.server(Rig.mapChange("prontera", 10, 20))
    for _ in 1...4 {
      rig.client(Rig.askTick)
      rig.pass(Nanoseconds.seconds(10))
    }
    rig.client(Rig.loadEnd + Rig.askTick)
    #expect(rig.serverCloses == 0 && rig.reports.isEmpty)
    rig.pass(Nanoseconds.seconds(120))
    rig.client(Rig.askTick)
    #expect(rig.serverCloses == 1)
  }

  @Test("limbo ends: by the bridge's word or its limit; as long as nobody serves his map it asks again")
  func ends() {
    var rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.handle(.verdict(.notYet))
    #expect(rig.reports == [Rig.question(.lost), Rig.question(.lost)])
    rig.pass(Nanoseconds.seconds(119))
    #expect(rig.end == nil)
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.end == .limboTooLong && rig.reports.last == .closed)
    // The limit of an earlier limbo is void.
    rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.reenter()
    rig.client(Rig.loadEnd)
    rig.pass(Nanoseconds.seconds(59))
    rig.handle(.serverClosed)
    rig.pass(Nanoseconds.seconds(100))
    #expect(rig.end == nil)
  }

  @Test("while bridge or char-server are away a player waits as long as that takes; a client that is gone does not")
  func outage() {
    for isBridge in [false, true] {
      var rig = MapDoorRig.playing()
      if isBridge { rig.handle(.bridgeClosed) }
      rig.handle(.serverClosed)
      for second in 1...600 {
        if second % 10 == 0 { rig.client(Rig.askTick) }
        if second % 30 == 0, !isBridge { rig.handle(.verdict(.outage)) }
        rig.pass(Nanoseconds.seconds(1))
      }
      #expect(rig.end == nil)
      if isBridge { rig.handle(.bridgeOpened) }
      #expect(rig.reports.last == Rig.question(.lost))
      var late = rig
      rig.reenter()
      #expect(rig.end == nil && rig.toClient.count > 60 * 6)
      for _ in 1...12 {
        late.client(Rig.askTick)
        late.pass(Nanoseconds.seconds(10))
      }
      #expect(late.end == .limboTooLong)
    }
    var rig = MapDoorRig.playing()
    rig.handle(.bridgeClosed)
    rig.handle(.serverClosed)
    rig.pass(Nanoseconds.seconds(120))
    #expect(rig.end == .silent)
  }

  @Test("a map-server that cannot be reached is asked for again, less and less often")
  func pauses() {
    var rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    for pause: UInt64 in [100, 200, 400, 800, 1_600, 1_600] {
      rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
      let count = rig.reports.count
      rig.handle(.serverClosed)
      rig.pass(Nanoseconds.milliseconds(pause) - 1)
      #expect(rig.reports.count == count)
      rig.pass(1)
      #expect(rig.reports.count == count + 1, "\(pause)")
    }
  }

  @Test func aForcedLogoutIsFinal() {
    var rig = MapDoorRig.playing()
    rig.handle(.forcedOut)
    #expect(rig.end == .left)
  }

  @Test("who was silent, or makes one map-server after the other close, is dropped")
  func dropped() {
    var rig = MapDoorRig.playing()
    rig.pass(Nanoseconds.seconds(60))
    rig.handle(.serverClosed)
    #expect(rig.end == .silent)
    rig = MapDoorRig.playing()
    for _ in 1...8 {
      rig.handle(.serverClosed)
      rig.reenter()
    }
    #expect(rig.end == nil)
    rig.handle(.serverClosed)
    #expect(rig.end == .lostTooOften)
    // Crossing is no loss.
    rig = MapDoorRig.playing()
    for _ in 1...30 {
      rig.server(Rig.otherServer("geffen", 119, 59))
      rig.reenter(map: "geffen")
    }
    #expect(rig.end == nil && rig.door.counters.reentries == 30)
  }

  @Test("a loss does not count if the player had settled and the shard has moved")
  func movesAreNoLosses() {
    func end(moves: Bool, loads: Bool, stay milliseconds: UInt64) -> MapDoorEnd? {
      var rig = MapDoorRig.playing()
      for epoch: UInt64 in 2...30 {
        rig.pass(Nanoseconds.milliseconds(milliseconds))
        rig.handle(.serverClosed)
        rig.reenter(at: moves ? Made.reign(1, host: epoch % 2 == 0 ? 2 : 1, epoch: epoch) : Rig.reign)
        if loads { rig.client(Rig.loadEnd) }
      }
      return rig.end
    }
    #expect(end(moves: true, loads: true, stay: 1_000) == nil)
    #expect(end(moves: true, loads: true, stay: 999) == .lostTooOften)
    #expect(end(moves: true, loads: false, stay: 1_000) == .lostTooOften)
    #expect(end(moves: false, loads: true, stay: 1_000) == .lostTooOften)
  }

  @Test("a map-server that says too much, or nothing that can be read, before it lets him in: the end")
  func badEntry() {
    var rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    for _ in 0..<(MapDoor.heldLimit / 4) { rig.server("0102 0400") }
    #expect(rig.end == nil)
    rig.server("0102 0400")
    #expect(rig.end == .tooMuch && rig.serverCloses == 1)
    rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.handle(.verdict(.route(Rig.next, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    rig.server("3412")
    #expect(rig.end == .serverLost)
    // A client that nobody can read any more.
    rig = MapDoorRig.playing()
    rig.handle(.serverClosed)
    rig.client("3412")
    #expect(rig.end == .serverLost)
  }

  @Test(arguments: [true, false]) func aReEntryRepeatsNoPartyRulesAndACrossingNoIcon(crosses: Bool) {
    let (rules, otherRules) = ("d807 01000000 0000", "d807 00000000 0000")
    let (blessing, agility) = ("9601 0a00 80841e00 01", "9601 0c00 80841e00 01")
    var rig = MapDoorRig.playing()
    rig.server([UInt8](hex: rules + blessing + "bd00") + [UInt8](repeating: 0, count: 42))
    if crosses { rig.server(MapDoorRig.otherServer("prontera", 1, 1)) } else { rig.handle(.serverClosed) }
    rig.reenter()
    rig.forget()
    rig.server(rules + blessing + agility + otherRules)
    #expect(rig.toClient == [UInt8](hex: (crosses ? "" : blessing) + agility + otherRules))
  }

  @Test func aReEntryTellsOnlyALevelThatTheClientDoesNotHave() {
    let (base50, base51, job9) = ("b000 0b00 32000000", "b000 0b00 33000000", "b000 3700 09000000")
    var rig = MapDoorRig.playing()
    func levelsOfReEntry() -> [UInt8] {
      rig.handle(.serverClosed)
      rig.reenter()
      rig.forget()
      rig.server(base50 + job9)
      return rig.toClient
    }
    #expect(levelsOfReEntry().isEmpty)
    rig.server(base51)
    #expect(rig.toClient == [UInt8](hex: base51))
    // The crash has undone the level-up.
    #expect(levelsOfReEntry() == [UInt8](hex: base50))
    #expect(levelsOfReEntry().isEmpty)
  }
}
