import MapShard
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// The owner of a shard with a map-server, which has asked the bridge to empty it for a move.
private struct MoveRig {
  static let shard: ShardID = ShardID(rawValue: 1)
  static let epoch: Epoch = Epoch(1)
  static let peer: HostID = HostID(rawValue: 2)
  static let move: ShardMove = ShardMove(shard, to: peer, cause: .planned(reason: 1, plan: 1))

  var effects: RathenaEffects = RathenaEffects()
  private var mesh: FakeMesh = FakeMesh()
  private var host: MapHost = MapHost(host: HostID(rawValue: 1))
  private var stream: UInt32 = 0
  private var link: PlainConnectionID { PlainConnectionID(PlainConnectionID.acceptedBit | UInt64(stream)) }

  init() {
    mesh.admit(2, [.bridge, .door, .host], class: 0)
    handle(.begin)
    handle(.acting(MoveRig.shard, MoveRig.epoch))
    handle(.bridgeOpened(MoveRig.peer))
    logIn(ProcessNumber(1))
    down(Made.welcome)
    handle(.move(MoveRig.move))
    _ = effects.takeToBridge()
  }

  var moves: [ShardMove] { effects.commands.compactMap { if case .move(let move) = $0 { move } else { nil } } }
  var isStopped: Bool { effects.actions.contains { if case .stop = $0 { true } else { false } } }

  mutating func handle(_ input: MapHostInput) { host.handle(input, in: mesh, into: &effects) }
  mutating func charLink(_ input: SocketInput) { _ = host.handle(input, on: link, in: mesh, into: &effects) }
  mutating func up(_ frame: [UInt8]) { Made.batch(frame).withUnsafeBytes { charLink(.received($0)) } }
  mutating func down(_ frame: [UInt8]) { frame.withUnsafeBytes { handle(.bridge(.frame(stream: stream, $0))) } }
  mutating func reportEmpty() { handle(.bridge(.empty(MoveRig.shard, MoveRig.epoch))) }
  mutating func open(_ stream: UInt64) {
    handle(.stream(.open(stream, MoveRig.shard, MoveRig.epoch), from: MoveRig.peer))
  }

  /// The map-server stands by until it is welcomed.
  mutating func logIn(_ process: ProcessNumber) {
    stream += 1
    handle(.mapServer(link, MoveRig.shard, process))
    Made.hostLogin().withUnsafeBytes { charLink(.received($0)) }
    down([UInt8](hex: "f92a 00"))
  }

  mutating func admit(_ player: PlayerKey) {
    up(Made.authRequest(player))
    down(Made.authAccepted(player))
  }

  mutating func wait(_ span: UInt64) {
    mesh.now.monotonic += span
    let (time, deadlines) = (mesh.now.monotonic, effects.deadlines)
    effects.deadlines = deadlines.filter { $0.at > time }
    for deadline in deadlines where deadline.at <= time { handle(.deadline(deadline.timer)) }
  }
}

@Suite struct PlannedMoveTests {
  @Test(arguments: [true, false])
  func aPlayerOnTheWayPostponesTheMove(isCancelled: Bool) {
    var rig = MoveRig()
    rig.open(7)
    rig.reportEmpty()
    #expect(rig.moves.isEmpty)
    if isCancelled { rig.handle(.move(ShardMove(MoveRig.shard, to: HostID(rawValue: 1), cause: MoveRig.move.cause))) }
    rig.wait(Nanoseconds.milliseconds(250))
    let request = CharLinkMessage.FromHost.moving(MoveRig.shard, MoveRig.epoch, to: MoveRig.peer).encoded()
    #expect(rig.effects.takeToBridge().contains(request) == !isCancelled)
    rig.handle(.stream(.leave(7), from: MoveRig.peer))
    rig.reportEmpty()
    #expect(rig.moves == (isCancelled ? [] : [MoveRig.move]))
  }

