import Configuration
import Control
package import Database
import Glibc
import KeyStore

/// Which database is written to, as the command line says it.
package enum DatabaseAddress: Equatable, Sendable {
  case file(String)
  case server(MariaDBServer, passwordFile: String)

  /// `sqlite:PATH`, or `mariadb://HOST:PORT/NAME` with a user; `nil` for anything else.
  package init?(_ text: String, user: String?, passwordFile: String?) {
    if text.hasPrefix("sqlite:") {
      let path = String(text.dropFirst(7))
      guard !path.isEmpty else { return nil }
      self = .file(path)
    } else if case .mariadb(let address, let name)? = SummaryDatabase(text: text), let user {
      let server = MariaDBServer(host: address.host, port: address.port, database: name, user: user)
      self = .server(server, passwordFile: passwordFile ?? "")
    } else {
      return nil
    }
  }

  package func connect() throws(DatabaseFailure) -> any DatabaseConnection {
    switch self {
    case .file(let path): return try SQLiteConnection(path: path)
    case .server(let server, let passwordFile):
      if passwordFile.isEmpty {
        return try MariaDBConnection(server, password: UnsafeRawBufferPointer(start: nil, count: 0))
      }
      // Read each time: it may have been changed.
      let attempt: Result<MariaDBConnection, DatabaseFailure>?
      do throws(Fault) {
        attempt = try PrivateFile.read(passwordFile, limit: DatabaseAddress.passwordLimit) { bytes throws(Fault) in
          try SecretLine.with(bytes, of: passwordFile) { line in
            Result { () throws(DatabaseFailure) in try MariaDBConnection(server, password: line) }
          }
        }
      } catch {
        throw DatabaseFailure(([error.sentence] + (error.help.map { [$0] } ?? [])).joined(separator: ": "))
      }
      guard let attempt else { throw DatabaseFailure("\(passwordFile) is not there") }
      return try attempt.get()
    }
  }

  private static let passwordLimit = 4_096
}
