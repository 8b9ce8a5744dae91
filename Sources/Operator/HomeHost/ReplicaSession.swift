import Configuration
import Control
package import Database
import Glibc
package import HomeFailover
import SystemPackage

/// The statements with which `mesh-home` steers its MariaDB server. All methods block.
///
/// Outside a primary's term, `gtid_slave_pos` is the database's position, because InnoDB keeps it with the rows. During the
/// term, the table `progress` adds what the primary has flushed.
package struct ReplicaSession {
  static let tables: [String] = [
    "CREATE TABLE \(ReplicaServer.schema).progress (id TINYINT PRIMARY KEY, term INT UNSIGNED, sequence BIGINT UNSIGNED)",
    "CREATE TABLE \(ReplicaServer.schema).terms (term INT UNSIGNED PRIMARY KEY, began_at TIMESTAMP)",
  ]
  /// A crashed primary may have writes beyond its record. It skips so many numbers, so that no replica can continue.
  private static let crashGap: UInt64 = 1 << 32
  /// MariaDB's error for a position that the source's binary log cannot continue.
  private static let unknownPosition: String = "1236"

  package let connection: MariaDBConnection
  private let server: ReplicaServer

  package init(_ server: ReplicaServer, answerSeconds: UInt32) throws(DatabaseFailure) {
    (self.server, connection) = (server, try server.connect(within: answerSeconds))
    try connection.execute("SET SESSION wait_timeout = 31536000, sql_mode = ''")
  }

  package var events: ScheduledEvents { ScheduledEvents(on: connection) }

  /// The first statement after a clone.
  package func adopt(clonedAt position: LogPosition) throws(DatabaseFailure) {
    try restartLog(at: position)
    try connection.executeUnlogged("DELETE FROM progress")
    try flush()
  }

  /// - Parameter hasServed: this run of the server has been the primary, so its binary log is complete.
  package func seal(hasServed: Bool) throws(DatabaseFailure) -> SealedLog {
    try connection.execute("SET GLOBAL event_scheduler = OFF")
    // A running write would block the next statement, and the operator's account could write in spite of it.
    try endOtherSessions()
    try connection.execute("SET GLOBAL read_only = 1")
    try endOtherSessions()
    try connection.execute("STOP SLAVE")
    if hasServed {
      try connection.execute("SET GLOBAL gtid_slave_pos = '\(try position("gtid_binlog_pos"))'")
      try connection.executeUnlogged("DELETE FROM progress")
    }
    let applied = try position("gtid_slave_pos")
    if let row = try connection.rows("SELECT term, sequence FROM progress").first {
      guard let term = row[0].flatMap({ UInt32($0) }), let sequence = row[1].flatMap({ UInt64($0) }) else {
        throw DatabaseFailure("the table \(ReplicaServer.schema).progress is damaged")
      }
      return SealedLog(applied.advanced(to: sequence, in: term, server: server.id), isExact: false)
    }
    // After a power loss, the binary log may end before or after the rows.
    if try position("gtid_binlog_pos") != applied { try restartLog(at: applied) }
    try flush()
    return SealedLog(applied, isExact: true)
  }

  /// For the last primary, started without `mesh-home`: the replicas get this session's and new sessions' writes in the
  /// next term. Until `seal(hasServed: true)`, the database counts as a crashed primary's.
  package func extendLastTerm() throws(DatabaseFailure) {
    let log = try seal(hasServed: false)
    guard log.isExact else { throw DatabaseFailure("the database was not sealed when it stopped") }
    let term = log.position.lastTerm
    try beginWriting(in: term, after: log.position.sequence(in: term))
  }

  package func follow() throws(DatabaseFailure) {
    try connection.execute("RESET SLAVE ALL")
    try connection.execute(
      """
      CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = \(server.ports.source), MASTER_SSL = 0,
      MASTER_USER = '\(ReplicaServer.user)', MASTER_PASSWORD = '\(server.charter.password)', MASTER_USE_GTID = slave_pos,
      MASTER_CONNECT_RETRY = 1, MASTER_HEARTBEAT_PERIOD = 2
      """)
    try connection.execute("START SLAVE")
  }

  /// Waits for a write of the term beyond `known`, but briefly, because a seal comes only afterwards.
  /// Returns a position that is on disk.
  package func awaitWrites(after known: LogPosition?, in term: UInt32) throws(DatabaseFailure) -> LogPosition {
    if let known { try connection.execute("DO MASTER_GTID_WAIT('\(term)-1-\(known.sequence(in: term) + 1)', 0.1)") }
    let applied = try position("gtid_slave_pos")
    if applied != known { try flush() }
    return applied
  }

  /// Nil while replication runs, or tries to connect.
  package func replicationFailure() throws(DatabaseFailure) -> (isDiverged: Bool, reason: String)? {
    var cells: [String] = []
    let ending = connection.raw.run(Array("SHOW SLAVE STATUS".utf8)) {
      cells.append($0.map { String(decoding: $0, as: UTF8.self) } ?? "")
    }
    guard case .done(let columns, _, _) = ending else { throw DatabaseFailure("SHOW SLAVE STATUS has failed") }
    let status = Dictionary(zip(columns.map { String(decoding: $0, as: UTF8.self) }, cells)) { first, _ in first }
    if status["Slave_SQL_Running"] != "Yes" {
      return (status["Last_SQL_Errno"] ?? "0" != "0", status["Last_SQL_Error"] ?? "")
    }
    guard status["Slave_IO_Running"] == "No" else { return nil }
    return (status["Last_IO_Errno"] == ReplicaSession.unknownPosition, status["Last_IO_Error"] ?? "")
  }

  /// Returns the position at which the term begins.
  package func promote(term: UInt32, from log: SealedLog) throws(DatabaseFailure) -> LogPosition {
    var base = log.position
    if !log.isExact {
      let last = base.lastTerm
      base = base.advanced(to: base.sequence(in: last) + ReplicaSession.crashGap, in: last, server: server.id)
      try restartLog(at: base)
    }
    try connection.execute("RESET SLAVE ALL")
    try beginWriting(in: term, after: 0)
    try endOtherSessions()
    try connection.execute("SET GLOBAL read_only = 0")
    // Only a write of the term itself shows that a replica has all earlier ones.
    try connection.execute("REPLACE INTO terms VALUES (\(term), NOW())")
    return base
  }

  /// The primary's newest sequence.
  package func end(of term: UInt32, base: LogPosition) throws(DatabaseFailure) -> UInt64 {
    let written = try position("gtid_binlog_pos")
    guard written.without(term) == base else {
      throw DatabaseFailure("a session has written with another gtid_domain_id")
    }
    return written.sequence(in: term)
  }

  /// Puts the primary's writes up to this sequence on disk, and notes that.
  package func record(_ sequence: UInt64, in term: UInt32) throws(DatabaseFailure) {
    try connection.executeUnlogged("REPLACE INTO progress VALUES (1, \(term), \(sequence))")
    try flush()
  }

  private func beginWriting(in term: UInt32, after sequence: UInt64) throws(DatabaseFailure) {
    try record(sequence, in: term)
    // A session keeps the domain with which it has begun.
    try connection.execute("SET GLOBAL gtid_domain_id = \(term), SESSION gtid_domain_id = \(term)")
  }

  /// MariaDB only writes its redo log. It would also sync it with the setting 1, but then every commit of every session
  /// would wait for the disk meanwhile.
  private func flush() throws(DatabaseFailure) {
    try connection.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 2")
    try connection.execute("FLUSH LOCAL ENGINE LOGS")
    // Before 10.5, there is a second file.
    for number in 0...1 {
      let path: String = "\(server.folder.path)/database/ib_logfile\(number)"
      do {
        try FileDescriptor.reading(path) { if fdatasync($0.rawValue) != 0 { throw Errno.last } }
      } catch {
        guard number > 0, Errno.noSuchFileOrDirectory ~= error else {
          throw DatabaseFailure("cannot sync \(path): \(error)")
        }
      }
    }
  }

  private func restartLog(at position: LogPosition) throws(DatabaseFailure) {
    try connection.execute("RESET MASTER")
    try connection.execute("SET GLOBAL gtid_binlog_state = '\(position)'")
    try connection.execute("SET GLOBAL gtid_slave_pos = '\(position)'")
  }

  private func position(_ variable: String) throws(DatabaseFailure) -> LogPosition {
    guard let position = LogPosition(try connection.rows("SELECT @@GLOBAL.\(variable)").first?[0] ?? "?") else {
      throw DatabaseFailure("\(variable) cannot be read")
    }
    return position
  }

  /// Returns when they have ended, so that none of their writes follows.
  private func endOtherSessions() throws(DatabaseFailure) {
    func ids() throws(DatabaseFailure) -> Set<String> {
      let query = """
        SELECT id FROM information_schema.processlist
        WHERE user NOT IN ('\(ReplicaServer.user)', 'system user', 'event_scheduler')
        """
      return Set(try connection.rows(query).compactMap { $0[0] })
    }
    let found = try ids()
    // A session may have ended by itself.
    for id in found { try? connection.execute("KILL CONNECTION \(id)") }
    for _ in 0..<6_000 {
      guard !found.isEmpty, try !ids().isDisjoint(with: found) else { return }
      usleep(5_000)
    }
    throw DatabaseFailure("a session does not end")
  }
}

extension MariaDBConnection {
  /// The replicas do not get this statement.
  func executeUnlogged(_ statement: String) throws(DatabaseFailure) {
    try execute("SET STATEMENT sql_log_bin = 0 FOR " + statement)
  }
}
