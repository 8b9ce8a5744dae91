import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct LateLogoutTests {
  private let scene = ReEntryTests()
  private let successor = StreamID(11)
  private var player: PlayerKey { scene.player }

  private func requests(_ rig: Rig) -> Int {
    rig.relays[successor]?.count { $0.topic == RelayTopic.lateLogout.rawValue } ?? 0
  }

  /// The player's map-server is lost, and its successor serves.
  private func stage(_ loseClient: (inout Rig) -> Void) -> Rig {
    var rig = scene.stage()
    loseClient(&rig)
    scene.succeed(&rig)
    rig.pass(Nanoseconds.milliseconds(300))
    return rig
  }

  @Test func theSuccessorContinuesTheLoginAndSavesIt() throws {
    var rig = stage { $0.handle(.door(scene.door, .closed)) }
    #expect(requests(rig) == 1 && !rig.commandsUp.contains(Command.characterOffline))
    rig.forget()
    rig.up(successor, scene.next, Made.authRequest(player, loginID1: 77, autotrade: true))
    rig.down(Made.authAccepted(player, loginID1: 0))
    let frame = try #require(rig.downstream[successor]?.first { $0.command == Command.authAccepted })
    #expect(frame[8..<16] == [77, 0, 0, 0, 88, 0, 0, 0] && frame[24] == 1)
    rig.pass(Nanoseconds.seconds(15))
    #expect(requests(rig) == 0 && rig.row(player)?.state == .playing)
    rig.up(successor, scene.next, Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    #expect(rig.row(player) == nil && !rig.events.contains(.logoutLost(account: player.account)))
  }

  @Test(arguments: [true, false]) func aDoorOutOfReachIsAwaitedUntilTheNextLogin(logsIn: Bool) {
    var rig = stage { $0.handle(.doorsGone(scene.door.host)) }
    rig.pass(Nanoseconds.seconds(30))
    #expect(requests(rig) == 0 && rig.row(player)?.state == .atDoor)
    rig.down(logsIn ? Made.kick(player) : [UInt8](hex: "242b"))
    if !logsIn { rig.pass(Nanoseconds.seconds(90)) }
    #expect(requests(rig) == 1)
  }

  @Test func aDoorThatReturnsKeepsItsPlayer() {
    var rig = stage { $0.handle(.doorsGone(scene.door.host)) }
    rig.handle(.door(scene.door, .holds(Made.doorPlayer(1))))
    rig.pass(Nanoseconds.seconds(100))
    rig.down([UInt8](hex: "242b"))
    rig.pass(Nanoseconds.seconds(30))
    #expect(requests(rig) == 0 && rig.row(player) != nil)
  }

  @Test func aMapServerThatDoesNotAnswerKeepsNobodyOut() {
    var rig = stage { $0.handle(.door(scene.door, .closed)) }
    rig.pass(Nanoseconds.seconds(11))
    #expect(requests(rig) == 10 && rig.row(player) == nil && rig.upstream.contains(Made.offline(player)))
    #expect(rig.events.contains(.logoutLost(account: player.account)))
  }

  @Test func aShardWithoutTheSessionEndsTheRequests() {
    var rig = stage { $0.handle(.door(scene.door, .closed)) }
    rig.up(successor, scene.next, Made.authRequest(player, loginID1: 77, autotrade: true))
    rig.down(Made.authAccepted(player, loginID1: 0))
    rig.up(successor, scene.next, Made.offline(player))
    #expect(rig.row(player) == nil && rig.ended.isEmpty)
  }

  @Test func onlyTheAskedShardLoadsTheCharacter() {
    var rig = stage { $0.handle(.door(scene.door, .closed)) }
    rig.forget()
    rig.up(scene.two, Rig.reign(2), Made.authRequest(player, loginID1: 77, autotrade: true))
    rig.up(successor, scene.next, Made.authRequest(player, loginID1: 78, autotrade: true))
    #expect(!rig.commandsUp.contains(Command.authRequest))
  }

  @Test func aLoginThatHasNotArrivedDoesNotBlockTheNextOne() {
    var rig = scene.stage()
    rig.handle(.chosen(Made.player(2), Made.map("map1")))
    for key in [player, Made.player(2)] { rig.handle(.notArrived(key)) }
    #expect(rig.upstream.filter { $0.command == Command.characterOffline } == [Made.offline(Made.player(2))])
  }
}
