import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Builds other than upstream's")
struct LinkDialectTests {
  private let dialect = LinkDialect(toCharServer: [0x3007: 39, 0x5004: 4], toMapServer: [0x5005: -1])
  private let accountInfo = [UInt8](hex: "0730") + [UInt8](repeating: 0, count: 37)
  private let request = [UInt8](hex: "0450 0102")
  private let answer = [UInt8](hex: "0550 0500 09")

  @Test func hostPassesMeasuredFrames() {
    var rig = HostLinkRig.serving()
    rig.link.dialect = dialect
    rig.up(accountInfo + request)
    rig.down(answer)
    #expect(rig.toBridge.map(\.bytes) == [accountInfo, request])
    #expect(rig.toMapServer == [answer] && rig.closes == 0)
  }

  @Test func bridgePassesMeasuredFrames() {
    var rig = Rig.stage(serving: 2)
    rig.handle(.dialect(dialect))
    rig.forget()
    rig.up(StreamID(1), Rig.reign(1), request)
    rig.down(answer)
    #expect(rig.upstream == [request, [0x23, 0x2b]] && rig.upstreamCloses == 0)
    #expect(rig.downstream == [StreamID(1): [answer], StreamID(2): [answer]])
  }

  @Test(arguments: ["1@tower", "cellar"], [(8_856, 264), (8_552, 264), (9_088, 264), (8_104, 258)])
  func anInstanceWhoseShardHasLeftTheWorldLeadsToTheSavePoint(template: String, build: (size: Int, savePoint: Int)) {
    var rig = Rig.stage(serving: 2)
    if build.savePoint != 264 {
      rig.handle(.dialect(LinkDialect(layout: ["mmo_charstatus.save_point": build.savePoint])))
    }
    rig.handle(.door(Made.doorID(1), .holds(Made.doorPlayer(1))))
    rig.up(StreamID(1), Rig.reign(1), Made.authRequest(Made.player(1)))
    var entry = Made.entry(changing: false, saveOffset: build.savePoint, size: build.size)
    entry[25 + 229] = 1
    rig.down(entry)
    rig.handle(.gone(Rig.reign(1)))
    let maps = ["map2", "1@tower", "cellar"].map(Made.map)
    rig.handle(.world([ServedShard(shard: ShardID(rawValue: 2), maps: maps, templates: [Made.map("cellar")])]))
    rig.forget()
    rig.handle(.door(Made.doorID(1), ReEntryTests.reenter(map: template)))
    #expect(rig.upstream == [ReEntryTests.announcement("map2", 7, 8)])
  }

  @Test func doorSplitsEachDirectionByItsOwnTable() throws {
    let stock = try #require(FrameTable.client(date: 2021_11_03))
    var rig = MapDoorRig()
    rig.door = MapDoor(
      id: Made.doorID(7), packets: stock.overridden(by: [0x0f00: 3]), fromClient: stock.overridden(by: [0x0f00: 4]))
    rig.client(MapDoorRig.first)
    rig.reenter(at: MapDoorRig.reign)
    rig.client(MapDoorRig.loadEnd)
    rig.forget()
    rig.client("000f 0102 000f")
    rig.server("000f 01 000f")
    #expect(rig.toServer == [UInt8](hex: "000f 0102") && rig.toClient == [UInt8](hex: "000f 01"))
    #expect(rig.events.isEmpty)
  }
}
