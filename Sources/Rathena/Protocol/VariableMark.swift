import Wire

/// A message that travels as a save, so that it counts exactly when the saves of its batch do.
///
/// The frame sets a character's variable and deletes it again, so a bridge that does not know the mark writes nothing lasting.
package enum VariableMark: String, Sendable {
  /// For the escrow of attachments. The index is the mail, and the value names the parts: 1 zeny, 2 items, 4 delivered.
  case mail = "mesh_mail"
  /// The player has received the `KeptAnswer` whose number is the value.
  case answer = "mesh_answer"

  /// Nil unless the frame is this mark.
  package func value(in frame: Frame) -> UInt64? {
    guard frame.command == Command.saveRegistry else { return nil }
    var reader = Reader(UnsafeRawBufferPointer(rebasing: frame.bytes.dropFirst(VariableChange.headerSize)))
    guard let change = try? VariableChange(&reader), change.name.dropLast().elementsEqual(rawValue.utf8) else {
      return nil
    }
    return change.number.map(UInt64.init(bitPattern:))
  }

  package func frame(for player: PlayerKey, index: UInt32 = 0, value: UInt64) -> [UInt8] {
    let name = Array(rawValue.utf8) + [0]
    let assignment = written(14 + name.count) {
      $0.shortBytes(name)
      $0.u32(index)
      $0.u8(0)
      $0.u64(value)
    }
    return VariableChange.frame([assignment, VariableChange.deletion(of: name, index: index)], for: player)
  }
}
