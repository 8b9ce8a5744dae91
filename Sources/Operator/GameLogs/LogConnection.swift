package import Database
import RathenaTree

/// An open log database, with the names and columns that its stock tables have.
package final class LogConnection {
  package typealias Open = () throws(DatabaseFailure) -> LogConnection
  /// Returns `nil` if the tree does not log to SQL.
  package typealias OpenIfUsed = () throws(DatabaseFailure) -> LogConnection?

  let database: any DatabaseConnection
  private let tableName: (_ setting: String) -> String?
  private var columnNames: [LogTable: Set<String>] = [:]
  /// MySQL 9.6 has no MD5(). Other servers must use it, because hosts of version 0.1.0 look for the same locks.
  private lazy var nameDigest: String =
    (try? database.execute("DO MD5('')")) != nil ? "MD5(DATABASE())" : "LEFT(SHA2(DATABASE(), 256), 32)"

  /// - Parameter tableName: the value of a key of log_athena.conf, if it is set.
  package init(_ database: any DatabaseConnection, tableName: @escaping (_ setting: String) -> String?) {
    self.database = database
    self.tableName = tableName
  }

  deinit { database.close() }

  /// A name for `GET_LOCK`. Locks belong to the server, so the name includes the database.
  func lock(_ purpose: String) -> String { "CONCAT('p2p_log_\(purpose)_', \(nameDigest))" }

  /// Held by the collector's connection. A host that sees this lock uses the operator's database itself.
  func sessionLock(_ session: UInt64) -> String { lock(String(session, radix: 16)) }

  /// Quoted for SQL.
  func name(of table: LogTable) -> String { Quoting.sqlName(tableName(table.setting) ?? table.rawValue) }

  /// For each of `table.columns`, whether this database has it. rAthena has added columns over the years.
  func presence(in table: LogTable) throws(DatabaseFailure) -> [Bool] {
    if columnNames[table] == nil {
      columnNames[table] = Set(try database.rows("SHOW COLUMNS FROM \(name(of: table))").compactMap { $0.first ?? nil })
    }
    return table.columns.map { columnNames[table]?.contains($0.name) ?? false }
  }

  func highestID(in table: LogTable) throws(DatabaseFailure) -> UInt64 {
    try database.integer("SELECT GREATEST(MAX(`\(table.idColumn)`), 0) FROM \(name(of: table))")
  }
}
