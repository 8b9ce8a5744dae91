import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

private let bot: PlayerKey = Made.player(1)

/// A fork whose map-server asks for a character with 5004, and gets it in 5005.
private enum Fork {
  static let size: Int = 300
  static let dialect: LinkDialect = LinkDialect(
    toCharServer: [0x5004: 6], toMapServer: [0x5005: -1], layout: ["mmo_charstatus": size])
  static let ping: [UInt8] = [0x23, 0x2b]
  static let pong: [UInt8] = [0x24, 0x2b]

  static func request(_ player: PlayerKey = bot) -> [UInt8] { [0x04, 0x50] + written(4) { $0.u32(player.character) } }

  static func answer(_ player: PlayerKey = bot, start: Int = 9, tail: Int = 0) -> [UInt8] {
    Made.frame(
      0x5005, size: start + size + tail, [start: player.character, start + 4: player.account],
      text: [start + 238: "map2"])
  }

  static func save(final: Bool = false) -> [UInt8] { Made.save(bot, final: final, size: size) }

  static func stage(serving: UInt64 = 2) -> Rig {
    var rig = Rig.stage(serving: serving)
    rig.handle(.dialect(dialect))
    rig.forget()
    return rig
  }
}

extension Rig {
  /// Keeps only what follows the char-server's answer.
  fileprivate mutating func load(_ player: PlayerKey = bot, at shard: UInt64) {
    up(StreamID(shard), Rig.reign(shard), Fork.request(player))
    forget()
    down(Fork.answer(player) + Fork.pong)
  }

  fileprivate mutating func promote(_ reign: Reign) {
    handle(.streamOpened(StreamID(9), reign, process: ProcessNumber(9), door: Made.door(9)))
    up(StreamID(9), reign, Made.login(.virtual))
    up(StreamID(9), reign, Made.mapList(Rig.shardMaps(1)))
  }

  fileprivate var warnedCommands: [UInt16] { multiplexer.repeatedRefusals(at: now.monotonic).map(\.command) }
}

@Suite struct ClientlessTests {
  private let successor: Reign = Made.reign(1, host: 2, epoch: 2)

  @Test(arguments: [(9, 0), (4, 0), (12, 1), (40, 20)]) func aBotEntersOnlyAtItsAsker(start: Int, tail: Int) {
    var rig = Fork.stage()
    let answer = Fork.answer(start: start, tail: tail)
    rig.up(StreamID(2), Rig.reign(2), Fork.request(Made.player(7)))
    rig.up(StreamID(1), Rig.reign(1), Fork.request())
    rig.down(Fork.pong + answer + Fork.pong)
    #expect(rig.downstream == [StreamID(1): [answer]])
    #expect(rig.send(Made.askRegistry(bot), from: 1) == .passed)
    #expect(rig.send(Fork.save(), from: 1) == .passed)
    #expect(rig.send(Fork.save(), from: 2) == .refused(.notHere))
  }

  @Test func anUnaskedCharacterGoesToItsMapAndOtherFramesToAll() {
    var rig = Fork.stage()
    let other = Made.frame(0x5005, size: 9 + Fork.size)
    rig.down(other + Fork.answer())
    #expect(rig.downstream == [StreamID(1): [other], StreamID(2): [other, Fork.answer()]])
  }

  @Test(arguments: [true, false]) func aSecondShardWaitsForTheLastSave(ofPlayer: Bool) {
    var rig = Fork.stage()
    if ofPlayer {
      rig.up(StreamID(1), Rig.reign(1), Made.authRequest(bot))
      rig.down(Made.authAccepted(bot, size: Fork.size))
    } else {
      rig.load(at: 1)
    }
    rig.load(at: 2)
    rig.load(at: 2)
    #expect(rig.downstream.isEmpty && rig.upstream.isEmpty && rig.row(bot)?.reign == Rig.reign(1))
    rig.up(StreamID(1), Rig.reign(1), Fork.save(final: true))
    rig.handle(.probeServers)
    #expect(!rig.takeUpstream().contains(Fork.request()))
    rig.down(Made.saveAnswer(bot))
    #expect(rig.upstream == [Fork.request(), Fork.ping])
    rig.down(Fork.answer() + Fork.pong)
    #expect(rig.downstream[StreamID(2)] == [Fork.answer()] && rig.row(bot)?.reign == Rig.reign(2))
  }

