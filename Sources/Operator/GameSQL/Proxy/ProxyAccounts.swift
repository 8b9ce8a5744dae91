/// The map-servers that the node has admitted.
final class ProxyAccounts {
  final class Account {
    let server: ProxiedServer
    let turn: ImplicitTurn
    private var connections: Int = 0

    fileprivate init(_ server: ProxiedServer, _ machine: any SQLMachine) {
      (self.server, turn) = (server, ImplicitTurn(machine, server))
    }

    /// rAthena's second connection to the main database is the one for `query_sql`.
    func countConnection() -> Routing.Origin {
      connections += 1
      return connections == 2 ? .script : .code
    }
  }

  private(set) var all: [Account] = []

  subscript(number: UInt64) -> Account? { all.first { $0.server.user.number == number } }

  func add(_ server: ProxiedServer, _ machine: any SQLMachine) { all.append(Account(server, machine)) }

  func remove(_ number: UInt64) {
    self[number]?.turn.end()
    all.removeAll { $0.server.user.number == number }
  }

  func account(token: [UInt8]) -> Account? { all.first { ProxyAccounts.matches(token, $0.server.user.token) } }

  func account(named name: [UInt8]) -> (Account, isLog: Bool)? {
    for isLog in [false, true] {
      let found = all.first { ProxyAccounts.matches(name, ProxyUser.name(token: $0.server.user.token, isLog: isLog)) }
      if let found { return (found, isLog) }
    }
    return nil
  }

  /// In constant time.
  private static func matches(_ offered: [UInt8], _ secret: String) -> Bool {
    offered.count == secret.utf8.count && zip(offered, secret.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
  }
}
