package import Control
package import Database
import KeyStore

/// The log database as rAthena's configuration describes it.
package struct LogDatabase {
  private let inter: ServerConfiguration
  private let log: ServerConfiguration?

  /// `nil` if the configuration names no log database.
  ///
  /// - Parameter interConfiguration: a file to read instead of the tree's inter_athena.conf, or empty.
  package init?(of root: String, interConfiguration: String) throws(Fault) {
    inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    guard inter["log_db_ip"] != nil else { return nil }
    let file = "conf/log_athena.conf"
    log = PrivateFile.exists("\(root)/\(file)") ? try ServerConfiguration(file, of: root, dialect: .plain) : nil
  }

  /// Otherwise map-servers log to text files.
  package var isUsedByMapServers: Bool { log?.isOn("sql_logs", byDefault: false) ?? false }

  /// Without log_athena.conf, neither this nor `isUsedByMapServers` holds.
  package var isSwitchedOff: Bool { log != nil && !isUsedByMapServers }

  package var server: MariaDBServer { MariaDBServer(inter, prefix: "log_db") }

  /// The value of a key of log_athena.conf, such as `log_pick_db`.
  package func tableName(_ setting: String) -> String? { isUsedByMapServers ? log?[setting]?.value : nil }

  package func connect() throws(DatabaseFailure) -> MariaDBConnection {
    try MariaDBConnection(inter, prefix: "log_db")
  }
}
