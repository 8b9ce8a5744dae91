import AllocationCounter
import MapShard
import RathenaMapHost
import RathenaProtocol
import ScriptPermits
import Testing
import Wire

@testable import RathenaTestSupport

/// A map host that owns shard 1, with a bridge and replica on host 2.
private struct HostRig {
  static let shard = ShardID(rawValue: 1)
  static let peer = HostID(rawValue: 2)

  var mesh = FakeMesh()
  var host: MapHost
  var effects = RathenaEffects()
  var log = WriteLog()
  let epoch: Epoch
  private var process: UInt64 = 0
  private var history = SaveHistory()

  /// - Parameter inherited: the shard's state as an earlier owner has left it.
  init(
    epoch: UInt64 = 1, inherited: WriteLog = WriteLog(), first: [MapHostInput] = [],
    hasSynced: Bool = true
  ) {
    (self.epoch, log, host) = (Epoch(epoch), inherited, MapHost(host: mesh.ownHost))
    mesh.admit(1, .host, class: 0)
    mesh.admit(2, [.bridge, .door], class: 0)
    mesh.members = [mesh.ownHost, HostRig.peer]
    mesh.stored = inherited.entries()
    for input in first + [.begin, .acting(HostRig.shard, self.epoch), .bridgeOpened(HostRig.peer)] { handle(input) }
    if hasSynced { acknowledge() }
  }

  var link: PlainConnectionID { PlainConnectionID(PlainConnectionID.acceptedBit | process) }
  var sight: MapStateSight? { host.links.mapState(of: HostRig.shard, now: mesh.now) }
  var events: [MapStateEvent] { host.events.compactMap { if case .mapState(_, let event) = $0 { event } else { nil } } }

  mutating func handle(_ input: MapHostInput) {
    host.handle(input, in: mesh, into: &effects)
    takeWrites()
  }

  mutating func say(_ bytes: [UInt8]) {
    bytes.withUnsafeBytes { _ = host.handle(.received($0), on: link, in: mesh, into: &effects) }
    takeWrites()
  }

  private mutating func takeWrites() {
    log.writes += effects.writes.map { ($0.key, $0.value) }
    effects.writes = []
  }

  /// Starts a map-server, and returns the records that it is given.
  @discardableResult
  mutating func start(
    announcing announcement: [UInt8] = ExtensionState.announcement, distrusted: Bool = false, author: UInt8? = nil
  ) -> [MapRecordChange] {
    process += 1
    effects.actions = []
    handle(.mapServer(link, HostRig.shard, ProcessNumber(process)))
    let login = Made.hostLogin(announcing: announcement)
    for half in [login[..<52], login[52...]] { say(Array(half)) }
    if let author {
      var message = RelayMessage(.stateAuthor)
      message.trustClass = author
      handle(.bridge(.relay(stream: UInt32(process), message)))
    }
    if distrusted { handle(.bridge(.distrust(stream: UInt32(process)))) }
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] {
      frame.withUnsafeBytes { handle(.bridge(.frame(stream: UInt32(process), $0))) }
    }
    return restored
  }

  var restored: [MapRecordChange] {
    written.compactMap {
      $0.withUnsafeBytes { if case .change(let record)? = try? ExtensionMessage($0) { record } else { nil } }
    }
  }

  /// False when no timer is due.
  mutating func turn() -> Bool {
    host.settle(in: mesh, into: &effects)
    let due = effects.deadlines.filter { $0.at <= mesh.now.monotonic }
    effects.deadlines.removeAll { $0.at <= mesh.now.monotonic }
    for deadline in due { handle(.deadline(deadline.timer)) }
    return !due.isEmpty
  }

  var written: [[UInt8]] {
    effects.actions.compactMap {
      if case .write(_, let message) = $0 { [UInt8](effects.bytes(of: message)) } else { nil }
    }
  }

  func hasWritten(_ frame: [UInt8]) -> Bool {
    written.contains(frame.withUnsafeBytes { ExtensionMessage.link($0).encoded() })
  }

  mutating func end(hasCrashed: Bool) {
    _ = host.handle(.closed, on: link, in: mesh, into: &effects)
    handle(.mapServerGone(HostRig.shard, hasCrashed: hasCrashed))
    acknowledge()
  }

  mutating func commit(_ frames: [[UInt8]] = [], _ changes: [MapRecordChange] = []) {
    say(
      frames.flatMap { $0.withUnsafeBytes { ExtensionMessage.link($0).encoded() } }
        + changes.flatMap { ExtensionMessage.change($0).encoded() }
        + ExtensionMessage.commit(replacesAll: false).encoded())
  }

  mutating func acknowledge() {
    if let barrier = effects.barriers.last?.number { handle(.logged(HostRig.shard, barrier: barrier)) }
    effects.barriers = []
  }

  mutating func commit(_ call: RelayMessage) {
    say(ExtensionMessage.relay(call).encoded())
    commit([], [record(.variable, "$calls")])
  }

  mutating func announce(_ request: UInt16) {
    let body = Wire.written(2) { $0.u16(Command.mirrored(request)) }
    say(ExtensionMessage.relay(RelayMessage(.answer, body: body)).encoded())
  }

  mutating func takeRelayed() -> [RelayMessage] {
    effects.takeToBridge().compactMap { bytes in
      bytes.withUnsafeBytes { if case .relay(_, let call)? = try? CharLinkMessage.FromHost($0) { call } else { nil } }
    }
  }

  /// The saves and mail that have gone to the bridge since the last call.
  mutating func takeSent() -> [[UInt8]] {
    effects.takeToBridge().compactMap { bytes in
      bytes.withUnsafeBytes {
        switch try? CharLinkMessage.FromHost($0) {
        case .frame(_, _, _, let frame): [UInt8](frame)
        case .left(_, _, _, let packed):
          try? PackedFrame(stored: packed, table: .toCharServer).unpacked(table: .toCharServer) { [UInt8]($0.bytes) }
        case .update(_, _, _, let update): try? history.decode(update)
        default: nil
        }
      }
    }.filter { SaveKind.isRecoverable($0.command) }
  }
}

