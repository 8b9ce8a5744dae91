package import Control
package import Database

/// Where a tree's map-servers keep their `$` variables.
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

  package func connect() throws(DatabaseFailure) -> MariaDBConnection { try MariaDBConnection(inter) }
}
