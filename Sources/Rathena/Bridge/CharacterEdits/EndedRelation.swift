import RathenaProtocol
import Wire

/// The end of a marriage or a friendship, as one of the two characters must hear it again. See "Ended relations" in
/// `docs/internals/across-shards.md`.
enum EndedRelation: Equatable {
  case partner(UInt32)
  /// The account is nil if that friend has left the game.
  case friend(UInt32, account: UInt32?)

  func write(for character: UInt32, _ step: inout Step) {
    let request: [UInt8]
    switch self {
    // The former partner may have married again.
    case .partner: request = Self.frame(Command.divorce, character, 0)
    case .friend(let friend, _): request = Self.frame(Command.removeFriend, character, friend)
    }
    step.sendUp(upTo: request.count) { $0.append(request) }
  }

  func tell(_ character: UInt32, at stream: Downstream, _ step: inout Step) {
    switch self {
    case .partner(let partner): step.send(Self.frame(Command.divorced, character, partner), to: stream.id)
    case .friend(let friend, let account):
      guard stream.hasRelay, let account else { return }
      let target: [UInt8] = written(4) { $0.u32(character) }
      var notice = RelayMessage(topic: RelayTopic.friendRemoval.rawValue, .character, target: target)
      (notice.actor, notice.account) = (friend, account)
      step.relay(notice, to: [stream.id])
    }
  }

  private static func frame(_ command: UInt16, _ character: UInt32, _ other: UInt32) -> [UInt8] {
    written(10) {
      $0.command(command)
      $0.u32(character)
      $0.u32(other)
    }
  }
}
