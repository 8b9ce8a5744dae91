import Control
import RathenaTree

/// Copies rows of one table to another server, byte for byte. All methods block.
struct RowCopy {
  /// A MyISAM table takes no writes while so many rows are read, which takes some milliseconds.
  private static let rangeRows: Int = 5_000
  /// Far below any `max_allowed_packet`.
  private static let batchBytes: Int = 256 << 10
  /// Few enough keys for an index lookup.
  private static let deletionKeys: Int = 200

  private let table: MovedTable
  private let source: MoveSession
  private let target: MoveSession
  private let targetName: ObjectName

  init(_ table: MovedTable, from source: MoveSession, to target: MoveSession, as name: ObjectName? = nil) {
    (self.table, self.source, self.target, targetName) = (table, source, target, name ?? table.name)
  }

  /// Fills an empty table. Rows that change meanwhile may be missing, old or doubled.
  func copyAll() throws(Fault) {
    let rows = table.name.sql + (table.hasHistory ? " FOR SYSTEM_TIME ALL t" : " t")
    guard let locator = table.locator?.keys[0] else { return try copy("INSERT", rows) }
    let key = "t." + locator.sql
    var rest = "NOT (\(key) <=> NULL)"
    while true {
      let query = "SELECT \(key) FROM \(rows) WHERE \(rest) ORDER BY 1 LIMIT \(RowCopy.rangeRows), 1"
      guard let cell = try source.cells(query).first else { break }
      let end = RowCopy.literal(cell, of: locator)
      // A unique value may have passed to a row of a later range. The journal then has both rows.
      try copy("REPLACE", "\(rows) WHERE \(rest) AND \(key) <= \(end)")
      rest = "\(key) > \(end)"
    }
    for condition in [rest, "\(key) <=> NULL"] { try copy("REPLACE", "\(rows) WHERE \(condition)") }
  }

  func replaceAll() throws(Fault) {
    if try target.finds("SELECT 1 FROM \(targetName.sql)") { try target.run("TRUNCATE TABLE \(targetName.sql)") }
    try copyAll()
  }

  /// Replaces the rows that match a row of a journal in the source, and the filter.
  func replaceRows(by locator: Locator, listedIn list: ObjectName, where filter: String) throws(Fault) {
    let keys = "SELECT DISTINCT \(locator.keyNames.joined(separator: ", ")) FROM \(list.sql)"
    var (tests, matches): ([String], [String]) = ([], [])
    func delete() throws(Fault) {
      try target.run("DELETE FROM \(targetName.sql) WHERE \(filter) AND (\(matches.joined(separator: " OR ")))")
      matches = []
    }
    try read(keys) { cell throws(Fault) in
      let column = locator.keys[tests.count]
      tests.append("\(column.sql) <=> \(cell.map { RowCopy.literal(Array($0), of: column) } ?? "NULL")")
      guard tests.count == locator.keys.count else { return }
      matches.append(tests.joined(separator: " AND "))
      tests = []
      if matches.count == RowCopy.deletionKeys { try delete() }
    }
    if !matches.isEmpty { try delete() }
    try copy("INSERT", "(\(keys)) j STRAIGHT_JOIN \(table.name.sql) t ON \(locator.match) WHERE \(filter)")
  }

  /// A value that compares in the column's own collation.
  private static func literal(_ cell: [UInt8], of column: MovedTable.Column) -> String {
    guard column.hasBytes else { return column.isNumber ? cell.text : "'\(cell.text)'" }
    return "_\(column.characterSet.isEmpty ? "binary" : column.characterSet) \(Quoting.sqlBytes(cell))"
  }

  /// The source writes each row as SQL, so that this process only joins them.
  private func copy(_ verb: String, _ rows: String) throws(Fault) {
    let values = table.columns.map(\.literalExpression).joined(separator: ", ',', ")
    // With its own buffer, the source unlocks the table before the target has taken the rows. That buffer cuts a text
    // to its estimated length, which is too short for some numbers. The empty SPACE makes the estimate unlimited.
    let query = "SELECT SQL_BUFFER_RESULT CONCAT(_binary'(', \(values), '),', SPACE(FLOOR(RAND()))) FROM \(rows)"
    let head = Array(
      "\(verb) INTO \(targetName.sql) (\(table.columns.map(\.sql).joined(separator: ", "))) VALUES ".utf8)
    var batch = head
    func flush() throws(Fault) {
      batch.removeLast()
      try target.run(batch)
      batch = head
    }
    try read(query) { row throws(Fault) in
      guard let row else {
        throw .blocked("a row of \(table.name) is too large to copy", "Raise the server's max_allowed_packet.")
      }
      batch.append(contentsOf: row)
      if batch.count >= RowCopy.batchBytes { try flush() }
    }
    if batch.count > head.count { try flush() }
  }

  private func read(_ query: String, take: (UnsafeRawBufferPointer?) throws(Fault) -> Void) throws(Fault) {
    var failure: Fault?
    try source.run(Array(query.utf8)) { cell in
      guard case .none = failure else { return }
      do throws(Fault) { try take(cell) } catch { failure = error }
    }
    if let failure { throw failure }
  }
}
