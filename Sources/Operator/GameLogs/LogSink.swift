import Database
package import Wire

/// Stores hosts' uploads in the operator's log database, each row once. Uploads are untrusted.
package final class LogSink {
  private let connect: LogConnection.Open
  private let dailyLimit: Int
  private var open: (connection: LogConnection, session: UInt64)?

  /// - Parameter dailyLimit: rows per host, table and UTC day.
  package init(dailyLimit: Int, connect: @escaping LogConnection.Open) {
    self.connect = connect
    self.dailyLimit = dailyLimit
  }

  /// - Parameter host: as authenticated by the link.
  package func store(_ upload: LogUpload, from host: HostID, named name: String) -> LogReceipt {
    do throws(DatabaseFailure) {
      let (connection, session) = try connected()
      return try store(upload, host, name, connection, session)
    } catch {
      // Closing the connection ends its transaction and frees its locks.
      open = nil
      return LogReceipt(.failed, reason: error.description)
    }
  }

  private func connected() throws(DatabaseFailure) -> (connection: LogConnection, session: UInt64) {
    // The server may have closed an idle connection.
    if let open, (try? open.connection.database.execute("DO 0")) != nil { return open }
    open = nil
    let (connection, session) = (try connect(), UInt64.random(in: 1...UInt64.max))
    // Without strict mode, a value that the table cannot hold is counted and does not block all later rows. The timeout
    // frees the locks of a bridge that has lost power.
    try connection.database.execute("SET SESSION sql_mode = '', autocommit = 1, wait_timeout = 120")
    try LogOrigins(database: connection.database).createTables()
    try lock(connection.sessionLock(session), connection)
    open = (connection, session)
    return (connection, session)
  }

  private func store(
    _ upload: LogUpload, _ host: HostID, _ name: String, _ connection: LogConnection, _ session: UInt64
  ) throws(DatabaseFailure) -> LogReceipt {
    let origins = LogOrigins(database: connection.database)
    if upload.session == session, !upload.rows.isEmpty {
      // Excludes a second bridge, and a statement that an earlier connection has left running.
      try lock(connection.lock("writer"), connection)
      try LogAppender(connection: connection).recover()
      let positions = try origins.positions(of: host, dailyLimit: dailyLimit)
      for table in LogTable.allCases {
        let rows = (upload.rows[table] ?? []).prefix(Int(clamping: positions[table]?.allowance ?? 0))
        try store(Array(rows), in: table, host, name, connection)
      }
      try connection.database.execute("DO RELEASE_LOCK(\(connection.lock("writer")))")
    }
    var receipt = LogReceipt(.collecting)
    receipt.session = session
    receipt.positions = try origins.positions(of: host, dailyLimit: dailyLimit)
    return receipt
  }

  private func store(
    _ rows: [LogRow], in table: LogTable, _ host: HostID, _ name: String, _ connection: LogConnection
  ) throws(DatabaseFailure) {
    // FROM_UNIXTIME converts to the operator's time zone, and returns NULL beyond the server's range.
    let entries = rows.map {
      LogOrigins.Entry(
        sourceID: $0.id, digest: $0.digest, time: "COALESCE(FROM_UNIXTIME(\($0.unixTime)), '1970-01-01')")
    }
    guard let last = entries.last else { return }
    let origins = LogOrigins(database: connection.database)
    let known = try origins.known(entries, in: table)
    let new = zip(rows, entries).filter { !known.contains($0.0.id) }
    let valid = new.compactMap { (row: LogRow, entry: LogOrigins.Entry) -> LogAppender.Row? in
      let literals = zip(table.columns, row.values).compactMap { $0.literal($1) }
      return literals.count == table.columns.count
        ? LogAppender.Row(entry: entry, values: row.values, literals: literals) : nil
    }
    if !valid.isEmpty { try LogAppender(connection: connection).append(valid, to: table, from: host) }
    try origins.advance(host, named: name, in: table, to: last, rejected: new.count - valid.count)
  }

  private func lock(_ name: String, _ connection: LogConnection) throws(DatabaseFailure) {
    guard try connection.database.integer("SELECT GET_LOCK(\(name), 5)") == 1 else {
      throw DatabaseFailure("another connection is still writing forwarded log rows")
    }
  }
}
