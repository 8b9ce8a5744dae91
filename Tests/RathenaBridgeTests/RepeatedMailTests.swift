import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// With a single home, a mail without an answer is delivered once if the bridge can read the database.
@Suite struct RepeatedMailTests {
  enum Table: CaseIterable { case lacksIt, hasIt, unreadable }

  private let player: Person = .visitor

  private var mail: [UInt8] {
    Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 8 + 624: 77])
  }
  private var refund: [UInt8] { Made.frame(0x384d, size: 1_028, [8: player.character, 4 + 624: 77]) }

  private func link(_ rig: inout Rig, reading table: Table) {
    let stamp = MailStamp(sender: player.character, receiver: 5, time: table == .hasIt ? 77 : 76)
    rig.forget()
    rig.handle(.storedMail(table == .unreadable ? nil : [stamp]))
    rig.connect()
  }

  private func expectOutcome(of table: Table, _ rig: Rig) {
    #expect(rig.upstream.count { $0 == mail } == (table == .lacksIt ? 1 : 0))
    #expect(rig.journal.map(\.bytes) == (table == .unreadable ? [mail] : []))
  }

  /// It has no link yet, and the sender has crossed from shard 2 to shard 1.
  private func nextBridge(isOnlyBridge: Bool = true) -> Rig {
    var rig = Rig.stage(serving: 0)
    rig.handle(.upstreamClosed)
    rig.handle(.storedMail(nil))
    rig.handle(.onlyBridge(isOnlyBridge))
    for shard in [Rig.reign(1), Rig.reign(2)] { rig.handle(.owner(shard.shard, shard)) }
    rig.handle(.restore([PresenceRow(player: player.key, reign: Rig.reign(1))]))
    mail.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 50)) }
    return rig
  }

  @Test(arguments: Table.allCases) func theNextLinkRepeatsIt(table: Table) {
    var rig = Rig.stage(serving: 2)
    rig.login(player)
    rig.send(mail)
    rig.handle(.upstreamClosed)
    link(&rig, reading: table)
    expectOutcome(of: table, rig)
  }

  @Test(arguments: Table.allCases) func theNextBridgeRepeatsIt(table: Table) {
    var rig = nextBridge()
    link(&rig, reading: table)
    expectOutcome(of: table, rig)
  }

  /// Scripts' mails with one stamp and different zeny.
  private var rewards: [[UInt8]] {
    [100, 200].map { (zeny: UInt32) in Made.frame(Command.sendMail, size: 1_032, [40: 5, 632: 77, 640: zeny]) }
  }

  private func expectRewards(rows: Int, repeated: [[UInt8]], recorded: [[UInt8]], _ rig: inout Rig) {
    rig.forget()
    rig.handle(.storedMail([MailStamp](repeating: MailStamp(sender: 0, receiver: 5, time: 77), count: rows)))
    rig.connect()
    let sent: [[UInt8]] = rig.upstream.filter { rewards.contains($0) }
    let journal: [[UInt8]] = rig.journal.map { $0.bytes }
    #expect(sent == repeated)
    #expect(journal == recorded)
  }

  @Test(arguments: [0, 1, 2], [true, false]) func twoShardsMailsNeedARowEach(rows: Int, isFirstConfirmed: Bool) {
    var rig = Rig.stage(serving: 2)
    rig.up(StreamID(1), Rig.reign(1), rewards[0])
    rig.up(StreamID(2), Rig.reign(2), rewards[1])
    if isFirstConfirmed { rig.down(Made.frame(0x384d, size: 1_028, [4: 9, 36: 5, 628: 77])) }
    rig.handle(.upstreamClosed)
    let unanswered: [[UInt8]] = isFirstConfirmed ? [rewards[1]] : rewards
    expectRewards(rows: rows, repeated: rows == 0 ? unanswered : [], recorded: rows == 1 ? unanswered : [], &rig)
  }

  @Test func oneRowDoesNotProveTwoMailsOfAnOlderHost() {
    var rig = Rig.stage(serving: 2)
    for reward in rewards { rig.up(StreamID(2), Rig.reign(2), reward) }
    rig.handle(.upstreamClosed)
    expectRewards(rows: 1, repeated: [], recorded: [rewards[1]], &rig)
  }

  @Test(arguments: [0, 1]) func theNextBridgeCannotTellWhichShardARowIsFrom(rows: Int) {
    var rig = nextBridge()
    let reward: [UInt8] = rewards[0]
    reward.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 51)) }
    expectRewards(rows: rows, repeated: rows == 0 ? [reward] : [], recorded: rows == 0 ? [] : [reward], &rig)
  }

  @Test func mailThatAnotherBridgeCouldDeliverIsOnlyRecorded() {
    expectOutcome(of: .unreadable, nextBridge(isOnlyBridge: false))
  }

  @Test func aHostHandsInTheMailOfItsPredecessor() {
    var rig = BridgeRig { $0.admit(3, .host, class: 0) }
    rig.handle(.storedMail([]))
    let earlier = Made.reign(2, host: 3, epoch: 0)
    let stored = mail.withUnsafeBytes { try? PackedFrame(Frame($0, table: .toCharServer)).bytes }
    stored?.withUnsafeBytes { rig.receive(.left(earlier, by: BridgeRig.reign.epoch, sequence: 1, $0)) }
    #expect(rig.bridge.multiplexer.counters.leftSavesPassed == 1)
  }

  @Test func aRefundThatNobodyCanReceiveIsRecorded() {
    var rig = nextBridge()
    link(&rig, reading: .lacksIt)
    rig.down(refund)
    #expect(rig.journal.map(\.bytes) == [refund])
  }

  @Test func anAttachmentThatTheBridgeReturnsIsRecorded() {
    var rig = Rig.stage(serving: 2)
    rig.login(player)
    rig.send(Made.frame(Command.takeAttachment, [2: player.character, 6: 5]))
    rig.handle(.streamClosed(StreamID(2)))
    rig.down(Made.frame(Command.attachment, size: 401, [4: player.character, 8: 5, 12: 900]))
    #expect(rig.commandsUp.contains(Command.sendMail))
    rig.handle(.upstreamClosed)
    link(&rig, reading: .lacksIt)
    #expect(!rig.commandsUp.contains(Command.sendMail))
    #expect(rig.journal.map(\.bytes.command) == [Command.sendMail])
  }

  @Test func aRefundThatWaitsForItsPlayerEndsTheMail() {
    var rig = nextBridge()
    rig.handle(.inherit(.answer(number: 1, KeptAnswer(number: 1, player: player.key, frame: refund))))
    link(&rig, reading: .lacksIt)
    expectOutcome(of: .hasIt, rig)
  }

  @Test(arguments: Table.allCases) func aConfirmationFromAFailingDatabaseProvesNothing(table: Table) {
    let confirmation: [UInt8] = Made.frame(0x384d, size: 1_028, [4: 9, 8: player.character, 4 + 624: 77])
    var rig = Rig.stage(serving: 2)
    rig.login(player)
    rig.send(mail)
    confirmation.withUnsafeBytes { rig.handle(.upstreamAbandoned($0)) }
    link(&rig, reading: table)
    expectOutcome(of: table, rig)
  }

  @Test(arguments: [true, false]) func aMailThatAFailingDatabaseRefusesIsRefundedOrRepeated(isSenderThere: Bool) {
    var rig = Rig.stage(serving: 2)
    rig.login(player)
    rig.send(mail)
    if !isSenderThere { rig.handle(.streamClosed(StreamID(2))) }
    refund.withUnsafeBytes { rig.handle(.upstreamAbandoned($0)) }
    #expect(rig.downstream.values.joined().contains(refund) == isSenderThere)
    link(&rig, reading: .lacksIt)
    expectOutcome(of: isSenderThere ? .hasIt : .lacksIt, rig)
  }
}