  @Test(arguments: [true, false])
  func nobodyEntersUntilTheMoveHasFailed(isProposed: Bool) {
    var rig = MoveRig()
    rig.wait(Nanoseconds.seconds(20))
    rig.reportEmpty()
    #expect(rig.moves == [MoveRig.move])
    rig.wait(ShardSettings().moveLimit - 1)
    rig.open(7)
    #expect(rig.effects.takeToPlayerLinks() == [PlayerMessage.ended(7).encoded()])
    if isProposed {
      rig.handle(.held(MoveRig.shard))
      rig.wait(Nanoseconds.seconds(20))
      rig.open(8)
      rig.handle(.acting(MoveRig.shard, Epoch(2)))
    }
    #expect(rig.effects.opened.isEmpty)
    rig.wait(1)
    rig.open(9)
    #expect(rig.effects.opened.count == 1)
  }

  @Test func aMapServerWithPlayersKeepsItsShardWhileItReconnects() {
    var rig = MoveRig()
    rig.open(7)
    rig.charLink(.closed)
    rig.handle(.move(MoveRig.move))
    #expect(rig.moves.isEmpty)
    rig.handle(.mapServerGone(MoveRig.shard))
    rig.handle(.move(MoveRig.move))
    #expect(rig.moves == [MoveRig.move])
  }

  @Test func theMoveWaitsForAPlayerWhoQuitsWithoutACharLink() {
    var rig = MoveRig()
    let player = Made.player(1)
    rig.open(7)
    rig.admit(player)
    // The map-server would not save a player who is still entering.
    rig.up(Made.save(player, final: false))
    rig.charLink(.closed)
    rig.handle(.stream(.leave(7), from: MoveRig.peer))
    rig.handle(.move(MoveRig.move))
    rig.reportEmpty()
    #expect(rig.moves.isEmpty)
    rig.logIn(ProcessNumber(1))
    rig.down(Made.welcome)
    rig.up(Made.save(player, final: true))
    rig.reportEmpty()
    #expect(rig.moves == [MoveRig.move])
  }

  @Test(arguments: [true, false])
  func thePlayersOfAnEndedMapServerBlockNoMove(isLinkClosedFirst: Bool) {
    var rig = MoveRig()
    rig.admit(Made.player(1))
    if isLinkClosedFirst { rig.charLink(.closed) }
    rig.handle(.mapServerGone(MoveRig.shard))
    if !isLinkClosedFirst { rig.charLink(.closed) }
    rig.handle(.acting(MoveRig.shard, Epoch(2)))
    rig.handle(.move(MoveRig.move))
    #expect(rig.moves == [MoveRig.move])
  }

  /// After a restart of home, its steward may ask for a shard back before its bridge is there.
  @Test func aLoadedStandbyKeepsItsShardUntilTheBridgeIsBack() {
    var rig = MoveRig()
    rig.charLink(.closed)
    rig.handle(.lost(MoveRig.shard))
    rig.logIn(ProcessNumber(2))
    rig.handle(.bridgeClosed(isLost: true))
    rig.handle(.acting(MoveRig.shard, Epoch(3)))
    rig.handle(.move(MoveRig.move))
    #expect(rig.moves.isEmpty)
    rig.handle(.bridgeOpened(MoveRig.peer))
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] { rig.down(frame) }
    rig.handle(.move(MoveRig.move))
    let request = CharLinkMessage.FromHost.moving(MoveRig.shard, Epoch(3), to: MoveRig.peer).encoded()
    let sent = rig.effects.takeToBridge()
    #expect(sent.contains(request) && rig.moves.isEmpty)
  }

  @Test func aConnectionThatNeverEntersDoesNotBlockTheMoveForEver() {
    var rig = MoveRig()
    rig.open(7)
    for _ in 1...30 {
      rig.reportEmpty()
      rig.wait(Nanoseconds.seconds(1))
    }
    #expect(!rig.isStopped)
    rig.reportEmpty()
    #expect(rig.isStopped && rig.moves.isEmpty)
    rig.charLink(.closed)
    rig.handle(.mapServerGone(MoveRig.shard))
    rig.handle(.bridge(.successor(MoveRig.shard, MoveRig.epoch, MoveRig.peer)))
    #expect(rig.moves.map(\.to) == [MoveRig.peer])
  }
}
