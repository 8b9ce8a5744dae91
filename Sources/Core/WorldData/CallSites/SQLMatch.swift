/// A template filled with the values from a statement's text. It takes one pass, without backtracking.
package struct SQLMatch: Sendable {
  package enum Piece: Hashable, Sendable {
    /// From the template, or a number that was printed here.
    case sql([UInt8])
    /// The unescaped content of one string literal.
    case text([UInt8])
  }

  package enum Player: Hashable, Sendable {
    case character(UInt32)
    case account(UInt32)
    case name([UInt8])
  }

  package private(set) var pieces: [Piece] = []
  /// The values of the holes that stand for a player.
  package private(set) var players: [Player] = []

  /// `nil` unless the template can produce the text.
  package init?(_ text: [UInt8], to template: SQLTemplate) {
    var rest = text[...]
    for piece in template.pieces {
      switch piece {
      case .sql(let bytes):
        guard rest.starts(with: bytes) else { return nil }
        rest.removeFirst(bytes.count)
        pieces.append(.sql(bytes))
      case .number(let hole):
        let sign = rest.first == UInt8(ascii: "-") ? 1 : 0
        let value = rest.prefix(sign + rest.dropFirst(sign).prefix { (0x30...0x39).contains($0) }.count)
        guard let number = SQLMatch.integer(value), accept(value, as: hole) else { return nil }
        rest.removeFirst(value.count)
        pieces.append(.sql(Array(String(number).utf8)))
      case .literal(let prefix, let hole, let suffix):
        guard let quote = rest.popFirst(), SQLLiteral.isQuote(quote),
          case (let content, .closed) = SQLLiteral.read(&rest, upTo: quote),
          content.count >= prefix.count + suffix.count, content.starts(with: prefix),
          content.suffix(suffix.count) == suffix[...],
          accept(content.dropFirst(prefix.count).dropLast(suffix.count), as: hole)
        else { return nil }
        pieces.append(.text(content))
      }
    }
    guard rest.isEmpty else { return nil }
  }

  private mutating func accept(_ value: ArraySlice<UInt8>, as hole: SQLTemplate.Hole) -> Bool {
    switch hole {
    case .text: break
    case .integer: return SQLMatch.integer(value) != nil
    case .name: players.append(.name(Array(value)))
    case .characterID, .accountID:
      guard let id = SQLMatch.integer(value).flatMap(UInt32.init(exactly:)) else { return false }
      players.append(hole == .characterID ? .character(id) : .account(id))
    }
    return true
  }

  /// Only as a script prints it.
  private static func integer(_ value: ArraySlice<UInt8>) -> Int64? {
    Int64(String(decoding: value.prefix(20), as: UTF8.self)).flatMap { String($0).utf8.elementsEqual(value) ? $0 : nil }
  }
}

/// MySQL's string literals.
package enum SQLLiteral {
  package enum End { case closed, open, afterBackslash }

  /// `\%` and `\_` keep their backslash, for `LIKE`.
  private static let escapes: [UInt8: [UInt8]] = [
    0x30: [0], 0x62: [8], 0x6e: [10], 0x72: [13], 0x74: [9], 0x5a: [26], 0x25: [0x5c, 0x25], 0x5f: [0x5c, 0x5f],
  ]

  package static func isQuote(_ byte: UInt8) -> Bool { byte == 0x27 || byte == 0x22 }

  /// Consumes and unescapes the rest of a literal, with its closing quote.
  package static func read(_ rest: inout ArraySlice<UInt8>, upTo quote: UInt8) -> (content: [UInt8], end: End) {
    var content: [UInt8] = []
    while let byte = rest.popFirst() {
      if byte == 0x5c {
        guard let escaped = rest.popFirst() else { return (content, .afterBackslash) }
        content += escapes[escaped] ?? [escaped]
        continue
      }
      if byte == quote {
        guard rest.first == quote else { return (content, .closed) }
        rest.removeFirst()
      }
      content.append(byte)
    }
    return (content, .open)
  }
}
