import Control
import Database

/// `p2p_player_hours`. It stands outside the versioned tables: a bridge of 0.4.0 refuses a newer version of those, and an
/// account with rights to only those must go on writing them.
struct PlayerHoursTable {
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

  private let connection: any DatabaseConnection
  private let put: String
  private var exists: Bool = false

  init(_ connection: any DatabaseConnection) {
    self.connection = connection
    put = Statements.Put(
      into: "p2p_player_hours", key: ["account_id", "day", "host_id", "bridge_run"], ["player_seconds"],
      connection.dialect
    ).rows(1)
  }

  mutating func write(_ hours: SummaryLine.Hours) throws(DatabaseFailure) {
    // An account that may not create the table can use one that is there.
    if !exists, (try? connection.rows("SELECT 1 FROM p2p_player_hours WHERE 0 = 1")) == nil {
      try connection.execute(PlayerHoursTable.definition)
    }
    exists = true
    let day = String(hours.day.description.prefix(10))
    try connection.execute(
      put, ["\(hours.account)", day, hours.host.cell(16), hours.run.cell(16), "\(hours.playerSeconds)"])
  }
}
