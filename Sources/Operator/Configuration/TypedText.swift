/// Characters that keyboards, input methods and web pages put in the place of ASCII.
package enum TypedText {
  /// The two zero-width spaces, the end-of-file mark of DOS, and the direction marks of a path from Explorer.
  static let invisible: Set<Unicode.Scalar> = ["\u{feff}", "\u{200b}", "\u{1a}", "\u{200e}", "\u{202a}", "\u{202c}"]

  /// With ASCII for each space, digit, dash and full-width form. Not for paths, in which they are meant.
  package static func plain(_ text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.map { ascii(for: $0) ?? $0 }))
  }

  /// A span of time as the configuration takes it: `30`, `300ms`, `1,5 h`.
  package static func nanoseconds(_ text: String) -> Int? { try? Quantity.time.parse(plain(text)) }

  /// With ASCII for what separates words: spaces, invisible characters and the full-width colon. Each is padded with
  /// spaces, so that offsets stay the same. Bytes that are not UTF-8 stay as they are.
  static func withPlainSeparators(_ bytes: [UInt8]) -> [UInt8] {
    guard let text = String(validating: bytes, as: UTF8.self) else { return bytes }
    return text.unicodeScalars.flatMap { (scalar: Unicode.Scalar) -> [UInt8] in
      let plain: Unicode.Scalar? = invisible.contains(scalar) ? " " : ascii(for: scalar)
      guard let plain, plain == " " || plain == ":" else { return Array(scalar.utf8) }
      return [UInt8(ascii: plain)] + [UInt8](repeating: UInt8(ascii: " "), count: scalar.utf8.count - 1)
    }
  }

  private static func ascii(for scalar: Unicode.Scalar) -> Unicode.Scalar? {
    guard !scalar.isASCII else { return nil }
    if (0xff01...0xff5e).contains(scalar.value) { return Unicode.Scalar(scalar.value - 0xfee0) }
    switch scalar.properties.generalCategory {
    case .spaceSeparator: return " "
    case .dashPunctuation: return "-"
    case .decimalNumber: return scalar.properties.numericValue.map { Unicode.Scalar(UInt8(ascii: "0") + UInt8($0)) }
    default: return scalar == "’" ? "'" : scalar == "−" ? "-" : nil
    }
  }
}
