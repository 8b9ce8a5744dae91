import Database
package import Wire

/// Stores hosts' uploads in the operator's log database, each row once. Uploads are untrusted.
package final class LogSink {
  /// Idle hosts are answered from memory for this long after the last statement. Below the session's `wait_timeout`.
  private static let quietTime: UInt64 = Nanoseconds.seconds(60)
  /// Columns and positions are then read again.
  private static let memoryTime: UInt64 = Nanoseconds.seconds(600)

  private var positions: [HostID: [LogTable: LogReceipt.Position]] = [:]
  private var usedAt: UInt64 = 0
  private var forgottenAt: UInt64 = 0
  /// The optional tables that this connection can write.
  private var prepared: Set<LogTable> = []
  /// The connection lacks a table's database, and is made again after `memoryTime`.
  private var needsConnection: Bool = false
  private let connect: LogConnection.Open
  private let dailyLimit: Int
  private var open: (connection: LogConnection, session: UInt64)?

  /// - Parameter dailyLimit: rows per host, table and UTC day.
  package init(dailyLimit: Int, connect: @escaping LogConnection.Open) {
    self.connect = connect
    self.dailyLimit = dailyLimit
  }

  /// - Parameter host: as authenticated by the link.
  package func store(_ upload: LogUpload, from host: HostID, named name: String, now: UInt64) -> LogReceipt {
    if now &- forgottenAt >= LogSink.memoryTime {
      if needsConnection { open = nil }
      (positions, forgottenAt, needsConnection) = ([:], now, false)
      open?.connection.forgetLayouts()
    }
    var receipt = LogReceipt(.collecting)
    let isIdle = upload.rows.isEmpty && upload.waitingRows == 0 && upload.session == open?.session
    do throws(DatabaseFailure) {
      if !isIdle || positions[host] == nil || now &- usedAt >= LogSink.quietTime {
        let (connection, session) = try connected()
        if upload.session == session, !upload.rows.isEmpty {
          receipt.reason = try store(upload, host, name, connection)
        }
        (positions[host], usedAt) = (try positions(of: host, connection), now)
      }
      (receipt.session, receipt.positions) = (open?.session ?? 0, positions[host] ?? [:])
      return receipt
    } catch {
      // Closing the connection ends its transaction and frees its locks.
      open = nil
      return LogReceipt(.failed, reason: error.description)
    }
  }

  private func connected() throws(DatabaseFailure) -> (connection: LogConnection, session: UInt64) {
    func databases(_ connection: LogConnection) -> [any DatabaseConnection] {
      [connection.database, connection.game?.database].compactMap { $0 }
    }
    // The server may have closed an idle connection.
    if let open, databases(open.connection).allSatisfy({ (try? $0.execute("DO 0")) != nil }) { return open }
    (open, positions, prepared) = (nil, [:], [])
    let (connection, session) = (try connect(), UInt64.random(in: 1...UInt64.max))
    // Without strict mode, a value that the table cannot hold is counted and does not block all later rows. The timeout
    // frees the locks of a bridge that has lost power.
    for database in databases(connection) {
      try database.execute("SET SESSION sql_mode = '', autocommit = 1, wait_timeout = 120")
    }
    try LogOrigins(database: connection.database).createTables()
    try lock(connection.sessionLock(session), connection)
    let game = connection.holder(of: .guildStorage)
    try lock(game.gameLock(session), game)
    open = (connection, session)
    return (connection, session)
  }

  private func positions(of host: HostID, _ connection: LogConnection) throws(DatabaseFailure) -> [LogTable: LogReceipt
    .Position]
  {
    var positions = try LogOrigins(database: connection.database).positions(of: host, dailyLimit: dailyLimit)
    // A table that cannot be read is reported when it gets rows.
    for table in LogTable.allCases { positions[table]?.extras = (try? connection.layout(of: table))?.extras ?? [] }
    return positions
  }

  /// Returns why an optional table has taken no rows, which does not hold up the others.
  private func store(
    _ upload: LogUpload, _ host: HostID, _ name: String, _ connection: LogConnection
  ) throws(DatabaseFailure) -> String {
    // Excludes a second bridge, and a statement that an earlier connection has left running.
    let locks = [(connection.lock("writer"), connection)] + (connection.game.map { [($0.lock("game"), $0)] } ?? [])
    for (name, holder) in locks { try lock(name, holder) }
    try LogAppender(connection: connection).recover()
    let positions = try positions(of: host, connection)
    var problem = ""
    for table in LogTable.allCases {
      guard let rows = upload.rows[table]?.prefix(Int(clamping: positions[table]?.allowance ?? 0)) else { continue }
      do throws(DatabaseFailure) { try prepare(table, connection) } catch {
        problem = "\(table.rawValue): \(error)"
        continue
      }
      try store(Array(rows), in: table, upload.codePage, host, name, connection)
    }
    for (name, holder) in locks { try holder.database.execute("DO RELEASE_LOCK(\(name))") }
    return problem
  }

  /// Fails if the table is missing, or the user lacks a privilege for it.
  private func prepare(_ table: LogTable, _ connection: LogConnection) throws(DatabaseFailure) {
    guard connection.tables.contains(table) else {
      needsConnection = true
      throw DatabaseFailure("the bridge cannot connect with its map_server_ settings, or its tree has sql_logs off")
    }
    guard !table.isRequired, !prepared.contains(table) else { return }
    let (name, id) = (connection.name(of: table), table.idColumn)
    try connection.holder(of: table).database.execute("INSERT INTO \(name) (\(id)) SELECT \(id) FROM \(name) WHERE 0")
    try LogOrigins(database: connection.database).admitAllTables()
    connection.forgetLayouts()
    prepared.insert(table)
  }

  private func store(
    _ rows: [LogRow], in table: LogTable, _ codePage: CodePage, _ host: HostID, _ name: String,
    _ connection: LogConnection
  ) throws(DatabaseFailure) {
    connection.forgetLayout(of: table)
    guard let layout = try connection.layout(of: table) else { throw DatabaseFailure("\(table.rawValue) is missing") }
    // FROM_UNIXTIME converts to the operator's time zone, and returns NULL beyond the server's range.
    let entries = rows.map {
      LogOrigins.Entry(
        sourceID: $0.id, digest: $0.digest, time: "COALESCE(FROM_UNIXTIME(\($0.unixTime)), '1970-01-01')")
    }
    guard let last = entries.last else { return }
    let origins = LogOrigins(database: connection.database)
    let known = try origins.known(entries, in: table)
    let new = zip(rows, entries).filter { !known.contains($0.0.id) }
    let valid = new.compactMap { LogAppender.Row($0, $1, of: table, layout, codePage) }
    if !valid.isEmpty { try LogAppender(connection: connection).append(valid, to: table, layout, from: host) }
    try origins.advance(host, named: name, in: table, to: last, rejected: new.count - valid.count)
  }

  private func lock(_ name: String, _ connection: LogConnection) throws(DatabaseFailure) {
    guard try connection.database.integer("SELECT GET_LOCK(\(name), 5)") == 1 else {
      throw DatabaseFailure("another connection is still writing forwarded log rows")
    }
  }
}
