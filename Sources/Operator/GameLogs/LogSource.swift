import Database

/// Reads a host's log tables for upload. It keeps nothing on disk: the bridge's receipt says where to continue.
package final class LogSource {
  /// Leaves room for the rest of an upload.
  static let rowBytes: Int = LogUpload.sizeLimit - 2_048
  /// InnoDB may commit rows out of id order, so a row is sent only this long after its id was first seen.
  private static let settleNanoseconds: UInt64 = 500_000_000
  /// A new connection notices changed settings and tables.
  private static let connectionNanoseconds: UInt64 = 60_000_000_000

  private struct Horizon {
    var settled: UInt64 = 0
    var next: UInt64 = 0
    var nextSeenAt: UInt64 = 0
  }

  private let connect: LogConnection.OpenIfUsed
  private var connection: LogConnection?
  private var lastReceipt: LogReceipt?
  private var isShared: Bool = false
  private var horizons: [LogTable: Horizon] = [:]
  private var connectedAt: UInt64 = 0

  package init(connect: @escaping LogConnection.OpenIfUsed) { self.connect = connect }

  /// - Parameter receipt: the answer to the previous upload. Without one, the upload has the backlog but no rows.
  package func upload(after receipt: LogReceipt?, now: UInt64) -> LogUpload {
    let fresh = receipt?.state == .collecting ? receipt : nil
    lastReceipt = fresh ?? lastReceipt
    if !isShared, now &- connectedAt >= LogSource.connectionNanoseconds { connection = nil }
    // The server may have closed an idle connection.
    if let connection, let upload = try? read(connection, sendsRows: fresh != nil, now: now) { return upload }
    connection = nil
    do throws(DatabaseFailure) {
      guard let opened = try connect() else { return LogUpload(.off, reason: "this rAthena tree names no database") }
      let upload = try read(opened, sendsRows: fresh != nil, now: now)
      (connection, connectedAt) = (opened, now)
      return upload
    } catch {
      return LogUpload(.failed, reason: error.description)
    }
  }

  private func read(_ connection: LogConnection, sendsRows: Bool, now: UInt64) throws(DatabaseFailure) -> LogUpload {
    var upload = LogUpload(.forwarding)
    guard let receipt = lastReceipt else { return upload }
    if sendsRows {
      isShared = try isOperators(connection, session: receipt.session)
      (upload.session, upload.codePage) = (receipt.session, connection.codePage)
    }
    if isShared { upload.state = .shared }
    var ready: [(table: LogTable, rows: [LogRow])] = []
    for table in LogTable.allCases where !isShared && connection.tables.contains(table) {
      let (position, holder) = (receipt.positions[table] ?? LogReceipt.Position(), connection.holder(of: table))
      if table == .guildStorage,
        try holder.database.integer("SELECT IS_USED_LOCK(\(holder.gameLock(receipt.session)))") != 0
      {
        continue
      }
      guard try connection.layout(of: table) != nil else { continue }
      let highest = try connection.highestID(in: table)
      if highest != position.id { connection.forgetLayout(of: table) }
      let settled = settledID(of: table, highest: highest, now: now)
      let waiting = highest == 0 ? [] : try rows(after: position, in: table, connection)
      guard let first = waiting.first else { continue }
      upload.waitingRows &+= max(highest, first.row.id) - first.row.id + 1
      upload.lagSeconds = max(upload.lagSeconds, first.age)
      let allowed = waiting.prefix(Int(min(UInt64(LogUpload.rowLimit), position.allowance)))
      ready.append((table, allowed.map(\.row).prefix { $0.id <= settled }))
    }
    if sendsRows { upload.rows = LogSource.fitting(ready) }
    return upload
  }

  /// The tables take turns, so that one's backlog does not delay the others.
  private static func fitting(_ ready: [(table: LogTable, rows: [LogRow])]) -> [LogTable: [LogRow]] {
    var (chosen, room) = ([LogTable: [LogRow]](), rowBytes)
    for index in 0..<LogUpload.rowLimit {
      for (table, rows) in ready where index < rows.count {
        room -= rows[index].size
        guard room >= 0 else { return chosen }
        chosen[table, default: []].append(rows[index])
      }
    }
    return chosen
  }

  private func isOperators(_ connection: LogConnection, session: UInt64) throws(DatabaseFailure) -> Bool {
    let database = connection.database
    if try database.integer("SELECT IS_USED_LOCK(\(connection.sessionLock(session)))") != 0 { return true }
    guard try database.rows("SHOW TABLES LIKE 'p2p\\_log\\_origins'").isEmpty else {
      throw DatabaseFailure(
        "the log database has the table p2p_log_origins, so it is a copy or replica of the operator's and its rows would "
          + "be stored twice. In a copy, delete the copied log rows and drop the p2p_log_ tables")
    }
    return false
  }

  private func settledID(of table: LogTable, highest: UInt64, now: UInt64) -> UInt64 {
    var horizon = horizons[table] ?? Horizon(next: highest, nextSeenAt: now)
    if now &- horizon.nextSeenAt >= LogSource.settleNanoseconds {
      horizon = Horizon(settled: horizon.next, next: highest, nextSeenAt: now)
    }
    horizons[table] = horizon
    return horizon.settled
  }

  /// If the row at `position` is gone or different, the table was emptied, recreated or restored. Reading then starts
  /// over, and the bridge skips the rows that it has.
  private func rows(
    after position: LogReceipt.Position, in table: LogTable, _ connection: LogConnection
  ) throws(DatabaseFailure) -> [(row: LogRow, age: UInt64)] {
    if position.id > 0 {
      let found = try rows(from: position.id, in: table, connection)
      if let first = found.first?.row, first.id == position.id, first.digest == position.digest {
        return Array(found.dropFirst())
      }
    }
    return try rows(from: 1, in: table, connection)
  }

  private func rows(
    from id: UInt64, in table: LogTable, _ connection: LogConnection
  ) throws(DatabaseFailure) -> [(row: LogRow, age: UInt64)] {
    let (key, time) = ("`\(table.idColumn)`", "`\(table.timeColumn)`")
    guard let layout = try connection.layout(of: table) else { return [] }
    let exact = layout.extras + layout.stock.map { table.columns[$0] }.filter { !$0.isInteger }.map(\.name)
    let columns =
      zip(table.columns, layout.presence).map { $1 ? "LEFT(`\($0.name)`, \($0.readLimit))" : "NULL" }
      + exact.map { SQL.gameBytes(of: $0, in: connection.codePage) }
    let found = try connection.holder(of: table).database.rows(
      """
      SELECT \(key), LEFT(\(time), 19), FLOOR(UNIX_TIMESTAMP(\(time))), TIMESTAMPDIFF(SECOND, \(time), NOW()),
      \(columns.joined(separator: ", ")) FROM \(connection.name(of: table))
      WHERE \(key) >= \(id) ORDER BY \(key) LIMIT \(LogUpload.rowLimit + 1)
      """)
    return try found.map { cells throws(DatabaseFailure) in
      guard cells.count == 4 + columns.count, let id = cells[0].flatMap({ UInt64($0) }) else {
        throw DatabaseFailure("\(table.rawValue) has a row without a numeric id")
      }
      let values = zip(table.columns, cells.dropFirst(4)).map { $1 ?? $0.defaultValue }
      var row = LogRow(
        id: id, localTime: cells[1] ?? "", unixTime: cells[2].flatMap { UInt32($0) } ?? 0, values: values)
      for case (let name, let cell?) in zip(exact, cells.suffix(exact.count)) {
        let bytes = SQL.bytes(hexadecimal: cell)
        let isCut = table.columns.contains { $0.name == name && bytes.count >= $0.readLimit }
        if isCut || layout.extras.contains(name) || bytes.contains(where: { $0 > 0x7f }) { row.exact[name] = bytes }
      }
      return (row, cells[3].flatMap { UInt64($0) } ?? 0)
    }
  }
}
