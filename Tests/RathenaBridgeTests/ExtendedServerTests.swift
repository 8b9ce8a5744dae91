import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// What the bridge does differently for map-servers with the extension.
@Suite struct ExtendedServerTests {
  private let player = Made.doorPlayer(1)
  private let first = Rig.reign(1)
  private let second = Made.reign(1, host: 5, epoch: 2)

  /// Shard 1 with one player; shard 2 has the template "1@tower".
  private func stage(isLogged: Bool = true) -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.handle(
      .world([
        ServedShard(shard: first.shard, maps: Rig.shardMaps(1).map(Made.map)),
        ServedShard(shard: Rig.reign(2).shard, maps: (Rig.shardMaps(2) + ["1@tower"]).map(Made.map)),
      ]))
    rig.handle(.streamExtended(StreamID(1), isLogged: isLogged))
    rig.handle(.door(Made.doorID(1), .holds(player)))
    rig.enter(player.key, at: 1)
    rig.forget()
    return rig
  }

  private func failOver(_ rig: inout Rig) {
    let stream = StreamID(9)
    rig.handle(.owner(second.shard, second))
    rig.handle(.streamOpened(stream, second, process: ProcessNumber(1), door: Made.door(9)))
    rig.handle(.streamExtended(stream, isLogged: true))
    rig.up(stream, second, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_009)))
    rig.up(stream, second, Made.mapList(Rig.shardMaps(1)))
  }

  @Test func aMapServerIsAdmittedOnlyAfterItsHostHasDescribedItsLog() {
    var rig = Rig.stage(serving: 0)
    rig.describesLogs = false
    rig.start(1)
    #expect(rig.multiplexer.server(of: first.shard) == nil)
    rig.handle(.streamExtended(StreamID(1), isLogged: true))
    #expect(rig.multiplexer.server(of: first.shard) == StreamID(1))
  }

  @Test func aPlayerInAnInstanceReturnsToTheSameShard() throws {
    var rig = stage()
    let place = DoorPlace(map: Made.map("1@tower"), x: 50, y: 355)
    rig.handle(.door(Made.doorID(1), .reenter(player, from: first, place: place, isDead: false, cause: .lost)))
    failOver(&rig)
    let request = try #require(rig.upstream.first { $0.command == Command.changeServer })
    rig.down(Made.changeAnswer(request))
    #expect(rig.doors.map(\.verdict) == [.route(second, map: place.map)])
  }

  @Test func aDeadPlayerReturnsToTheSameCell() throws {
    var rig = stage()
    let place = DoorPlace(map: Made.map("map1"), x: 30, y: 40)
    rig.handle(.door(Made.doorID(1), .reenter(player, from: first, place: place, isDead: true, cause: .lost)))
    failOver(&rig)
    let request = try #require(rig.upstream.first { $0.command == Command.changeServer })
    #expect(Array(request[34..<38]) == [30, 0, 40, 0])
  }

  @Test(arguments: [true, false])
  func stateThatWasNotLoggedIsDistrusted(isLogged: Bool) {
    var rig = stage(isLogged: isLogged)
    failOver(&rig)
    #expect(rig.distrusted == (isLogged ? [] : [StreamID(9)]))
  }

  @Test(arguments: [true, false])
  func anAttachmentIsMailedAgainUnlessASaveMayHoldIt(isSaved: Bool) {
    var rig = stage()
    rig.down(
      written(100) {
        $0.command(Command.attachment)
        $0.u16(100)
        for field in [player.key.character, 7, 729] { $0.u32(field) }
        $0.zeros(84)
      })
    if isSaved { rig.up(StreamID(1), first, Made.save(player.key)) }
    failOver(&rig)
    for _ in 0..<2 { rig.enter(player.key, at: 1, stream: StreamID(9), reign: second) }
    let returned: [[UInt8]] = rig.upstream.filter { $0.command == Command.sendMail }
    let zeny: [UInt8] = [0xd9, 0x02, 0, 0]
    #expect(returned.count == (isSaved ? 0 : 1))
    #expect(returned.allSatisfy { $0.firstRange(of: zeny) != nil })
  }

  @Test func theStateOfAQuarantinedHostIsDistrusted() {
    var rig = stage()
    rig.handle(.firewall(.inherit(first.host, since: 1)))
    failOver(&rig)
    #expect(rig.distrusted == [StreamID(9)])
  }

  @Test(arguments: [true, false])
  func recoveredMailIsSentOnceAndOnlyIfNoOtherBridgeCanHaveSentIt(isNewBridge: Bool) {
    var rig = stage()
    let mail = written(400) {
      $0.command(Command.sendMail)
      $0.u16(400)
      $0.u32(player.key.account)
      $0.zeros(392)
    }
    if isNewBridge { for isActive in [false, true] { rig.handle(.active(isActive)) } }
    rig.ownersCatchUp = false
    rig.handle(.owner(second.shard, second))
    for _ in 0..<2 { mail.withUnsafeBytes { rig.handle(.leftSave($0, first, sequence: 50)) } }
    #expect(rig.upstream.count { $0 == mail } == (isNewBridge ? 0 : 1))
    #expect(rig.journal.map(\.bytes) == (isNewBridge ? [mail] : []))
  }
}
