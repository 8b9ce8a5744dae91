package import Database
import RathenaTree

/// An open log database, with the names and columns that its stock tables have.
package final class LogConnection {
  package typealias Open = () throws(DatabaseFailure) -> LogConnection
  /// Returns `nil` if the tree names no database.
  package typealias OpenIfUsed = () throws(DatabaseFailure) -> LogConnection?

  let database: any DatabaseConnection
  let tables: [LogTable]
  let codePage: CodePage
  /// Where the guild storage log is, unless that is `database`.
  let game: LogConnection?
  private let tableName: (_ setting: String) -> String?
  private var layouts: [LogTable: LogLayout?] = [:]
  /// MySQL 9.6 has no MD5(). Other servers must use it, because hosts of 0.5.0 look for the same locks.
  private lazy var nameDigest: String =
    (try? database.execute("DO MD5('')")) != nil ? "MD5(DATABASE())" : "LEFT(SHA2(DATABASE(), 256), 32)"

  /// - Parameter tableName: the value of a `LogTable.setting`, if it is set.
  package init(
    _ database: any DatabaseConnection, tables: [LogTable] = LogTable.allCases, codePage: CodePage = .utf8mb4,
    game: LogConnection? = nil, tableName: @escaping (_ setting: String) -> String?
  ) {
    (self.database, self.tables, self.codePage, self.game) = (database, tables, codePage, game)
    self.tableName = tableName
  }

  deinit { database.close() }

  /// A name for `GET_LOCK`. Locks belong to the server, so the name includes the database.
  func lock(_ purpose: String) -> String { "CONCAT('p2p_log_\(purpose)_', \(nameDigest))" }

  /// Held by the collector's connection. A host that sees this lock uses the operator's database itself.
  func sessionLock(_ session: UInt64) -> String { lock(String(session, radix: 16)) }

  /// The same for the database of the guild storage log.
  func gameLock(_ session: UInt64) -> String { lock("g" + String(session, radix: 16)) }

  func holder(of table: LogTable) -> LogConnection { table == .guildStorage ? game ?? self : self }

  /// Quoted for SQL.
  func name(of table: LogTable) -> String { Quoting.sqlName(tableName(table.setting) ?? table.rawValue) }

  /// `nil` if this database lacks a table that is not required.
  func layout(of table: LogTable) throws(DatabaseFailure) -> LogLayout? {
    guard tables.contains(table) else { return nil }
    if let known = layouts[table] { return known }
    let (name, database) = (tableName(table.setting) ?? table.rawValue, holder(of: table).database)
    let exists = table.isRequired ? true : try database.hasTable(name)
    let layout = exists ? LogLayout(table, columns: try database.columns(of: name)) : nil
    layouts[table] = .some(layout)
    return layout
  }

  func forgetLayouts() { layouts = [:] }

  /// Call before rows are copied, because the table may have been altered.
  func forgetLayout(of table: LogTable) { layouts[table] = nil }

  func highestID(in table: LogTable) throws(DatabaseFailure) -> UInt64 {
    try holder(of: table).database.integer("SELECT GREATEST(MAX(`\(table.idColumn)`), 0) FROM \(name(of: table))")
  }
}
