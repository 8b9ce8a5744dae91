import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// An offer or a bid without an answer is refunded if the char-server shows no trace of it.
@Suite struct LostAuctionTests {
  enum Trace: CaseIterable { case none, listed, fiveOthers, mailedItem, mailedZeny, fullInbox, collected }

  private static let commands: [UInt16] = [Command.openAuction, Command.bid]
  private let player: Person = .visitor

  private func request(_ command: UInt16) -> [UInt8] {
    command == Command.bid
      ? Made.frame(command, size: 40, [4: player.character, 8: 7, 12: 900])
      : Made.frame(command, size: 220, [8: player.character, 68: 1_201])
  }

  private func refund(_ command: UInt16) -> [UInt8] {
    command == Command.bid
      ? Made.frame(0x3855, [2: player.character, 6: 900])
      : Made.frame(0x3851, size: 220, [8: player.character, 68: 1_201])
  }

  private func firstBridge(_ command: UInt16, isLinked: Bool = true) -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.handle(.streamExtended(StreamID(2), isLogged: true, hasRelay: true))
    rig.login(player)
    if !isLinked { rig.handle(.upstreamClosed) }
    rig.forget()
    var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.mirrored(command)) })
    announcement.actor = player.character
    rig.relay(announcement, from: 2)
    request(command).withUnsafeBytes { rig.handle(.frame($0, StreamID(2), Rig.reign(2).epoch, sequence: 50)) }
    return rig
  }

  private func nextBridge(_ command: UInt16, mayCheck: Bool = true, prepare: (inout Rig) -> Void = { _ in }) -> Rig {
    var rig = Rig.stage(serving: 0)
    rig.handle(.owner(Rig.reign(2).shard, Rig.reign(2)))
    rig.handle(.restore([PresenceRow(player: player.key, reign: Rig.reign(2))]))
    prepare(&rig)
    request(command).withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 50, mayCheckMail: mayCheck)) }
    return rig
  }

  /// The last auction has this id and item.
  private func list(for character: UInt32, count: Int = 2, id: UInt32 = 6, item: UInt32 = 501) -> [UInt8] {
    let last = 12 + 216 * (count - 1)
    return Made.frame(
      0x3850, size: last + 216, [4: character, last: id, last + 64: item], u16: [8: UInt16(count), 10: 2])
  }

  private func answerInquiry(_ command: UInt16, with trace: Trace, _ rig: inout Rig) {
    if command == Command.bid {
      for page in UInt16(1)...2 {
        #expect(rig.upstream.contains(Made.frame(0x3050, size: 40, [10: 899], u16: [8: 5, 14: page])))
        rig.down(list(for: 0, id: page == 2 && trace != .listed ? 7 : 6, item: 1_201))
      }
      if trace == .listed { return }
    }
    let ownList = Made.frame(0x3050, size: 40, [4: player.character], u16: [8: command == Command.bid ? 7 : 6, 14: 1])
    #expect(rig.upstream.contains([ownList, Made.frame(0x3048, [2: player.character])]))
    if trace == .collected { rig.down(Made.frame(Command.attachment, size: 16, [4: player.character])) }
    // The player's own search is no evidence.
    rig.down(list(for: player.character))
    rig.down(Made.frame(0x3850, size: 12))
    rig.down(list(for: player.character, count: trace == .fiveOthers ? 5 : 2, item: trace == .listed ? 1_201 : 501))
    // The first mail is another player's.
    var fields: [Int: UInt32] = [4: player.character, 22: 9, 650: 5, 658: 1_201]
    (fields[1_674], fields[1_682]) = (trace == .mailedZeny ? 5 : 0, trace == .mailedItem ? 1_201 : 501)
    let inbox = Made.frame(0x3848, size: 30_738, fields, u16: [10: 2], u8: [12: trace == .fullInbox ? 1 : 0])
    rig.down(inbox)
    #expect(!rig.downstream.values.joined().contains(inbox))
  }

  private func expectOutcome(_ command: UInt16, with trace: Trace, _ rig: inout Rig) {
    #expect(rig.taken.allSatisfy { $0.sequence < 50 } && rig.journal.isEmpty)
    answerInquiry(command, with: trace, &rig)
    let isRefunded = trace == .none || trace == .mailedZeny && command == Command.bid
    #expect(rig.answers.values.map(\.frame) == (isRefunded ? [refund(command)] : []))
    #expect(rig.journal.map(\.bytes) == (isRefunded ? [] : [request(command)]))
    #expect(!rig.commandsUp.contains(command) && rig.taken.last?.sequence == 50)
  }

  @Test(arguments: commands, Trace.allCases) func aLaterLinkSettlesIt(command: UInt16, trace: Trace) {
    var rig = firstBridge(command)
    for _ in 0..<2 {
      rig.forget()
      rig.handle(.upstreamClosed)
      rig.connect()
    }
    expectOutcome(command, with: trace, &rig)
  }

  @Test(arguments: commands, Trace.allCases) func theNextBridgeSettlesIt(command: UInt16, trace: Trace) {
    var rig = nextBridge(command)
    expectOutcome(command, with: trace, &rig)
  }

  @Test(arguments: commands) func aBridgeWithoutALinkRefundsIt(command: UInt16) {
    var rig = firstBridge(command, isLinked: false)
    #expect(rig.relays[StreamID(2), default: []].compactMap(KeptAnswer.frame).map(Array.init) == [refund(command)])
    rig.connect()
    #expect(!rig.commandsUp.contains(command))
  }

  @Test(arguments: commands) func anEarlierBridgesAnswerRulesOutARefund(command: UInt16) throws {
    var first = firstBridge(command)
    first.down(refund(command))
    let answer = try #require(first.answers.values.first)
    let stored = nextBridge(command) { $0.handle(.restoreAnswer(answer)) }
    let erased = nextBridge(command) {
      $0.handle(.restoreCreationMark(Rig.reign(2).shard, HandledMark(Rig.reign(2).epoch, sequence: 50)))
    }
    #expect(!stored.commandsUp.contains(0x3050) && !erased.commandsUp.contains(0x3050))
    var unstored = nextBridge(command)
    VariableMark.answer.frame(for: player.key, value: answer.number).withUnsafeBytes {
      unstored.handle(.leftSave($0, Rig.reign(2), sequence: 51))
    }
    answerInquiry(command, with: .none, &unstored)
    #expect(unstored.answers.isEmpty)
  }

  @Test(arguments: commands) func whatAnotherBridgeCouldStillDeliverIsOnlyRecorded(command: UInt16) {
    let rig = nextBridge(command, mayCheck: false)
    #expect(!rig.commandsUp.contains(0x3050) && rig.journal.map(\.bytes) == [request(command)])
  }

  @Test(arguments: commands) func aPauseEndsTheLinkOnWhichItsAnswerCouldCome(command: UInt16) {
    var rig = firstBridge(command)
    rig.handle(.active(false))
    #expect(rig.upstreamCloses == 1 && rig.journal.map(\.bytes) == [request(command)])
  }
}
