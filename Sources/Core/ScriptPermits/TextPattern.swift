/// A text with parts that scripts compute. It ignores the case of ASCII letters, as most of rAthena's look-ups do.
package struct TextPattern: Hashable, Comparable, Sendable {
  /// Stands for any run of digits and minus signs.
  package static let numberMark: UInt8 = 1
  /// Stands for any run of bytes.
  package static let anyMark: UInt8 = 2
  package static let anything: TextPattern = TextPattern([anyMark])

  package let bytes: [UInt8]

  package init(_ text: some Sequence<UInt8>) { bytes = Self.folded(text) }

  package var isExact: Bool { !bytes.contains(where: Self.isMark) }

  package static func < (left: TextPattern, right: TextPattern) -> Bool {
    left.bytes.lexicographicallyPrecedes(right.bytes)
  }

  /// The analysis reads legacy encodings as Latin-1, so a byte and its UTF-8 form get the same result.
  package static func folded(_ text: some Sequence<UInt8>) -> [UInt8] {
    var result: [UInt8] = []
    for var byte in text {
      while byte & 0xc0 == 0x80, let lead = result.last, lead & 0xfe == 0xc2 {
        result.removeLast()
        byte = lead << 6 | byte & 0x3f
      }
      result.append(byte &- 0x41 < 26 ? byte | 0x20 : byte)
    }
    return result
  }

  /// Takes at most one step for each pair of bytes.
  package func matches(folded text: [UInt8]) -> Bool {
    guard let first = bytes.firstIndex(where: Self.isMark) else { return bytes == text }
    if bytes.count == 1, bytes[0] == Self.anyMark { return true }
    guard text.starts(with: bytes[..<first]) else { return false }
    // The lengths of the prefixes of `text` that match so far, ascending.
    var ends = [first]
    for byte in bytes[first...] where !ends.isEmpty {
      var next: [Int] = []
      for var end in ends {
        if !Self.isMark(byte) {
          if end < text.count, text[end] == byte { next.append(end + 1) }
        } else if end > next.last ?? -1 {
          next.append(end)
          while end < text.count, byte == Self.anyMark || text[end] &- 0x30 < 10 || text[end] == 0x2d {
            end += 1
            next.append(end)
          }
        }
      }
      ends = next
    }
    return ends.last == text.count
  }

  private static func isMark(_ byte: UInt8) -> Bool { byte == numberMark || byte == anyMark }
}
