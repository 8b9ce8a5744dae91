import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Between a paid request's answer and its commit, the request stays in the shard's log or the answer is recorded.
@Suite struct UnstoredAnswerTests {
  enum Pause: CaseIterable { case beforeAnswer, beforeCommit, afterCommit }

  private enum Message: Hashable { case acknowledgement, answer }

  private let player: PlayerKey = Made.player(1)
  private let former: Reign = Made.reign(3, host: 3)

  private var mail: [UInt8] {
    Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 8 + 624: 77])
  }
  private var refund: [UInt8] { Made.frame(0x384d, size: 1_028, [8: player.character, 4 + 624: 77]) }
  private var confirmation: [UInt8] { Made.frame(0x384d, size: 1_028, [4: 9, 8: player.character, 4 + 624: 77]) }

  /// The player is on shard 2. Host 3 has no shard, and host 4 is a second bridge.
  private func stage(asking request: [UInt8]? = nil) -> BridgeRig {
    var rig = BridgeRig {
      $0.admit(3, .host, class: 0)
      $0.admit(4, .bridge, class: 0)
    }
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.enter(player, group: 0)
    if let request {
      var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.mirrored(request.command)) })
      announcement.actor = player.character
      rig.receive(.relay(stream: 1, announcement))
      rig.up(request)
      rig.up(Made.save(player, final: true))
    }
    _ = rig.effects.takeToHosts()
    return rig
  }

  private func takeMessages(_ rig: inout BridgeRig) -> [Message] {
    rig.effects.takeToHosts().compactMap { (bytes: [UInt8]) -> Message? in
      let message = bytes.withUnsafeBytes { try? CharLinkMessage.FromBridge($0) }
      if case .taken? = message { return .acknowledgement }
      if case .relay(_, let relayed)? = message, KeptAnswer.frame(in: relayed) != nil { return .answer }
      return nil
    }
  }

  private func records(_ rig: BridgeRig) -> [[UInt8]] {
    rig.bridge.events.compactMap { if case .refusedSave(let save) = $0 { save.frame } else { nil } }
  }

  /// From the log of a shard that the player has left.
  private func handIn(_ mails: [[UInt8]], _ rig: inout BridgeRig) {
    let world: [ServedShard] = [
      ServedShard(shard: BridgeRig.reign.shard, maps: [Made.map("map2"), Made.map("in2")]),
      ServedShard(shard: former.shard, maps: [Made.map("map3")]),
    ]
    rig.mesh.placements.append(ShardPlacement(shard: former.shard, owner: former, members: [], succession: []))
    rig.handle(.world(world, WorldRules()))
    rig.down(Made.welcome)
    rig.startMapServer(in: former, maps: ["map3"])
    for (index, frame) in mails.enumerated() {
      let stored: [UInt8]? = frame.withUnsafeBytes { try? PackedFrame(Frame($0, table: .toCharServer)).bytes }
      let sequence: UInt64 = UInt64(50 + index)
      stored?.withUnsafeBytes {
        rig.receive(.left(former, by: former.epoch, sequence: sequence, $0), from: former.host)
      }
    }
  }

  /// Asks the next bridge after a crash that only these writes have survived.
  private func repeatsMail(_ other: [UInt8]? = nil, finding writes: [StateWrite]) -> Bool {
    let mail: [UInt8] = other ?? self.mail
    var entries: [[UInt8]: [UInt8]] = [:]
    for write in writes { entries[write.key] = write.value }
    var next = BridgeRig(isReplicated: true) { (mesh: inout FakeMesh) in
      mesh.admit(3, .host, class: 0)
      mesh.stored = entries.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }
    let later: [UInt8] = Made.frame(Command.sendMail, size: 1_032, [4: player.account, 12: player.character, 632: 78])
    handIn([mail, later], &next)
    next.bridge.settle(in: next.mesh, into: &next.effects)
    let sent: [UInt8] = next.effects.actions.flatMap { action -> [UInt8] in
      if case .write(_, let bytes) = action { Array(next.effects.bytes(of: bytes)) } else { [] }
    }
    #expect(sent.ranges(of: later).count == 1)
    return !sent.ranges(of: mail).isEmpty
  }

  /// The mail's shard never hears the acknowledgement, and no timer stores it.
  @Test func aMailIsNotRepeatedAfterItsRefundIsErased() throws {
    var rig = stage()
    handIn([mail], &rig)
    rig.down(refund)
    let values: [[UInt8]] = rig.effects.writes.compactMap { $0.value }
    let answers: [KeptAnswer] = values.compactMap { KeptAnswer(stored: $0, secret: "p1") }
    let answer: KeptAnswer = try #require(answers.first)
    let beforeReceipt: Int = rig.effects.writes.count
    rig.up(VariableMark.answer.frame(for: player, value: answer.number))
    #expect(rig.bridge.multiplexer.owedCharacters.isEmpty)
    for count in beforeReceipt...rig.effects.writes.count {
      #expect(!repeatsMail(finding: Array(rig.effects.writes.prefix(count))), "after \(count - beforeReceipt) writes")
    }
  }

  /// The successor's database does not have the mail.
  @Test func aMailIsNotRepeatedAfterItsReceiverHasDeletedIt() {
    var rig = stage()
    handIn([mail], &rig)
    #expect(repeatsMail(finding: rig.effects.writes))
    rig.down(confirmation)
    #expect(!repeatsMail(finding: rig.effects.writes))
  }

  @Test(arguments: [true, false]) func aScriptsDeletedMailEndsOnlyThatOfItsShard(isSameShard: Bool) {
    let reward: [UInt8] = Made.frame(Command.sendMail, size: 1_032, [40: 5, 632: 77])
    var rig = stage()
    if isSameShard { handIn([reward], &rig) } else { rig.up(reward) }
    rig.down(Made.frame(0x384d, size: 1_028, [4: 9, 36: 5, 628: 77]))
    #expect(repeatsMail(reward, finding: rig.effects.writes) == !isSameShard)
  }

  @Test func aScriptsMailsDoNotDisplaceAPlayers() {
    var rig = stage()
    handIn([mail], &rig)
    rig.down(confirmation)
    for receiver in UInt32(1)...1_024 {
      rig.up(Made.frame(Command.sendMail, size: 1_032, [40: receiver, 632: 77]))
      rig.down(Made.frame(0x384d, size: 1_028, [4: 9, 36: receiver, 628: 77]))
    }
    #expect(!repeatsMail(finding: rig.effects.writes))
  }

  @Test(arguments: [true, false]) func aRefundOnAnotherShardWaitsWithItsAcknowledgement(isStored: Bool) {
    var rig = stage()
    handIn([mail], &rig)
    _ = rig.effects.takeToHosts()
    rig.commits = false
    rig.down(refund)
    #expect(takeMessages(&rig).isEmpty)
    if isStored { rig.commit() } else { rig.handle(.serve(false)) }
    let expected: [Message] = isStored ? [.acknowledgement, .answer] : []
    #expect(takeMessages(&rig) == expected)
    #expect(records(rig) == (isStored ? [] : [refund]))
  }

  @Test(arguments: [true, false], [true, false])
  func aNewLinkOrOwnerWaitsForTheStoredAnswer(isMail: Bool, hasNewOwner: Bool) {
    let request: [UInt8] = isMail ? mail : Made.frame(Command.bid, size: 40, [4: player.character, 12: 900])
    let answer: [UInt8] = isMail ? refund : Made.frame(0x3855, [2: player.character, 6: 900])
    var rig = stage(asking: request)
    rig.commits = false
    rig.down(answer + Made.saveAnswer(player))
    rig.handle(.linkDown(BridgeRig.owner))
    let owner: Reign = hasNewOwner ? Made.reign(2, host: 3, epoch: 2) : BridgeRig.reign
    rig.mesh.placements = [ShardPlacement(shard: owner.shard, owner: owner, members: [], succession: [])]
    if hasNewOwner { rig.handle(.ownerChanged(owner.shard)) } else { rig.handle(.linkUp(owner.host)) }
    request.withUnsafeBytes { rig.receive(.left(BridgeRig.reign, by: owner.epoch, sequence: 4, $0), from: owner.host) }
    #expect(takeMessages(&rig).isEmpty)
    rig.commit()
    #expect(takeMessages(&rig).contains(.acknowledgement))
    #expect(records(rig).isEmpty)
    // The commit has ended the hold for later links too.
    rig.handle(.linkDown(owner.host))
    rig.handle(.linkUp(owner.host))
    request.withUnsafeBytes { rig.receive(.left(BridgeRig.reign, by: owner.epoch, sequence: 4, $0), from: owner.host) }
    #expect(takeMessages(&rig).contains(.acknowledgement))
  }

  @Test(arguments: Pause.allCases, [true, false]) func aPauseRecordsAnUnstoredRefund(pause: Pause, isRefund: Bool) {
    var rig = stage(asking: mail)
    rig.commits = pause == .afterCommit
    if pause == .beforeAnswer { rig.handle(.serve(false)) }
    rig.down((isRefund ? refund : confirmation) + Made.saveAnswer(player))
    rig.handle(.serve(false))
    rig.handle(.serve(true))
    rig.handle(.serve(false))
    let expected: [[UInt8]] = isRefund && pause != .afterCommit ? [refund] : []
    #expect(records(rig) == expected)
  }
}
