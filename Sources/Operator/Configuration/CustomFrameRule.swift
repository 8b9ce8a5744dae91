/// An element of `bridge.custom_frames`: `0x30b0`, `0x30b1 account 4` or `0x30b2 character 2`.
package struct CustomFrameRule: Hashable, Sendable {
  package let command: UInt16
  /// The offset of an id that must be a visitor's. At most one is set.
  package private(set) var account: Int?
  package private(set) var character: Int?

  package init?(_ text: String) {
    let words = text.lowercased().split(separator: " ")
    guard let first = words.first, first.hasPrefix("0x"), first.dropFirst(2).allSatisfy(\.isHexDigit),
      let command = UInt16(first.dropFirst(2), radix: 16)
    else { return nil }
    self.command = command
    if words.count == 1 { return }
    // The command takes the first two bytes.
    guard words.count == 3, let offset = UInt16(words[2]), offset >= 2 else { return nil }
    switch words[1] {
    case "account": account = Int(offset)
    case "character": character = Int(offset)
    default: return nil
    }
  }
}
