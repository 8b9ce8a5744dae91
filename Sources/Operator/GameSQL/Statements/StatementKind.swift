/// What a statement does, as `extension/mesh/sql_kinds.inc` defines it.
package enum StatementKind: String, Sendable {
  case harmless, setting, session, temporary, rows, write

  private static let firstWordLimit: Int = 5

  package init(_ bytes: [UInt8]) {
    let words = SQLLexer(bytes).lazy.compactMap { token -> String? in
      if case .word(let word) = token { word } else { token == .mark("@") ? "@" : nil }
    }
    let start = Array(words.prefix(StatementKind.firstWordLimit))
    let row = StatementKind.table.first { start.starts(with: $0.first) && ($0.word.isEmpty || words.contains($0.word)) }
    self = row?.kind ?? .write
  }

  /// A standby may run it beside the shard's owner.
  var isHarmless: Bool { self == .harmless || self == .setting }
}
