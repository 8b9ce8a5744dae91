/// Judges the text of a script's query, given as a `NamePattern`.
enum SQLText {
  /// They read a table, or what an earlier statement has left in the session.
  private static let databaseWords: Set<Substring> = ["from", "into", "last_insert_id", "row_count", "found_rows"]

  /// False only for `SET NAMES`, and for a `SELECT` that any database answers alike.
  static func needsOperatorDatabase(_ query: String) -> Bool {
    let unknown = Character(NamePattern.anything)
    let words = query.lowercased().split { !($0.isLetter || $0.isNumber || $0 == "_" || $0 == unknown) }
    if words.starts(with: ["set", "names"]) { return false }
    return words.first != "select" || query.contains(unknown) || words.contains(where: databaseWords.contains)
  }
}
