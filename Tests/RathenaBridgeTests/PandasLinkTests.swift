import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The char-link of Pandas")
struct PandasLinkTests {
  private static let dialect: LinkDialect = LinkDialect(
    toCharServer: [0x2b02: 52, 0x2b05: 87],
    layout: [
      "0x2afd.struct": 59, "0x388a.struct": 12, "0x308b.struct": 15, "0x3818.struct": 15, "0x3019.struct": 14,
      "s_storage.dirty": 0, "s_storage.status": 2, "s_storage.amount": 4, "s_storage.lock": 6,
    ])
  private static let device: [UInt8] = written(34) {
    $0.linkText("00-11-22-33-44-55", size: 18)
    $0.linkText("192.168.1.77", size: 16)
  }
  private let player: PlayerKey = Made.player(1)

  private static func withDevice(_ entry: [UInt8]) -> [UInt8] {
    var frame = entry[..<25] + device + entry[25...] as [UInt8]
    frame.overwrite(at: 2) { $0.u16(UInt16(entry.count + device.count)) }
    return frame
  }

  /// A frame of upstream with its struct at `start`, as Pandas has it.
  private static func wide(_ frame: [UInt8], start: Int) -> [UInt8] {
    let head = [0, 5, 1, 6, 2, 3, 4, 7].map { frame[start + $0] }
    let length = written(4) { $0.u32(UInt32(frame.count + 2)) }
    return [Array(frame[..<2]), length, Array(frame[4..<start]), head, Array(frame[(start + 8)...])].flatMap(\.self)
  }

  /// The player is in the game on the first map-server.
  private func playing() -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.handle(.dialect(Self.dialect))
    rig.handle(.door(Made.doorID(1), .holds(Made.doorPlayer(1))))
    rig.up(StreamID(1), Rig.reign(1), Made.authRequest(player))
    var entry = Made.entry(changing: false)
    entry[25 + 229] = 1
    rig.down(Self.withDevice(entry))
    #expect(rig.downstream[StreamID(1)]?.last == Self.withDevice(entry))
    #expect(rig.row(player) == PresenceRow(player: player, reign: Rig.reign(1)))
    return rig
  }

  @Test func aReEntryKeepsTheDevice() {
    var rig = playing()
    rig.handle(.gone(Rig.reign(1)))
    rig.forget()
    rig.handle(.door(Made.doorID(1), ReEntryTests.reenter(map: "map2")))
    #expect(rig.upstream == [ReEntryTests.announcement("map2") + Self.device])
  }

  @Test func theNextBridgeKnowsTheDevice() throws {
    guard case .login(_, let login?)? = playing().logins.last else { throw WireError.invalid }
    let read = try written(KnownLogin.sizeLimit) { login.write(into: &$0) }.withUnsafeBytes {
      var reader = Reader($0)
      return try KnownLogin(from: &reader)
    }
    #expect(read == login && read.device == Self.device)
  }

  @Test func aMapServerCannotChangeTheDevice() {
    var rig = playing()
    rig.forget()
    let back = written(18) { writer in
      writer.command(Command.backToCharSelect)
      for number in [player.account, 77, 88, 0] { writer.u32(number) }
    }
    rig.up(StreamID(1), Rig.reign(1), back + [UInt8](repeating: 0x41, count: 34))
    #expect(rig.upstream == [back + Self.device])
  }

  @Test func theBridgeConvertsStoragesAtTheCharServer() {
    var rig = playing()
    var (answer, save) = (
      Made.storageAnswer(player, table: 1, item: 501), Made.saveStorage(player, table: 1, item: 501)
    )
    answer.replaceSubrange(10..<15, with: [1, 2, 3, 4, 5])
    save.replaceSubrange(13..<18, with: [1, 2, 3, 4, 5])
    rig.up(StreamID(1), Rig.reign(1), Made.askStorage(player, table: 1))
    rig.forget()
    rig.down(Self.wide(answer, start: 10))
    rig.up(StreamID(1), Rig.reign(1), save)
    #expect(rig.downstream[StreamID(1)] == [answer] && rig.upstream == [Self.wide(save, start: 13)])
  }

  @Test func aHostConvertsStoragesAtTheMapServer() {
    var rig = HostLinkRig.serving()
    rig.link.dialect = Self.dialect
    let (answer, save) = (
      Made.storageAnswer(player, table: 1, item: 501), Made.saveStorage(player, table: 1, item: 501)
    )
    rig.up(Made.askStorage(player, table: 1))
    rig.down(answer)
    rig.up(Self.wide(save, start: 13))
    #expect(rig.toMapServer == [Self.wide(answer, start: 10)] && rig.saves.map(\.bytes) == [save])

    var huge = Self.wide(save, start: 13)
    huge[4] = 1
    rig.up(huge)
    #expect(rig.events == [.fault(.tooLong(Command.saveStorage))] && rig.closes == 1 && rig.saves.count == 1)
  }

  @Test func framesWrittenTogetherAreConvertedEach() {
    let (saved, load) = (GuildStorageFrames.saved(7), Made.frame(Command.guildStorage, size: 113, [8: 7]))
    let native = (saved + load).withUnsafeBytes { Self.dialect.storage.written($0, table: .toMapServer) }
    #expect(native == saved + Self.wide(load, start: 13))
    #expect(load.withUnsafeBytes { LinkDialect.stock.storage.written($0, table: .toMapServer) } == nil)
  }

  @Test func aDeviceThatTheSourcesDidNotShowIsFoundByTheCharactersSize() throws {
    let layout = EntryLayout(["mmo_charstatus": 8_816])
    try Self.withDevice(Made.entry(changing: false)).frame(.toMapServer) {
      let accepted = try AuthAcceptedFrame($0, layout)
      #expect(accepted.player == player && Array(accepted.device) == Self.device)
    }
    try Made.entry(changing: false, size: 8_850).frame(.toMapServer) { #expect(layout.characterStart(in: $0) == 25) }
  }
}
