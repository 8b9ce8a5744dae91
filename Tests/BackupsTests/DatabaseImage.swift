import Database
import RathenaTree

extension SQLClient {
  /// A line for each row and each definition in the database `game`, read without the code under test.
  ///
  /// - Parameter isExact: adds each table's text and the server's own checksum, which depend on the engine.
  func image(isExact: Bool) throws -> Set<String> {
    try run("SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = 'ALLOW_INVALID_DATES'")
    try? run("SET information_schema_stats_expiry = 0")
    var lines: [String] = []
    let tables: [[String?]] = try connection.rows(
      """
      SELECT table_name, table_type, auto_increment FROM information_schema.tables
      WHERE table_schema = 'game' AND table_name NOT LIKE 'mesh_move%'
      """)
    for table in tables {
      let name: String = Quoting.sqlName(table[0] ?? "")
      lines.append("\(table)")
      lines += try rows(of: name, withHistory: table[1] == "SYSTEM VERSIONED")
      guard isExact || table[1] == "VIEW" else { continue }
      let definition: String = try values("SHOW CREATE TABLE \(name)")[1]
      // MariaDB's checksum takes whatever is in memory for a virtual column.
      let hasChecksum: Bool = table[1] == "BASE TABLE" && !definition.contains(") VIRTUAL")
      lines.append("\(hasChecksum ? try values("CHECKSUM TABLE \(name) EXTENDED") : []) \(definition)")
    }
    let common: String = "definer, sql_mode, character_set_client, collation_connection, database_collation"
    let catalogs: KeyValuePairs<String, String> = [
      "routine": "routine_type, routine_definition, dtd_identifier, collation_name, security_type, is_deterministic",
      "trigger": "event_object_table, action_statement, action_timing, event_manipulation",
      "event": "event_definition, time_zone, starts, status, event_comment, interval_value",
    ]
    for (kind, columns) in catalogs {
      lines += try connection.rows(
        """
        SELECT \(kind)_name, \(columns), \(common) FROM information_schema.\(kind)s
        WHERE \(kind)_schema = 'game' AND \(kind)_name NOT LIKE 'mesh_move%'
        """
      ).map { "\($0)" }
    }
    // These show the columns' defaults, and the order of the triggers.
    try run("CREATE TEMPORARY TABLE fresh LIKE defaults; INSERT INTO fresh VALUES ()")
    lines += try rows(of: "fresh", withHistory: false) + values("SHOW CREATE DATABASE game")
    try run("DROP TEMPORARY TABLE fresh")
    lines.append(
      try values(
        """
        SELECT trigger_name FROM information_schema.triggers
        WHERE event_object_table = 'parts' AND trigger_name NOT LIKE 'mesh_move%' ORDER BY action_order
        """
      ).joined())
    return Set(lines)
  }

  private func rows(of table: String, withHistory: Bool) throws -> [String] {
    var cells: [String] = try connection.rows("SHOW COLUMNS FROM \(table)").map { column in
      let (name, type) = (Quoting.sqlName(column[0] ?? ""), column[1] ?? "")
      if type.hasPrefix("float") || type.hasPrefix("double") {
        return "CONCAT(CAST(\(name) AS DOUBLE), ' ', ATAN2(\(name), -1) < 0)"
      }
      let bytes: String = "HEX(CAST(\(name) AS BINARY))"
      if type.hasPrefix("long") || type == "json" { return "TO_BASE64(UNHEX(SHA2(\(name), 256)))" }
      return type.hasPrefix("enum") || type.hasPrefix("set") ? "CONCAT(\(bytes), ' ', \(name) + 0)" : bytes
    }
    if withHistory, (try? values("SELECT row_end FROM \(table)")) != nil { cells += ["row_start", "row_end"] }
    return try ([""] + (withHistory ? [" FOR SYSTEM_TIME ALL"] : [])).flatMap { clause in
      let rows: [[String?]] = try connection.rows("SELECT \(cells.joined(separator: ", ")) FROM \(table)\(clause)")
      return rows.map { $0.map { $0 ?? "NULL" }.joined(separator: ",") }.sorted().enumerated().map {
        "\(table)\(clause) \($0): \($1)"
      }
    }
  }
}
