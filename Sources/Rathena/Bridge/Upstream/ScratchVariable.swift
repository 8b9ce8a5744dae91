import RathenaProtocol
import Wire

/// At every kill, rAthena's achievements set the character variable `ARG0` and clear it again. Each save would then delete
/// a row that does not exist, and make the login-server read the account.
struct ScratchVariable {
  /// A 3004 after its ids: one change, the name, index 0, and "delete the number".
  private static let deletion: [UInt8] = [1, 0, 5] + Array("ARG0".utf8) + [0, 0, 0, 0, 0, 1]

  /// By character: whether the last save of variables was that deletion.
  private var isDeleted: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: Presence.limit)

  func isRepeatedDeletion(_ frame: Frame) -> Bool {
    ScratchVariable.read(frame).map { $0.isDeletion && isDeleted[$0.character] == true } ?? false
  }

  /// For each frame that the char-server will get.
  mutating func note(_ frame: Frame) {
    if let save = ScratchVariable.read(frame) { isDeleted.set(save.isDeletion, for: save.character) }
  }

  private static func read(_ frame: Frame) -> (character: UInt32, isDeletion: Bool)? {
    guard frame.command == Command.saveRegistry, let character = try? frame.subject().character else { return nil }
    return (character, frame.bytes.dropFirst(12).elementsEqual(deletion))
  }
}
