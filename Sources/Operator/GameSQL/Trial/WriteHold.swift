/// Keeps a map-server on trial from changing any table, except temporary ones of its own.
struct WriteHold {
  private static let tableLimit: Int = 1_024

  private var temporaryTables: Set<String> = []

  /// The setting under which a statement runs; `nil` holds the statement back. With that setting, the database itself
  /// refuses the writes that a statement's text does not show, such as those of a stored function.
  mutating func setting(for outline: StatementOutline) -> [UInt8]? {
    let table = outline.tables.first ?? ""
    switch outline.kind {
    case .temporary where temporaryTables.count < WriteHold.tableLimit:
      temporaryTables.insert(table)
      return WriteHold.setting("WRITE")
    case .session where outline.starts(with: "drop", "temporary"):
      temporaryTables.remove(table)
      return WriteHold.setting("WRITE")
    // `CREATE TABLE IF NOT EXISTS` changes no data, and the next query needs the table.
    case .harmless, .setting: return WriteHold.setting(outline.starts(with: "create") ? "WRITE" : "ONLY")
    case .rows where temporaryTables.contains(table), .write where outline.starts(with: "do"):
      return WriteHold.setting("ONLY")
    default: return nil
    }
  }

  /// Servers before MySQL 5.6.5 skip it.
  private static func setting(_ access: String) -> [UInt8] {
    Array("/*!50605 SET SESSION TRANSACTION READ \(access) */".utf8)
  }
}

extension SQLResult {
  /// It has no rows, and a column such as `map` or `last_map`.
  var isEmptyListOfMaps: Bool {
    rowCount == 0 && columns.contains { String(decoding: $0, as: UTF8.self).lowercased().contains("map") }
  }
}
