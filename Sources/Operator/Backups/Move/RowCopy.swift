import Control
import RathenaTree

/// Copies rows of one table to another server, byte for byte. All methods block.
struct RowCopy {
  /// A MyISAM table takes no writes while so many rows are read, which takes some milliseconds.
  private static let rangeRows: Int = 5_000
  /// Few enough keys for an index lookup.
  private static let deletionKeys: Int = 200

  private let table: MovedTable
  private let format: RowFormat
  private let source: MoveSession
  private let target: MoveSession
  private let targetName: ObjectName

  init(_ table: MovedTable, from source: MoveSession, to target: MoveSession, as name: ObjectName? = nil) {
    (self.table, self.source, self.target, targetName) = (table, source, target, name ?? table.name)
    format = RowFormat(table.columns + table.period, qualifier: "t.")
  }

  /// Fills an empty table, and compares it with the rows that were read.
  ///
  /// - Parameter isChanging: others write meanwhile, so that their rows may be missing, old or doubled.
  func copyAll(isChanging: Bool = false) throws(Fault) {
    let rows: String = table.hasHistory ? " FOR SYSTEM_TIME ALL t" : " t"
    let sent: RowChecksum = try copyRanges(of: table.name.sql + rows)
    let found: [String] = try target.values(
      "SELECT \(RowChecksum.columns(format.checksumExpression)) FROM \(targetName.sql)\(rows)")
    // A row that was read twice has replaced itself, and the sum cannot show which version has stayed.
    let hasReplacedRows: Bool = isChanging && UInt64(found[0]) ?? .max < sent.rows
    guard found == sent.cells || hasReplacedRows else {
      throw .blocked(
        "the copy of the table \(table.name) differs from its original",
        "If it has large values, raise max_allowed_packet on both servers.")
    }
  }

  private func copyRanges(of rows: String) throws(Fault) -> RowChecksum {
    // A unique value may have passed to a row of a later range. The journal then has both rows.
    let writer: InsertWriter = writer(table.locator == nil ? "INSERT" : "REPLACE")
    guard let locator = table.locator?.keys[0] else {
      try copy(rows, with: writer)
      return writer.checksum
    }
    let key = "t." + locator.sql
    var rest = "NOT (\(key) <=> NULL)"
    while true {
      let query = "SELECT \(key) FROM \(rows) WHERE \(rest) ORDER BY 1 LIMIT \(RowCopy.rangeRows), 1"
      guard let cell = try source.cells(query).first else { break }
      let end = RowCopy.literal(cell, of: locator)
      try copy("\(rows) WHERE \(rest) AND \(key) <= \(end)", with: writer)
      rest = "\(key) > \(end)"
    }
    for condition in [rest, "\(key) <=> NULL"] { try copy("\(rows) WHERE \(condition)", with: writer) }
    return writer.checksum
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
    try source.read(keys) { cell throws(Fault) in
      let column = locator.keys[tests.count]
      tests.append("\(column.sql) <=> \(cell.map { RowCopy.literal(Array($0), of: column) } ?? "NULL")")
      guard tests.count == locator.keys.count else { return }
      matches.append(tests.joined(separator: " AND "))
      tests = []
      if matches.count == RowCopy.deletionKeys { try delete() }
    }
    if !matches.isEmpty { try delete() }
    try copy(
      "(\(keys)) j STRAIGHT_JOIN \(table.name.sql) t ON \(locator.match) WHERE \(filter)", with: writer("INSERT"))
  }

  /// A value that compares in the column's own collation.
  private static func literal(_ cell: [UInt8], of column: TableColumn) -> String {
    guard column.hasBytes else { return column.isNumber ? cell.text : "'\(cell.text)'" }
    return "_\(column.characterSet.isEmpty ? "binary" : column.characterSet) \(Quoting.sqlBytes(cell))"
  }

  private func writer(_ verb: String) -> InsertWriter {
    InsertWriter(format, start: "\(verb) INTO \(targetName.sql)") { [target] statement throws(Fault) in
      try target.run(statement)
    }
  }

  private func copy(_ rows: String, with writer: InsertWriter) throws(Fault) {
    try source.read(format.query(from: rows, isBuffered: true), take: writer.add)
    try writer.flush()
  }
}
