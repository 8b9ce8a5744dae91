package import Database
import RathenaTree

/// Stores changed `$` variables as a map-server would, with at most two statements per message.
package final class MapregWriter {
  /// Returns `nil` if the tree names no database. The code page is the tree's `default_codepage`.
  package typealias Open = () throws(DatabaseFailure) -> (
    database: any DatabaseConnection, table: String, codePage: CodePage?
  )?

  /// Ends an `INSERT` into `mapreg`. Unlike `REPLACE`, it keeps the operator's own columns.
  static let update: String = "ON DUPLICATE KEY UPDATE value = VALUES(value)"

  private let open: Open
  private var connection: (database: any DatabaseConnection, table: String, codePage: CodePage?)?

  package init(open: @escaping Open) { self.open = open }

  deinit { connection?.database.close() }

  package func store(_ changes: MapregChanges) -> VariableAnswer {
    // The server may have closed an idle connection.
    if connection != nil, (try? write(changes)) != nil { return VariableAnswer(.current) }
    connection.take()?.database.close()
    do throws(DatabaseFailure) {
      connection = try open()
      guard let (database, _, codePage) = connection else { return VariableAnswer(.off) }
      if codePage == nil { connection?.codePage = try CodePage(defaultOf: database) }
      // A character that the table cannot hold must not stop all other variables.
      try database.execute("SET SESSION sql_mode = '', autocommit = 1")
      try write(changes)
      return VariableAnswer(.current)
    } catch {
      connection.take()?.database.close()
      return VariableAnswer(.failed, problem: error.description)
    }
  }

  private func write(_ changes: MapregChanges) throws(DatabaseFailure) {
    guard case (let database, let name, let codePage?)? = connection else { return }
    func text(_ bytes: [UInt8]) -> String { SQL.text(bytes, in: codePage) }
    func condition(_ rows: [MapregChanges.Row]) -> String {
      rows.map { row in
        // Only the first form uses the key, and only the second accepts any bytes.
        let column =
          row.name.allSatisfy { $0 < 0x80 }
          ? "varname = _ascii" : "CAST(CONVERT(varname USING \(codePage.rawValue)) AS BINARY) ="
        return "(\(column) \(SQL.bytes(row.name)) AND `index` = \(row.index))"
      }.joined(separator: " OR ")
    }
    let table = Quoting.sqlName(name)
    let (kept, deleted) = (changes.rows.filter { !$0.value.isEmpty }, changes.rows.filter(\.value.isEmpty))
    if !deleted.isEmpty {
      try database.execute("DELETE FROM \(table) WHERE \(condition(deleted))")
    }
    guard !kept.isEmpty else { return }
    let rows = SQL.tuples(kept.map { [text($0.name), "\($0.index)", text($0.value)] })
    try database.execute("INSERT INTO \(table) (varname, `index`, value) VALUES \(rows) \(MapregWriter.update)")
  }
}
