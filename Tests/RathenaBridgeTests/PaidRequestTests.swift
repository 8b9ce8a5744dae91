import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct PaidRequestTests {
  private static let creations: [UInt16] = [0x3070, 0x307c, 0x3080, 0x3081, 0x3090, 0x3091]
  private static let unrepeatable: [UInt16] = [0x304a, 0x3051, 0x3055]
  private let player: Person = .visitor
  private let pet: UInt16 = 0x3080

  private func request(_ command: UInt16) -> [UInt8] {
    switch command {
    case pet: Made.frame(command, [2: player.account, 6: player.character])
    case 0x3090: Made.frame(command, size: 80, [4: player.account, 36: player.character])
    case 0x3081: Made.frame(command, [2: player.account, 6: player.character, 10: 7])
    case 0x3091: Made.frame(command, [2: player.account, 6: 7])
    case Command.takeAttachment: Made.frame(command, [2: player.character, 6: 5])
    case Command.sendMail: Made.frame(command, size: 1_032, [4: player.account, 12: player.character])
    case Command.openAuction: Made.frame(command, size: 240, [8: player.character])
    case Command.bid: Made.frame(command, size: 40, [4: player.character, 12: 900])
    default: Made.frame(command, size: 80, [8: player.character])
    }
  }

  private func answer(_ command: UInt16) -> [UInt8] {
    switch command {
    case pet: Made.frame(0x3880, [2: player.account, 8: 7])
    case 0x3081: Made.frame(0x3881, size: 80, [4: player.account, 17: 7])
    case 0x3090, 0x3091: Made.frame(Command.mirrored(command), size: 80, [4: player.account])
    case Command.takeAttachment: Made.frame(0x384a, size: 16, [4: player.character, 8: 5, 12: 900])
    case Command.sendMail: Made.frame(0x384d, size: 1_028, [8: player.character])
    case Command.openAuction: Made.frame(0x3851, size: 240, [8: player.character])
    case Command.bid: Made.frame(0x3855, [2: player.character, 6: 900])
    default: Made.frame(Command.mirrored(command), size: 80, [9: player.character])
    }
  }

  private func announcement(_ command: UInt16) -> RelayMessage {
    var message = RelayMessage(.answer, body: written(2) { $0.u16(Command.mirrored(command)) })
    message.actor = player.character
    return message
  }

  /// The player is on shard 2, and has paid if there is a command.
  private func stage(asking command: UInt16? = nil) -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.handle(.streamExtended(StreamID(2), isLogged: true))
    rig.login(player)
    rig.forget()
    if let command {
      rig.relay(announcement(command), from: 2)
      rig.send(request(command))
    }
    return rig
  }

  private func handIn(_ frame: [UInt8], sequence: UInt64 = 50, _ rig: inout Rig) {
    frame.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: sequence)) }
  }

  private func delivered(_ rig: Rig) -> [[UInt8]] {
    rig.relays[StreamID(2), default: []].compactMap(KeptAnswer.frame).map(Array.init)
  }

  @Test(arguments: creations) func aCreationIsRepeatedUntilItHasAnAnswer(command: UInt16) {
    var rig = stage(asking: command)
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.upstream.count { $0 == request(command) } == 2 && delivered(rig).isEmpty)
    #expect(rig.readers(of: answer(command)).isEmpty && delivered(rig) == [answer(command)])
    rig.forget()
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(!rig.upstream.contains(request(command)))
  }

  @Test func aRepeatedLoadFollowsThePetsSave() {
    let save = Made.frame(0x3082, size: 80, [4: player.account, 16: 7])
    var rig = stage()
    rig.send(save)
    rig.relay(announcement(0x3081), from: 2)
    rig.send(request(0x3081))
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.commandsUp.filter { $0 == 0x3081 || $0 == 0x3082 } == [0x3082, 0x3081, 0x3082, 0x3081])
  }

  @Test func theLoadOfAnEntryIsNotKept() {
    var rig = stage(asking: 0x3081)
    rig.send(Made.frame(0x3081, [2: player.account, 6: player.character, 10: 8]))
    #expect(rig.readers(of: Made.frame(0x3881, size: 80, [4: player.account, 17: 8])) == [2])
    #expect(rig.answers.values.map(\.frame) == [request(0x3081)])
  }

  @Test(arguments: unrepeatable + [Command.sendMail], [true, false])
  func anUnansweredRequestIsRecordedAndNotRepeated(command: UInt16, isAnswered: Bool) {
    var rig = stage(asking: command)
    #expect(rig.taken.isEmpty)
    if isAnswered { rig.down(answer(command)) }
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.commandsUp.count { $0 == command } == 1 && !rig.taken.isEmpty)
    #expect(rig.journal.map(\.bytes) == (isAnswered ? [] : [request(command)]))
  }

  @Test(arguments: unrepeatable + [Command.sendMail], [true, false])
  func aRequestIsAcknowledgedOnlyWhenItsAnswerIsStored(command: UInt16, isStored: Bool) {
    // With a second bridge, an attachment gets no claim.
    var rig = BridgeRig { $0.admit(3, .bridge, class: 0) }
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.enter(player.key, group: 0)
    rig.receive(.relay(stream: 1, announcement(command)))
    rig.up(request(command))
    rig.up(Made.save(player.key, final: true))
    _ = rig.effects.takeToHosts()
    rig.commits = false
    rig.down(answer(command) + Made.saveAnswer(player.key))
    #expect(rig.effects.toHosts.isEmpty)
    if isStored { rig.commit() } else { rig.handle(.serve(false)) }
    let isAcknowledged = rig.effects.takeToHosts().contains { bytes in
      let message = bytes.withUnsafeBytes { try? CharLinkMessage.FromBridge($0) }
      return if case .taken? = message { true } else { false }
    }
    #expect(isAcknowledged == isStored)
  }

  @Test(arguments: unrepeatable) func anAbandonedLinkStillBringsItsAnswer(command: UInt16) {
    var rig = stage(asking: command)
    answer(command).prefix(5).withUnsafeBytes { rig.handle(.upstreamAbandoned($0)) }
    #expect(rig.upstreamCloses == 0 && !rig.multiplexer.isLinked)
    rig.down(Array(answer(command).dropFirst(5)))
    #expect(delivered(rig) == [answer(command)] && rig.upstreamCloses == 1)
    #expect(rig.journal.isEmpty && rig.taken.isEmpty)
  }

  @Test(arguments: [true, false]) func drainingEndsWithTheLastKeepaliveOrTheBridgesTerm(isServing: Bool) {
    var rig = stage(asking: Command.takeAttachment)
    [UInt8]().withUnsafeBytes { rig.handle(.upstreamAbandoned($0)) }
    #expect(rig.upstreamCloses == 0 && rig.commandsUp.last == Command.keepalive)
    if isServing { rig.down([0x24, 0x2b]) } else { rig.handle(.active(false)) }
    #expect(rig.upstreamCloses == 1 && rig.journal.map(\.bytes) == [request(Command.takeAttachment)])
  }

  @Test(arguments: [true, false]) func aRecoveredRequestForAnAttachmentIsRecordedByALaterBridge(isFirst: Bool) {
    var rig = Rig.stage(serving: isFirst ? 2 : 0)
    if !isFirst { rig.handle(.owner(Rig.reign(2).shard, Rig.reign(2))) }
    handIn(request(Command.takeAttachment), &rig)
    #expect(!rig.commandsUp.contains(Command.takeAttachment))
    #expect(rig.journal.map(\.bytes) == (isFirst ? [] : [request(Command.takeAttachment)]))
  }

  @Test func theOnlyBridgeRecordsNoRecoveredRequestForAnAttachment() {
    var rig = Rig.stage(serving: 0)
    rig.handle(.onlyBridge(true))
    rig.handle(.owner(Rig.reign(2).shard, Rig.reign(2)))
    handIn(request(Command.takeAttachment), &rig)
    #expect(!rig.commandsUp.contains(Command.takeAttachment) && rig.journal.isEmpty && !rig.taken.isEmpty)
  }

  @Test(arguments: [true, false]) func aCollectedAttachmentWithdrawsItsRecord(isKept: Bool) {
    let requests = [1, 2].map { Made.frame(Command.takeAttachment, [2: player.character, 6: 5], u8: [10: $0]) }
    let records = ["zeny", "items"].map { "\($0) of mail 5 for character \(player.character)" }
    var rig = stage()
    for request in requests { rig.send(request) }
    rig.handle(.upstreamClosed)
    rig.connect()
    if isKept { rig.relay(announcement(Command.takeAttachment), from: 2) }
    rig.send(requests[0])
    #expect(rig.recordedRequests == records)
    rig.down(answer(Command.takeAttachment))
    for kept in rig.answers.values { rig.send(VariableMark.answer.frame(for: player.key, value: kept.number)) }
    #expect(rig.recordedRequests == [records[1]])
  }

  @Test func anAnswerFromAFailingDatabaseDoesNotCount() {
    var rig = stage(asking: pet)
    answer(pet).withUnsafeBytes { rig.handle(.upstreamAbandoned($0)) }
    rig.connect()
    #expect(rig.upstream.count { $0 == request(pet) } == 2 && delivered(rig).isEmpty)
  }

  @Test(arguments: creations) func aRecoveredCreationIsAnswered(command: UInt16) {
    var rig = stage()
    handIn(request(command), &rig)
    #expect(rig.upstream.contains(request(command)))
    #expect(rig.readers(of: answer(command)).isEmpty && delivered(rig) == [answer(command)])
  }

  /// The first bridge has stored nothing, so the host has both the request and the receipt.
  @Test func theReceiptForAnotherBridgesAnswerCancelsTheRepetition() throws {
    var (first, next) = (stage(), stage())
    handIn(request(pet), &first)
    first.down(answer(pet))
    let number = try #require(first.answers.keys.first)
    handIn(request(pet), &next)
    handIn(VariableMark.answer.frame(for: player.key, value: number), sequence: 51, &next)
    #expect(next.readers(of: answer(pet)).isEmpty && delivered(next).isEmpty && next.answers.isEmpty)
  }

  @Test(arguments: [true, false]) func theNextBridgeRepeatsOnlyWhatIsStillOwed(isGiven: Bool) {
    func handIn(to rig: inout BridgeRig) {
      request(pet).withUnsafeBytes { rig.receive(.left(BridgeRig.reign, by: BridgeRig.reign.epoch, sequence: 50, $0)) }
    }
    var first = BridgeRig()
    handIn(to: &first)
    // A receipt erases the answer's entry.
    let stored = first.effects.writes.filter { !isGiven || !$0.key.starts(with: "@answer/".utf8) }
    var next = BridgeRig { mesh in mesh.stored = stored.compactMap { write in write.value.map { (write.key, $0) } } }
    handIn(to: &next)
    next.bridge.settle(in: next.mesh, into: &next.effects)
    let sent = next.effects.actions.flatMap { action -> [UInt8] in
      if case .write(_, let bytes) = action { Array(next.effects.bytes(of: bytes)) } else { [] }
    }
    #expect(sent.ranges(of: request(pet)).count == (isGiven ? 0 : 1))
  }

  @Test(arguments: [true, false]) func aRecoveredBidIsPlacedOrRefunded(isLinked: Bool) {
    var rig = stage()
    if !isLinked { rig.handle(.upstreamClosed) }
    handIn(request(Command.bid), &rig)
    if !isLinked { rig.connect() }
    #expect(rig.upstream.contains(request(Command.bid)) == isLinked)
    #expect(delivered(rig) == (isLinked ? [] : [Made.frame(0x3855, [2: player.character, 6: 900])]))
  }

  @Test(arguments: [true, false]) func aRecoveredMailIsRefundedOnlyByItsFirstBridge(isFirst: Bool) {
    var rig = Rig.stage(serving: isFirst ? 2 : 0) { $0.isDatabaseReplicated = true }
    if !isFirst { rig.handle(.owner(Rig.reign(2).shard, Rig.reign(2))) }
    rig.handle(.restore([PresenceRow(player: player.key, reign: Rig.reign(2))]))
    let mail = Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character])
    handIn(mail, &rig)
    #expect(rig.upstream.contains(mail))
    rig.down(Made.frame(0x384d, size: 1_028, [8: player.character]))
    #expect(rig.answers.count == (isFirst ? 1 : 0))
  }

  @Test(arguments: [true, false]) func aPauseOfTheBridgeDoesNotRepeatAMail(wasStored: Bool) {
    let mails = [77, 78].map { (time: UInt32) in
      Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 8 + 624: time])
    }
    var rig = Rig.stage(serving: 2) { $0.isDatabaseReplicated = true }
    if wasStored { rig.handle(.storedMail([MailStamp(sender: player.character, receiver: 0, time: 77)])) }
    handIn(mails[0], &rig)
    rig.handle(.active(false))
    rig.handle(.active(true))
    handIn(mails[0], &rig)
    handIn(mails[1], sequence: 51, &rig)
    #expect(rig.upstream.filter(mails.contains) == (wasStored ? [mails[1]] : mails))
  }

  @Test(arguments: [true, false]) func anAttachmentForAPausedBridgeEndsALinkWithEscrow(isReplicated: Bool) {
    var rig = Rig.stage(serving: 2) { $0.isDatabaseReplicated = isReplicated }
    rig.login(player)
    rig.send(request(Command.takeAttachment))
    rig.handle(.active(false))
    #expect(rig.upstreamCloses == 0)
    rig.down(answer(Command.takeAttachment))
    #expect(rig.upstreamCloses == (isReplicated ? 1 : 0))
  }

  @Test func aBidThatAnotherBridgeMayHavePlacedIsNotRepeated() {
    var rig = Rig.stage(serving: 0) { $0.isDatabaseReplicated = true }
    rig.handle(.owner(Rig.reign(2).shard, Rig.reign(2)))
    handIn(request(Command.bid), &rig)
    #expect(!rig.upstream.contains(request(Command.bid)) && rig.journal.map(\.bytes) == [request(Command.bid)])
  }
}
