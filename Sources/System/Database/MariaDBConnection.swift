import CMariaDB
import Glibc

/// Where a MariaDB server is, and as whom it is spoken to.
package struct MariaDBServer: Hashable, Sendable {
  package var host: String
  package var port: UInt16
  package var database: String
  package var user: String

  package init(host: String, port: UInt16, database: String, user: String) {
    self.host = host
    self.port = port
    self.database = database
    self.user = user
  }
}

/// A session with a MariaDB server. All of its calls wait for the server, each for `patience` at most.
package final class MariaDBConnection: DatabaseConnection {
  /// Seconds for a connection to come about, and for each answer.
  private static let patience: (connect: UInt32, answer: UInt32) = (5, 15)
  /// Ways to log in that do not show the password to whoever claims to be the server.
  private static let logins = "mysql_native_password,client_ed25519,caching_sha2_password"

  package let dialect = Dialect.mariadb
  package let server: MariaDBServer
  private let session: UnsafeMutablePointer<MYSQL>
  private var prepared: [String: UnsafeMutablePointer<MYSQL_STMT>] = [:]

  /// - Parameter password: without an end mark.
  /// - Parameter allowsSocket: the host `localhost` means the Unix socket, as it does to rAthena.
  /// - Parameter collation: chooses the character set. It is utf8mb4 for `nil` and for MySQL 8's default, 255.
  package init(
    _ server: MariaDBServer, password: UnsafeRawBufferPointer, allowsSocket: Bool = false, collation: UInt8? = nil,
    answerSeconds: UInt32? = nil
  ) throws(DatabaseFailure) {
    self.server = server
    guard let session = mysql_init(nil) else { throw DatabaseFailure("no memory for a session") }
    self.session = session
    setOptions(allowsSocket: allowsSocket, collation: collation, answerSeconds: answerSeconds)
    // With its end mark, wiped afterwards.
    let secret = UnsafeMutablePointer<CChar>.allocate(capacity: password.count + 1)
    defer {
      explicit_bzero(secret, password.count + 1)
      secret.deallocate()
    }
    for (index, byte) in password.enumerated() { secret[index] = CChar(bitPattern: byte) }
    secret[password.count] = 0
    let connected = mysql_real_connect(
      session, server.host, server.user, secret, server.database, UInt32(server.port), nil, 0)
    guard connected != nil else {
      let failure = failure
      mysql_close(session)
      throw failure
    }
  }

  /// Takes the address and the account from the group `[client]` of an option file.
  ///
  /// - Parameter server: gives the default database, and names the server in failures.
  package init(_ server: MariaDBServer, optionFile: String, collation: UInt8? = nil, answerSeconds: UInt32)
    throws(DatabaseFailure)
  {
    self.server = server
    guard let session = mysql_init(nil) else { throw DatabaseFailure("no memory for a session") }
    self.session = session
    setOptions(allowsSocket: true, collation: collation, answerSeconds: answerSeconds)
    mysql_options(session, MYSQL_READ_DEFAULT_FILE, optionFile)
    guard mysql_real_connect(session, nil, nil, nil, server.database, 0, nil, 0) != nil else {
      let failure = failure
      mysql_close(session)
      throw failure
    }
  }

  private func setOptions(allowsSocket: Bool, collation: UInt8?, answerSeconds: UInt32?) {
    func set(_ option: mysql_option, _ number: UInt32) {
      withUnsafePointer(to: number) { _ = mysql_options(session, option, $0) }
    }
    set(MYSQL_OPT_CONNECT_TIMEOUT, MariaDBConnection.patience.connect)
    set(MYSQL_OPT_READ_TIMEOUT, answerSeconds ?? MariaDBConnection.patience.answer)
    set(MYSQL_OPT_WRITE_TIMEOUT, MariaDBConnection.patience.answer)
    // `localhost` would mean a socket file, whatever the port says.
    if !allowsSocket { set(MYSQL_OPT_PROTOCOL, MYSQL_PROTOCOL_TCP.rawValue) }
    // A server may otherwise ask for files of this machine.
    set(MYSQL_OPT_LOCAL_INFILE, 0)
    mysql_options(session, MARIADB_OPT_RESTRICTED_AUTH, MariaDBConnection.logins)
    let chosen = collation.flatMap { mariadb_get_charset_by_nr(UInt32($0)) }.map { String(cString: $0.pointee.csname) }
    let characterSet: String = chosen ?? "utf8mb4"
    mysql_options(session, MYSQL_SET_CHARSET_NAME, characterSet)
    // Connector/C 3.4 refuses servers without a verifiable certificate, which rAthena and older connectors accept. These
    // options use TLS whenever the server offers it. Old connectors report a server version, 100000 or more.
    if (30_400..<100_000).contains(mysql_get_client_version()) {
      withUnsafePointer(to: my_bool(0)) { _ = mysql_options(session, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, $0) }
      withUnsafePointer(to: my_bool(1)) { _ = mysql_options(session, MYSQL_OPT_SSL_ENFORCE, $0) }
    }
  }

  private func failure(_ reason: UnsafePointer<CChar>) -> DatabaseFailure {
    DatabaseFailure("\(server.host):\(server.port)/\(server.database): \(String(cString: reason))")
  }

  private var failure: DatabaseFailure { failure(mysql_error(session)) }

  /// The server's number for the failure of the last statement.
  package var errorCode: UInt32 { mysql_errno(session) }

  /// Valid until `close`.
  package var raw: RawSession { RawSession(session: session) }

  package func begin() throws(DatabaseFailure) { try execute("START TRANSACTION") }

  package func execute(_ statement: String) throws(DatabaseFailure) {
    guard mysql_real_query(session, statement, UInt(statement.utf8.count)) == 0 else { throw failure }
  }

  package func execute(_ statement: String, _ values: [String?]) throws(DatabaseFailure) {
    let prepared = try prepare(statement)
    // The values one behind the other, where they stay until the server has them. The first byte is nobody's: an empty
    // text without an address would count as none.
    var bytes: [UInt8] = [0]
    let places = values.map { value in
      value.map { text in
        let start = bytes.count
        bytes += text.utf8
        return start..<bytes.count
      }
    }
    let isDone = bytes.withUnsafeMutableBytes { bytes in
      var parameters = places.map { place in
        var parameter = MYSQL_BIND()
        parameter.buffer_type = place == nil ? MYSQL_TYPE_NULL : MYSQL_TYPE_STRING
        if let place {
          parameter.buffer = bytes.baseAddress?.advanced(by: place.lowerBound)
          parameter.buffer_length = UInt(place.count)
        }
        return parameter
      }
      return mysql_stmt_bind_param(prepared, &parameters) == 0 && mysql_stmt_execute(prepared) == 0
    }
    guard isDone else { throw failure(mysql_stmt_error(prepared)) }
  }

  package func rows(_ query: String) throws(DatabaseFailure) -> [[String?]] {
    try execute(query)
    guard let result = mysql_store_result(session) else { throw failure }
    defer { mysql_free_result(result) }
    let count = Int(mysql_num_fields(result))
    var rows: [[String?]] = []
    while let row = mysql_fetch_row(result) {
      rows.append((0..<count).map { column in row[column].map { String(cString: $0) } })
    }
    return rows
  }

  private func prepare(_ statement: String) throws(DatabaseFailure) -> UnsafeMutablePointer<MYSQL_STMT> {
    if let known = prepared[statement] { return known }
    guard let made = mysql_stmt_init(session) else { throw failure }
    guard mysql_stmt_prepare(made, statement, UInt(statement.utf8.count)) == 0 else {
      let failure = failure(mysql_stmt_error(made))
      mysql_stmt_close(made)
      throw failure
    }
    prepared[statement] = made
    return made
  }

  package func close() {
    for statement in prepared.values { mysql_stmt_close(statement) }
    prepared = [:]
    mysql_close(session)
  }
}
