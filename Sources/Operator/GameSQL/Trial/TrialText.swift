/// A statement of a map-server on trial, read as the database reads it: with the content of `/*! */` comments.
package struct TrialText {
  private struct Token {
    let value: SQLLexer.Token
    /// Includes the white space and comments before it.
    let range: Range<Int>
  }

  /// `GET_LOCK` would take a lock from the running game.
  private static let lockFunctions: [SQLLexer.Token] = [.word("get_lock"), .word("release_lock")]

  private let bytes: [UInt8]
  private var tokens: [Token] = []

  package init(_ bytes: [UInt8]) {
    self.bytes = bytes
    var (lexer, start) = (SQLLexer(bytes, readsVersionedComments: true), 0)
    while let value = lexer.next() {
      let end = min(lexer.position, bytes.count)
      tokens.append(Token(value: value, range: start..<end))
      start = end
    }
  }

  func mentions(_ words: String...) -> Bool { words.contains { word in tokens.contains { $0.value == .word(word) } } }

  var writesFile: Bool { mentions("into") && mentions("outfile", "dumpfile") }
  var controlsTransactions: Bool { mentions("transaction", "autocommit", "tx_read_only", "transaction_read_only") }

  /// The query of a `CREATE TABLE ... SELECT`.
  package var query: [UInt8]? {
    guard let select = tokens.firstIndex(where: { $0.value == .word("select") }) else { return nil }
    // `WITH` also occurs in the definitions of columns and keys.
    let with = tokens[..<select].indices.first {
      tokens[$0].value == .word("with") && ![.word("system"), .word("parser")].contains(tokens[$0 + 1].value)
    }
    var first = with ?? select
    while first > 0, tokens[first - 1].value == .mark("(") { first -= 1 }
    return Array(bytes[tokens[first].range.lowerBound...])
  }

  /// A `CREATE TABLE` as one for a temporary table.
  package var asTemporary: [UInt8]? {
    guard tokens.lazy.map(\.value).starts(with: [.word("create"), .word("table")]) else { return nil }
    return Array("CREATE TEMPORARY".utf8) + bytes[tokens[0].range.upperBound...]
  }

  /// With 1 as the result of each function for named locks; `nil` if it has none.
  package var withoutLocks: [UInt8]? {
    var (result, copied): ([UInt8], Int) = ([], 0)
    for (name, bracket) in zip(tokens, tokens.dropFirst())
    where TrialText.lockFunctions.contains(name.value) && bracket.value == .mark("(") {
      result += bytes[copied..<name.range.lowerBound]
      result += " COALESCE(1, ".utf8
      copied = bracket.range.upperBound
    }
    return copied == 0 ? nil : result + bytes[copied...]
  }
}
