package import Control
import Database

/// The row of the login database with which the char-server and map-servers log in.
package struct ServerAccount {
  private let root: String
  private let database: ServerConfiguration
  private let charServer: ServerConfiguration
  let isHashed: Bool

  package init(of root: String) throws(Fault) {
    self.root = root
    let login = try ServerConfiguration("conf/login_athena.conf", of: root, dialect: .plain)
    // The stock login configuration imports the inter configuration and may override it.
    database =
      login["login_server_db"] == nil
      ? try ServerConfiguration("conf/inter_athena.conf", of: root, dialect: .plain) : login
    isHashed = login.isOn("use_md5_passwords", byDefault: false)
    charServer = try ServerConfiguration("conf/char_athena.conf", of: root, dialect: .char)
  }

  package var user: String { charServer["userid"]?.credential ?? "s1" }
  var table: String { database["login_server_account_db"]?.value ?? "login" }
  var server: MariaDBServer { MariaDBServer(database, prefix: "login_server") }

  private var condition: String { "userid = \(Quoting.sqlBytes(user.utf8)) AND sex = 'S'" }

  private func stored(_ password: some Sequence<UInt8>) -> String {
    let bytes = Quoting.sqlBytes(password.prefix(LinkPassword.limit))
    return isHashed ? "MD5(\(bytes))" : bytes
  }

  /// Fails unless the row can be updated and holds a password of the configuration, or `other`. Overwriting any other
  /// value could not be undone.
  package func verify(orHolds other: String, command: String) throws(Fault) {
    let known = charServer.all("passwd").map(\.bytes) + [Array("p1".utf8), Array(other.utf8)]
    let name = Quoting.sqlName(table)
    let rows = try connected(command) { connection throws(DatabaseFailure) in
      try connection.execute("UPDATE \(name) SET user_pass = user_pass WHERE 0")
      let list = known.map(stored).joined(separator: ", ")
      return try connection.rows("SELECT 1 FROM \(name) WHERE \(condition) AND user_pass IN (\(list))")
    }
    guard rows.isEmpty else { return }
    let reason = "the table `\(table)` has no server account `\(user.printable())` with the char-server's password"
    throw Fault(
      .setupBlocked, ["reason": reason, "command": command], at: charServer["passwd"]?.place,
      notes: ["If this rAthena stores passwords in another form than plain text or MD5, set it up step by step."])
  }

  /// `nil` if the database cannot be asked.
  var holdsConfiguredPassword: Bool? {
    let password = stored(charServer["passwd"]?.bytes ?? Array("p1".utf8))
    return try? connected("rathena check") { connection throws(DatabaseFailure) in
      try !connection.rows("SELECT 1 FROM \(Quoting.sqlName(table)) WHERE \(condition) AND user_pass = \(password)")
        .isEmpty
    }
  }

  /// Gives the row the password that the char-server's configuration has.
  package func applyConfiguredPassword(command: String) throws(Fault) {
    let password = stored(charServer["passwd"]?.bytes ?? Array("p1".utf8))
    try connected(command) { connection throws(DatabaseFailure) in
      try connection.execute("UPDATE \(Quoting.sqlName(table)) SET user_pass = \(password) WHERE \(condition)")
    }
  }

  private func connected<Value>(
    _ command: String, _ body: (MariaDBConnection) throws(DatabaseFailure) -> Value
  ) throws(Fault) -> Value {
    do throws(DatabaseFailure) {
      let connection = try MariaDBConnection(database, prefix: "login_server")
      defer { connection.close() }
      return try body(connection)
    } catch {
      throw Fault(
        .setupBlocked, ["reason": "the login database cannot be used", "command": command],
        at: root + "/conf/inter_athena.conf", evidence: [error.description.printable(limit: 300)])
    }
  }
}
