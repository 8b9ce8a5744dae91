/// Splits SQL into tokens and skips its comments. It accepts any bytes.
struct SQLLexer: Sequence, IteratorProtocol {
  enum Token: Equatable {
    /// A keyword, number or unquoted name, in lower case.
    case word(String)
    /// A name in backticks, in lower case.
    case name(String)
    case text
    case mark(Unicode.Scalar)
  }

  private let bytes: [UInt8]
  private let readsVersionedComments: Bool
  /// The end of the last token.
  private(set) var position: Int = 0

  init(_ bytes: [UInt8], readsVersionedComments: Bool = false) {
    (self.bytes, self.readsVersionedComments) = (bytes, readsVersionedComments)
  }

  mutating func next() -> Token? {
    while position < bytes.count {
      let (start, first) = (position, Unicode.Scalar(bytes[position]))
      position += 1
      switch first {
      case "\0"..." ": break
      case "#": skipLine()
      case "-" where peek(0) == "-" && peek(1) <= " ": skipLine()
      case "/" where readsVersionedComments && peek(0) == "*" && (peek(1) == "!" || peek(1) == "M" && peek(2) == "!"):
        position += peek(1) == "!" ? 2 : 3
        while ("0"..."9").contains(peek(0)) { position += 1 }
      case "/" where peek(0) == "*":
        position += 1
        while position < bytes.count, peek(0) != "*" || peek(1) != "/" { position += 1 }
        position += 2
      case "'", "\"":
        while position < bytes.count, peek(0) != first { position += peek(0) == "\\" ? 2 : 1 }
        position += 1
        return .text
      case "`":
        while position < bytes.count, peek(0) != "`" { position += 1 }
        defer { position += 1 }
        return .name(lowered(from: start + 1))
      case _ where SQLLexer.isInWord(first):
        while SQLLexer.isInWord(peek(0)) { position += 1 }
        return .word(lowered(from: start))
      default: return .mark(first)
      }
    }
    return nil
  }

  /// The SQL before, between and after the question marks of a prepared statement.
  static func parts(ofPrepared bytes: [UInt8]) -> [[UInt8]] {
    guard bytes.contains(UInt8(ascii: "?")) else { return [bytes] }
    var (lexer, start, parts) = (SQLLexer(bytes), 0, [[UInt8]]())
    while let token = lexer.next() {
      guard token == .mark("?") else { continue }
      parts.append(Array(bytes[start..<lexer.position - 1]))
      start = lexer.position
    }
    return parts + [Array(bytes[start...])]
  }

  private func peek(_ distance: Int) -> Unicode.Scalar {
    position + distance < bytes.count ? Unicode.Scalar(bytes[position + distance]) : "\0"
  }

  private mutating func skipLine() { while position < bytes.count, peek(0) != "\n" { position += 1 } }

  private func lowered(from start: Int) -> String {
    String(unsafeUninitializedCapacity: position - start) { text in
      for index in start..<position { text[index - start] = bytes[index] &- 65 < 26 ? bytes[index] + 32 : bytes[index] }
      return position - start
    }
  }

  private static func isInWord(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar {
    case "a"..."z", "A"..."Z", "0"..."9", "_", "$": true
    default: !scalar.isASCII
    }
  }
}
