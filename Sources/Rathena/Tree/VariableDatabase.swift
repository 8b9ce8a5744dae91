package import Control
package import Database

/// Where a tree's map-servers keep their `$` variables, shops and guild storage log.
package struct VariableDatabase {
  private let inter: ServerConfiguration

  /// `nil` if the configuration names no database for map-servers.
  package init?(_ inter: ServerConfiguration) {
    guard inter["map_server_ip"] != nil else { return nil }
    self.inter = inter
  }

  /// - Parameter interConfiguration: a file to read instead of the tree's inter_athena.conf, or empty.
  package init?(of root: String, interConfiguration: String) throws(Fault) {
    self.init(try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root))
  }

  package var tableName: String { inter["mapreg_table"]?.value ?? "mapreg" }
  package var guildLogName: String { inter["guild_storage_log"]?.value ?? "guild_storage_log" }
  package var shopTables: ShopTables { ShopTables(inter) }
  package var server: MariaDBServer { MariaDBServer(inter) }
  /// `nil` if the map-server keeps the default of its client library.
  package var codePage: CodePage? { inter["default_codepage"].flatMap { CodePage(setting: $0.value) } }

  package func connect() throws(DatabaseFailure) -> MariaDBConnection { try MariaDBConnection(inter) }
}
