import Wire

/// Finds a token, a request line or a welcome line in whatever a person has copied with it.
///
/// Only the line's own characters are kept, so quotes, chat formatting, line breaks and invisible characters do not
/// matter. A line can end wherever something was removed, and its checksum decides where it does.
package struct PastedText {
  package enum Failure: Error {
    case tooLong
    case severalLines

    package var cause: String {
      switch self {
      case .tooLong: "the pasted text is too long"
      case .severalLines: "the pasted text has more than one; paste only the one for this host"
      }
    }
  }

  /// In bytes. A screen full of text fits.
  package static let limit: Int = 16 << 10
  /// No line has this many characters.
  private static let lineLimit: Int = 1_000
  /// A shorter run of characters is taken for a word of a sentence.
  private static let wordLimit: Int = 20

  private let text: String
  private var characters: [UInt8] = []
  /// Offsets in `characters`, in rising order.
  private var breaks: [Int] = []

  package init(_ text: String) throws(Failure) {
    guard text.utf8.count <= PastedText.limit else { throw .tooLong }
    self.text = text
    for scalar in text.unicodeScalars {
      let kept = PastedText.characters(for: scalar)
      // Markdown puts underscores directly after a word.
      let mayFollowLine = kept.isEmpty || scalar == ":" || scalar == "_"
      if mayFollowLine, breaks.last != characters.count { breaks.append(characters.count) }
      characters += kept
    }
  }

  /// The line that begins with `prefix`. If none is intact, the result is the text whose error explains the most.
  package func line(beginningWith prefix: String, isIntact: (String) -> Bool) throws(Failure) -> String {
    let starts = characters.ranges(of: Array(prefix.utf8)).map(\.lowerBound)
    var lines: Set<String> = []
    for (start, next) in zip(starts, starts.dropFirst() + [characters.count]) {
      let (body, limit) = (start + prefix.utf8.count, min(next, start + PastedText.lineLimit))
      let ends = breaks.filter { $0 > body && $0 < limit } + [limit]
      func line(to end: Int) -> String { String(decoding: characters[start..<end], as: UTF8.self) }
      if let intact = ends.lazy.map(line).first(where: isIntact) {
        lines.insert(intact)
      } else if let last = zip([body] + ends, ends).filter({ $1 - $0 >= PastedText.wordLimit }).last {
        lines.insert(line(to: last.1))
      }
    }
    guard lines.count <= 1 else { throw .severalLines }
    return lines.first ?? text
  }

  /// Word processors and phones replace hyphens with other dashes.
  private static func characters(for scalar: Unicode.Scalar) -> [UInt8] {
    switch scalar {
    case "\u{2010}", "\u{2011}", "\u{2013}", "\u{2212}": Array("-".utf8)
    case "\u{2014}": Array("--".utf8)
    case _ where scalar == ":" || scalar.isASCII && Base64URL.isDigit(UInt8(scalar.value)):
      [UInt8(scalar.value)]
    default: []
    }
  }
}
