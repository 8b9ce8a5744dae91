import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct KeptAnswerTests {
  private static let valuable: [UInt16] = FrameCatalogue.answers.filter { $0.beneficiary != nil }.map(\.command)
  private let player: Person = .visitor
  private let attachment = Made.frame(Command.attachment, size: 16, [4: Person.visitor.character, 8: 5, 12: 900])

  /// The player is on the volunteer's shard 2.
  private func stage(isReplicated: Bool = false) -> Rig {
    var rig = Rig.trustStage { $0.isDatabaseReplicated = isReplicated }
    for number in UInt64(1)...3 { rig.handle(.streamExtended(StreamID(number), isLogged: true)) }
    rig.login(player)
    rig.forget()
    return rig
  }

  private func announce(_ command: UInt16, from shard: UInt64 = 2, _ rig: inout Rig) {
    var message = RelayMessage(.answer, body: written(2) { $0.u16(command) })
    message.actor = player.character
    rig.relay(message, from: shard)
  }

  private func delivered(to shard: UInt64, _ rig: Rig) -> [[UInt8]] {
    rig.relays[StreamID(shard), default: []].compactMap(KeptAnswer.frame).map(Array.init)
  }

  private func receipt(_ rig: Rig) throws -> [UInt8] {
    VariableMark.answer.frame(for: player.key, value: try #require(rig.answers.keys.first))
  }

  @Test(arguments: valuable) func anAnswerFollowsItsPlayerUntilTheReceipt(command: UInt16) throws {
    let field: [Int: UInt32] =
      switch try #require(FrameCatalogue.beneficiary(of: command)) {
      case .account(let offset): [offset: player.account]
      case .character(let offset): [offset: player.character]
      }
    let isVariable = FrameCatalogue.answers.contains { $0.command == command && $0.length == nil }
    let answer = Made.frame(command, size: isVariable ? 80 : nil, field)
    var rig = stage()
    announce(command, &rig)
    #expect(rig.readers(of: answer).isEmpty && delivered(to: 2, rig) == [answer])
    rig.logout(player)
    rig.login(player, at: 1)
    #expect(delivered(to: 1, rig) == [answer])
    #expect(rig.send(try receipt(rig), from: 1) == .withheld && rig.answers.isEmpty)
    rig.logout(player, at: 1)
    rig.login(player, at: 3)
    #expect(delivered(to: 3, rig).isEmpty)
  }

  @Test func aMailThatBouncesAfterItsSenderHasLeftIsRefundedAtTheNextLogin() {
    let refund = Made.frame(0x384d, size: 1_028, [8: player.character, 4 + 624: 77])
    var rig = stage()
    rig.logout(player)
    rig.login(player, at: 1)
    rig.logout(player, at: 1)
    rig.send(
      Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 8 + 624: 77]), from: 1)
    rig.down(refund)
    rig.login(player, at: 3)
    #expect(delivered(to: 3, rig) == [refund])
  }

  @Test func anUnannouncedAnswerIsForwarded() {
    var rig = stage()
    announce(Command.attachment, from: 3, &rig)
    #expect(rig.readers(of: attachment) == [2] && rig.answers.isEmpty)
  }

  @Test func onlyThePlayersHostCanGiveTheReceipt() throws {
    var rig = stage()
    announce(Command.attachment, &rig)
    rig.down(attachment)
    #expect(rig.send(try receipt(rig), from: 3) == .refused(.notHere) && rig.answers.count == 1)
  }

  @Test func aReceiptCountsFromTheLogOfAFailedHost() throws {
    var rig = stage()
    announce(Command.attachment, &rig)
    rig.down(attachment)
    rig.ownersCatchUp = false
    rig.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: 9, epoch: 2)))
    try receipt(rig).withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 50)) }
    #expect(rig.answers.isEmpty && rig.journal.isEmpty)
  }

  @Test(arguments: [true, false]) func aVolunteerThatWithholdsTheReceiptIsCharged(hasTaken: Bool) {
    var rig = stage()
    rig.logout(player)
    rig.handle(.chosen(player.key, Made.map("map2")))
    rig.handle(.door(player.door, .enter(player.doorPlayer)))
    rig.send(Made.authRequest(player.key))
    rig.down(Made.authAccepted(player.key, size: 8_856))
    announce(Command.attachment, &rig)
    rig.down(attachment)
    rig.send(Made.save(player.key, final: true, value: hasTaken ? 900 : 0, size: 8_856))
    rig.prove()
    rig.enter(player.key, at: 1)
    let books = rig.multiplexer.firewall.figures(now: rig.now).first { $0.host == Rig.reign(2).host }
    #expect(books?.lines.first { $0.asset == .zeny }.map { $0.total + $0.pending } ?? 0 == (hasTaken ? 900 : 0))
  }

  @Test func reEntriesAtAVolunteerThatWithholdsTheReceiptEarnOneCredit() {
    var rig = stage()
    rig.logout(player)
    for round in UInt32(0)..<3 {
      rig.handle(.chosen(player.key, Made.map("map2")))
      rig.handle(.door(player.door, .enter(player.doorPlayer)))
      rig.send(Made.authRequest(player.key))
      rig.down(Made.authAccepted(player.key, value: 900 * round, size: 8_856))
      if round == 0 {
        announce(Command.attachment, &rig)
        rig.down(attachment)
      }
      rig.send(Made.save(player.key, final: true, value: 900 * (round + 1), size: 8_856))
      rig.prove()
      rig.handle(.door(player.door, .closed))
    }
    #expect(delivered(to: 2, rig).count == 3)
    let books = rig.multiplexer.firewall.figures(now: rig.now).first { $0.host == Rig.reign(2).host }
    #expect(books?.lines.first { $0.asset == .zeny }.map { $0.total + $0.pending } == 1_800)
  }

  @Test(arguments: [true, false]) func theBridgeEndsTheEscrowForAVolunteer(isAnnounced: Bool) {
    let mark = VariableMark.mail.frame(for: player.key, index: 5, value: 5)
    var rig = stage(isReplicated: true)
    if isAnnounced { announce(Command.attachment, &rig) }
    rig.down(attachment)
    #expect(rig.takeUpstream() == [mark])
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.upstream.contains(mark))
  }

  private var endOfEscrow: [UInt8] { VariableMark.mail.frame(for: player.key, index: 5, value: 5) }

  private func stageUncommittedAttachment() -> Rig {
    var rig = stage(isReplicated: true)
    rig.commits = false
    announce(Command.attachment, &rig)
    rig.down(attachment)
    return rig
  }

  private func commit(_ rig: inout Rig) throws {
    let ticket: UInt64 = try #require(rig.lastTicket)
    rig.handle(.committed(ticket: ticket))
  }

  @Test(arguments: [true, false]) func anAttachmentStaysInEscrowUntilItsCommit(changesShard: Bool) throws {
    var rig = stageUncommittedAttachment()
    if changesShard {
      rig.logout(player)
      rig.login(player, at: 1)
    }
    #expect(rig.answers.count == 1 && !rig.upstream.contains(endOfEscrow))
    #expect(delivered(to: 1, rig).isEmpty && delivered(to: 2, rig).isEmpty)
    try commit(&rig)
    #expect(rig.upstream.contains(endOfEscrow))
    #expect(delivered(to: changesShard ? 1 : 2, rig) == [attachment])
  }

  @Test(arguments: [true, false]) func aPauseReturnsAnUncommittedAttachment(isCommitted: Bool) throws {
    var rig = stageUncommittedAttachment()
    if isCommitted { try commit(&rig) }
    rig.handle(.active(false))
    #expect(rig.upstreamCloses == (isCommitted ? 0 : 1))
    #expect(rig.upstream.contains(endOfEscrow) == isCommitted)
    #expect(delivered(to: 2, rig).count == (isCommitted ? 1 : 0))
  }

  @Test(arguments: [0, 1, 2]) func aNewLinkWaitsForTheCommitOfAnAttachment(earlyLinks: Int) throws {
    var rig = stageUncommittedAttachment()
    rig.handle(.upstreamClosed)
    for _ in 0..<earlyLinks { rig.connect() }
    #expect(rig.upstreamCloses == earlyLinks)
    try commit(&rig)
    #expect(!rig.upstream.contains(endOfEscrow) && delivered(to: 2, rig).isEmpty)
    rig.connect()
    #expect(rig.upstream.contains(endOfEscrow) && delivered(to: 2, rig) == [attachment])
  }

  @Test(arguments: [true, false]) func aNewLinkAndAPauseLeaveAnUncommittedAttachmentInItsMail(isRestored: Bool) throws {
    var rig = stageUncommittedAttachment()
    let number: UInt64 = try #require(rig.answers.keys.first)
    rig.handle(.upstreamClosed)
    rig.connect()
    rig.handle(.active(false))
    rig.connect()
    if isRestored {
      rig.handle(.inherit(.answer(number: number, KeptAnswer(number: number, player: player.key, frame: attachment))))
    }
    rig.handle(.active(true))
    #expect(!rig.upstream.contains(endOfEscrow))
    #expect(rig.upstreamCloses == (isRestored ? 2 : 1))
    try commit(&rig)
    rig.connect()
    #expect(rig.upstream.contains(endOfEscrow) == isRestored)
  }

  @Test func theNextBridgeEmptiesTheMailOfAStoredAttachment() {
    var rig = stage(isReplicated: true)
    rig.handle(.inherit(.answer(number: 7, KeptAnswer(number: 7, player: player.key, frame: attachment))))
    rig.handle(.restore([]))
    #expect(rig.upstream.contains(endOfEscrow))
  }

  @Test(arguments: ["p1", "a replica's guess"]) func theNextBridgeDeliversOnlyWhatABridgeHasStored(secret: String) {
    let answer = KeptAnswer(number: 7, player: player.key, frame: attachment)
    var rig = BridgeRig { $0.stored = [(Array("@answer/".utf8) + Made.number(7), answer.stored(secret: secret))] }
    #expect(isDelivered(answer, &rig) == (secret == "p1"))
  }

  @Test(arguments: [true, false]) func itsWriterDeliversAnAnswerAfterANewPassword(isWriter: Bool) {
    let answer = KeptAnswer(number: 7, player: player.key, frame: attachment)
    let value = answer.stored(secret: "old", hostSecret: isWriter ? "host 1" : "host 5")
    var rig = BridgeRig { $0.stored = [(Array("@answer/".utf8) + written(8) { $0.u64(7) }, value)] }
    let forOthers = rig.effects.writes.compactMap { $0.value.flatMap { KeptAnswer(stored: $0, secret: "p1") } }
    #expect(forOthers == (isWriter ? [answer] : []))
    #expect(isDelivered(answer, &rig) == isWriter)
    #expect(rig.bridge.multiplexer.owedCharacters == [player.character])
    rig.up(VariableMark.answer.frame(for: player.key, value: 7))
    #expect(rig.bridge.multiplexer.owedCharacters.isEmpty)
  }

  @Test func aBackupKeepsTheAnswers() throws {
    var game = SavedGame()
    game.answers = [KeptAnswer(number: 7, player: player.key, frame: attachment)]
    let rig = BridgeRig(freshStart: try game.bytes.withUnsafeBytes { try SavedGame($0) })
    #expect(rig.effects.writes.compactMap { $0.value.flatMap { KeptAnswer(stored: $0, secret: "p1") } } == game.answers)
  }

  private func isDelivered(_ answer: KeptAnswer, _ rig: inout BridgeRig) -> Bool {
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.up(Made.authRequest(player.key))
    rig.down(player.entry())
    return rig.effects.takeToHosts().contains(CharLinkMessage.FromBridge.relay(stream: 1, answer.message).encoded())
  }
}
