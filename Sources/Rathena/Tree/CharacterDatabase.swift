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
  package var variableTableName: String { inter["char_reg_num_table"]?.value ?? "char_reg_num" }
  package var mailTableName: String { inter["mail_db"]?.value ?? "mail" }

  package func connect() throws(DatabaseFailure) -> MariaDBConnection {
    try MariaDBConnection(inter, prefix: CharacterDatabase.prefix)
  }
}

extension DatabaseConnection {
  /// The sender, receiver and date of the last 4,096 mails, newest first. That is more than can be under way.
  /// The caller quotes the table's name.
  package func newestMail(in table: String) throws(DatabaseFailure) -> [(UInt32, UInt32, UInt32)] {
    try rows("SELECT send_id, dest_id, time FROM \(table) ORDER BY id DESC LIMIT 4096").map { row in
      let numbers = row.map { UInt32(truncatingIfNeeded: $0.flatMap { Int64($0) } ?? 0) }
      return (numbers[0], numbers[1], numbers[2])
    }
  }
}
