import Database
import Wire

/// The mesh's own tables in the operator's log database. They use InnoDB, so they change together or not at all.
struct LogOrigins {
  /// Where a stored row came from.
  struct Entry {
    var sourceID: UInt64
    var digest: String
    /// An SQL expression.
    var time: String
  }

  private static let table: String =
    "log_table ENUM(\(LogTable.allCases.map { "'\($0.rawValue)'" }.joined(separator: ", "))) NOT NULL"
  private static let source: String = """
    host_id CHAR(16) NOT NULL, source_id BIGINT UNSIGNED NOT NULL, digest BINARY(16) NOT NULL,
    logged_at DATETIME NOT NULL
    """
  private static let definitions: [String] = [
    """
    p2p_log_origins (\(table), log_id BIGINT UNSIGNED NOT NULL, \(source), received_at DATETIME NOT NULL,
    PRIMARY KEY (log_table, source_id, digest), INDEX (log_table, log_id), INDEX (host_id, logged_at))
    """,
    """
    p2p_log_hosts (host_id CHAR(16) NOT NULL, \(table), name VARCHAR(64) NOT NULL DEFAULT '',
    last_id BIGINT UNSIGNED NOT NULL DEFAULT 0, last_digest VARBINARY(16) NOT NULL DEFAULT '',
    stored_rows BIGINT UNSIGNED NOT NULL DEFAULT 0, rejected_rows BIGINT UNSIGNED NOT NULL DEFAULT 0,
    altered_values BIGINT UNSIGNED NOT NULL DEFAULT 0, day DATE NULL, day_rows BIGINT UNSIGNED NOT NULL DEFAULT 0,
    PRIMARY KEY (host_id, log_table))
    """,
    """
    p2p_log_pending (seq INT UNSIGNED NOT NULL PRIMARY KEY, \(table), \(source), fingerprint BINARY(16) NOT NULL,
    after_id BIGINT UNSIGNED NOT NULL)
    """,
  ]

  let database: any DatabaseConnection

  func createTables() throws(DatabaseFailure) {
    for definition in LogOrigins.definitions {
      try database.execute("CREATE TABLE IF NOT EXISTS \(definition) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4")
    }
  }

  /// Tables of version 0.1.0 name only three logs. Adding names copies no rows.
  func admitAllTables() throws(DatabaseFailure) {
    for name in ["p2p_log_origins", "p2p_log_hosts", "p2p_log_pending"]
    where try !database.columns(of: name).contains(where: { $0.type.contains(LogTable.guildStorage.rawValue) }) {
      try database.execute("ALTER TABLE \(name) MODIFY \(LogOrigins.table)")
    }
  }

  func positions(of host: HostID, dailyLimit: Int) throws(DatabaseFailure) -> [LogTable: LogReceipt.Position] {
    let rows = try database.rows(
      """
      SELECT log_table, HEX(last_digest), last_id, stored_rows, rejected_rows, altered_values,
      IF(day = UTC_DATE(), day_rows, 0) FROM p2p_log_hosts WHERE host_id = '\(host)'
      """)
    var positions: [LogTable: LogReceipt.Position] = [:]
    for table in LogTable.allCases {
      var position = LogReceipt.Position()
      position.allowance = UInt64(table.dailyLimit(dailyLimit))
      if let row = rows.first(where: { $0[0] == table.rawValue }) {
        let counts = row.dropFirst(2).map { $0.flatMap { UInt64($0) } ?? 0 }
        (position.digest, position.id, position.stored) = (row[1] ?? "", counts[0], counts[1])
        (position.rejected, position.altered) = (counts[2], counts[3])
        position.allowance -= min(position.allowance, counts[4])
      }
      positions[table] = position
    }
    return positions
  }

  /// The ids of those entries that are stored already, from whichever host: a database may outlive a host's identity.
  func known(_ entries: [Entry], in table: LogTable) throws(DatabaseFailure) -> Set<UInt64> {
    let keys = SQL.tuples(entries.map { ["\($0.sourceID)", "x'\($0.digest)'"] })
    let rows = try database.rows(
      "SELECT source_id FROM p2p_log_origins WHERE log_table = '\(table.rawValue)' AND (source_id, digest) IN (\(keys))"
    )
    return Set(rows.compactMap { $0[0].flatMap { UInt64($0) } })
  }

  /// Attributes rows of the stock table to `host`, counts them, and ends the pending batch.
  func record(
    _ stored: [(logID: UInt64, entry: Entry)], in table: LogTable, from host: HostID, altered: UInt64
  ) throws(DatabaseFailure) {
    try database.begin()
    if !stored.isEmpty {
      let rows = stored.map { logID, entry in
        [
          "'\(table.rawValue)'", "\(logID)", "'\(host)'", "\(entry.sourceID)", "x'\(entry.digest)'", entry.time,
          "NOW()",
        ]
      }
      try database.execute(
        "INSERT INTO p2p_log_origins (log_table, log_id, host_id, source_id, digest, logged_at, received_at) VALUES "
          + SQL.tuples(rows))
      try database.execute(
        """
        INSERT INTO p2p_log_hosts (host_id, log_table, stored_rows, altered_values, day, day_rows)
        VALUES ('\(host)', '\(table.rawValue)', \(stored.count), \(altered), UTC_DATE(), \(stored.count))
        ON DUPLICATE KEY UPDATE stored_rows = stored_rows + \(stored.count), altered_values = altered_values + \(altered),
        day_rows = IF(day = UTC_DATE(), day_rows, 0) + \(stored.count), day = UTC_DATE()
        """)
    }
    try database.execute("DELETE FROM p2p_log_pending")
    try database.execute("COMMIT")
  }

  func advance(
    _ host: HostID, named name: String, in table: LogTable, to last: Entry, rejected: Int
  ) throws(DatabaseFailure) {
    try database.execute(
      """
      INSERT INTO p2p_log_hosts (host_id, log_table, name, last_id, last_digest, rejected_rows)
      VALUES ('\(host)', '\(table.rawValue)', \(SQL.text(name)), \(last.sourceID), x'\(last.digest)', \(rejected))
      ON DUPLICATE KEY UPDATE name = VALUES(name), last_id = VALUES(last_id), last_digest = VALUES(last_digest),
      rejected_rows = rejected_rows + \(rejected)
      """)
  }
}
