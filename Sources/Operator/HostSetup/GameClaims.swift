package import Control
package import RathenaTree

/// The ports, databases and server account that the servers of one tree use, by its configuration.
package struct GameClaims {
  let ports: [ServerPort]
  package let account: ServerAccount
  /// The database with the accounts.
  package let logins: GameDatabase?
  let runsLogin: Bool
  /// Empty without a char-server.
  let databases: [GameDatabase]
  let charServer: CharServerSettings

  package init(of root: String, servers: [GameServers.Server]) throws(Fault) {
    ports = try servers.map { server throws(Fault) in try server.port(in: root) }.compactMap(\.self)
    (account, charServer) = (try ServerAccount(of: root), try CharServerSettings(of: root))
    // With failover of home, a game also keeps its place on the operator's server.
    let all = try GameDatabase.all(of: root) + GameDatabase.all(of: root, withoutFailover: true)
    let runsLogin = servers.contains(.login)
    self.runsLogin = runsLogin
    logins = all.first { $0.users.contains("login_server") }
    databases = servers.contains(.char) ? all.filter { runsLogin || !$0.servesOnlyLogins } : []
  }

  package func hasSameAccounts(as other: GameClaims) -> Bool {
    guard let logins, let theirs = other.logins else { return false }
    return logins.isSame(as: theirs) && account.table == other.account.table
  }

  func usesLoginServer(of other: GameClaims) -> Bool {
    Reachability.isHere(charServer.loginHost)
      && other.ports.contains { $0.server == "login" && $0.number == charServer.loginPort }
  }
}
