import Foundation
import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The map door: recorded clients", .enabled(if: Capture.isThere, Capture.absence))
struct MapDoorReplayTests {
  private typealias Rig = MapDoorRig
  private static let a = Made.reign(1, host: 1)
  private static let b = Made.reign(2, host: 2)

  /// What one client and its map-servers said, connection by connection (relay, connection of it).
  private struct Stay {
    var fromClient: [UInt8] = []
    var fromServer: [[UInt8]] = []
  }

  private static func stay(_ relay: Int, _ connection: Int) throws -> Stay {
    let records = try Capture().records.filter { $0.relay == relay && $0.connection == connection }
    let table = try #require(FrameTable.client(date: 2021_11_03))
    return Stay(
      fromClient: records.filter { $0.kind == .fromClient }.flatMap(\.bytes),
      fromServer: try frames(records.filter { $0.kind == .fromServer }.flatMap(\.bytes), table))
  }

  /// In the order and the pieces in which it was recorded.
  private static func play(
    _ relay: Int, _ connection: Int, into rig: inout MapDoorRig, bytewise: Bool, isFirst: Bool = true
  ) throws {
    for record in try Capture().records where record.relay == relay && record.connection == connection {
      let parts = bytewise ? record.bytes.map { [$0] } : [record.bytes]
      switch record.kind {
      case .fromClient:
        // A client at a door says it once.
        if !isFirst, record.bytes.command == 0x0436 { continue }
        for part in parts { rig.client(part) }
        if record.bytes.command == 0x0436 {
          rig.handle(.verdict(.route(a, map: Made.map("prontera"))))
          rig.handle(.serverOpened)
        }
      case .fromServer: for part in parts { rig.server(part) }
      case .opened, .closedByClient, .closedByServer: break
      }
    }
  }

  @Test("a stay at one map-server: both sides get every byte", arguments: [false, true])
  func oneServer(bytewise: Bool) throws {
    for connection in [1, 3] {
      var rig = MapDoorRig()
      let stay = try Self.stay(3, connection)
      try Self.play(3, connection, into: &rig, bytewise: bytewise)
      #expect(rig.toServer == stay.fromClient && rig.toClient == stay.fromServer.flatMap(\.self))
      #expect(rig.door.counters.unknownPackets == 0 && rig.end == nil && rig.toClient.count > 1_000)
      // He had asked to leave.
      rig.handle(.serverClosed)
      #expect(rig.end == .left)
    }
  }

  @Test(
    "a client that is sent from A to B and back to A, whose owner then dies: one connection, and it sees changes of map",
    arguments: [false, true])
  func threeServers(bytewise: Bool) throws {
    var rig = MapDoorRig()
    try Self.play(3, 0, into: &rig, bytewise: bytewise)
    let questions = rig.reports.filter { if case .intent(.typed) = $0 { false } else { true } }
    #expect(questions == [.enter(Rig.player), Rig.question(.crossing, "geffen", 119, 59, from: Self.a)])
    rig.handle(.verdict(.route(Self.b, map: Made.map("geffen"))))
    rig.handle(.serverOpened)
    try Self.play(4, 0, into: &rig, bytewise: bytewise, isFirst: false)
    #expect(rig.reports.last == Rig.question(.crossing, "prontera", 150, 180, from: Self.b))
    rig.handle(.verdict(.route(Self.a, map: Made.map("prontera"))))
    rig.handle(.serverOpened)
    try Self.play(3, 2, into: &rig, bytewise: bytewise, isFirst: false)
    rig.handle(.serverClosed)
    #expect(rig.reports.last == Rig.question(.lost, "prontera", 150, 180, from: Self.a))
    #expect(rig.end == nil && rig.serverCloses == 2 && rig.opened == [Self.a, Self.b, Self.a])
    #expect(rig.events.count { $0 == .answered } == 2, "once for each re-entry, and not for the login")
    #expect(rig.events.count == 7 && rig.door.counters.reentries == 2 && rig.door.counters.unknownPackets == 0)

    let stays = [try Self.stay(3, 0), try Self.stay(4, 0), try Self.stay(3, 2)]
    // Each map-server hears the first packet that the first one heard, and all else but that.
    #expect(rig.toServer == stays[0].fromClient + stays.dropFirst().flatMap { Rig.first + $0.fromClient.dropFirst(23) })
    let maps = [Rig.mapChange("geffen", 119, 59), Rig.mapChange("prontera", 150, 180)]
    var expected = stays[0].fromServer.filter { $0.command != 0x0ac7 }
    for (stay, map) in zip(stays.dropFirst(), maps) {
      var isRepeating = true
      for packet in stay.fromServer {
        if packet.command == 0x00bd { isRepeating = false }
        switch packet.command {
        case 0x0283, 0x0b18, 0x0ac7: break
        // The client has had these at the login: the mail notice, the experience and the achievements.
        case 0x09e7, 0x0acb, 0x0a23, 0x0a24: if !isRepeating { expected.append(packet) }
        case 0x02eb: expected += [map, [0x7f, 0] + packet[2..<6]]
        default: expected.append(packet)
        }
      }
    }
    let table = try #require(FrameTable.client(date: 2021_11_03))
    expectSame(try frames(rig.toClient, table), expected, "the client")
  }
}

