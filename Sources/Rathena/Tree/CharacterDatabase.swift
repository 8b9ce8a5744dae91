package import Control
package import Database

/// Where a tree's char-server keeps the characters.
package struct CharacterDatabase {
  private static let prefix: String = "char_server"

  private let inter: ServerConfiguration

  /// `nil` if the configuration names no database for the char-server.
  package init?(of root: String) throws(Fault) {
    inter = try ServerConfiguration("conf/inter_athena.conf", of: root, dialect: .plain)
    guard inter[CharacterDatabase.prefix + "_ip"] != nil else { return nil }
  }

  /// Tells one database and account from another.
  package var address: String {
    let server = MariaDBServer(inter, prefix: CharacterDatabase.prefix)
    return "\(server.user)@\(server.host):\(server.port)/\(server.database)"
  }

  package var tableName: String { inter["char_db"]?.value ?? "char" }

  package func connect() throws(DatabaseFailure) -> MariaDBConnection {
    try MariaDBConnection(inter, prefix: CharacterDatabase.prefix)
  }
}
