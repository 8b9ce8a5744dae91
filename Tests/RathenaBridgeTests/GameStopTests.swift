import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

extension Rig {
  fileprivate var obstacles: [StopObstacle] { multiplexer.stopObstacles }

  /// What the node repeats while `mesh-ctl stop` waits.
  fileprivate mutating func stop(_ phase: StopPhase) {
    for input in [MultiplexerInput.stopMerging, .closeGame, .stopPhase(phase)] { handle(input) }
  }

  fileprivate mutating func endMapServers(_ shards: [UInt64] = [1, 2, 3]) {
    for shard in shards {
      handle(.streamClosed(StreamID(shard)))
      handle(.gone(Rig.reign(shard)))
    }
  }

  /// Home's servers answer everything for some seconds. Returns the saves that the database has accepted.
  @discardableResult
  fileprivate mutating func finishStop(failure: SQLFailure? = nil) -> [[UInt8]] {
    (0..<4).flatMap { _ -> [[UInt8]] in
      pass(Nanoseconds.seconds(1))
      handle(.probeServers)
      stop(.endingServers)
      return work { _ in failure }
    }
  }

  /// The extension's entry in the directory.
  fileprivate mutating func publish(_ person: Person, isTradingAlone: Bool) {
    let fields = RecordFields(numbers: [17: isTradingAlone ? 1 : 0], lists: [1: [Array("map2".utf8)]])
    var entry = RelayMessage(topic: RelayTopic.presence.rawValue, .player, body: fields.encoded)
    entry.actor = person.character
    handle(.relay(entry, StreamID(2)))
  }
}

@Suite struct GameStopTests {
  private let player: Person = .visitor
  private let rejection: SQLFailure = SQLFailure(number: 1_242, table: "char", message: "more than 1 row")

  /// The player is on shard 2.
  private func stage() -> Rig {
    var rig = Rig.trustStage(class: 0) { $0.checksSaves = true }
    rig.login(player)
    rig.publish(player, isTradingAlone: false)
    rig.work()
    rig.forget()
    return rig
  }

  /// The player has typed `@autotrade`, and the map-servers are about to end.
  private func stageWithShop() -> Rig {
    var rig = stage()
    rig.publish(player, isTradingAlone: true)
    rig.handle(.door(player.door, .closed))
    rig.stop(.endingServers)
    return rig
  }

  @Test func aPlayerWithoutAClientIsAwaitedUnlessItIsAShop() throws {
    var rig = stage()
    rig.stop(.loggingOut)
    rig.handle(.door(player.door, .closed))
    let row: PresenceRow = try #require(rig.row(player.key))
    #expect(rig.multiplexer.openSessions == 1 && rig.obstacles == [.session(row)])
    rig.publish(player, isTradingAlone: true)
    #expect(rig.multiplexer.openSessions == 0)
  }

  /// The char-server hands out its own copy of a character until it is set offline.
  @Test func aShopGoesOfflineBehindItsLastSave() throws {
    var rig = stageWithShop()
    rig.send(player.save())
    rig.endMapServers()
    let row: PresenceRow = try #require(rig.row(player.key))
    #expect(rig.obstacles == [.unsaved(row)])
    #expect(!rig.upstream.contains(Made.offline(player.key)))
    let written: [[UInt8]] = rig.work(until: Made.offline(player.key))
    #expect(written == [player.save()] && !rig.upstream.isEmpty)
    rig.stop(.endingServers)
    #expect(rig.obstacles == [.unconfirmed])
    rig.finishStop()
    #expect(rig.obstacles.isEmpty && rig.ended.isEmpty)
  }

  @Test func aShopGoesOfflineAgainAfterALostLink() {
    var rig = stageWithShop()
    rig.endMapServers()
    rig.handle(.upstreamClosed)
    rig.stop(.endingServers)
    #expect(rig.obstacles == [.unconfirmed])
    rig.forget()
    rig.connect()
    rig.stop(.endingServers)
    #expect(rig.upstream.contains(Made.offline(player.key)))
    rig.finishStop()
    #expect(rig.obstacles.isEmpty)
  }

  @Test func everyOwnerMustReportTheEndOfItsMapServer() {
    var rig = stageWithShop()
    rig.endMapServers([1, 2])
    // A lost link is no report.
    rig.handle(.streamClosed(StreamID(3)))
    rig.finishStop()
    #expect(rig.obstacles == [.shard(Rig.reign(3).shard, owner: Rig.reign(3).host)])
    let next: Reign = Made.reign(3, host: 9, epoch: 2)
    rig.ownersCatchUp = false
    for input in [MultiplexerInput.owner(next.shard, next), .gone(next)] { rig.handle(input) }
    rig.finishStop()
    #expect(rig.obstacles == [.shard(next.shard, owner: next.host)])
    rig.handle(.caughtUp(next))
    rig.finishStop()
    #expect(rig.obstacles.isEmpty)
  }

  @Test func aMapServerThatHasJustLoadedWaitsForTheStart() {
    var rig = stageWithShop()
    rig.endMapServers()
    rig.start(2, stream: StreamID(12), owner: false)
    #expect(rig.multiplexer.server(of: Rig.reign(2).shard) == nil)
    rig.handle(.stopPhase(nil))
    #expect(rig.multiplexer.server(of: Rig.reign(2).shard) == StreamID(12))
  }

  @Test func aRejectedSaveIsNamedUntilItIsWritten() {
    var rig = stage()
    rig.stop(.loggingOut)
    rig.handle(.door(player.door, .closed))
    rig.send(player.save(final: true))
    rig.work { _ in rejection }
    #expect(rig.multiplexer.openSessions == 0)
    rig.stop(.endingServers)
    rig.endMapServers()
    rig.finishStop(failure: rejection)
    #expect(rig.multiplexer.keptSaves.map(\.character) == [player.character])
    #expect(rig.obstacles == rig.multiplexer.keptSaves.map(StopObstacle.keptSaves))
    #expect(rig.finishStop() == [player.save(final: true)])
    rig.finishStop()
    #expect(rig.obstacles.isEmpty)
  }

  @Test func theReplicasMustKnowWhatIsWritten() throws {
    var rig = stageWithShop()
    rig.commits = false
    rig.endMapServers()
    rig.finishStop()
    #expect(rig.obstacles == [.unsettled])
    rig.handle(.committed(ticket: try #require(rig.lastTicket), isRefused: true))
    rig.finishStop()
    #expect(rig.obstacles == [.unsettled])
    rig.handle(.committed(ticket: try #require(rig.lastTicket)))
    #expect(rig.obstacles.isEmpty)
  }

  @Test func theLogoutOnAShardThatIsDownIsNeverSkipped() {
    let scene = ReEntryTests()
    var rig = scene.stage()
    rig.endMapServers([1])
    rig.stop(.loggingOut)
    rig.handle(.door(scene.door, .closed))
    for _ in 0..<300 {
      rig.pass(Nanoseconds.seconds(1))
      rig.work()
    }
    #expect(rig.multiplexer.openSessions == 1 && rig.ended == [scene.player])
    scene.succeed(&rig)
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.relays[StreamID(11)]?.contains { $0.topic == RelayTopic.lateLogout.rawValue } == true)
  }

  @Test func aCrossingDoesNotWaitForItsClient() {
    var rig = stage()
    rig.send(Made.changeServer(player.key, map: "map1", address: Made.door(1)))
    rig.handle(.door(player.door, .closed))
    #expect(rig.row(player.key)?.state == .crossing)
    rig.stop(.loggingOut)
    #expect(rig.multiplexer.openSessions == 1 && rig.ended == [player.key])
  }
}