@Suite("Packet lengths of clients")
struct ClientTableTests {
  @Test("every committed table is there, and an unknown date has none")
  func tables() throws {
    for date in FrameTable.clientDates {
      let table = try #require(FrameTable.client(date: date))
      #expect(table.commands.count > 1_400, "\(date)")
      #expect(table.length(of: 0x0ac5) == .fixed(156) && table.length(of: 0x0091) == .fixed(22), "\(date)")
    }
    #expect(FrameTable.client(date: 2021_11_04) == nil)
  }

  @Test("they are the public ones", .enabled(if: Capture.isThere, Capture.absence))
  func sources() throws {
    let names = [
      2018_11_14: "Ragexe_2018_11_14d", 2020_04_01: "Ragexe_2020_04_01b", 2020_09_02: "RagexeRE_2020_09_02b",
      2021_11_03: "Ragexe_2021_11_03",
    ]
    #expect(Set(names.keys).isSubset(of: FrameTable.clientDates))
    for (date, name) in names {
      let file = Capture.file.deletingLastPathComponent()
        .appending(path: "../packet_lengths/\(name).txt").standardizedFileURL
      let source = try #require(FrameTable(clientPackets: try String(contentsOf: file, encoding: .utf8)))
      let table = try #require(FrameTable.client(date: date))
      #expect((0...UInt16.max).allSatisfy { table.length(of: $0) == source.length(of: $0) }, "\(date)")
    }
  }
}

@Suite("Between doors and bridge")
struct DoorMessageTests {
  @Test("every message is read as it was written, and nothing that is cut, longer or odd")
  func roundTrip() throws {
    let reports: [DoorReport] = [
      .enter(MapDoorRig.player), MapDoorRig.question(.moved, isDead: true), .holds(MapDoorRig.player), .closed,
      .movable(.unknown), .movable(.internet), .movable(.lan(7)),
    ]
    for report in reports {
      let bytes = written(DoorReport.sizeLimit) { report.write(into: &$0) }
      #expect(try Self.read(bytes) { reader throws(WireError) in try DoorReport(from: &reader) } == report)
      for count in 0..<bytes.count {
        #expect(throws: WireError.self) {
          try Self.read(Array(bytes[..<count])) { reader throws(WireError) in try DoorReport(from: &reader) }
        }
      }
      #expect(throws: WireError.trailing) {
        try Self.read(bytes + [0]) { reader throws(WireError) in try DoorReport(from: &reader) }
      }
    }
    let place = DoorPlace(map: Made.map("geffen"), x: 1, y: 2)
    let verdicts: [DoorVerdict] = [
      .route(MapDoorRig.next, map: Made.map("prontera")), .notYet, .refused, .leave(atOnce: true),
      .redirect(.virtual, place), .resume(from: MapDoorRig.next, place, isDead: true),
    ]
    for verdict in verdicts {
      let bytes = written(DoorVerdict.sizeLimit) { verdict.write(into: &$0) }
      #expect(try Self.read(bytes) { reader throws(WireError) in try DoorVerdict(from: &reader) } == verdict)
    }
    for odd in [[UInt8](hex: "00"), [255], []] {
      #expect(throws: WireError.self) {
        try Self.read(odd) { reader throws(WireError) in try DoorReport(from: &reader) }
      }
      #expect(throws: WireError.self) {
        try Self.read(odd) { reader throws(WireError) in try DoorVerdict(from: &reader) }
      }
    }
  }

  private static func read<Value>(
    _ bytes: [UInt8], _ body: (inout Reader) throws(WireError) -> Value
  ) throws(WireError) -> Value {
    var result: Result<Value, WireError> = .failure(.invalid)
    bytes.withUnsafeBytes { buffer in
      var reader = Reader(buffer)
      do throws(WireError) { result = .success(try body(&reader)) } catch { result = .failure(error) }
    }
    return try result.get()
  }
}
