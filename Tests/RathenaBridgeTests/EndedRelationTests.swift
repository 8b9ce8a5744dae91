import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct EndedRelationTests {
  private let player: PlayerKey = Made.player(1)
  private let other: PlayerKey = Made.player(2)

  private var divorced: [UInt8] { pair(Command.divorced, player.character, other.character) }
  private var repeatedDivorce: [UInt8] { pair(Command.divorce, player.character, 0) }
  private var removal: [UInt8] { pair(Command.removeFriend, player.character, other.character) }
  private var lastQuestion: [UInt8] { pair(Command.askStatusChanges, player.account, player.character) }
  private var crossing: [UInt8] { Made.changeServer(player, map: "map1", address: Made.door(1)) }

  /// Both are in play on shard 2.
  private func stage() -> Rig {
    var rig = Rig.stage(serving: 2)
    for key in [player, other] {
      rig.enter(key, at: 2)
      rig.send(pair(Command.askStatusChanges, key.account, key.character))
    }
    rig.forget()
    return rig
  }

  @Test func endingsPassAtOnceAndAgainWhenTheLogoutIsSettled() throws {
    var rig = stage()
    rig.commits = false
    rig.send(Made.save(player, final: true))
    #expect(rig.send(removal) == .passed)
    rig.down(divorced)
    rig.forget()
    rig.prove()
    #expect(!rig.upstream.contains(repeatedDivorce))
    let ticket = try #require(rig.lastTicket)
    rig.forget()
    for _ in 0..<2 { rig.handle(.committed(ticket: ticket)) }
    #expect(rig.upstream == [removal, repeatedDivorce])
  }

  @Test func aDivorceFollowsTheSavesInAFailedHostsLog() {
    var rig = stage()
    rig.ownersCatchUp = false
    let successor = Made.reign(2, host: 9, epoch: 2)
    rig.handle(.owner(successor.shard, successor))
    rig.down(divorced)
    Made.save(player, final: true).withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 10)) }
    rig.handle(.caughtUp(successor))
    #expect(!rig.upstream.contains(repeatedDivorce))
    rig.prove()
    #expect(rig.upstream.contains(repeatedDivorce))
  }

  @Test(arguments: 0...2) func aDivorceDuringACrossingReachesTheNextMapServerOnce(moment: Int) {
    var rig = stage()
    rig.send(crossing)
    if moment == 0 { rig.down(divorced) }
    rig.follow(player, from: 2, to: 1)
    if moment == 1 { rig.down(divorced) }
    rig.enter(player, at: 1)
    if moment == 2 { rig.down(divorced) }
    rig.forget()
    let load: [UInt8] = Made.askStorage(player, table: 1)
    rig.send(load, from: 1)
    #expect(rig.upstream == [repeatedDivorce, load])
    rig.down(pair(Command.divorced, player.character, 0))
    rig.forget()
    rig.send(lastQuestion, from: 1)
    #expect(rig.downstream[StreamID(1)] == [divorced])
    rig.send(Made.save(player, final: true), from: 1)
    rig.prove()
    #expect(!rig.upstream.contains(repeatedDivorce))
  }

  @Test(arguments: 0...2)
  func aRemovalDuringACrossingReachesTheNextExtensionOnce(moment: Int) {
    var rig = stage()
    rig.send(crossing)
    if moment == 0 { rig.send(removal) }
    rig.follow(player, from: 2, to: 1)
    if moment == 1 { rig.send(removal) }
    rig.enter(player, at: 1)
    if moment == 2 { rig.send(removal) }
    rig.forget()
    for _ in 0..<2 { rig.send(lastQuestion, from: 1) }
    let target: [UInt8] = written(4) { $0.u32(player.character) }
    var notice = RelayMessage(topic: RelayTopic.friendRemoval.rawValue, .character, target: target)
    (notice.actor, notice.account) = (other.character, other.account)
    #expect(rig.relays == [StreamID(1): [notice]])
  }

  @Test(arguments: [true, false]) func anEndingOutlastsAPauseIfItIsStored(isStored: Bool) throws {
    var rig = stage()
    rig.commits = false
    rig.send(Made.save(player, final: true))
    rig.down(divorced)
    rig.prove()
    let outdated = try #require(rig.lastTicket)
    rig.handle(.active(false))
    for entry in rig.endings where isStored { rig.handle(.inherit(entry)) }
    rig.handle(.active(true))
    rig.handle(.committed(ticket: outdated))
    #expect(!rig.upstream.contains(repeatedDivorce))
    rig.commits = true
    for reign in [Rig.reign(1), Rig.reign(2)] { rig.handle(.caughtUp(reign)) }
    #expect(rig.upstream.contains(repeatedDivorce) == isStored)
  }

  /// The bridge crashes after the divorce, and the host hands the final save with the marriage to the next one.
  @Test(arguments: [true, false], [true, false])
  func theNextBridgeRepeatsADivorceAfterTheResentSave(hasOtherBridge: Bool, hasRow: Bool) {
    let save: [UInt8] = Made.save(player, final: true)
    var rig = BridgeRig { if hasOtherBridge { $0.admit(3, .bridge, class: 0) } }
    rig.startMapServer()
    rig.enter(player, group: 0)
    rig.up(save)
    if !hasRow { rig.down(Made.saveAnswer(player)) }
    rig.commits = false
    rig.down(divorced)
    var stored: [[UInt8]: [UInt8]] = [:]
    for write in rig.effects.writes { stored[write.key] = write.value }
    var mesh = rig.mesh
    mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }

    var next = BridgeRig { $0 = mesh }
    save.withUnsafeBytes { next.receive(.left(BridgeRig.reign, by: BridgeRig.reign.epoch, sequence: 1, $0)) }
    next.receive(.caughtUp(BridgeRig.reign.shard, BridgeRig.reign.epoch))
    next.receive(.open(stream: 1, BridgeRig.reign.shard, BridgeRig.reign.epoch, ProcessNumber(1)))
    for frame in [Made.login(LinkAddress(ipv4: 1, port: 1)), Made.mapList(["map2"])] {
      frame.withUnsafeBytes { next.receive(.frame(stream: 1, BridgeRig.reign.epoch, sequence: 0, $0)) }
    }
    for _ in 1...2 { next.up(Made.users([])) }
    next.down(Made.saveAnswer(player))
    next.bridge.settle(in: next.mesh, into: &next.effects)
    let sent: [UInt8] = next.effects.actions.flatMap { action -> [UInt8] in
      if case .write(_, let bytes) = action { Array(next.effects.bytes(of: bytes)) } else { [] }
    }
    let written = sent.ranges(of: save).last
    let repeated = sent.ranges(of: repeatedDivorce).last
    #expect(written != nil && repeated != nil)
    #expect(repeated?.lowerBound ?? .max > written?.lowerBound ?? 0)
  }

  @Test(arguments: [true, false]) func anEndingIsErasedOnlyWhenTheCharServerHasRepeatedIt(isProven: Bool) {
    var rig = stage()
    rig.send(Made.save(player, final: true))
    rig.down(divorced)
    rig.prove()
    #expect(rig.upstream.contains(repeatedDivorce) && rig.endings.count == 1)
    if isProven {
      rig.send(Made.save(other, final: true))
      rig.prove()
    }
    rig.forget()
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.upstream.contains(repeatedDivorce) == !isProven && rig.endings.count == (isProven ? 2 : 1))
  }

  @Test func nothingIsRepeatedForACharacterInPlay() {
    var rig = stage()
    rig.send(removal)
    rig.down(divorced)
    rig.forget()
    rig.send(Made.save(player, final: true))
    rig.prove()
    #expect(rig.row(player) == nil)
    #expect(!rig.upstream.contains(removal))
    #expect(!rig.upstream.contains(repeatedDivorce))
  }

  @Test func aParentsNextMapServerLearnsOfADeletedChild() {
    var rig = stage()
    let notice: [UInt8] = pair(Command.adoptionEnded, other.character, player.character) + [9, 0, 0, 0]
    rig.down(notice)
    rig.send(crossing)
    rig.follow(player, from: 2, to: 1)
    rig.enter(player, at: 1)
    rig.forget()
    rig.send(lastQuestion, from: 1)
    #expect(rig.downstream[StreamID(1)] == [notice])
  }

  @Test func aDeletedChildOutlastsAPauseOfOneOfSeveralBridges() {
    var rig = Rig.stage(serving: 0)
    rig.handle(.onlyBridge(false))
    let notice: [UInt8] = pair(Command.adoptionEnded, other.character, player.character) + [9, 0, 0, 0]
    rig.down(notice)
    rig.handle(.active(false))
    // The char-server answers the keepalive of the pause.
    rig.down([0x24, 0x2b])
    rig.handle(.active(true))
    rig.start(1)
    rig.enter(player, at: 1)
    rig.forget()
    rig.send(lastQuestion, from: 1)
    #expect(rig.downstream[StreamID(1)] == [notice])
  }

  private func pair(_ command: UInt16, _ first: UInt32, _ second: UInt32) -> [UInt8] {
    written(10) {
      $0.command(command)
      $0.u32(first)
      $0.u32(second)
    }
  }
}
