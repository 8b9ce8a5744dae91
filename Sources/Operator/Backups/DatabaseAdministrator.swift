import Configuration
package import Control
package import Database
import Glibc
import KeyStore
package import RathenaTree

/// The best account that this process has on the server of a game database. All methods block.
package struct DatabaseAdministrator: CustomStringConvertible {
  package enum Source: Hashable {
    case optionFile(String, content: [UInt8])
    case root(socket: String)
    case game
  }

  package static let advice: String = "Use sudo, or name a database administrator with --client-options FILE."

  package private(set) var source: Source
  private let login: GameDatabase.Login

  /// - Parameter clientOptions: the absolute path of an option file, whose settings replace those of `login`.
  package init(of login: GameDatabase.Login, clientOptions: String?) throws(Fault) {
    (self.login, source) = (login, .game)
    if let clientOptions {
      // MariaDB would pass over an included file that it cannot open, or that has a byte order mark.
      let content = try Account.root.run { () throws(Fault) -> [UInt8] in
        close(try BackupManifest.File.open(clientOptions))
        return try TreePath.content(clientOptions, in: ".", limit: 1 << 20) ?? []
      }
      source = .optionFile(clientOptions, content: try SavedText.decoded(content, of: clientOptions))
    } else if Account.startedAsRoot, let identity, let socket = identity[0], socket.hasPrefix("/") {
      source = .root(socket: socket)
      // A server in a container or on another machine may name the same path as one that runs here.
      if self.identity != identity { source = .game }
    }
  }

  package var description: String {
    switch source {
    case .optionFile(let path, _): "the account in \(path.printable())"
    case .root: "the database's root account"
    case .game: "rAthena's account \(login.server.user.printable())"
    }
  }

  /// The content of an option file.
  private var options: [UInt8] {
    switch source {
    case .optionFile(_, let content): Self.options(for: login) + Array("[client]\n".utf8) + content
    case .game: Self.options(for: login)
    case .root(let socket):
      Self.options(for: login)
        + Array("[client]\nhost=localhost\nprotocol=socket\nuser=root\npassword=\"\"\n".utf8)
        + Self.option("socket", socket.utf8)
    }
  }

  /// Acts as the Unix user who may use the account.
  private func run<Value>(_ body: () throws(Fault) -> Value) throws(Fault) -> Value {
    try (source == .game ? Account.current : .root).run(body)
  }

  /// The caller closes the connection. Its default database is that of the login.
  package func connect(answerSeconds: UInt32 = 3_600, collation: UInt8? = nil) throws(DatabaseFailure)
    -> MariaDBConnection
  {
    guard source != .game else { return try login.connect(answerSeconds: answerSeconds, collation: collation) }
    let result: Result<MariaDBConnection, DatabaseFailure>
    do throws(Fault) {
      result = try run { () throws(Fault) in
        let scratch = try TemporaryFolder()
        defer { withExtendedLifetime(scratch) {} }
        let file = scratch.path + "/client.cnf"
        try PrivateFile.replace(file, with: options)
        return Result { () throws(DatabaseFailure) in
          try MariaDBConnection(login.server, optionFile: file, collation: collation, answerSeconds: answerSeconds)
        }
      }
    } catch {
      throw DatabaseFailure(error.sentence)
    }
    return try result.get()
  }

  private static func options(for login: GameDatabase.Login) -> [UInt8] {
    let server = login.server
    // rAthena accepts any certificate, and reaches `localhost` through the socket whatever the port is.
    let header = "[client]\nloose-skip-ssl-verify-server-cert\nport=\(server.port)\n"
    let socket = server.host == "localhost" ? "protocol=socket\n" : ""
    return Array((header + socket).utf8) + option("host", server.host.utf8) + option("user", server.user.utf8)
      + option("password", login.password)
  }

  private static func option(_ key: String, _ value: some Sequence<UInt8>) -> [UInt8] {
    let escaped = value.flatMap { byte -> [UInt8] in
      if byte == UInt8(ascii: "\n") { return Array(#"\n"#.utf8) }
      return #"\""#.utf8.contains(byte) ? [UInt8(ascii: "\\"), byte] : [byte]
    }
    return Array("\(key)=\"".utf8) + escaped + Array("\"\n".utf8)
  }

  private var identity: [String?]? {
    guard let connection = try? connect(answerSeconds: 15) else { return nil }
    defer { connection.close() }
    return try? connection.rows("SELECT @@socket, @@hostname, @@port, @@datadir").first
  }
}
