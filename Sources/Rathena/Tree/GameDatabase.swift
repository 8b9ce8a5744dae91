package import Configuration
package import Control
package import Database
import KeyStore

/// A database that a tree's servers use.
package struct GameDatabase {
  package struct Login: Equatable {
    package let server: MariaDBServer
    package let password: [UInt8]

    package func connect(answerSeconds: UInt32? = nil, collation: UInt8? = nil) throws(DatabaseFailure)
      -> MariaDBConnection
    {
      try password.withUnsafeBytes { password in
        Result { () throws(DatabaseFailure) in
          try MariaDBConnection(
            server, password: password, allowsSocket: true, collation: collation, answerSeconds: answerSeconds)
        }
      }.get()
    }
  }

  /// One kind of connection that rAthena's servers make.
  package struct Client {
    package let prefix: String
    package fileprivate(set) var login: Login
    package let codePageKey: String
    package let codePage: String

    package var isOptional: Bool { GameDatabase.optionalPrefixes.contains(prefix) }

    package func moved(toLocalPort port: UInt16) -> Client {
      var (client, server) = (self, login.server)
      (server.host, server.port) = ("127.0.0.1", port)
      client.login = Login(server: server, password: login.password)
      return client
    }

    /// As rAthena does, which also goes on if the server does not know the code page.
    package func connect() throws(DatabaseFailure) -> MariaDBConnection {
      let connection = try login.connect(collation: CodePage.libraryDefault().collation)
      let name = codePage.split { !$0.isLetter && !$0.isNumber }.first
      if let name { try? connection.execute("SET NAMES " + Quoting.sqlName(String(name))) }
      return connection
    }
  }

  /// Where it is not `default_codepage`. The map-server and the login-server both write logs.
  private static let codePageKeys: [String: [String]] = [
    "login_server": ["login_codepage"], "ipban_db": ["ipban_codepage"], "log_db": ["default_codepage", "log_codepage"],
  ]
  /// The prefixes of rAthena's settings. The first account of a database is the one that may usually do most.
  package static let prefixes: [String] = [
    "char_server", "login_server", "map_server", "ipban_db", "web_server", "log_db",
  ]
  /// Those that only the login-server needs.
  package static let loginPrefixes: Set<String> = ["login_server", "ipban_db"]
  /// A game may leave these settings wrong, because it does not use the feature.
  private static let optionalPrefixes: Set<String> = ["ipban_db", "web_server", "log_db"]
  private static let serverLogTables: KeyValuePairs<String, String> = [
    "log_login_db": "loginlog", "charlog_db": "charlog", "interlog_db": "interlog",
  ]

  /// One for each user; never empty.
  package private(set) var logins: [Login]
  /// The prefixes of the settings that name this database, such as `char_server`.
  package private(set) var users: [String]
  package private(set) var clients: [Client]
  package let isOptional: Bool
  /// Tables with these names hold only logs.
  package let logTables: Set<String>

  package var server: MariaDBServer { logins[0].server }
  package var name: String { server.database }
  package var servesOnlyLogins: Bool { GameDatabase.loginPrefixes.isSuperset(of: users) }
  package var isOnThisMachine: Bool { Reachability.isHere(server.host) }

  /// The map-servers' present login, if `bridge.database` names their database where it is without failover of home.
  package static func login(for setting: SummaryDatabase, in root: String) throws(Fault) -> Login? {
    guard case .mariadb(let address, let name) = setting else { return nil }
    func find(withoutFailover: Bool) throws(Fault) -> Login? {
      try all(of: root, withoutFailover: withoutFailover).flatMap(\.clients).first { $0.prefix == "map_server" }?.login
    }
    guard let own = try find(withoutFailover: true)?.server, own.database == name, own.port == address.port,
      own.host == address.host || [own.host, address.host].allSatisfy(Reachability.isHere)
    else { return nil }
    return try find(withoutFailover: false)
  }

  /// - Parameter withoutFailover: passes over the addresses that point the tree to the replicated database.
  package static func all(of root: String, withoutFailover: Bool = false) throws(Fault) -> [GameDatabase] {
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(""), of: root)
    let login = try ServerAccount(of: root).database
    let logTables = try Set(
      MapServerDatabases(of: root, interConfiguration: "").logTables()
        + serverLogTables.map { login[$0]?.value ?? inter[$0]?.value ?? $1 })
    var all: [GameDatabase] = []
    for prefix in prefixes {
      let settings = loginPrefixes.contains(prefix) ? login : inter
      guard settings[prefix + "_ip"] != nil else { continue }
      var server = MariaDBServer(settings, prefix: prefix)
      // Only failover sets the char-server's port.
      if withoutFailover, inter["char_server_port"]?.isManaged == true {
        server.host = settings.all(prefix + "_ip").last { !$0.isManaged }?.value ?? server.host
        server.port = settings.all(prefix + "_port").last { !$0.isManaged }?.port ?? ImportPlan.Database.stockPort
      }
      let login = Login(server: server, password: settings[prefix + "_pw"]?.bytes ?? [])
      let clients = (codePageKeys[prefix] ?? ["default_codepage"]).map {
        Client(prefix: prefix, login: login, codePageKey: $0, codePage: settings[$0]?.value ?? "")
      }
      guard let index = all.firstIndex(where: { $0.isSame(as: login.server) }) else {
        let isOptional = optionalPrefixes.contains(prefix)
        all.append(
          GameDatabase(logins: [login], users: [prefix], clients: clients, isOptional: isOptional, logTables: logTables)
        )
        continue
      }
      all[index].users.append(prefix)
      all[index].clients += clients
      if !all[index].logins.contains(where: { $0.server.user == login.server.user }) { all[index].logins.append(login) }
    }
    return all
  }

  package func isSame(as other: GameDatabase) -> Bool { isSame(as: other.server) }

  private func isSame(as other: MariaDBServer) -> Bool {
    server.database == other.database && server.port == other.port
      && (server.host == other.host || isOnThisMachine && Reachability.isHere(other.host))
  }
}
