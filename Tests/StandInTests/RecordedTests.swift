import Foundation
import RathenaProtocol
import StandIn
import Testing
import Wire

@testable import RathenaTestSupport

/// Stand-ins in the place of each server of the recorded session: they hear what that one heard.
@Suite("Stand-ins in a recorded session", .enabled(if: Capture.isThere, Capture.absence))
struct RecordedTests {
  /// Of the frames whose length says only how much somebody owned.
  private static let lengthsThatDiffer: Set<UInt16> = [0x3804, 0x3862, 0x3004]
  /// What comes when it is time.
  private static let timed: Set<UInt16> = [Command.worldCount, Command.userCount, Command.keepalive]

  private static func names(_ bytes: [UInt8], _ table: FrameTable, without: Set<UInt16> = timed) throws -> [String] {
    try frames(bytes, table).filter { !without.contains($0.command) }.map { frame in
      String(frame.command, radix: 16) + (lengthsThatDiffer.contains(frame.command) ? "" : " \(frame.count)")
    }
  }

  /// Tells where two lists part, not both whole.
  private static func expectSame(_ own: [String], _ real: [String], _ what: String) {
    let place = zip(own, real).enumerated().first { $1.0 != $1.1 }?.offset ?? min(own.count, real.count)
    let isSame = own == real
    #expect(
      isSame, "\(what), frame \(place): \(own.dropFirst(place).prefix(9)), not \(real.dropFirst(place).prefix(9))")
  }

  /// The two players as they were when the recording began.
  private static var characters: [GameCharacter] {
    [(0, "aldebaran", 168, 112), (1, "prontera", 116, 73)].compactMap { number, map, x, y in
      LinkMapName(map).map {
        GameCharacter(
          player: PlayerKey(account: 2_000_000 + number, character: 150_000 + number), name: "LabChar\(number)",
          place: Place(map: $0, x: x, y: y))
      }
    }
  }

  @Test("the char-server answers recorded map-servers and players as the real one did")
  func charServer() throws {
    var server = StockCharServer(characters: Self.characters)
    var said: [ConnectionID: [UInt8]] = [:]
    var real: [ConnectionID: [UInt8]] = [:]
    var now = Nanoseconds.seconds(1_000)
    func feed(_ input: PartInput) {
      var effects = PartEffects()
      now += 1_000
      server.handle(input, now: now, into: &effects)
      for step in effects.steps {
        switch step {
        case .send(let connection, let bytes): said[connection, default: []] += bytes
        case .report(let report):
          let isBad = ["bad frame", "link dropped", "died", "save of another build"].contains(report.text("event"))
          #expect(!isBad, "\(report.line)")
        default: break
        }
      }
    }
    for record in try Capture().records where record.relay <= 2 {
      let connection = ConnectionID.accepted(UInt64(record.relay * 100 + record.connection))
      switch record.kind {
      case .opened:
        if connection == .accepted(202) {
          // After the kill of his map-server the first attempt was refused, which the real login-server did.
          feed(.opened(.accepted(999)))
          let enter: [UInt8] = [0x65, 0, 0x80, 0x84, 0x1e, 0, 1, 1, 1, 1, 2, 2, 2, 2, 0, 0, 1]
          enter.withUnsafeBytes { feed(.received(.accepted(999), $0)) }
          #expect(said[.accepted(999)] == [0x80, 0x84, 0x1e, 0, 0x81, 0, 8])
        }
        feed(.opened(connection))
      case .fromClient: record.bytes.withUnsafeBytes { feed(.received(connection, $0)) }
      case .closedByClient: feed(.closed(connection))
      case .fromServer: real[connection, default: []] += record.bytes
      case .closedByServer: break
      }
    }
    #expect(real.count == 6)
    for (connection, bytes) in real {
      let own = said[connection] ?? []
      guard case .accepted(200...) = connection else {
        // A map-server that stops does not wait for the answers to its last saves.
        let (own, real) = (try Self.names(own, .toMapServer), try Self.names(bytes, .toMapServer))
        #expect(
          own.dropFirst(real.count).elementsEqual(connection == .accepted(1) ? ["388b 9", "388b 9", "2b21 10"] : []))
        Self.expectSame(Array(own.prefix(real.count)), real, "\(connection)")
        continue
      }
      // Players: the bare id, then packets; where he is sent to is the same to the last byte.
      #expect(own.prefix(4) == bytes.prefix(4))
      let table = try #require(
        FrameTable(clientPackets: "082d -1\n006b -1\n09a0 6\n020d -1\n08b9 12\n0b72 -1\n0840 -1\n0ac5 156"))
      let (left, right) = (try frames(Array(own.dropFirst(4)), table), try frames(Array(bytes.dropFirst(4)), table))
      #expect(left.map(\.command) == right.map(\.command) && left.map(\.count) == right.map(\.count))
      for (left, right) in zip(left, right) where [0x0840, 0x0ac5].contains(left.command) { #expect(left == right) }
    }
    #expect(server.characters[150_000]?.zeny == 1_234 && server.characters[150_000]?.items == 3)
  }

  @Test("the map-server says to the recorded char-server what the real one said")
  func mapServer() throws {
    var settings = StockMapServer.Settings()
    settings.maps = ["prontera", "prt_in", "izlude"].compactMap { LinkMapName($0) }
    settings.address = PlayWorld.address(5_321)
    var server = StockMapServer(settings: settings)
    var messages: [UInt8] = []
    var real: [UInt8] = []
    var now = Nanoseconds.seconds(1_000)
    func feed(_ input: PartInput) {
      var effects = PartEffects()
      now += 1_000
      server.handle(input, now: now, into: &effects)
      for case .send(.own, let bytes) in effects.steps { messages += bytes }
    }
    feed(.due)
    for record in try Capture().records where record.relay == 3 || (record.relay == 0 && record.connection == 0) {
      let connection = record.relay == 0 ? ConnectionID.own(1) : .accepted(UInt64(record.connection))
      switch (record.relay, record.kind) {
      case (_, .opened): feed(.opened(connection))
      case (0, .fromClient): real += record.bytes
      case (0, .fromServer):
        DirectLinks.messages(carrying: record.bytes).withUnsafeBytes { feed(.received(connection, $0)) }
      case (3, .fromClient):
        Self.translated(record.bytes).withUnsafeBytes { feed(.received(connection, $0)) }
      case (3, .closedByClient): feed(.closed(connection))
      default: break
      }
      // Here it was killed.
      if record.relay == 0, record.kind == .closedByClient { break }
    }
    let names = try Self.names(real, .toCharServer)
    var said: [UInt8] = Array(messages.prefix(ExtensionState.loginSize))
    var cutter: ExtensionCutter = ExtensionCutter()
    try messages.dropFirst(said.count).withUnsafeBytes { bytes in
      try cutter.cut(bytes) { if case .link(let frames) = $0 { said += frames } }
    }
    Self.expectSame(Self.withoutCheckpoints(try Self.names(said, .toCharServer)), names, "to the char-server")
    #expect(names.count == 45)
  }

  @Test("a player finds his way through the recorded servers")
  func player() throws {
    var players = Players(
      settings: Players.Settings(charServer: PlayWorld.address(6_121), account: 2_000_000))
    var now = Nanoseconds.seconds(1_000)
    var connections: [LinkAddress] = []
    var closed: Set<ConnectionID> = []
    var events: [String] = []
    func feed(_ input: PartInput) {
      var effects = PartEffects()
      now += 1_000
      players.handle(input, now: now, into: &effects)
      for step in effects.steps {
        switch step {
        case .connect(let connection, let address):
          connections.append(address)
          #expect(connection == .own(UInt64(connections.count)))
        case .close(let connection): closed.insert(connection)
        case .report(let report):
          guard let event = report.text("event"), event != "heard" else { continue }
          events.append("\(event) \(report.text("map") ?? "") \(report.number("zeny", as: Int.self) ?? 0)")
        default: break
        }
      }
    }
    feed(.due)
    feed(.due)
    // The first player's way: chosen, homeless, in prontera, to geffen and payon, and back. Then his map-server is killed.
    let way = [(2, 0), (3, 0), (4, 0), (3, 2)]
    for record in try Capture().records {
      guard let step = way.firstIndex(where: { $0 == (record.relay, record.connection) }) else { continue }
      let connection = ConnectionID.own(UInt64(step + 1))
      switch record.kind {
      case .opened: feed(.opened(connection))
      case .fromServer where !closed.contains(connection):
        record.bytes.withUnsafeBytes { feed(.received(connection, $0)) }
      case .closedByServer where !closed.contains(connection): feed(.closed(connection))
      default: break
      }
    }
    #expect(connections == [6_121, 5_321, 5_322, 5_321].map(PlayWorld.address))
    #expect(
      events == [
        "entered prontera 0", "map changed prontera 0", "position prontera 0", "redirected  0",
        "map changed geffen 1234", "position geffen 0", "map changed payon 1234", "redirected  0",
        "map changed prontera 1234", "disconnected prontera 0",
      ])
    #expect(players.characters[0].zeny == 1_234 && players.characters[0].items == 3)
  }

  /// The recorded map-server had no extension. A checkpoint saves one container before the character, and other saves two.
  private static func withoutCheckpoints(_ names: [String]) -> [String] {
    names.reduce(into: []) { kept, name in
      let containers: Int = kept.reversed().prefix { $0.hasPrefix("308b") }.count
      if name.hasPrefix("2b01"), containers == 1 { kept.removeLast() } else { kept.append(name) }
    }
  }

  /// The recorded server had commands of its own, made by a script.
  private static func translated(_ bytes: [UInt8]) -> [UInt8] {
    guard bytes.command == 0x00f3 else { return bytes }
    var text = String(decoding: bytes.dropFirst(4), as: UTF8.self)
    for (old, new) in [("@gow", "@warp"), ("@setv", "@count 1")] {
      if let range = text.firstRange(of: old) { text.replaceSubrange(range, with: new) }
    }
    return written(4 + text.utf8.count) {
      $0.u16(0x00f3)
      $0.u16(UInt16(4 + text.utf8.count))
      $0.append([UInt8](text.utf8))
    }
  }
}
