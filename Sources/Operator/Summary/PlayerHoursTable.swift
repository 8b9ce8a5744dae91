package import Control
package import Database

/// `p2p_player_hours`. It stands outside the versioned tables: an older bridge refuses a newer version of those, and an
/// account with rights to only those must go on writing them.
package struct PlayerHoursTable {
  static let definition: String = """
    CREATE TABLE IF NOT EXISTS p2p_player_hours (
      account_id INT UNSIGNED NOT NULL,
      day DATE NOT NULL,
      host_id CHAR(16) NOT NULL,
      bridge_run CHAR(16) NOT NULL,
      player_seconds BIGINT UNSIGNED NOT NULL,
      PRIMARY KEY (account_id, day, host_id, bridge_run)
    )
    """
  private static let columns: String = "account_id, day, host_id, bridge_run, player_seconds"

  private let connection: any DatabaseConnection
  private var exists: Bool = false

  init(_ connection: any DatabaseConnection) { self.connection = connection }

  mutating func create() throws(DatabaseFailure) {
    if !exists { try connection.create("p2p_player_hours", by: PlayerHoursTable.definition) }
    exists = true
  }

  /// A row only grows, so neither the order of writes nor their number matters.
  mutating func write(_ hours: SummaryLine.Hours) throws(DatabaseFailure) {
    try create()
    let update: String =
      switch connection.dialect {
      case .sqlite: "ON CONFLICT DO UPDATE SET player_seconds = MAX(player_seconds, excluded.player_seconds)"
      case .mariadb: "ON DUPLICATE KEY UPDATE player_seconds = GREATEST(player_seconds, VALUES(player_seconds))"
      }
    let day = String(hours.day.description.prefix(10))
    try connection.execute(
      "INSERT INTO p2p_player_hours (\(PlayerHoursTable.columns)) VALUES (?, ?, ?, ?, ?) \(update)",
      ["\(hours.account)", day, hours.host.cell(16), hours.run.cell(16), "\(hours.playerSeconds)"])
  }

  /// None if the table is missing.
  package static func rows(inSQLiteFile path: String) throws(DatabaseFailure) -> [SummaryLine.Hours] {
    let file = try SQLiteConnection(path: path)
    defer { file.close() }
    guard try !file.rows("SELECT 1 FROM sqlite_master WHERE name = 'p2p_player_hours'").isEmpty else { return [] }
    return try file.rows("SELECT \(columns) FROM p2p_player_hours").map { row throws(DatabaseFailure) in
      let cells: [String] = row.map { $0 ?? "" }
      guard let account = UInt32(cells[0]), let day = Timestamp(cells[1] + "T00:00:00Z"), let seconds = UInt64(cells[4])
      else { throw DatabaseFailure("\(path): p2p_player_hours has the invalid row \(cells.joined(separator: ", "))") }
      return SummaryLine.Hours(
        host: cells[2].cell(16), account: account, day: day, run: cells[3].cell(16), playerSeconds: seconds)
    }
  }
}

extension DatabaseConnection {
  /// An account that may not create the table can use one that is there.
  func create(_ table: String, by definition: String) throws(DatabaseFailure) {
    if (try? rows("SELECT 1 FROM \(table) WHERE 0 = 1")) == nil { try execute(definition) }
  }
}
