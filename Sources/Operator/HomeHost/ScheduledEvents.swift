package import Database
import RathenaTree

/// Carries the state of the database's events from one primary to the next. All methods block.
///
/// A replica stores each event as `SLAVESIDE_DISABLED`, also a disabled one, and does not learn when it has run. So the
/// primary copies both facts to a replicated table. Its row without a name stands for the scheduler.
package struct ScheduledEvents {
  package struct State: Equatable, Sendable {
    /// As SQL.
    fileprivate let rows: [String]
  }

  private static let table: String = ReplicaServer.schema + ".events"
  /// Seconds by which this host's clock may be behind the last primary's.
  private static let skewLimit: Int = 5

  private let connection: MariaDBConnection

  package init(on connection: MariaDBConnection) { self.connection = connection }

  /// Nil while MariaDB's table is locked or damaged, for which the gate must not wait.
  package func state() -> State? {
    let query = """
      SET STATEMENT lock_wait_timeout = 0 FOR
      SELECT CONCAT_WS(',', CONCAT('x', QUOTE(HEX(db))), CONCAT('x', QUOTE(HEX(name))), QUOTE(status), QUOTE(last_executed))
      FROM (SELECT db, name, status, last_executed FROM mysql.event UNION ALL SELECT '', '', @@event_scheduler, NULL) e
      """
    return (try? connection.rows(query)).map { State(rows: $0.compactMap { $0[0] }) }
  }

  package func record(_ state: State) throws(DatabaseFailure) {
    try connection.begin()
    try connection.execute("DELETE FROM \(ScheduledEvents.table)")
    try connection.execute("INSERT INTO \(ScheduledEvents.table) VALUES (\(state.rows.joined(separator: "), (")))")
    try connection.execute("COMMIT")
  }

  /// On a new primary. Returns a sentence for each event that stays off, although the operator may not have disabled it.
  ///
  /// - Parameter runsAtFirst: whether the scheduler runs, if no primary has recorded that yet.
  package func resume(runsAtFirst: Bool) throws(DatabaseFailure) -> [String] {
    let table = ScheduledEvents.table
    try connection.execute(
      """
      CREATE TABLE IF NOT EXISTS \(table) (db VARBINARY(192), name VARBINARY(192), status VARBINARY(20),
      last_executed DATETIME, PRIMARY KEY (db, name))
      """)
    let runs =
      try connection.rows("SELECT status FROM \(table) WHERE name = ''").first.map { $0[0] == "ON" } ?? runsAtFirst
    let events = try connection.rows(
      """
      SELECT e.db, e.name, e.definer,
        CASE WHEN IF(e.status = 'SLAVESIDE_DISABLED', r.status, e.status) = 'DISABLED' THEN 'off'
          WHEN e.execute_at <= r.last_executed OR e.execute_at <= e.last_executed THEN 'off'
          WHEN e.status != 'ENABLED' AND NOT r.status <=> 'ENABLED' THEN 'unknown'
          WHEN e.execute_at <= UTC_TIMESTAMP() AND \(runs) THEN 'overdue' ELSE 'on' END,
        CONCAT('last_executed = ', QUOTE(COALESCE(r.last_executed, e.last_executed)), ', modified = ', QUOTE(e.modified),
          ', created = created, character_set_client = ', QUOTE(e.character_set_client), ', collation_connection = ',
          QUOTE(e.collation_connection), ', db_collation = ', QUOTE(e.db_collation),
          ' WHERE db = ', QUOTE(e.db), ' AND name = ', QUOTE(e.name))
      FROM mysql.event e LEFT JOIN \(table) r ON r.db = BINARY e.db AND r.name = BINARY e.name
      """)
    let problems = events.compactMap { resume($0.map { $0 ?? "" }) }
    guard runs else { return problems }
    // The scheduler begins with the first slot after the present second.
    _ = try connection.rows(
      """
      SELECT SLEEP(LEAST(\(ScheduledEvents.skewLimit), 1 + TIMESTAMPDIFF(SECOND, UTC_TIMESTAMP(), latest)))
      FROM (SELECT MAX(last_executed) latest FROM \(table)) r WHERE latest >= UTC_TIMESTAMP()
      """)
    try connection.execute("SET GLOBAL event_scheduler = ON")
    return problems
  }

  private func resume(_ row: [String]) -> String? {
    let (name, account, verdict, columns) = (
      row[0...1].map(Quoting.sqlName).joined(separator: "."), row[2], row[3], row[4]
    )
    guard verdict != "unknown" else { return "the event \(name) is off: no earlier home has recorded it as enabled" }
    // A user's name may contain the sign, and a role has no host.
    let sign = account.lastIndex(of: "@") ?? account.endIndex
    let (user, host) = (String(account[..<sign]), String(account[sign...].dropFirst()))
    let definer = Quoting.sqlName(user) + (host.isEmpty ? "" : "@" + Quoting.sqlName(host))
    do throws(DatabaseFailure) {
      // Only this statement reaches the scheduler, but it gives the event this session's character set.
      try connection.executeUnlogged(
        "ALTER DEFINER = \(definer) EVENT \(name) \(verdict == "on" ? "ENABLE" : "DISABLE")")
      try connection.executeUnlogged("UPDATE mysql.event SET " + columns)
    } catch {
      return "the event \(name) cannot be resumed: \(error.description)"
    }
    return verdict == "overdue" ? "the event \(name) is off: it was due while home changed, and may have run" : nil
  }
}
