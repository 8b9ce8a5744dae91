import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct GameCutTests {
  private let player = Made.player(1)
  private let reign = BridgeRig.reign
  private var rig = BridgeRig()

  init() { start() }

  private mutating func start() {
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.enter(player, group: 0)
    _ = takeWritten()
  }

  /// What has gone to the char-server since the last call.
  private mutating func takeWritten() -> [UInt8] {
    rig.effects.actions.removeAll { if case .write = $0 { true } else { false } }
    rig.bridge.settle(in: rig.mesh, into: &rig.effects)
    return rig.effects.actions.flatMap { action -> [UInt8] in
      if case .write(_, let bytes) = action { Array(rig.effects.bytes(of: bytes)) } else { [] }
    }
  }

  private mutating func confirm() { rig.down([0x24, 0x2b]) }

  /// Fires only the cut's timers, so that the char-server gets no keepalive.
  private mutating func wait(milliseconds: UInt64) {
    rig.mesh.now.monotonic += Nanoseconds.milliseconds(milliseconds)
    for deadline in rig.effects.deadlines where deadline.timer.kind == 103 { rig.handle(.deadline(deadline.timer)) }
  }

  private mutating func beginAndAwaitTheOrder() {
    rig.handle(.beginCut(7))
    confirm()
    _ = rig.effects.takeToHosts()
    wait(milliseconds: 300)
  }

  private mutating func makeReady() {
    beginAndAwaitTheOrder()
    rig.receive(.marker(stream: 1, cut: 7, hasRecords: true))
    confirm()
  }

  private var events: [CutEvent] {
    rig.bridge.events.compactMap { if case .cut(7, let event) = $0 { event } else { nil } }
  }
  private var ready: (shards: [ShardID], hasMail: Bool)? {
    for case .ready(let shards, let hasMail) in events { return (shards, hasMail) }
    return nil
  }
  private var outcome: Result<[Reign], CutFailure>? {
    guard case .ended(let result)? = events.last else { return nil }
    return result.map { $0.shards.map(\.reign) }
  }

  @Test mutating func theCutIsReadyOnceTheCharServerHasEverySaveBeforeTheMarker() {
    beginAndAwaitTheOrder()
    #expect(rig.effects.takeToHosts() == [CharLinkMessage.FromBridge.mark(stream: 1, cut: 7).encoded()])
    let save = Made.save(player, value: 77)
    _ = takeWritten()
    rig.up(save)
    #expect(takeWritten().isEmpty, "the save is merged")
    rig.receive(.marker(stream: 1, cut: 7, hasRecords: true))
    #expect(takeWritten() == save + [0x23, 0x2b] && ready == nil)
    confirm()
    #expect(ready?.shards == [reign.shard] && ready?.hasMail == false)
    rig.handle(.endCut(7))
    #expect(outcome == .success([reign]))
    #expect(rig.effects.takeToHosts().last == CharLinkMessage.FromBridge.endCut(7).encoded())
  }

  @Test(arguments: [false, true]) mutating func aKeptAttachmentIsInTheCutUntilItsReceipt(isGiven: Bool) throws {
    var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.attachment) })
    announcement.actor = player.character
    rig.receive(.relay(stream: 1, announcement))
    rig.down(Made.frame(Command.attachment, size: 16, [4: player.character, 8: 5, 12: 900]))
    let number = rig.mesh.now.wall
    makeReady()
    #expect(ready?.hasMail == false)
    if isGiven { rig.up(VariableMark.answer.frame(for: player, value: number)) }
    rig.handle(.endCut(7))
    guard case .ended(.success(let content))? = events.last else { throw CutFailure.tooSlow }
    #expect(content.answers.map(\.number) == (isGiven ? [] : [number]))
  }

  @Test(arguments: [false, true]) mutating func aKeptSaveLeavesItsShardInTheCut(isOfItems: Bool) throws {
    rig = BridgeRig(checksSaves: true)
    start()
    rig.up(isOfItems ? Made.saveStorage(player, table: 3, item: 501) : Made.save(player, final: true))
    if !isOfItems { rig.down(Made.saveAnswer(player)) }
    rig.down(SQLMarker(.after, .char, ticket: 1).answer(SQLFailure(number: 1_644, table: "", message: "no")))
    makeReady()
    rig.handle(.endCut(7))
    guard case .ended(.success(let content))? = events.last else { throw CutFailure.tooSlow }
    #expect(content.shards.map(\.reign) == [reign] && content.keptOwners == 1)
    func record(_ type: MapRecordType, _ lists: [UInt64: [[UInt8]]] = [15: [[1]]]) -> MapRecordChange {
      MapRecordChange(MapRecordKey(type, name: [1]), RecordFields(numbers: [3: 50], lists: lists).encoded)
    }
    let all: [MapRecordChange] = [record(.shop), record(.monster), record(.groundItem)]
    let wanted: [MapRecordChange] = isOfItems ? [record(.shop), record(.monster, [:])] : all
    #expect(content.consistentRecords(all, of: reign.shard) == wanted)
  }

  @Test mutating func aCutWaitsForTheCommitOfAnAttachment() {
    rig = BridgeRig(isReplicated: true)
    start()
    var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.attachment) })
    announcement.actor = player.character
    rig.receive(.relay(stream: 1, announcement))
    rig.commits = false
    rig.down(Made.frame(Command.attachment, size: 16, [4: player.character, 8: 5, 12: 900]))
    rig.handle(.beginCut(7))
    confirm()
    #expect(events.isEmpty)
    rig.commit()
    #expect(events.count == 1 && outcome == nil)
  }

  @Test(arguments: [true, false]) mutating func noAttachmentLeavesItsMailAfterTheCutOfAClosedGame(isClosed: Bool) {
    rig = BridgeRig(isReplicated: true)
    start()
    if isClosed { rig.handle(.close) }
    makeReady()
    rig.handle(.endCut(7))
    #expect(outcome == .success([reign]))
    _ = takeWritten()
    let request: [UInt8] = Made.frame(Command.takeAttachment, [2: player.character, 6: 5], u8: [10: 1])
    rig.up(request)
    let sent: [UInt8] = takeWritten()
    #expect(isClosed ? sent.isEmpty : sent.starts(with: request))
    #expect(rig.bridge.multiplexer.counters.droppedAway == (isClosed ? 1 : 0))
  }

  @Test mutating func aCutWaitsThreeSecondsForAClaimAndThenReportsIt() {
    var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.attachment) })
    announcement.actor = player.character
    rig.receive(.relay(stream: 1, announcement))
    rig.up(Made.frame(Command.takeAttachment, [2: player.character, 6: 5], u8: [10: 1]))
    confirm()
    makeReady()
    #expect(ready == nil)
    wait(milliseconds: 3_000)
    confirm()
    #expect(ready?.hasMail == true)
  }

  @Test(arguments: ["save", "crash", "link"])
  mutating func aShardThatDoesNotStandStillIsLeftOut(event: String) {
    makeReady()
    switch event {
    case "save": rig.up(Made.save(player, value: 5))
    case "crash": rig.receive(.gone(reign.shard, reign.epoch))
    default: rig.handle(.linkDown(BridgeRig.owner))
    }
    rig.handle(.endCut(7))
    #expect(outcome == .success([]))
  }

  @Test mutating func aSilentHostDelaysTheCutByThreeSeconds() {
    beginAndAwaitTheOrder()
    rig.receive(.marker(stream: 1, cut: 6, hasRecords: true))
    wait(milliseconds: 2_999)
    confirm()
    #expect(ready == nil)
    wait(milliseconds: 1)
    rig.receive(.marker(stream: 1, cut: 7, hasRecords: true))
    confirm()
    #expect(ready?.shards == [])
  }

  @Test mutating func aCallerThatNeverEndsTheCutHoldsTheHostsForLessThanTheirOwnLimit() {
    makeReady()
    wait(milliseconds: CutLimits.bridge / 1_000_000 - 300)
    #expect(outcome == .failure(.tooSlow) && CutLimits.bridge < CutLimits.host)
    #expect(rig.effects.takeToHosts().last == CharLinkMessage.FromBridge.endCut(7).encoded())
  }

  @Test mutating func theLossOfTheCharServerEndsTheCut() {
    makeReady()
    rig.charServer(.closed)
    #expect(outcome == .failure(.unlinked))
  }

  @Test mutating func anAttachmentThatNoSaveHoldsIsReported() {
    rig.down(
      written(100) {
        $0.command(Command.attachment)
        $0.u16(100)
        for field in [player.character, 7, 729] { $0.u32(field) }
        $0.zeros(84)
      })
    makeReady()
    #expect(ready?.hasMail == true)
  }

  @Test mutating func aRestoredBridgeBeginsWithTheVariablesOfTheCut() throws {
    rig.receive(.relay(stream: 1, RelayMessage(topic: 64, .variable, target: Array("$prize".utf8), body: [8, 1])))
    var (before, after) = (VariableSweep(), VariableSweep())
    let variables = rig.bridge.multiplexer.changedVariables(&before)
    makeReady()
    rig.handle(.endCut(7))
    guard case .ended(.success(let content))? = events.last else { throw CutFailure.tooSlow }
    var game = SavedGame()
    game.variables = content.variables
    let restored = BridgeRig(freshStart: try game.bytes.withUnsafeBytes { try SavedGame($0) })
    #expect(variables.count == 1 && restored.bridge.multiplexer.changedVariables(&after) == variables)
    #expect(
      restored.effects.writes.contains { $0.key == Array("@var/$prize".utf8) && $0.value == variables[0].encoded })
  }
}
