import Control
import Hashing
import RathenaTree

/// Puts the moved tables of the operator's server out of reach, and keeps their rows. All methods block.
///
/// The fence alone lets reads pass, and updates of rows that only the new server has.
enum RetiredTables {
  static let suffix: String = "_before_failover"
  /// A name has up to 64 characters, and InnoDB adds `_ibfk_NN` to it for a foreign key.
  private static let stemLimit: Int = 40

  /// What a table may be called once it is retired, best first.
  static func names(for table: ObjectName) -> [ObjectName] {
    let hash = String(Array(table.name.utf8).withUnsafeBytes { Digest(of: $0).low }, radix: 16)
    let short = String(table.name.unicodeScalars.prefix(20)) + "_" + hash
    let stems = table.name.utf8.count <= stemLimit ? [table.name, short] : [short]
    return stems.map { ObjectName(table.schema, $0 + suffix) }
  }

  /// Each table changes places with a view in one statement, so that `CREATE TABLE IF NOT EXISTS` never finds its name free.
  static func retire(in schemas: [String], naming port: UInt16, on session: MoveSession) throws(Fault) {
    let tables = try MovedTable.names(in: schemas, on: session)
    for table in tables where !table.name.hasSuffix(suffix) {
      guard let retired = names(for: table).first(where: { !tables.contains($0) }) else {
        throw .blocked("the table \(table) has been retired before", "Drop it, or its copy \(names(for: table)[0]).")
      }
      // With the same columns, the operator's views stay valid, which `mariadb-dump` requires.
      let columns = try session.rows("SHOW COLUMNS FROM \(table.sql)").map { "NULL AS " + Quoting.sqlName($0[0]) }
      let view = ObjectName(table.schema, ObjectName.ownPrefix + "placeholder")
      // A view cannot SIGNAL, but the error for this overflow quotes the text.
      try session.run(
        """
        CREATE OR REPLACE ALGORITHM = TEMPTABLE VIEW \(view.sql) AS SELECT \(columns.joined(separator: ", "))
        FROM DUAL WHERE ~0 + LENGTH('\(WriteFence.refusal)\(port)')
        """)
      try session.runPatiently("RENAME TABLE \(table.sql) TO \(retired.sql), \(view.sql) TO \(table.sql)")
    }
  }
}
