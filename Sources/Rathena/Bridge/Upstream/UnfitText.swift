import RathenaProtocol
import Wire

/// Text that the database's character set cannot hold. Only the database can tell, so the field checks let it pass.
enum UnfitText {
  /// An illegal mix of collations, an invalid character string, and an incorrect string value.
  private static let errors: [UInt32] = [1_267, 1_300, 1_366]

  static func isCause(of failure: SQLFailure) -> Bool { errors.contains(failure.number) }

  /// What to repeat in place of a save that was rejected for its text. Nil if all of its text is ASCII.
  static func removed(from save: Frame, _ layouts: FrameLayouts) -> PackedFrame? {
    let bytes = save.command == Command.saveRegistry ? try? withPlainVariables(save) : withPlainName(save, layouts)
    guard let bytes, !bytes.elementsEqual(save.bytes) else { return nil }
    return bytes.asFrame(.toCharServer, PackedFrame.init)
  }

  /// Each variable has a statement of its own, so the first attempt has written every text that fits.
  private static func withPlainVariables(_ save: Frame) throws(WireError) -> [UInt8] {
    var plain: [[UInt8]] = []
    try VariableChange.forEach(in: save.bytes) {
      if $0.name.allSatisfy(UTF8.isASCII), $0.text?.allSatisfy(UTF8.isASCII) != false { plain.append(Array($0.entry)) }
    }
    return VariableChange.frame(plain, for: try PlayerKey(account: save.u32(at: 4), character: save.u32(at: 8)))
  }

  /// The name of a pet or homunculus shares a statement with its progress. A character's save does not write the name.
  private static func withPlainName(_ save: Frame, _ layouts: FrameLayouts) -> [UInt8]? {
    guard save.command != Command.saveCharacter, let row = layouts[save.command], let record = row.record,
      let name = record["name"], save.count == row.head.size + record.size
    else { return nil }
    var bytes = [UInt8](save.bytes)
    for index in row.head.size + name.offset..<row.head.size + name.end where !UTF8.isASCII(bytes[index]) {
      bytes[index] = UInt8(ascii: "?")
    }
    return bytes
  }
}
