import Database
import Wire

/// Appends rows to a stock log table and attributes them, as one step.
///
/// The stock tables use MyISAM, which has no transactions. A batch is therefore announced in `p2p_log_pending` first. After
/// an interruption, `recover` finds the rows that did arrive. The caller holds the writer lock.
struct LogAppender {
  /// A validated row.
  struct Row {
    var entry: LogOrigins.Entry
    var values: [String]
    /// For the layout's stock columns, then for its extras.
    var literals: [String]

    /// `nil` if a value does not fit its column.
    init?(_ row: LogRow, _ entry: LogOrigins.Entry, of table: LogTable, _ layout: LogLayout, _ codePage: CodePage) {
      func exact(_ name: String) -> String? { row.exact[name].map { SQL.text($0, in: codePage) } }
      let columns = table.columns
      (self.entry, values, literals) = (entry, row.values, [])
      for index in layout.stock {
        let (column, value) = (columns[index], row.values[index])
        guard let literal = column.literal(value) ?? layout.actual[column.name]?.literal(value) else { return nil }
        literals.append(column.isInteger ? literal : exact(column.name) ?? literal)
      }
      literals += layout.extras.map { name in
        exact(name) ?? columns.firstIndex { $0.name == name }.map { SQL.text(row.values[$0]) } ?? "DEFAULT"
      }
    }
  }

  let connection: LogConnection

  private var database: any DatabaseConnection { connection.database }

  func append(_ rows: [Row], to table: LogTable, _ layout: LogLayout, from host: HostID) throws(DatabaseFailure) {
    let holder = connection.holder(of: table).database
    let (compared, highest) = try (comparedColumns(of: table), connection.highestID(in: table))
    let announced = rows.enumerated().map { (index: Int, row: Row) -> [String] in
      [
        "\(index)", "'\(table.rawValue)'", "'\(host)'", "\(row.entry.sourceID)", "x'\(row.entry.digest)'",
        row.entry.time,
        "x'\(LogRow.digest(of: compared.map { row.values[$0] }))'", "\(highest)",
      ]
    }
    try database.execute(
      "INSERT INTO p2p_log_pending (seq, log_table, host_id, source_id, digest, logged_at, fingerprint, after_id) VALUES "
        + SQL.tuples(announced))
    try holder.execute(
      "INSERT INTO \(connection.name(of: table)) (\(names(layout.stock, of: table, and: layout.extras))) VALUES "
        + SQL.tuples(rows.map { [$0.entry.time] + $0.literals }))
    // One statement with a known number of rows gets consecutive ids, in every storage engine.
    let result = try holder.integers("SELECT LAST_INSERT_ID(), @@auto_increment_increment, @@warning_count", count: 3)
    let stored = rows.enumerated().map { (logID: result[0] + UInt64($0) * result[1], entry: $1.entry) }
    try LogOrigins(database: database).record(stored, in: table, from: host, altered: result[2])
  }

  /// Attributes what an interrupted batch has written. Its host sends the rest again.
  func recover() throws(DatabaseFailure) {
    let pending = try database.rows(
      """
      SELECT log_table, host_id, after_id, source_id, HEX(digest), logged_at, HEX(fingerprint)
      FROM p2p_log_pending ORDER BY seq
      """
    ).map { $0.map { $0 ?? "" } }
    guard let first = pending.first else { return }
    guard let table = LogTable(rawValue: first[0]), let host = HostID(first[1]), let after = UInt64(first[2]) else {
      throw DatabaseFailure("the table p2p_log_pending is damaged")
    }
    let times = Set(pending.map { SQL.text($0[5]) }).joined(separator: ", ")
    let candidates = try connection.holder(of: table).database.rows(
      """
      SELECT `\(table.idColumn)`, \(names(try comparedColumns(of: table), of: table)) FROM \(connection.name(of: table))
      WHERE `\(table.idColumn)` > \(after) AND `\(table.timeColumn)` IN (\(times))
      ORDER BY `\(table.idColumn)` DESC
      """
    ).map { $0.map { $0 ?? "" } }
    // Ids by time and fingerprint, the lowest last. A batch may contain identical rows.
    var unclaimed: [[String]: [UInt64]] = [:]
    for row in candidates {
      if let id = UInt64(row[0]) { unclaimed[[row[1], LogRow.digest(of: Array(row[2...]))], default: []].append(id) }
    }
    var stored: [(logID: UInt64, entry: LogOrigins.Entry)] = []
    for row in pending {
      guard let sourceID = UInt64(row[3]), let logID = unclaimed[[row[5], row[6]]]?.popLast() else { continue }
      stored.append((logID, LogOrigins.Entry(sourceID: sourceID, digest: row[4], time: SQL.text(row[5]))))
    }
    try LogOrigins(database: database).record(stored, in: table, from: host, altered: 0)
  }

  /// Integers only: a character set or an enumeration may change text on its way into the table.
  private func comparedColumns(of table: LogTable) throws(DatabaseFailure) -> [Int] {
    try connection.layout(of: table)?.stock.filter { table.columns[$0].isInteger } ?? []
  }

  /// The time column, then the given ones.
  private func names(_ indices: [Int], of table: LogTable, and extras: [String] = []) -> String {
    SQL.names([table.timeColumn] + indices.map { table.columns[$0].name } + extras)
  }
}
