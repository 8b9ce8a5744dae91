import RathenaProtocol
import Wire

// Connects the players' mailboxes to the char-link.
extension StockMapServer {
  /// `@mail NAME` and `@collect`. False for other words, and if the player cannot use mail now.
  mutating func useMail(_ words: [String], by account: UInt32, _ now: UInt64, into effects: inout PartEffects) -> Bool {
    guard link == .online, var player = players[account], player.missingStorage.isEmpty,
      !player.mailbox.awaitsAnswer(at: now)
    else { return false }
    let character: UInt32 = player.character.player.character
    let request: [UInt8]? =
      switch (words[0], words.count) {
      case ("@mail", 2): player.mailbox.send(from: &player.character, to: words[1], now: now)
      case ("@collect", 1): player.mailbox.nextRequest(of: character, now: now)
      default: nil
      }
    guard let request else { return false }
    players[account] = player
    effects.steps.append(.send(charServer, request))
    let command: UInt16 = request.withUnsafeBytes(Command.of)
    guard PaidRequest(command) != nil else { return true }
    effects.report("request", ["account": .number(account), "command": .text(String(command, radix: 16))])
    meshExtension.announce(command, of: character)
    if command == Command.sendMail { meshExtension.noteChange(of: [account], now: now) }
    return true
  }

  /// 3848, 384a and 384d. As in rAthena, an answer for a player who is not in the game here is lost.
  mutating func receiveMail(_ frame: Frame, isKept: Bool = false, _ now: UInt64, into effects: inout PartEffects)
    throws(WireError)
  {
    let character: UInt32 = try frame.u32(at: frame.command == Command.mailSent ? 8 : 4)
    guard var player = player(withCharacter: character) else { return }
    if frame.command == Command.inbox {
      try player.mailbox.load(frame)
    } else if try player.mailbox.receive(frame, isKept: isKept, by: &player.character) {
      effects.report("gain", ["account": .number(player.account), "command": .text(String(frame.command, radix: 16))])
      meshExtension.noteChange(of: [player.account], now: now)
    }
    players[player.account] = player
    if player.connection == nil { leave(player.account, now, into: &effects) }
  }

  mutating func giveKeptAnswers(_ now: UInt64, into effects: inout PartEffects) {
    guard link == .online else { return }
    let ready: [KeptAnswer] = meshExtension.answers.take { [players] in
      players[$0.account].map { $0.state == .playing && $0.missingStorage.isEmpty } ?? false
    }
    for answer in ready {
      effects.steps.append(.send(charServer, FollowingAnswers.receipt(for: answer)))
      answer.frame.withUnsafeBytes {
        do throws(WireError) {
          try receiveMail(Frame($0, table: .toMapServer), isKept: true, now, into: &effects)
        } catch {
          effects.report("bad frame", ["because": .text("\(error)")])
        }
      }
    }
  }

  /// 3834. A member who is in the game here keeps the items, because the fake has no guild storage.
  func askForBoundItems(_ departure: Frame, into effects: inout PartEffects) throws(WireError) {
    let member: PlayerKey = PlayerKey(account: try departure.u32(at: 6), character: try departure.u32(at: 10))
    guard player(withCharacter: member.character) == nil else { return }
    effects.send(charServer, 12) {
      $0.command(Command.returnBoundItems)
      $0.u32(member.character)
      $0.u32(member.account)
      $0.u16(UInt16(FakeGuild.id))
    }
  }

  private func player(withCharacter character: UInt32) -> MapPlayer? {
    players.values.first { $0.character.player.character == character && $0.state == .playing }
  }
}
