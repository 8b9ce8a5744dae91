/// A line of a file as people type it, or paste it from a web page or a file manager.
package struct TypedLine: Sendable {
  package struct Entry: Sendable {
    /// In lower case, with `_` for `-` and spaces.
    package let key: String
    /// Without quotes.
    package let value: String
    /// With its `#` or `//`, or empty.
    package let comment: String

    /// The value as yes or no, in the words that the node's configuration takes.
    package var truth: Bool? {
      let word = value.lowercased()
      return Shape.wordsForTrue.contains(word) ? true : Shape.wordsForFalse.contains(word) ? false : nil
    }
  }

  private static let quotes: String = "\"'`“”„‘’"

  /// Counted from 1.
  package let number: Int
  /// Without the line end. A comment may be in any code page.
  package let bytes: [UInt8]
  /// Without invisible characters and surrounding white space.
  package let text: String

  /// Every line of a file that `SavedText` has decoded.
  package static func all(in text: [UInt8]) -> [TypedLine] {
    var lines = text.split(separator: 0x0a, omittingEmptySubsequences: false)
    if lines.last?.isEmpty == true { lines.removeLast() }
    return lines.enumerated().flatMap { index, line -> [TypedLine] in
      // Some editors also show Unicode's other separators as line ends.
      let parts = String(validating: line, as: UTF8.self)?.split(whereSeparator: \.isNewline) ?? []
      let pieces: [[UInt8]] = parts.count > 1 ? parts.map { Array($0.utf8) } : [Array(line)]
      return pieces.map { TypedLine($0, number: index + 1) }
    }
  }

  private init(_ bytes: [UInt8], number: Int) {
    (self.bytes, self.number) = (bytes, number)
    var text = String(decoding: bytes, as: UTF8.self)
    text.unicodeScalars.removeAll(where: TypedText.invisible.contains)
    self.text = String(TypedLine.trimmed(text[...]))
  }

  /// Whether the line is empty or a comment.
  package var isBlank: Bool { TypedLine.isBlank(text[...]) }

  /// The line as `key: value` or `key = value`. A comment follows white space or the closing quote.
  package var entry: Entry? {
    guard !isBlank, let separator = text.firstIndex(where: { ":=：".contains($0) }) else { return nil }
    let key = text[..<separator].lowercased().split { $0.isWhitespace || $0 == "-" }.joined(separator: "_")
    let rest = TypedLine.trimmed(text[separator...].dropFirst())
    if let first = rest.first, TypedLine.quotes.contains(first) {
      for end in rest.indices.dropFirst() where TypedLine.quotes.contains(rest[end]) {
        let tail = rest[end...].dropFirst().drop(while: \.isWhitespace)
        guard TypedLine.isBlank(tail) else { continue }
        return Entry(key: key, value: String(rest[..<end].dropFirst()), comment: String(tail))
      }
    }
    let end = rest.indices.first { rest[$0].isWhitespace && TypedLine.isBlank(rest[$0...].dropFirst()) }
    let value = rest[..<(end ?? rest.endIndex)]
    return Entry(
      key: key, value: String(TypedLine.trimmed(value)), comment: String(rest[value.endIndex...].dropFirst()))
  }

  /// Whether text is empty or starts a comment.
  package static func isBlank(_ text: Substring) -> Bool {
    text.isEmpty || text.utf8.starts(with: "#".utf8) || text.utf8.starts(with: "//".utf8)
  }

  /// Whether a value starts or ends with a quote or with white space.
  static func hasStrayEnds(_ value: String) -> Bool {
    "\(value.prefix(1))\(value.suffix(1))".contains { $0.isWhitespace || quotes.contains($0) }
  }

  private static func trimmed(_ text: Substring) -> Substring {
    var text = text.drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return text
  }
}
