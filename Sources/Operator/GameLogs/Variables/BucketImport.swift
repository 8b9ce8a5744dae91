package import Database
import RathenaTree

/// Writes those changes of stored buckets to the operator's `mapreg` that had not reached this database yet.
///
/// The releases that wrote the buckets have left a table with the time of each change that had arrived. A database
/// without that table has never belonged to these buckets.
package struct BucketImport {
  private static let arrivals: String = "p2p_variables"
  /// The time of this row is that of the last rollback.
  private static let rollbackMark: String = "$mesh_rollback"

  private let database: any DatabaseConnection
  private let mapreg: String

  package init(_ database: any DatabaseConnection, mapreg: String) {
    (self.database, self.mapreg) = (database, Quoting.sqlName(mapreg))
  }

  /// After a rollback, no earlier change may be imported.
  package static func close(in database: any DatabaseConnection) throws(DatabaseFailure) {
    guard try database.hasTable(arrivals) else { return }
    try note(name: SQL.text(rollbackMark), index: 0, value: "''", changed: "UNIX_TIMESTAMP()", in: database)
  }

  /// Buckets may come in any order, and more than once.
  package func run(_ bucket: VariableBucket) throws(DatabaseFailure) {
    guard try database.hasTable(BucketImport.arrivals) else { return }
    var arrived: [[String?]: UInt64] = [:]
    let names: String = (bucket.variables.map(\.name) + [BucketImport.rollbackMark]).map { SQL.text($0) }
      .map { $0 + " COLLATE utf8mb4_bin" }.joined(separator: ", ")
    let query = "SELECT HEX(varname), `index`, changed FROM \(BucketImport.arrivals) WHERE varname IN (\(names))"
    for row in try database.rows(query) {
      arrived[[row[0].map { SQL.text(hexadecimal: $0) }, row[1]]] = row[2].flatMap { UInt64($0) }
    }
    let rolledBackAt: UInt64 = arrived[[BucketImport.rollbackMark, "0"]] ?? 0
    // Like rAthena's own writes, a character that `mapreg` cannot hold must not stop all others.
    try database.execute("SET SESSION sql_mode = '', autocommit = 1")
    for variable in bucket.variables
    where variable.changed > max(rolledBackAt, arrived[[variable.name, "\(variable.index)"]] ?? 0) {
      try write(variable)
    }
  }

  private func write(_ variable: VariableBucket.Variable) throws(DatabaseFailure) {
    let (name, index, value) = (SQL.text(variable.name), variable.index, SQL.text(variable.value))
    try database.execute(
      variable.value.isEmpty
        ? "DELETE FROM \(mapreg) WHERE varname = \(name) COLLATE utf8mb4_bin AND `index` = \(index)"
        : "INSERT INTO \(mapreg) (varname, `index`, value) VALUES (\(name), \(index), \(value)) \(MapregWriter.update)")
    try BucketImport.note(name: name, index: index, value: value, changed: "\(variable.changed)", in: database)
  }

  private static func note(
    name: String, index: UInt32, value: String, changed: String, in database: any DatabaseConnection
  ) throws(DatabaseFailure) {
    try database.execute(
      "REPLACE INTO \(arrivals) (varname, `index`, value, changed, arrived)"
        + " VALUES (\(name), \(index), \(value), \(changed), UNIX_TIMESTAMP())")
  }
}