  @Test func aRefusedSiblingLeavesTheAccountAsItWas() {
    var rig = Fork.stage()
    let sibling = PlayerKey(account: bot.account, character: bot.character + 500)
    rig.load(at: 1)
    rig.load(sibling, at: 2)
    #expect(rig.downstream.isEmpty && rig.upstream == [Made.offline(sibling), Made.online(bot)])
  }

  @Test func aLoginDoesNotDoubleABot() {
    var rig = Fork.stage()
    rig.load(at: 1)
    rig.enter(bot, at: 2)
    #expect(rig.downstream[StreamID(2)] == [Made.authRefused(bot)] && !rig.upstream.contains(Made.offline(bot)))
    #expect(rig.send(Fork.save(), from: 1) == .passed)
  }

  @Test func aSuccessorGetsTheBotAfterItsRecoveredSave() {
    var rig = Fork.stage()
    rig.load(at: 1)
    rig.ownersCatchUp = false
    rig.handle(.owner(successor.shard, successor))
    rig.forget()
    Fork.save().withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 50)) }
    rig.handle(.caughtUp(successor))
    rig.promote(successor)
    rig.up(StreamID(9), successor, Fork.request())
    var isSaved = false
    for _ in 0..<3 {
      for frame in rig.takeUpstream() {
        if frame == Fork.save() { isSaved = true }
        if frame == Fork.ping { rig.down(Fork.pong) }
        if frame == Fork.request(), isSaved { rig.down(Fork.answer()) }
      }
    }
    #expect(rig.takeDownstream(StreamID(9)).count { $0 == Fork.answer() } == 1)
    #expect(rig.row(bot) == PresenceRow(player: bot, reign: successor) && rig.multiplexer.refusals.entries.isEmpty)
  }

  @Test func aNewBridgeDoesNotWaitForABotsDoor() {
    var old = Fork.stage()
    old.load(at: 1)
    var rig = Fork.stage(serving: 0)
    for case .login(_, let login?) in old.logins { rig.handle(.restoreLogins([login])) }
    rig.handle(.restore(old.multiplexer.presence.sorted))
    rig.handle(.owner(successor.shard, successor))
    rig.promote(successor)
    rig.forget()
    rig.up(StreamID(9), successor, Fork.request())
    #expect(rig.takeUpstream() == [Made.offline(bot), Fork.request(), Fork.ping])
    rig.down(Fork.answer() + Fork.pong)
    rig.pass(Nanoseconds.seconds(40))
    #expect(rig.row(bot) == PresenceRow(player: bot, reign: successor) && !rig.upstream.contains(Made.offline(bot)))
  }

  @Test func aRequestWaitsForTheCharServer() {
    var rig = Fork.stage()
    rig.handle(.upstreamClosed)
    rig.up(StreamID(1), Rig.reign(1), Fork.request())
    rig.connect()
    #expect(rig.upstream.count { $0 == Fork.request() } == 1)
  }

  @Test func aBotWhoseAskerHasGoneIsSetOffline() {
    var rig = Fork.stage()
    rig.up(StreamID(1), Rig.reign(1), Fork.request())
    rig.handle(.gone(Rig.reign(1)))
    rig.forget()
    rig.down(Fork.answer())
    #expect(rig.downstream.isEmpty && rig.upstream == [Made.offline(bot)] && rig.row(bot) == nil)
  }

  @Test func aVolunteerGetsNoBot() {
    var rig = Rig.trustStage { $0.policy.customFrames = [0x5004: .nobody] }
    rig.handle(.dialect(Fork.dialect))
    rig.load(at: 2)
    #expect(rig.downstream.isEmpty && rig.upstream == [Made.offline(bot)] && rig.row(bot) == nil)
    rig.load(at: 1)
    rig.up(StreamID(1), Rig.reign(1), Made.offline(bot))
    #expect(rig.settle(Made.authRequest(bot, autotrade: true)) == .denied(.noShop))
  }

  @Test func aWarpToAnotherShardLeavesNoTicketAtTheCharServer() {
    var rig = Fork.stage()
    rig.load(at: 1)
    rig.forget()
    rig.up(StreamID(1), Rig.reign(1), Made.changeServer(bot, map: "map2", address: Made.door(2), loginID1: 0))
    #expect(rig.upstream.isEmpty && rig.commandsDown(StreamID(1)) == [Command.changeServerAnswer])
    rig.up(StreamID(1), Rig.reign(1), Made.offline(bot))
    #expect(rig.row(bot) == nil)
  }

  @Test(arguments: [true, false]) func aMoveStopsTheMapServerOnceTheNextOneIsLoaded(hasClient: Bool) {
    var rig = BridgeRig { $0.admit(3, .host, class: 0) }
    let (shard, epoch, next) = (BridgeRig.reign.shard, BridgeRig.reign.epoch, HostID(rawValue: 3))
    rig.startMapServer()
    rig.up(Made.authRequest(bot, loginID1: 0, autotrade: true))
    rig.down(Person.visitor.entry(loginID1: 0))
    if hasClient { rig.enter(Made.player(2), group: 0) }
    rig.receive(.open(stream: 1, shard, .none, ProcessNumber(1)), from: next)
    rig.receive(.moving(shard, epoch, to: next))
    let stop = CharLinkMessage.FromBridge.stop(shard, epoch).encoded()
    #expect(!rig.effects.takeToHosts().contains(stop))
    for frame in [Made.login(.virtual), Made.mapList(["map2"])] {
      frame.withUnsafeBytes { rig.receive(.frame(stream: 1, .none, sequence: 0, $0), from: next) }
    }
    #expect(rig.effects.takeToHosts().contains(stop))
  }

  @Test(arguments: [true, false]) func aHostListsABotOnlyIfItsMapServerTakesIt(takes: Bool) {
    var rig = HostLinkRig.serving()
    rig.link.dialect = Fork.dialect
    rig.down(Fork.answer())
    #expect(rig.toMapServer == [Fork.answer()])
    if takes { rig.up(Made.askRegistry(bot)) }
    rig.handle(.ping)
    rig.up(Fork.ping)
    #expect(rig.toBridge.map(\.bytes).contains(Made.offline(bot)) != takes)
    rig.handle(.bridgeClosed)
    rig.up(Fork.request(Made.player(2)))
    rig.handle(.bridgeOpened)
    let sent = rig.toBridge.map(\.bytes)
    #expect(sent.contains(Made.users(takes ? [bot] : [])) && sent.last == Fork.request(Made.player(2)))
  }
}

