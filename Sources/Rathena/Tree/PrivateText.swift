package import Control
import Database

/// Gives a private database's tables the game's character set, so that they hold players' text unchanged.
package struct PrivateText {
  /// Longer columns hold more than a map's name. This spares the largest logs from being copied.
  private static let mapNameLength: Int = 11

  private let characterSet: String
  private let tables: [String]

  package init(of root: String, interConfiguration: String) throws(Fault) {
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    characterSet = PrivateText.characterSet(inter)
    let databases = try MapServerDatabases(of: root, interConfiguration: interConfiguration)
    let gameData = try StaticTables(of: root, inter: inter).names
    tables =
      try databases.logTables() + ShopTables(inter).all
      + databases.ownTables(shard: "").filter { !gameData.contains($0) }
  }

  static func characterSet(_ inter: ServerConfiguration) -> String {
    // A client library's default is latin1 or UTF-8, and utf8mb4 holds both.
    let codePage = VariableDatabase(inter)?.codePage ?? .utf8mb4
    return (codePage == .binary ? .latin1 : codePage).rawValue
  }

  /// For MariaDB's client. A table with characters that the game's set lacks becomes utf8mb4, so no row changes.
  package var conversion: String {
    func convert(to name: String) -> String {
      "EXECUTE IMMEDIATE CONCAT('ALTER TABLE `', REPLACE(t.name, '`', '``'), "
        + "'` CONVERT TO CHARACTER SET \(name) COLLATE \(name)_bin');"
    }
    let names = tables.map { Quoting.sqlBytes($0.utf8) }.joined(separator: ", ")
    return """
      USE \(PrivateTables.database);
      SET sql_mode = 'STRICT_ALL_TABLES';
      DELIMITER //
      FOR t IN (
        SELECT DISTINCT table_name AS name FROM information_schema.columns WHERE table_schema = DATABASE()
        AND REGEXP_REPLACE(table_name, '[0-9a-f]{16}$', '') IN (\(names))
        AND character_maximum_length > \(PrivateText.mapNameLength) AND character_set_name != '\(characterSet)')
      DO BEGIN
        DECLARE CONTINUE HANDLER FOR SQLEXCEPTION \(convert(to: "utf8mb4"))
        \(convert(to: characterSet))
      END; END FOR//

      """
  }
}
