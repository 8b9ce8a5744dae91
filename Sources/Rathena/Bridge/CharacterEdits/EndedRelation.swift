import RathenaProtocol
import Wire

/// The end of a marriage or a friendship, as one of the two characters must hear it again.
///
/// A character misses it during a crossing, an entry or a logout, and its older data can bring the relation back. The
/// bridge therefore repeats the edit when the logout is settled or a map-server loads the inventory. It never repeats a
/// divorce or a removal after the character has been in play, because that could undo a new relation. The relation can
/// stay if the bridge ends before it has stored the ending, or the map-server crashes before it saves the change.
package struct EndedRelation: Hashable, Sendable {
  enum Kind: UInt8 { case marriage, friendship }

  let kind: Kind
  /// The account is 0 unless that is a friend who is in the game.
  let other: PlayerKey

  func write(for character: UInt32, _ step: inout Step) {
    // The former partner may have married again.
    let (command, second) = kind == .marriage ? (Command.divorce, 0) : (Command.removeFriend, other.character)
    step.sendUp(.frame(command, character, second))
  }

  func tell(_ character: UInt32, at stream: Downstream, _ step: inout Step) {
    if kind == .marriage { return step.send(.frame(Command.divorced, character, other.character), to: stream.id) }
    guard other.account != 0 else { return }
    let target: [UInt8] = written(4) { $0.u32(character) }
    var notice = RelayMessage(topic: RelayTopic.friendRemoval.rawValue, .character, target: target)
    (notice.actor, notice.account) = (other.character, other.account)
    step.relay(notice, to: [stream.id])
  }
}
