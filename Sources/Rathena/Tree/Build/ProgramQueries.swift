package import Control
package import WorldData

/// Finds the SQL in a map-server's C++ that uses other tables than stock rAthena does.
package enum ProgramQueries {
  /// Stock rAthena takes the name of every table from one of these variables.
  private static let stockTables: Set<Substring> = [
    "barter_table", "buyingstore_items_table", "buyingstores_table", "guild_storage_log_table", "item_db_name",
    "log_branch", "log_cash", "log_chat", "log_feeding", "log_gm", "log_mvpdrop", "log_npc", "log_pick", "log_zeny",
    "mapreg_table", "market_table", "mob_db_name", "mob_skill_db_name", "partybookings_table", "roulette_table",
    "sales_table", "vending_items_table", "vendings_table",
  ]
  private static let queryFunctions: Set<Substring> = [
    "Sql_Query", "Sql_QueryStr", "SqlStmt_Prepare", "SqlStmt_PrepareStr", "Prepare", "PrepareStr",
  ]
  private static let beforeTable: Set<String> = ["FROM", "INTO", "UPDATE", "JOIN", "TABLE", "TRUNCATE", "CALL"]
  private static let verbs: Set<Substring> = ["SELECT", "INSERT", "REPLACE", "DELETE", "SET"]

  /// Empty for a tree without sources.
  package static func places(in root: String, memo: FileMemo) throws(Fault) -> [MapList.Place] {
    var places: [MapList.Place] = []
    let folders: [String] = ["src/custom", "src/map"].filter(SourceTree(root: root).has)
    let wants: (String) -> Bool = { SourceTree.isSource($0) && !$0.hasPrefix(InstalledExtension.folder + "/") }
    let derive: (String, [UInt8]) -> [String] = { _, content in
      guard content.contains(text: "Sql") || content.contains(text: "mysql") else { return [] }
      return ProgramQueries.lines(in: content).map { String($0) }
    }
    let sources = try memo.walk("queries", folders, of: root, wants: wants, derive: derive)
    for source in sources {
      let numbers: [Int] = source.facts.compactMap { Int($0) }
      places += numbers.map { MapList.Place(file: source.path, line: $0) }
    }
    return places.sorted { ($0.file, $0.line) < ($1.file, $1.line) }
  }

  /// The line of the first string of each such C++ statement.
  package static func lines(in source: [UInt8]) -> [Int] {
    var (lines, line, index) = ([Int](), 1, 0)
    var (code, strings, firstLine) = ([UInt8](), [UInt8](), 0)
    var closer: UInt8?
    let bytes = source + [0, 0]
    while index < source.count {
      let (byte, next) = (bytes[index], bytes[index + 1])
      index += 1
      if byte == 0x0a { line += 1 }
      switch (closer, Unicode.Scalar(byte)) {
      case (0x2a, "*") where next == 0x2f: (closer, index) = (nil, index + 1)
      case (0x2a, _): break
      case (_?, "\\"): (index, line) = (index + 1, line + (next == 0x0a ? 1 : 0))
      case (byte, _), (_?, "\n"): closer = nil
      case (0x22, _): strings.append(byte)
      case (_?, _): break
      case (nil, "/") where next == 0x2a || next == 0x2f: (closer, index) = (next == 0x2a ? 0x2a : 0x0a, index + 1)
      case (nil, "\""), (nil, "'"): (closer, firstLine) = (byte, strings.isEmpty ? line : firstLine)
      case (nil, ";"), (nil, "{"), (nil, "}"):
        if !strings.isEmpty, usesOwnTable(strings, code: code) { lines.append(firstLine) }
        code.removeAll(keepingCapacity: true)
        strings.removeAll(keepingCapacity: true)
      case (nil, _): code.append(byte)
      }
    }
    return lines
  }

  private static func usesOwnTable(_ strings: [UInt8], code: [UInt8]) -> Bool {
    let words = String(decoding: strings, as: UTF8.self).split(separator: " ")
    let uses = zip(words, words.dropFirst() + [""]).filter { beforeTable.contains($0.0.uppercased()) }
    guard !uses.isEmpty else { return false }
    let names = String(decoding: code, as: UTF8.self).split { !($0.isLetter || $0.isNumber || $0 == "_") }
    // Messages have "from" and "into" too.
    let isSQL =
      names.contains(where: queryFunctions.contains)
      || uses.contains {
        beforeTable.contains(String($0.0)) && ($0.1.hasPrefix("`") || words.contains(where: verbs.contains))
      }
    return isSQL && !(names.contains(where: stockTables.contains) && uses.allSatisfy { $0.1.hasPrefix("`%s`") })
  }
}
