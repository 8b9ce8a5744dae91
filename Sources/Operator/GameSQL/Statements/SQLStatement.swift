import Wire

/// A statement whose values may be separate from its SQL. All text is bytes in the session's character set.
package struct SQLStatement: Equatable, Sendable {
  package enum Piece: Equatable, Sendable {
    case sql([UInt8])
    /// The unescaped content of one whole string literal.
    case text([UInt8])
  }

  package static let sizeLimit: Int = 16 << 20
  /// In these, the byte of a backslash can be half of a character. The byte of a quote never is.
  private static let ambiguousSets: Set<String> = ["big5", "cp932", "gb18030", "gbk", "sjis"]

  package let pieces: [Piece]

  package init(pieces: [Piece]) { self.pieces = pieces }
  package init(_ sql: some Sequence<UInt8>) { pieces = [.sql(Array(sql))] }

  var size: Int {
    pieces.reduce(0) { sum, piece in
      switch piece {
      case .sql(let bytes), .text(let bytes): sum + bytes.count
      }
    }
  }

  /// For a session that uses backslash escapes.
  package func bytes(characterSet: String) -> [UInt8] {
    let (quote, backslash) = (UInt8(ascii: "'"), UInt8(ascii: "\\"))
    var result: [UInt8] = []
    for piece in pieces {
      switch piece {
      case .sql(let bytes): result += bytes
      case .text(let bytes) where bytes.contains(backslash) && SQLStatement.ambiguousSets.contains(characterSet):
        result += " _\(characterSet)".utf8
        result += SQLStatement.hexadecimal(bytes)
      case .text(let bytes):
        result.append(quote)
        for byte in bytes {
          if byte == quote || byte == backslash { result.append(byte) }
          result.append(byte)
        }
        result.append(quote)
      }
    }
    return result
  }

  package func mentions(_ word: String) -> Bool { SQLLexer(bytes(characterSet: "binary")).contains(.word(word)) }

  /// With the number in place of each `ROW_COUNT()`.
  package func withRowCount(_ count: Int64) -> SQLStatement {
    SQLStatement(
      pieces: pieces.map { piece in
        guard case .sql(let bytes) = piece else { return piece }
        var (lexer, result, copied) = (SQLLexer(bytes), [UInt8](), 0)
        while let token = lexer.next() {
          var ahead: SQLLexer = lexer
          guard token == .word("row_count"), ahead.next() == .mark("("), ahead.next() == .mark(")") else { continue }
          result += bytes[copied..<lexer.position - "row_count".utf8.count] + "(\(count))".utf8
          (lexer, copied) = (ahead, ahead.position)
        }
        return .sql(result + bytes[copied...])
      })
  }

  static func hexadecimal(_ bytes: [UInt8]) -> [UInt8] { Array(" X'\(bytes.hex)' ".utf8) }
}

/// Why home does not run a volunteer's statement.
package struct SQLRefusal: Error, Equatable {
  package let reason: String
  /// The reason is the state of the mesh, and not the statement.
  package let isPassing: Bool

  package init(_ reason: String, isPassing: Bool = false) { (self.reason, self.isPassing) = (reason, isPassing) }
}
