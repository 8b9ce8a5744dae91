import RathenaProtocol
import StandIn
import Testing
import Wire

@testable import RathenaTestSupport

/// The limits and faults of a stock char-server.
@Suite("The char-server's limits")
struct CharServerTests {
  private let world = PlayWorld()
  private let server: Int

  init() { server = world.start(StockCharServer(), port: 6_121) }

  private func speak(_ bytes: [UInt8]) -> Int {
    let speaker = world.start(Speaker(to: 6_121, saying: bytes))
    world.pass(milliseconds: 1)
    return speaker
  }

  private func heard(_ speaker: Int) -> [UInt8] { (world.part(speaker) as Speaker).heard }

  private static func login(_ port: UInt16, password: String = "p1") -> [UInt8] {
    written(60) { $0.loginFrame(user: "s1", password: password, address: PlayWorld.address(port)) }
  }

  private static func maps(_ count: Int) -> [UInt8] {
    written(4 + count * 16) { $0.mapListFrame((0..<count).compactMap { LinkMapName("m\($0)") }) }
  }

  @Test("the third map-server and a wrong password are refused, and the socket stays open")
  func slots() {
    let refusal: [UInt8] = [0xf9, 0x2a, 3]
    #expect(heard(speak(Self.login(1, password: "p2"))) == refusal)
    #expect(heard(speak(Self.login(1))).prefix(3) == [0xf9, 0x2a, 0])
    #expect(heard(speak(Self.login(2))).count == 3 + 288)
    let third = speak(Self.login(3))
    #expect(heard(third) == refusal)
    #expect(!(world.part(third) as Speaker).isClosed)
  }

  @Test("an unknown frame drops the link, and the other map-server hears of it in network order")
  func unknownFrame() throws {
    let first = speak(Self.login(5_121) + Self.maps(1))
    let second = speak(Self.login(5_122) + Self.maps(2))
    // 2b04 to the first, then 2b20.
    world.direct(second, as: Speaker.self) { $0.say([0xff, 0x30, 0, 0], into: &$1) }
    #expect((world.part(second) as Speaker).isClosed)
    #expect(world.exitCodes[server] == nil)
    let told = try frames(heard(first), .toMapServer).suffix(2)
    #expect(told.map(\.command) == [Command.othersMaps, Command.serverGone])
    #expect(told.map { $0[4...] }.count == 2)
    #expect(told.first?[4...] == told.last?[4...])
    #expect(told.last.map { Array($0[4..<10]) } == [127, 0, 0, 1, 0x14, 0x02])
  }

  @Test("2,047 maps are fine, one more kills it")
  func tooManyMaps() {
    _ = speak(Self.login(5_121) + Self.maps(2_047))
    #expect(world.exitCodes[server] == nil)
    _ = speak(Self.login(5_122) + Self.maps(2_048))
    #expect(world.exitCodes[server] == 139)
  }

  @Test(
    "a client that begins with another packet than 0065 kills it",
    arguments: [[0x87, 0x01, 0, 0, 0, 0], [0x66, 0, 0]])
  func firstPacket(bytes: [UInt8]) {
    _ = speak(Array(bytes.prefix(1)))
    #expect(world.exitCodes[server] == nil)
    _ = speak(bytes)
    #expect(world.exitCodes[server] == 139)
  }

  @Test("a ticket lets a player in once")
  func tickets() throws {
    let client = speak([0x65, 0, 0x80, 0x84, 0x1e, 0, 1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 1])
    let mapServer = speak(
      Self.login(5_121) + written(20) { $0.mapListFrame([StockCharServer.towns[0]]) })
    world.direct(client, as: Speaker.self) { $0.say([0x66, 0, 0], into: &$1) }
    let request: [UInt8] = [0x26, 0x2b, 0x80, 0x84, 0x1e, 0, 0xf0, 0x49, 2, 0, 1, 2, 3, 4, 1, 127, 0, 0, 1, 0]
    world.direct(mapServer, as: Speaker.self) { $0.say(request + request, into: &$1) }
    let answers = try frames(heard(mapServer), .toMapServer).suffix(2)
    #expect(answers.map(\.command) == [Command.authAccepted, Command.authRefused])
    #expect(answers.first?.count == 8_881)
  }
}