@Suite struct MapStateRoleTests {
  private let seller = Made.save(Made.player(1), value: 107, size: 8_856)
  private let buyer = Made.save(Made.player(2), value: 93, size: 8_856)
  private let state = [record(.boss, "Baphomet"), record(.groundItem, "apple"), record(.variable, "$war")]

  private func paid(_ command: UInt16, size: Int = 52, _ fields: [Int: UInt32] = [8: 1]) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: size)
    bytes.overwrite(at: 0) { for field in [command, UInt16(size)] { $0.u16(field) } }
    for (offset, value) in fields { bytes.overwrite(at: offset) { $0.u32(value) } }
    return bytes
  }

  @Test(arguments: [0x3051, 0x3055, 0x3070, 0x307c, 0x3080, 0x3090] as [UInt16])
  func aPaidRequestOutlivesItsHost(command: UInt16) {
    let request = paid(command)
    var rig = HostRig()
    rig.start()
    rig.announce(command)
    rig.commit([request, buyer])
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [request, buyer])
  }

  @Test func manyRecordsAreReplayedAndRestoredInSlices() {
    let records = (0...2 * MapRecords.slice).map { record(.groundItem, "item \($0)") }
    var rig = HostRig()
    rig.start()
    rig.commit([], records)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.sight == nil)
    while successor.turn() {}
    successor.acknowledge()
    #expect(successor.start().count == MapRecords.slice)
    let isRestore: ([UInt8]) -> Bool = { $0 == ExtensionMessage.restore(hasState: true, isReduced: false).encoded() }
    #expect(!successor.written.contains(where: isRestore))
    while successor.turn() {}
    #expect(successor.restored.sorted { $0.key < $1.key } == records.sorted { $0.key < $1.key })
    let welcome = Made.welcome.withUnsafeBytes { ExtensionMessage.link($0).encoded() }
    let rest = Array(successor.written.drop { !isRestore($0) }.joined())
    #expect(rest.firstRange(of: welcome) != nil)
  }

  @Test(arguments: [true, false]) func anAnnouncedCreationIsLoggedWithoutABridge(isAnnounced: Bool) {
    let request = paid(0x3080)
    var rig = HostRig()
    rig.start()
    rig.handle(.bridgeClosed(isLost: true))
    if isAnnounced { rig.announce(0x3080) }
    rig.commit([request, buyer])
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == (isAnnounced ? [request, buyer] : [buyer]))
  }

  @Test func aHatchingAndARequestForAnAttachmentAreLoggedButNotTheLoadOfAnEntry() {
    // The rig announces for character 0.
    let (hatching, entry) = (paid(0x3081, size: 14, [2: 1, 10: 7]), paid(0x3081, size: 14, [2: 2, 6: 2, 10: 8]))
    let collecting = paid(Command.takeAttachment, size: 11, [2: 3, 6: 5])
    var rig = HostRig()
    rig.start()
    rig.announce(0x3081)
    rig.commit([hatching, entry, collecting, buyer])
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [hatching, collecting, buyer])
  }

  @Test func aMailIsLoggedWithItsPaymentWhileAReplicaHasNoLink() {
    let mail = paid(Command.sendMail, size: 1_032, [4: 1, 8 + 624: 77])
    var rig = HostRig()
    rig.mesh.members.append(HostID(rawValue: 3))
    rig.start()
    rig.commit([mail, buyer])
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [mail, buyer])
  }

  @Test func aScriptsMailThatWaitsForTheBridgeOutlivesItsMapServer() {
    let mail = paid(Command.sendMail, size: 1_032, [8 + 32: 5, 8 + 624: 77])
    var rig = HostRig()
    rig.start()
    rig.handle(.bridgeClosed(isLost: true))
    rig.commit([mail, buyer])
    rig.end(hasCrashed: false)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [buyer, mail])
  }

  @Test(arguments: [true, false]) func aRefundedMailIsNotHandedIn(isKept: Bool) throws {
    let mails = [77, 78, 79].map { paid(Command.sendMail, size: 1_032, [4: 1, 12: 2, 8 + 624: $0]) }
    var rig = HostRig()
    rig.start()
    rig.commit(mails)
    rig.acknowledge()
    let answer = try mails[1].withUnsafeBytes { try Refund.answer(to: Frame($0, table: .toCharServer)) }
    let refund = try #require(answer)
    let kept = KeptAnswer(number: 1, player: Made.player(1), frame: refund)
    refund.withUnsafeBytes { rig.handle(.bridge(isKept ? .relay(stream: 1, kept.message) : .frame(stream: 1, $0))) }
    rig.commit([buyer])
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [mails[0], mails[2], buyer])
  }

  /// The first player pays for a request while the bridge is away. Returns the request, and its refund's receipt.
  private func payWithoutABridge(_ command: UInt16, _ rig: inout HostRig) throws -> (request: [UInt8], receipt: [UInt8])
  {
    let player = Made.player(1)
    let sender = command == Command.sendMail ? [4: player.account] : [command == Command.bid ? 4 : 8: player.character]
    let request = paid(command, size: 1_032, sender)
    rig.start()
    rig.commit([written(14) { $0.userListFrame([player]) }])
    rig.handle(.bridgeClosed(isLost: true))
    rig.announce(command)
    rig.commit([request, Made.save(player, value: 1, size: 8_856)], state)
    let refunds = rig.written.compactMap {
      $0.withUnsafeBytes { if case .relay(let message)? = try? ExtensionMessage($0) { message } else { nil } }
    }
    try #require(refunds.map(\.actor) == [player.character])
    let number = refunds[0].body.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
    return (request, VariableMark.answer.frame(for: player, value: number))
  }

  @Test(arguments: [Command.sendMail, Command.openAuction, Command.bid], [true, false])
  func aPaymentCountsOnlyWithTheHostsRefund(command: UInt16, isRefunded: Bool) throws {
    var rig = HostRig()
    let receipt = try payWithoutABridge(command, &rig).receipt
    rig.commit([buyer])
    if isRefunded { rig.commit([receipt, seller]) }
    rig.end(hasCrashed: true)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == (isRefunded ? [buyer, receipt, seller] : []))
    #expect(successor.start().count == (isRefunded ? state.count : 0))
  }

  @Test func aRefundThatCannotBeCarriedDelaysNobody() throws {
    var rig = HostRig()
    _ = try payWithoutABridge(Command.sendMail, &rig)
    rig.commit([written(2) { $0.command(Command.keepalive) }, seller])
    rig.end(hasCrashed: true)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [seller])
  }

  @Test func aMailIsDeliveredIfItsSenderLeavesBeforeTheRefund() throws {
    var rig = HostRig()
    let (mail, logout) = (try payWithoutABridge(Command.sendMail, &rig).request, Made.save(Made.player(1), final: true))
    rig.commit([logout])
    rig.end(hasCrashed: true)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [logout, mail])
  }

  @Test func mailsToOneCharacterGetDifferentDates() {
    func mail(to receiver: UInt32, at time: UInt32) -> [UInt8] {
      paid(Command.sendMail, size: 1_032, [8 + 32: receiver, 8 + 624: time])
    }
    var rig = HostRig()
    rig.start()
    rig.commit([mail(to: 5, at: 77), mail(to: 5, at: 77), mail(to: 6, at: 77), mail(to: 5, at: 78)])
    rig.acknowledge()
    let expected = [mail(to: 5, at: 77), mail(to: 5, at: 78), mail(to: 6, at: 77), mail(to: 5, at: 79)]
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(rig.takeSent() == expected)
    #expect(successor.takeSent() == expected)
  }

  @Test func savesWaitForTheDisksAndRecordsDoNot() {
    var rig = HostRig()
    rig.start()
    rig.commit([], state)
    rig.commit([seller, buyer])
    #expect(rig.effects.barriers.map(\.isDurable) == [false, true])
    var successor = HostRig(epoch: 2, inherited: rig.log, hasSynced: false)
    #expect(successor.effects.barriers.map(\.isDurable) == [true])
    #expect(successor.takeSent().isEmpty)
    successor.acknowledge()
    #expect(successor.takeSent() == [seller, buyer])
  }

  @Test func aSingleSaveWaitsForTheDisksToo() {
    var rig = HostRig()
    rig.start()
    rig.commit([seller])
    #expect(rig.effects.barriers.map(\.isDurable) == [true])
    #expect(rig.takeSent().isEmpty)
    rig.acknowledge()
    #expect(rig.takeSent() == [seller])
  }

  @Test func aStoppingHostLogsTheLastBatchOfAPausedShard() {
    var rig = HostRig()
    rig.start()
    rig.handle(.held(HostRig.shard))
    let boss = MapRecordChange(MapRecordKey(.boss, map: [1], name: [2]), [8, 3])
    rig.commit([], [boss])
    rig.handle(.ending)
    rig.end(hasCrashed: false)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.start() == [boss])
  }

  @Test(.enabled(if: allocation_counter_works() == 1, "the sanitizer has malloc's place"))
  func theCostOfASaveDoesNotGrowWithThePlayers() {
    func bytesAllocated(amongPlayers count: UInt32) -> UInt64 {
      var rig = HostRig()
      rig.start()
      func save(_ number: UInt32, value: UInt32) -> UInt64 {
        let frame = Made.save(Made.player(number), value: value)
        (rig.log, rig.effects) = (WriteLog(), RathenaEffects())
        allocation_counter_start()
        rig.commit([frame])
        rig.acknowledge()
        _ = allocation_counter_stop()
        #expect(!rig.log.writes.isEmpty)
        return allocation_counter_bytes()
      }
      for number in 1...count { _ = save(number, value: 1) }
      // A table may have to grow for one of the two.
      return min(save(1, value: 2), save(2, value: 2))
    }
    #expect(bytesAllocated(amongPlayers: 1_000) < 2 * bytesAllocated(amongPlayers: 10))
  }

  @Test func theOutboxKeepsOnlyTheNewestSave() {
    var rig = HostRig()
    rig.start()
    for value: UInt32 in 100...107 { rig.commit([Made.save(Made.player(1), value: value, size: 8_856)]) }
    rig.acknowledge()
    #expect(rig.takeSent().count == 8)
    #expect(rig.host.links.outbox.count == 1)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [seller])
    // It travels without its trailing zeros.
    successor = HostRig(epoch: 2, inherited: rig.log)
    let size = successor.effects.takeToBridge().joined().count
    #expect(size < seller.count)
  }

  /// rAthena's frames have a 16-bit length, so no value of `MAX_STORAGE` or its relatives makes a larger one.
  private func largest(_ command: UInt16) -> [UInt8] {
    var frame = [UInt8](repeating: 1, count: FrameTable.largest)
    frame.overwrite(at: 0) {
      $0.command(command)
      $0.u16(.max)
    }
    return frame
  }

  @Test(arguments: FrameCatalogue.requests.filter(\.isSave).map(\.command))
  func theLargestSaveReachesTheBridgeAndASuccessor(command: UInt16) {
    var rig = HostRig()
    rig.start()
    rig.commit([largest(command)])
    rig.acknowledge()
    #expect(rig.takeSent() == [largest(command)])
    #expect(rig.log.writes.allSatisfy { $0.value?.count ?? 0 <= Entry.valueLimit })
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.takeSent() == [largest(command)])
  }

  @Test func theLargestAnswersFitIntoMessagesToTheExtension() throws {
    var rig = HostRig()
    rig.start()
    let commands = FrameTable.toMapServer.commands.filter { FrameTable.toMapServer.length(of: $0) == .variable }
    for command in commands { largest(command).withUnsafeBytes { rig.handle(.bridge(.frame(stream: 1, $0))) } }
    let delivered = try rig.written.compactMap { message in
      try message.withUnsafeBytes {
        if case .link(let frame) = try ExtensionMessage($0) { [UInt8](frame) } else { nil }
      }
    }
    // The host drops answers that nobody waits for, such as the parts of an entering player.
    let unasked = [Command.guildStorage, Command.inbox, Command.guildInfo, Command.partyInfo, Command.clans]
    #expect(Set(delivered.filter { $0.count == FrameTable.largest }.map(\.command)).isSuperset(of: unasked))
  }

  @Test func aFreshStartDropsEarlierRecordsAndSavesOnce() {
    var old = HostRig()
    old.start()
    old.commit([seller, buyer], state)
    var rig = HostRig(epoch: 2, inherited: old.log, first: [.freshStart(SavedGame())])
    #expect(rig.log.entries().isEmpty)
    #expect(rig.start().isEmpty && rig.takeSent().isEmpty)
    rig.commit([], [state[0]])
    rig.handle(.lost(HostRig.shard))
    rig.mesh.stored = rig.log.entries()
    rig.handle(.acting(HostRig.shard, Epoch(4)))
    #expect(rig.sight?.records.sorted == [state[0]])
  }

  @Test(arguments: [false, true])
  func aFreshStartTakesTheRecordsOfABackup(isDistrusted: Bool) {
    var game = SavedGame()
    game.shards = [SavedGame.Shard(id: HostRig.shard, authorClass: 0, isDistrusted: isDistrusted, records: state)]
    var rig = HostRig(first: [.freshStart(game)])
    let expected = isDistrusted ? [state[0], state[2]] : state
    #expect(rig.start() == expected)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.start() == expected)
  }

  @Test(arguments: [true, false])
  func aMarkerFollowsEarlierSavesAndHoldsLaterOnes(isEndedByBridge: Bool) {
    var rig = HostRig()
    rig.start()
    rig.commit([seller], [state[1]])
    _ = rig.effects.takeToBridge()
    rig.handle(.bridge(.mark(stream: 1, cut: 7)))
    rig.commit([buyer], [state[0]])
    rig.acknowledge()
    let sent = rig.effects.takeToBridge()
    #expect(
      sent.count == 2 && sent.last == CharLinkMessage.FromHost.marker(stream: 1, cut: 7, hasRecords: true).encoded())
    #expect(
      rig.host.events.contains {
        if case .marked(_, 7, let records) = $0 { records.sorted == [state[1]] } else { false }
      })
    rig.commit([Made.save(Made.player(3))])
    rig.acknowledge()
    rig.commit([Made.save(Made.player(4))], [state[2]])
    rig.handle(.bridge(.endCut(6)))
    #expect(rig.effects.takeToBridge().isEmpty)
    let timers = rig.effects.deadlines.filter { $0.timer.subject == 7 }
    #expect(timers.map(\.at) == [rig.mesh.now.monotonic + CutLimits.host])
    rig.handle(isEndedByBridge ? .bridge(.endCut(7)) : .deadline(timers[0].timer))
    #expect(rig.effects.takeToBridge().count == 2, "the last batch still waits for its replicas")
    rig.acknowledge()
    #expect(rig.effects.takeToBridge().count == 1)
  }

  @Test func aPausedShardSetsNoMarker() {
    var rig = HostRig()
    rig.start()
    rig.handle(.held(HostRig.shard))
    _ = rig.effects.takeToBridge()
    rig.handle(.bridge(.mark(stream: 1, cut: 7)))
    #expect(rig.effects.takeToBridge().isEmpty)
  }

  @Test func noShardLeavesDuringAFreshStart() {
    var rig = HostRig(first: [.freshStart(SavedGame())])
    func isMoved() -> Bool {
      rig.handle(.move(ShardMove(HostRig.shard, to: HostRig.peer, cause: .planned(reason: 1, plan: 1))))
      return rig.effects.commands.contains { if case .move = $0 { true } else { false } }
    }
    #expect(!isMoved())
    rig.handle(.freshStart(nil))
    #expect(isMoved())
  }

  @Test func shopTablesCountOnlyIfNoOtherDatabaseHasServedSince() {
    let shop = Made.authRequest(Made.player(1), loginID1: 0, autotrade: true)
    var log = WriteLog()
    func reopens(isPrivate: Bool) -> Bool {
      var rig = HostRig(inherited: log, first: isPrivate ? [.privateDatabase] : [])
      rig.start()
      rig.commit([shop])
      log = rig.log
      return !rig.hasWritten(Made.authRefused(Made.player(1), loginID1: 0))
    }
    let turns = [false, false, true, true, false, false]
    #expect(turns.map(reopens) == [true, true, false, true, false, true])
  }

  @Test func outdatedShopTablesDoNotKeepLaterBotsOut() {
    var rig = HostRig(first: [.privateDatabase])
    rig.start()
    let refused = [Made.player(1), Made.player(2)].map { player in
      rig.handle(.probe)
      rig.commit([[0x23, 0x2b], Made.authRequest(player, loginID1: 0, autotrade: true)])
      return rig.hasWritten(Made.authRefused(player, loginID1: 0))
    }
    #expect(refused == [true, false])
  }

  @Test func shopsOfRecordsReopenWithAnyDatabase() {
    var old = HostRig()
    old.start()
    old.commit([], [record(.shop, "150001")])
    var rig = HostRig(epoch: 2, inherited: old.log, first: [.privateDatabase])
    rig.start()
    rig.acknowledge()
    let shop = Made.authRequest(Made.player(1), loginID1: 0, autotrade: true)
    rig.commit([shop])
    #expect(rig.effects.takeToBridge().contains { $0.suffix(shop.count) == shop[...] })
  }

  @Test(arguments: [true, false]) func aStoppedGameKeepsAShopButNotItsKeepersCondition(hasEndedBefore: Bool) {
    var rig = HostRig()
    let (shop, keeper) = (record(.shop, "150001"), MapRecordChange(MapRecordKey(.player, name: [1]), [1]))
    rig.start()
    rig.commit([], [shop, keeper])
    if !hasEndedBefore { rig.handle(.gameStopped(true)) }
    #expect(rig.sight?.records.sorted == [shop, keeper])
    _ = rig.host.handle(.closed, on: rig.link, in: rig.mesh, into: &rig.effects)
    rig.handle(.mapServerGone(HostRig.shard))
    if hasEndedBefore { rig.handle(.gameStopped(true)) }
    var next = HostRig(epoch: 2, inherited: rig.log)
    #expect(next.start() == [shop])
  }

  @Test func anOwnerWithoutAMapServerTellsAStoppedGameSoBehindItsSaves() {
    var old = HostRig()
    old.start()
    old.commit([seller])
    var rig = HostRig(epoch: 2, inherited: old.log, hasSynced: false)
    let gone: [UInt8] = CharLinkMessage.FromHost.gone(HostRig.shard, rig.epoch).encoded()
    for _ in 1...2 { rig.handle(.gameStopped(true)) }
    rig.acknowledge()
    let sent: [[UInt8]] = rig.effects.takeToBridge()
    #expect(sent.last == gone && sent.count { $0 == gone } == 1 && rig.host.links.outbox.counters.handedIn == 1)
  }

  @Test func savesWaitUntilTheReplicasHaveTheirBatch() {
    var rig = HostRig()
    rig.start()
    rig.commit([seller], [record(.groundItem, "apple", nil)])
    rig.commit([buyer])
    #expect(rig.takeSent().isEmpty)
    rig.acknowledge()
    #expect(rig.takeSent() == [seller, buyer])
  }

  /// A successor continues the calling script from the last replicated batch, so an earlier call could be repeated.
  @Test(arguments: [true, false]) func aCallLeavesOnlyWithItsReplicatedBatch(isReplicated: Bool) {
    let call = RelayMessage(topic: 66, .all, body: [1])
    var rig = HostRig()
    rig.start()
    rig.commit(call)
    #expect(rig.takeRelayed().isEmpty)
    if !isReplicated { rig.handle(.lost(HostRig.shard)) }
    rig.acknowledge()
    #expect(rig.takeRelayed() == (isReplicated ? [call] : []))
  }

  @Test func aCallIsNotRepeatedForANewBridgeOrByASuccessor() {
    var rig = HostRig()
    rig.start()
    rig.commit(RelayMessage(topic: 66, .all, body: [1]))
    rig.acknowledge()
    #expect(rig.takeRelayed().count == 1)
    for input in [MapHostInput.bridgeClosed(isLost: true), .bridgeOpened(HostRig.peer)] { rig.handle(input) }
    var successor = HostRig(epoch: 2, inherited: rig.log)
    successor.start()
    successor.acknowledge()
    #expect(rig.takeRelayed().isEmpty && successor.takeRelayed().isEmpty)
  }

  @Test func everyReportOfAWaitIsPassedOnAndNoneIsKept() {
    var rig = HostRig()
    rig.start()
    for _ in 0..<100 { rig.say(ExtensionMessage.report(Array("Waiting: 1 script waits for\nAnn".utf8)).encoded()) }
    let subjects: [String] = rig.events.compactMap { if case .waiting(let wait) = $0 { wait.subject } else { nil } }
    #expect(subjects == Array(repeating: "1 script waits for?Ann", count: 100))
    #expect(rig.sight?.reports == [])
  }

  @Test func aQuestionIsAnsweredAtOnceWithoutABridge() throws {
    var question = RelayMessage(topic: 66, .all, body: [1])
    question.request = 7
    var rig = HostRig()
    rig.start()
    rig.handle(.bridgeClosed(isLost: true))
    rig.commit(question)
    var receipt = try #require(question.receipt(receivers: 0))
    receipt.trustClass = 255
    #expect(rig.written.last == ExtensionMessage.relay(receipt).encoded())
    rig.acknowledge()
    #expect(rig.takeRelayed().isEmpty)
  }

  @Test func anIncompleteBatchHasNoEffect() {
    var rig = HostRig()
    rig.start()
    rig.say(
      seller.withUnsafeBytes { ExtensionMessage.link($0).encoded() } + ExtensionMessage.change(state[0]).encoded())
    rig.end(hasCrashed: false)
    #expect(rig.takeSent().isEmpty && rig.log.writes.isEmpty && rig.start().isEmpty)
  }

  @Test func aLostShardSendsNoWaitingSaves() {
    var rig = HostRig()
    rig.start()
    rig.commit([seller, buyer])
    rig.handle(.lost(HostRig.shard))
    rig.acknowledge()
    #expect(rig.takeSent().isEmpty)
  }

  @Test func aSuccessorFindsAWholeBatchOrNothing() {
    let mail = [UInt8](hex: "4d30 0c00 81841e00 01020304")
    var rig = HostRig()
    rig.start()
    rig.commit([], state)
    let before = rig.log.writes.count
    rig.commit([mail, seller, buyer], [record(.groundItem, "apple", nil)])
    #expect(
      rig.log.entries(SaveKey.prefix).isEmpty == false
        && rig.log.entries(LoggedSaves.differencePrefix).isEmpty == false)
    for count in before...rig.log.writes.count {
      var successor = HostRig(epoch: 2, inherited: WriteLog(writes: Array(rig.log.writes.prefix(count))))
      let isWhole = count == rig.log.writes.count
      #expect(
        successor.takeSent() == (isWhole ? [mail, seller, buyer] : []), "\(count) writes"
      )
      #expect(successor.start() == (isWhole ? [state[0], state[2]] : state), "\(count) writes")
      successor.handle(.bridge(.taken(Made.reign(1, host: 1), sequence: 9)))
      #expect(successor.log.entries().allSatisfy { $0.key.starts(with: JournalEntry.prefix) }, "\(count) writes")
    }
  }

  @Test func aSmallChangeIsSentAndLoggedAsFewBytes() {
    var (rig, chance) = (HostRig(), Chance(seed: 1))
    var save = seller
    for index in 100..<3_000 { save[index] = UInt8(chance.below(256)) }
    rig.start()
    rig.commit([save])
    rig.acknowledge()
    _ = rig.takeSent()
    let before = rig.log.writes.count
    save[53] += 1
    rig.commit([save])
    rig.acknowledge()
    let sent: Int = rig.effects.toBridge.map(\.count).reduce(0, +)
    let logged: [UInt8] = rig.log.writes[before...].flatMap { $0.value ?? [] }
    #expect(sent < 50)
    #expect(logged.count < 40)
    #expect(rig.takeSent() == [save])
  }

  @Test(arguments: [(crashes: 1, seconds: 1), (crashes: 2, seconds: 1), (crashes: 2, seconds: 61)])
  func twoEarlyCrashesLeaveOnlyBossesAndVariables(crashes: Int, seconds: Int) {
    var rig = HostRig()
    rig.start()
    rig.commit([], state)
    for crash in 0..<crashes {
      if crash > 0 { #expect(rig.start() == state) }
      rig.mesh.now.monotonic += Nanoseconds.seconds(UInt64(seconds))
      rig.end(hasCrashed: true)
    }
    var successor = HostRig(epoch: 2, inherited: rig.log)
    let isReduced = crashes == 2 && seconds == 1
    #expect(successor.start() == (isReduced ? [state[0], state[2]] : state))
    #expect(successor.events == (isReduced ? [.reduced(.crashes, dropped: 1)] : []))
  }

  @Test func onlyFailuresOfTheProcessAreCrashes() {
    #expect([MapServerExit.signal(11), .signal(6), .code(1)].allSatisfy { $0.isCrash(after: nil) })
    #expect(![MapServerExit.signal(9), .signal(15), .code(0)].contains { $0.isCrash(after: nil) })
    #expect(MapServerExit.signal(9).isCrash(after: .silent) && !MapServerExit.code(1).isCrash(after: .moving))
  }

  @Test(arguments: [(0, 1, true), (1, 0, false), (nil, 0, true), (nil, 1, false)] as [(UInt8?, UInt8, Bool)])
  func classZeroChecksWhatAVolunteerMayHaveWritten(author: UInt8?, otherHost: UInt8, isKept: Bool) {
    let record = MapRecordChange(MapRecordKey(.variable, name: Array("$prize".utf8)), [16, 1])
    var rig = HostRig()
    rig.start()
    rig.commit([], [record])
    var successor = HostRig(epoch: 2, inherited: rig.log, first: [.permits(PermitTable([:]))])
    successor.mesh.admit(3, .host, class: otherHost)
    #expect(successor.start(author: author) == (isKept ? [record] : []))
  }

  @Test func distrustedStateIsReduced() {
    var rig = HostRig()
    rig.start()
    rig.commit([], state)
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(successor.start(distrusted: true) == [state[0], state[2]])
  }

  @Test func afterAFailedWriteSavesGoOnAndTheStateIsWrittenAgain() {
    var rig = HostRig()
    rig.start()
    rig.commit([seller], state)
    rig.log = WriteLog()
    rig.handle(.writeFailed(HostRig.shard))
    let notice = CharLinkMessage.FromHost.extended(stream: 1, isLogged: false).encoded()
    #expect(rig.effects.toBridge.dropLast().last.map { [UInt8](rig.effects.bytes(of: $0)) } == notice)
    #expect(rig.takeSent() == [seller])
    rig.handle(.deadline(rig.effects.deadlines[0].timer))
    rig.acknowledge()
    var successor = HostRig(epoch: 2, inherited: rig.log)
    #expect(rig.events == [.logged(false), .logged(true)] && successor.start() == state)
  }

  @Test(arguments: [[0, 0, 0, 0], [0x4d, 0x58, 2, 0]] as [[UInt8]])
  func aMapServerWithoutTheExtensionIsRefusedAndTheStateIsKept(announcement: [UInt8]) {
    var rig = HostRig()
    rig.start()
    rig.commit([], state)
    rig.end(hasCrashed: false)
    _ = rig.effects.takeToBridge()
    rig.start(announcing: announcement)
    let found: ExtensionState = announcement[0] == 0 ? .absent : .mismatch(version: 2)
    #expect(rig.events == [.refused(found)] && rig.host.links.extensionState == found)
    #expect(rig.effects.actions.contains { if case .close(rig.link) = $0 { true } else { false } })
    #expect(!rig.effects.takeToBridge().contains { $0.suffix(60).starts(with: [0xf8, 0x2a]) })
    #expect(rig.start() == state)
  }

  @Test(arguments: ["ff 00000000", "00 01010100", "01 02000000 0105", "04 01000000 00"])
  func aBadMessageEndsTheLink(hex: String) {
    var rig = HostRig()
    rig.start()
    rig.say(ExtensionMessage.change(state[0]).encoded() + [UInt8](hex: hex))
    rig.commit([seller, buyer])
    #expect(rig.effects.actions.contains { if case .close(rig.link) = $0 { true } else { false } })
    #expect(rig.log.writes.isEmpty && rig.sight?.records.sorted == [] && rig.events.count == 1)
  }

  @Test func aReloadStaysBetweenTheNodeAndItsExtension() {
    var rig = HostRig()
    rig.start()
    rig.handle(.reload(HostRig.shard, ReloadRequest(number: 17, scripts: ["npc/a b.txt", "npc/c.txt"])))
    let request = RelayMessage(topic: 8, .server, body: Array("17\nnpc/a b.txt\nnpc/c.txt\n".utf8))
    #expect(rig.written.last == ExtensionMessage.relay(request).encoded())

    rig.handle(.reload(HostRig.shard, ReloadRequest(number: 17, scripts: [], databases: ["messages", "motd"])))
    let withDatabases = RelayMessage(topic: 8, .server, body: Array("17 messages motd\n".utf8))
    #expect(rig.written.last == ExtensionMessage.relay(withDatabases).encoded())

    for flag: UInt8 in [0, 1] {
      rig.say(ExtensionMessage.relay(RelayMessage(topic: 8, .server, body: [flag] + Array("17".utf8))).encoded())
    }
    let answers = rig.host.events.compactMap {
      if case .reloaded(HostRig.shard, let answer) = $0 { answer } else { nil }
    }
    #expect(answers == [false, true].map { ReloadAnswer(number: 17, isDone: $0) })
  }

  @Test func theExtensionLearnsAPlayersAddress() {
    var rig = HostRig()
    rig.start()
    let alias = AddressAlias(of: Endpoint(ipv4: 0xc633_6407, port: 1), key: [1])
    let stream = alias.stream(counter: 1)
    rig.handle(.stream(.open(stream, HostRig.shard, rig.epoch), from: HostRig.peer))
    rig.handle(.stream(.address(stream, 0xc633_6407), from: HostRig.peer))
    #expect(rig.written.last == ExtensionMessage.address(alias: alias.endpoint.ipv4, real: 0xc633_6407).encoded())
  }
}
