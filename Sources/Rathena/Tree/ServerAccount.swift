package import Control
import Database
import Glibc
import KeyStore

/// The row of the login database with which the char-server and map-servers log in.
package struct ServerAccount {
  private let root: String
  /// The configuration that names the login-server's databases.
  let database: ServerConfiguration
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
  package var table: String { database["login_server_account_db"]?.value ?? "login" }
  var server: MariaDBServer { MariaDBServer(database, prefix: "login_server") }

  /// The tables that the login-server writes.
  package var loginTables: [String] {
    let others: KeyValuePairs<String, String> = [
      "global_acc_reg_num_table": "global_acc_reg_num", "global_acc_reg_str_table": "global_acc_reg_str",
      "ipban_table": "ipbanlist", "log_login_db": "loginlog",
    ]
    return [table] + others.map { database[$0]?.value ?? $1 }
  }

  private var condition: String { "userid = \(Quoting.sqlBytes(user.utf8)) AND sex = 'S'" }

  private func stored(_ password: [UInt8]) throws(Fault) -> String {
    let bytes = Array(password.prefix(LinkPassword.limit))
    return isHashed ? "'\(try ServerAccount.md5(of: bytes))'" : Quoting.sqlBytes(bytes)
  }

  /// In hexadecimal. MySQL 9.6 has no MD5(), and neither has libsodium. Pipes keep the password off the disk.
  package static func md5(of password: [UInt8]) throws(Fault) -> String {
    let failure = Fault(.programFailed, ["program": "md5sum", "reason": "has not hashed the server's password"])
    var (input, output): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
    defer { for descriptor in input + output where descriptor >= 0 { close(descriptor) } }
    guard pipe(&input) == 0, pipe(&output) == 0, write(input[1], password, password.count) == password.count else {
      throw failure
    }
    close(input.removeLast())
    try Subprocess(["md5sum"], input: input[0], output: .descriptor(output[1])).finish(within: .seconds(30))
    close(output.removeLast())
    var digits = [UInt8](repeating: 0, count: 32)
    guard read(output[0], &digits, 32) == 32, digits.allSatisfy({ isxdigit(Int32($0)) != 0 }) else { throw failure }
    return String(decoding: digits, as: UTF8.self)
  }

  /// Fails unless the row can be updated and holds a password of the configuration, or `other`. Overwriting any other
  /// value could not be undone.
  package func verify(orHolds other: String, command: String) throws(Fault) {
    let known = charServer.all("passwd").map(\.bytes) + [Array("p1".utf8), Array(other.utf8)]
    let name = Quoting.sqlName(table)
    let list = try known.map(stored).joined(separator: ", ")
    let rows = try connected(command) { connection throws(DatabaseFailure) in
      try connection.execute("UPDATE \(name) SET user_pass = user_pass WHERE 0")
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
    guard let password = try? stored(charServer["passwd"]?.bytes ?? Array("p1".utf8)) else { return nil }
    return try? connected("rathena check") { connection throws(DatabaseFailure) in
      try !connection.rows("SELECT 1 FROM \(Quoting.sqlName(table)) WHERE \(condition) AND user_pass = \(password)")
        .isEmpty
    }
  }

  /// Gives the row the password that the char-server's configuration has.
  package func applyConfiguredPassword(command: String) throws(Fault) {
    let password = try stored(charServer["passwd"]?.bytes ?? Array("p1".utf8))
    try connected(command) { connection throws(DatabaseFailure) in
      try connection.execute("UPDATE \(Quoting.sqlName(table)) SET user_pass = \(password) WHERE \(condition)")
    }
  }

  /// The names of the table's server accounts, in the order of their ids.
  package func all(below id: Int, command: String) throws(Fault) -> [String] {
    try connected(command) { connection throws(DatabaseFailure) in
      try connection.rows(
        "SELECT userid FROM \(Quoting.sqlName(table)) WHERE sex = 'S' AND account_id < \(id) ORDER BY account_id")
    }.compactMap { $0[0] }
  }

  /// A new account gets the highest id plus one, and with it any characters that a lost account has left. This adds a
  /// blocked account above those, and returns its id.
  package func reserveLostIDs(command: String) throws(Fault) -> Int? {
    func highest(in table: String, of prefix: String) throws(Fault) -> Int {
      let rows = try connected(command, to: prefix) { connection throws(DatabaseFailure) in
        try connection.rows("SELECT MAX(account_id) FROM \(Quoting.sqlName(table))")
      }
      return rows[0][0].flatMap { Int($0) } ?? 0
    }
    let used = try highest(in: database["char_db"]?.value ?? "char", of: "char_server")
    guard try used > highest(in: table, of: "login_server") else { return nil }
    let values =
      "account_id = \(used + 1), userid = 'reserved\(used + 1)', user_pass = '\(UInt64.random(in: 0 ... .max))'"
    try connected(command) { connection throws(DatabaseFailure) in
      try connection.execute("INSERT INTO \(Quoting.sqlName(table)) SET \(values), state = 5")
    }
    return used + 1
  }

  private func connected<Value>(
    _ command: String, to prefix: String = "login_server", _ body: (MariaDBConnection) throws(DatabaseFailure) -> Value
  ) throws(Fault) -> Value {
    do throws(DatabaseFailure) {
      let connection = try MariaDBConnection(database, prefix: prefix)
      defer { connection.close() }
      return try body(connection)
    } catch {
      throw Fault(
        .setupBlocked, ["reason": "the \(prefix.prefix { $0 != "_" }) database cannot be used", "command": command],
        at: root + "/conf/inter_athena.conf", evidence: [error.description.printable(limit: 300)])
    }
  }
}
