package import Database
import RathenaTree

/// The table in which map-servers without the extension record changes of `$` variables. It has one row for each row that
/// `mapreg` has or recently had. `changed` orders versions between hosts, and is 0 until an owner has recorded a value.
/// `arrived` is when this database got the version.
package struct VariableTable: Sendable {
  package static let name: String = "p2p_variables"
  /// Ends an `INSERT` into `mapreg`. Unlike `REPLACE`, it keeps the operator's own columns.
  package static let update: String = "ON DUPLICATE KEY UPDATE value = VALUES(value)"
  /// A deleted variable whose time is that of the last rollback.
  static let rollbackMark: String = "$mesh_rollback"

  /// Quoted for SQL.
  let mapreg: String
  let isOperators: Bool

  /// - Parameter isOperators: the host uses the operator's database (trust class 0 and role home).
  package init(mapreg: String, isOperators: Bool) {
    (self.mapreg, self.isOperators) = (Quoting.sqlName(mapreg), isOperators)
  }

  /// MyISAM, like `mapreg`: the game loop must not wait for the disk.
  package static let creation: String =
    "CREATE TABLE IF NOT EXISTS \(name) (id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,"
    + " varname VARCHAR(32) NOT NULL, `index` INT UNSIGNED NOT NULL, value VARCHAR(255) NOT NULL,"
    + " changed BIGINT UNSIGNED NOT NULL, arrived BIGINT UNSIGNED NOT NULL, UNIQUE (varname, `index`), KEY (arrived))"
    + " ENGINE=MyISAM CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"

  /// Makes the values in `mapreg` newer than any that other hosts have.
  package func rollBack(in database: any DatabaseConnection) throws(DatabaseFailure) {
    let name = VariableTable.name
    guard try database.hasTable(name) else { return }
    try database.execute("DELETE FROM \(name)")
    try database.execute(adoption(isFirst: true))
    try database.execute(
      "REPLACE INTO \(name) (varname, `index`, value, changed, arrived) VALUES ('\(Self.rollbackMark)', 0, '', 0, 0)")
    try database.execute("UPDATE \(name) SET changed = UNIX_TIMESTAMP(), arrived = UNIX_TIMESTAMP()")
  }

  /// Adds the variables that only `mapreg` has. Into an empty table they go with their values and a time older than any
  /// change, and the operator's values win over other hosts'. Later rows get their values from an owner.
  func adoption(isFirst: Bool) -> String {
    "INSERT IGNORE INTO \(VariableTable.name) (varname, `index`, value, changed, arrived) SELECT m.varname, m.`index`, "
      + (isFirst ? "m.value, \(isOperators ? 2 : 1), 0" : "'', 0, 0")
      + " FROM \(mapreg) m LEFT JOIN \(VariableTable.name) v ON v.varname = CONVERT(m.varname USING utf8mb4)"
      + " COLLATE utf8mb4_bin AND v.`index` = m.`index` WHERE v.id IS NULL AND m.varname LIKE '$_%'"
      + " AND m.varname NOT LIKE '$@%' AND m.varname NOT LIKE '%[%' AND m.`index` < \(Int32.max)"
  }
}
