import RathenaProtocol
import Wire

/// The `carry` messages of unanswered crossings. A request to cross waits for a bridge and is repeated to the next one, so
/// its message goes with it each time.
struct CarriedSessions {
  /// By character.
  private var messages: NewestEntries<UInt32, RelayMessage?> = NewestEntries(atLeast: LinkLimits.players)

  mutating func keep(_ message: RelayMessage) { messages.set(message, for: message.actor) }

  /// The message that must precede this frame to the bridge.
  func message(before frame: UnsafeRawBufferPointer, _ dialect: LinkDialect) -> RelayMessage? {
    guard Command.of(frame) == Command.changeServer,
      let change = try? ChangeServerFrame(Frame(frame, table: dialect.toCharServer))
    else { return nil }
    return messages[change.player.character] ?? nil
  }

  /// Any frame for a map-server.
  mutating func note(answer frame: UnsafeRawBufferPointer, _ dialect: LinkDialect) {
    let command: UInt16 = Command.of(frame)
    guard command == Command.changeServerAnswer || command == Command.authAccepted,
      let frame = try? Frame(frame, table: dialect.toMapServer),
      let player = try? command == Command.authAccepted
        ? AuthAcceptedFrame(frame, dialect.character.entry).player : ChangeServerFrame(frame).player
    else { return }
    messages.set(nil, for: player.character)
  }
}
