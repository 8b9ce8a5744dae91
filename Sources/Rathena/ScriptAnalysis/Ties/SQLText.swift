/// Judges the text of a script's query, given as a `NamePattern`.
enum SQLText {
  private static let beforeTable: Set<Substring> = ["from", "join", "into", "update", "exists"]

  /// False only for a query that names no table, or only the mesh's own `p2p_` tables, which do not affect the game.
  static func needsOperatorDatabase(_ query: String) -> Bool {
    let unknown = Character(NamePattern.anything)
    let words = query.lowercased().split { !($0.isLetter || $0.isNumber || $0 == "_" || $0 == unknown) }
    let tables = zip(words, words.dropFirst()).filter { beforeTable.contains($0.0) }.map(\.1)
    if tables.isEmpty { return words.first != "select" || query.contains(unknown) }
    return !tables.allSatisfy { $0.hasPrefix("p2p_") }
  }
}
