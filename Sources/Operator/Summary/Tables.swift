package import Database

/// The tables that belong to the mesh, and how a database comes to have them. `bootstrap/sql` holds the same for people; a
/// test compares them.
package enum Tables {
  /// What brings a database from one version of the tables to the next. Each statement must do no harm when it is carried
  /// out a second time: MariaDB ends a transaction at each change of a table, and two bridges may begin together.
  package struct Step: Sendable {
    package var statements: @Sendable (Dialect) -> [String]
    package init(_ statements: @escaping @Sendable (Dialect) -> [String]) { self.statements = statements }
  }

  /// Only ever added to: a database of version N has had the first N.
  package static let steps: [Step] = [
    Step { dialect in
      [hosts, maps, performance, hourlyPerformance].map { $0 + (dialect == .sqlite ? " WITHOUT ROWID" : "") }
    }
  ]

  /// A row with the version of the tables.
  static let version = "CREATE TABLE IF NOT EXISTS p2p_schema (version INT NOT NULL PRIMARY KEY)"

  private static let hosts = """
    CREATE TABLE IF NOT EXISTS p2p_hosts (
      host_id CHAR(16) NOT NULL PRIMARY KEY,
      name VARCHAR(31) NOT NULL,
      account_id INT UNSIGNED NOT NULL DEFAULT 0,
      status VARCHAR(32) NOT NULL,
      cpu_info TEXT,
      memory_total BIGINT UNSIGNED,
      bandwidth_mbps INT UNSIGNED,
      last_check DATETIME(3) NOT NULL
    )
    """

  private static let maps = """
    CREATE TABLE IF NOT EXISTS p2p_maps (
      map_name VARCHAR(11) NOT NULL,
      host_id CHAR(16) NOT NULL,
      role VARCHAR(8) NOT NULL,
      shard VARCHAR(31) NOT NULL,
      epoch BIGINT UNSIGNED NOT NULL,
      status VARCHAR(32) NOT NULL,
      players INT UNSIGNED NOT NULL,
      load_avg FLOAT NOT NULL,
      last_update DATETIME(3) NOT NULL,
      PRIMARY KEY (map_name, host_id)
    )
    """

  private static let performance = """
    CREATE TABLE IF NOT EXISTS p2p_performance (
      host_id CHAR(16) NOT NULL,
      timestamp DATETIME(3) NOT NULL,
      cpu_usage FLOAT,
      memory_usage FLOAT,
      network_usage FLOAT,
      latency INT UNSIGNED,
      PRIMARY KEY (host_id, timestamp)
    )
    """

  private static let hourlyPerformance = """
    CREATE TABLE IF NOT EXISTS p2p_performance_hourly (
      host_id CHAR(16) NOT NULL,
      timestamp DATETIME(3) NOT NULL,
      cpu_usage FLOAT,
      memory_usage FLOAT,
      network_usage FLOAT,
      latency INT UNSIGNED,
      samples INT UNSIGNED NOT NULL,
      PRIMARY KEY (host_id, timestamp)
    )
    """

  /// `bootstrap/sql/mariadb.sql` and `sqlite.sql`.
  package static func page(_ dialect: Dialect) -> String {
    let name = dialect == .sqlite ? "SQLite" : "MariaDB"
    let head = """
      -- Tables in which the mesh tells how its hosts and maps are, for \(name). docs/interfaces.md explains the columns.
      -- mesh-summary makes them itself and brings older ones up to date; this file is for people, and for accounts that
      -- may not create tables. No table of rAthena is ever touched.
      """
    let statements = [version] + steps.flatMap { $0.statements(dialect) } + [setVersion(steps.count)]
      + [PlayerHoursTable.definition]
    return head + "\n\n" + statements.map { $0 + ";\n" }.joined(separator: "\n")
  }

  /// Another bridge may have come first.
  static func setVersion(_ version: Int) -> String { "REPLACE INTO p2p_schema (version) VALUES (\(version))" }
}
