import RathenaTree

/// Finds the files that a map-server says it cannot open, in output that arrives in pieces.
package struct UnloadedFiles {
  /// The text before a path, and the byte after it: scripts, script lists and databases.
  private static let messages: [(before: String, after: UInt8)] = [
    ("Can't find source file \"", 0x22), ("npc_parsesrcfile: File not found '", 0x27),
    ("Failed to read file '", 0x27), ("a file skipping it : '", 0x27),
    ("Map configuration file not found at: ", 0x0a), (" database file from '", 0x27),
  ]
  /// A database that opens but has a syntax error fails at home too.
  private static let databaseStart: String = "Failed to open "
  private static let lineLimit: Int = 1_024

  private var unfinished: [UInt8] = []

  package init() {}

  /// The normalized paths in the lines that this piece completes.
  package mutating func paths(in piece: UnsafeRawBufferPointer) -> [String] {
    guard let last = piece.lastIndex(of: 0x0a) else {
      unfinished = (unfinished + piece).suffix(UnloadedFiles.lineLimit)
      return []
    }
    let text = unfinished + piece[...last]
    unfinished = Array(piece[(last + 1)...].suffix(UnloadedFiles.lineLimit))
    var paths: [String] = []
    for (before, after) in UnloadedFiles.messages {
      var start = 0
      while let found = RuleText.offset(of: before, in: text, from: start) {
        start = found + before.utf8.count
        if before.hasPrefix(" database") {
          let line = Array(text[(text[..<found].lastIndex(of: 0x0a) ?? 0)..<found])
          guard RuleText.offset(of: UnloadedFiles.databaseStart, in: line) != nil else { continue }
        }
        let path = text[start...].prefix { $0 != after && $0 != 0x0a }
        paths.append(TreePath.normalized(String(decoding: path, as: UTF8.self)))
      }
    }
    return paths
  }
}
