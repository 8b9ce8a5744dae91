package import Control
import Database
import Wire

/// The tables from which map-servers load items and monsters with `use_sql_db`, as statements for other hosts' databases.
package enum StaticTableDump {
  package static let path: String = "sql-files/static-tables.sql"
  private static let header: String =
    "-- Written by mesh-ctl at each setup and deploy. Without this line, it is kept.\n"
  /// Keeps a statement far below the server's packet limit.
  private static let rowsPerStatement: Int = 100

  /// `nil` if the map-server reads no such tables, or if the operator keeps a dump.
  package static func content(of root: String, interConfiguration: String) throws(Fault) -> [UInt8]? {
    let inter = try MixedSettings(.inter, of: root, interConfiguration: interConfiguration)
    guard inter.configuration != nil else { return nil }
    let configuration = try ServerConfiguration(inter: inter.file, of: root)
    guard configuration.isOn("use_sql_db", byDefault: false),
      try TreePath.content(path, in: root, limit: 1 << 30)?.starts(with: header.utf8) != false
    else { return nil }
    let tables = try StaticTables(of: root, inter: configuration).names
    do throws(DatabaseFailure) {
      let database = try MariaDBConnection(configuration)
      defer { database.close() }
      let existing = Set(try database.rows("SHOW TABLES").compactMap { $0.first ?? nil })
      var dump = Array((header + "SET NAMES binary;\nSET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';\n").utf8)
      for table in tables where existing.contains(table) { dump += try statements(Quoting.sqlName(table), database) }
      return dump
    } catch {
      throw Fault(
        .cannotRead, ["file": "the item and monster tables", "reason": error.description.printable(limit: 300)])
    }
  }

  private static func statements(_ table: String, _ database: MariaDBConnection) throws(DatabaseFailure) -> [UInt8] {
    guard let definition = try database.rows("SHOW CREATE TABLE \(table)").first?.dropFirst().first ?? nil,
      definition.hasPrefix("CREATE TABLE")
    else { throw DatabaseFailure("\(table) is not a table; write \(path) yourself") }
    let columns = try database.rows("SHOW COLUMNS FROM \(table)").compactMap { $0.first ?? nil }.map(Quoting.sqlName)
    // Hexadecimal, because names are often in another encoding than their column claims.
    let values = columns.map { "QUOTE(CAST(\($0) AS BINARY))" }.joined(separator: ", ")
    let rows = try database.rows("SELECT HEX(CONCAT_WS(',', \(values))) FROM \(table)").compactMap { $0.first ?? nil }
    // Hosts run MariaDB, which lacks MySQL's default collation.
    let portable = definition.replacing("utf8mb4_0900_ai_ci", with: "utf8mb4_general_ci")
    var text = Array("DROP TABLE IF EXISTS \(table);\n\(portable);\n".utf8)
    for (index, row) in rows.enumerated() {
      let isFirst = index % rowsPerStatement == 0
      text += (isFirst ? "INSERT INTO \(table) VALUES\n(" : "(").utf8
      guard let bytes = [UInt8](hexadecimal: row) else {
        throw DatabaseFailure("HEX() of a row of \(table) is malformed")
      }
      // The client would drop a carriage return at the end of a line.
      text += bytes.contains(0x0d) ? bytes.replacing([0x0d], with: "\\r".utf8) : bytes
      text += ((index + 1) % rowsPerStatement == 0 || index + 1 == rows.count ? ");\n" : "),\n").utf8
    }
    return text
  }
}
