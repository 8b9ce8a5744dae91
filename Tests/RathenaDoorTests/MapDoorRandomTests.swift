import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Anything in any order: clients and map-servers that say nonsense, cut anywhere, verdicts that nobody asked for.
@Suite("The map door: anything at any time")
struct MapDoorRandomTests {
  private typealias Rig = MapDoorRig

  @Test("it never traps, says whole packets, and nothing after its end", arguments: 1...8 as ClosedRange<UInt64>)
  func anything(seed: UInt64) throws {
    var chance = Chance(seed: seed)
    var ends: Set<MapDoorEnd> = []
    let packets = [
      Rig.first, Rig.accountID, Rig.inventorySize, Rig.accepted, Rig.loadEnd, Rig.askTick, Rig.tick(7),
      Rig.mapChange("prontera", 1, 2), Rig.otherServer("geffen", 3, 4), [0x81, 0, 15],
      [UInt8](hex: "8e00 0800 61626300"),
      [UInt8](hex: "8b01 0000"), [UInt8](hex: "8000 80841e00 01"),
    ]
    for _ in 0..<300 {
      var rig = MapDoorRig()
      let isHonest = chance.happens(0.7)
      for _ in 0..<(20 + chance.below(100)) where rig.end == nil {
        var bytes = packets[chance.below(packets.count)]
        if !isHonest, chance.happens(0.1) { bytes = (0..<chance.below(40)).map { _ in UInt8(chance.below(256)) } }
        if chance.happens(0.02) { bytes = Array(bytes.dropLast()) }
        switch chance.below(12) {
        case 0...3: rig.client(rig.door.player == nil ? Rig.first : bytes)
        case 4...7: rig.server(bytes)
        case 8:
          let verdicts: [DoorVerdict] = [
            .route(Rig.reign, map: Made.map("prontera")), .route(Rig.next, map: Made.map("geffen")), .notYet,
          ]
          rig.handle(.verdict(chance.happens(0.02) ? .refused : verdicts[chance.below(3)]))
        case 9: rig.handle(.serverOpened)
        case 10:
          let others: [MapDoorInput] = [
            .serverClosed, .verdict(.leave(atOnce: false)), .verdict(.leave(atOnce: true)), .bridgeOpened, .clientClosed,
          ]
          rig.handle(others[chance.happens(0.05) ? 4 : chance.below(4)])
        default: rig.pass(Nanoseconds.milliseconds(UInt64(chance.below(20_000))))
        }
      }
      let counters = rig.door.counters
      if counters.unknownPackets == 0, let table = FrameTable.client(date: 2021_11_03) {
        // Nothing begun, and nothing cut.
        _ = try frames(rig.toClient, table)
        _ = try frames(rig.toServer, table)
      }
      guard let end = rig.end else { continue }
      ends.insert(end)
      rig.forget()
      rig.client(Rig.askTick)
      rig.server(Rig.tick(1))
      rig.handle(.verdict(.route(Rig.reign, map: Made.map("prontera"))))
      rig.handle(.serverClosed)
      rig.pass(Nanoseconds.seconds(300))
      #expect(rig.toClient.isEmpty && rig.toServer.isEmpty && rig.reports.isEmpty && rig.opened.isEmpty, "seed \(seed)")
    }
    #expect(ends.count >= 4, "seed \(seed): \(ends)")
  }
}
