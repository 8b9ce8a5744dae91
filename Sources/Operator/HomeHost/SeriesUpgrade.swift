package import Control
package import Database
import KeyStore
import RathenaTree

/// Lets a candidate's database go on under a newer series of MariaDB, beside candidates that still have the older one.
/// All methods block, and no write of theirs is replicated.
package enum SeriesUpgrade {
  /// In the database's folder: the series whose system tables it has.
  package static let markName: String = "mesh-series"

  /// Runs `mariadb-upgrade` in the running server, unless the folder is known to be current.
  package static func upgradeTables(in folder: HomeFolder, to series: DatabaseSeries) throws(Fault) {
    let (mark, wanted): (String, [UInt8]) = ("\(folder.path)/database/\(markName)", Array(series.description.utf8))
    guard try TreePath.content(mark, in: "/", limit: 64) != wanted else { return }
    try folder.run("mariadb-upgrade --defaults-file=own.cnf --skip-write-binlog --silent --tmpdir=tmp")
    try PrivateFile.replace(mark, with: wanted)
  }

  /// From 11.5 on, a new table that names only a Unicode character set gets another collation. It would differ between the
  /// candidates, and could not be joined with the game's older tables. A game that began with the new ones keeps those.
  package static func keepCollations(on connection: MariaDBConnection) throws(DatabaseFailure) {
    guard try !connection.rows("SHOW GLOBAL VARIABLES LIKE 'character_set_collations'").isEmpty else { return }
    let query: String = """
      SELECT @@GLOBAL.collation_server NOT LIKE '%uca1400%'
        AND IFNULL(SUM(table_collation LIKE 'utf8%general_ci') >= SUM(table_collation LIKE '%uca1400%'), 1)
      FROM information_schema.tables
      WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
      """
    guard try connection.rows(query).first?[0] == "1" else { return }
    try connection.execute("SET GLOBAL character_set_collations = '', SESSION character_set_collations = ''")
  }
}
