/// What a statement does, and to which tables. It guides routing and turns, and never grants a volunteer anything.
package struct StatementOutline {
  /// Starts the statements of the node's own scripts, which belong in the host's database.
  package static let localMark: String = "/*mesh-local*/"

  private static let tableLimit: Int = 64
  private static let headLength: Int = 2
  private static let tableVerbs: Set<String> = ["insert", "replace", "update", "truncate", "describe", "desc"]
  private static let modifiers: Set<String> = [
    "delayed", "low_priority", "high_priority", "ignore", "into", "table", "if", "not", "exists",
  ]
  private static let clockWords: Set<String> = [
    "select", "now", "curdate", "curtime", "unix_timestamp", "from_unixtime", "date_format", "datediff", "date_add",
    "date_sub", "interval", "second", "minute", "hour", "day", "week", "month", "year",
  ]

  /// In lower case, without the database's name, in the order of their first mention.
  package private(set) var tables: [String] = []
  /// The result depends on an earlier statement of the session.
  private(set) var readsSession: Bool = false
  /// Every database gives the same answer.
  private(set) var readsOnlyClock: Bool = true
  let isMarkedLocal: Bool
  package let kind: StatementKind
  private var head: [SQLLexer.Token] = []

  package init(_ statement: SQLStatement) {
    let bytes = statement.bytes(characterSet: "binary")
    isMarkedLocal = bytes.starts(with: StatementOutline.localMark.utf8)
    kind = StatementKind(bytes)
    // For each open bracket, whether a comma is followed by a table.
    var (isInList, expectsTable, followsTable) = ([false], false, false)
    for token in SQLLexer(bytes) {
      note(token)
      let (expected, followed) = (expectsTable, followsTable)
      (expectsTable, followsTable) = (false, false)
      switch token {
      case .word(let word) where expected && StatementOutline.modifiers.contains(word): expectsTable = true
      case .word(let word) where head.count == 1 && StatementOutline.tableVerbs.contains(word):
        (expectsTable, isInList[0]) = (true, word == "update")
      case .word("from"), .word("join"), .word("table"), .word("tables"):
        (expectsTable, isInList[isInList.count - 1]) = (true, true)
      case .word("select"), .word("where"), .word("set"), .word("by"), .word("limit"), .word("update"), .word("add"),
        .word("into"), .word("dual"):
        isInList[isInList.count - 1] = false
      case .word(let name), .name(let name):
        followsTable = expected && tables.count < StatementOutline.tableLimit && !tables.contains(name)
        if followsTable { tables.append(name) }
      case .mark(".") where followed:
        tables.removeLast()
        expectsTable = true
      case .mark(","): expectsTable = isInList.last == true
      case .mark("("):
        isInList.append(expected)
        expectsTable = expected
      case .mark(")") where isInList.count > 1: isInList.removeLast()
      default: break
      }
    }
  }

  private mutating func note(_ token: SQLLexer.Token) {
    if head.count < StatementOutline.headLength, token != .mark(";"), !head.isEmpty || token != .mark("(") {
      head.append(token)
    }
    switch token {
    case .word("last_insert_id"), .word("row_count"), .word("found_rows"):
      (readsSession, readsOnlyClock) = (true, false)
    case .word(let word) where readsOnlyClock:
      readsOnlyClock = StatementOutline.clockWords.contains(word) || Int(word) != nil
    case .name, .mark("@"): readsOnlyClock = false
    default: break
    }
  }

  package func starts(with words: String...) -> Bool { head.starts(with: words.map(SQLLexer.Token.word)) }

  private var verb: String { if case .word(let word) = head.first { word } else { "" } }

  /// For messages. Values are left out, because they may be secret.
  var summary: String {
    String((verb.uppercased() + (tables.isEmpty ? "" : " on " + tables.joined(separator: ", "))).prefix(100))
  }
}
