import Control
import RathenaTree

/// Copies rows of one table to another server, byte for byte. All methods block.
struct RowCopy {
  /// A MyISAM table takes no writes while so many rows are read, which takes some milliseconds.
  private static let rangeRows: Int = 5_000
  /// Far below any `max_allowed_packet`, and few enough values for an index lookup.
  private static let batchLimit: (bytes: Int, rows: Int) = (256 << 10, 2_000)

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
    guard let locator = table.locator else { return try copy("INSERT", rows) }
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

  /// Replaces the rows whose locator is in the column `k` of a table of the source.
  func replaceRows(by locator: MovedTable.Column, listedIn list: ObjectName) throws(Fault) {
    let deletion = "DELETE FROM \(targetName.sql) WHERE \(locator.sql)"
    if try source.finds("SELECT 1 FROM \(list.sql) WHERE k <=> NULL") { try target.run(deletion + " <=> NULL") }
    let keys = "SELECT DISTINCT k FROM \(list.sql)"
    try relay(keys + " WHERE k IS NOT NULL", width: 1, between: deletion + " IN (", and: ")") { cell, _, batch in
      batch += RowCopy.literal(Array(cell), of: locator).utf8
    }
    try copy("INSERT", "(\(keys)) j STRAIGHT_JOIN \(table.name.sql) t ON t.\(locator.sql) <=> j.k")
  }

  /// A value that compares in the column's own collation.
  private static func literal(_ cell: [UInt8], of column: MovedTable.Column) -> String {
    guard column.hasBytes else { return column.isNumber ? cell.text : "'\(cell.text)'" }
    return "_\(column.characterSet.isEmpty ? "binary" : column.characterSet) \(Quoting.sqlBytes(cell))"
  }

  private func copy(_ verb: String, _ rows: String) throws(Fault) {
    let columns = table.columns
    let openings: [[UInt8]] = columns.map { Array(($0.isNumber ? "" : $0.hasBytes ? "_binary'" : "'").utf8) }
    // With its own buffer, the source unlocks the table before the target has taken the rows.
    let query = "SELECT SQL_BUFFER_RESULT \(columns.map(\.exactValue).joined(separator: ", ")) FROM \(rows)"
    let head = "\(verb) INTO \(targetName.sql) (\(columns.map(\.sql).joined(separator: ", "))) VALUES "
    let (quote, backslash) = (UInt8(ascii: "'"), UInt8(ascii: "\\"))
    try relay(query, width: columns.count, between: head, and: "") { cell, column, batch in
      guard !openings[column].isEmpty else { return batch += cell }
      batch += openings[column]
      for byte in cell {
        if byte == quote || byte == backslash { batch.append(byte) }
        batch.append(byte)
      }
      batch.append(quote)
    }
  }

  /// Turns the source's rows into lists for statements of the target.
  private func relay(
    _ query: String, width: Int, between head: String, and tail: String,
    write: (UnsafeRawBufferPointer, Int, inout [UInt8]) -> Void
  ) throws(Fault) {
    var batch: [UInt8] = []
    var (column, count) = (0, 0)
    var failure: Fault?
    func flush() {
      do throws(Fault) { try target.run(Array(head.utf8) + batch + Array(tail.utf8)) } catch { failure = error }
      (batch, count) = ([], 0)
    }
    try source.run(Array(query.utf8)) { cell in
      guard failure == nil else { return }
      if !batch.isEmpty { batch.append(UInt8(ascii: ",")) }
      if column == 0 { batch.append(UInt8(ascii: "(")) }
      if let cell { write(cell, column, &batch) } else { batch += "NULL".utf8 }
      column += 1
      guard column == width else { return }
      batch.append(UInt8(ascii: ")"))
      (column, count) = (0, count + 1)
      if batch.count >= RowCopy.batchLimit.bytes || count == RowCopy.batchLimit.rows { flush() }
    }
    if count > 0 { flush() }
    if let failure { throw failure }
  }
}