@Suite struct RepeatedRefusalTests {
  private func repeatFrame(_ frame: [UInt8], from shard: UInt64, _ rig: inout Rig) {
    for _ in 0..<3 {
      #expect(rig.warnedCommands.isEmpty)
      for _ in 0..<5 { rig.up(StreamID(shard), Rig.reign(shard), frame) }
      rig.pass(Nanoseconds.seconds(5))
    }
  }

  @Test func theThirdBurstWarnsForTenMinutes() {
    var rig = Rig.stage(serving: 1)
    repeatFrame(Made.save(bot), from: 1, &rig)
    #expect(rig.warnedCommands == [Command.saveCharacter])
    #expect(rig.multiplexer.repeatedRefusals(at: rig.now.monotonic + Nanoseconds.seconds(600)).isEmpty)
    rig.handle(.streamClosed(StreamID(1)))
    #expect(rig.warnedCommands.isEmpty)
  }

  @Test func threeUnseenCharactersWarnAtOnce() {
    var rig = Rig.stage(serving: 1)
    for number: UInt32 in 1...3 { rig.up(StreamID(1), Rig.reign(1), Made.askRegistry(Made.player(number))) }
    #expect(rig.warnedCommands == [Command.askRegistry])
  }

  @Test func departuresFailoversAndVolunteersDoNotWarn() {
    var rig = Rig.trustStage()
    repeatFrame(Made.save(bot), from: 2, &rig)
    rig.enter(bot, at: 1)
    rig.up(StreamID(1), Rig.reign(1), Made.save(bot, final: true))
    rig.down(Made.saveAnswer(bot))
    repeatFrame(Made.save(bot), from: 1, &rig)
    rig.handle(.owner(Rig.reign(1).shard, Made.reign(1, host: 2, epoch: 2)))
    repeatFrame(Made.save(Made.player(2)), from: 1, &rig)
    #expect(rig.warnedCommands.isEmpty && rig.multiplexer.counters.savesRefused == 45)
  }
}
