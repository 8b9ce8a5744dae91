extension ServiceContract {
  /// The three hosts that can be home.
  static let home: ServiceContract = ServiceContract(
    requests: [HomeStatusRequest.self, HomeMoveRequest.self, HomeRestartRequest.self, HomeSurveyRequest.self],
    replies: [ReplySchema(HomeReply.self, "home status", "home move"), ReplySchema(HomeSurveyReply.self)],
    errors: [.failoverBlocked, .noHome, .homeWithoutReplica, .homeHostUnfit])
}

/// Answered by `HomeReply`.
package struct HomeStatusRequest: ServiceRequest {
  package static let verb: String = "home.status"

  package init() {}
}

/// Begins a planned move of home. Answered by `HomeReply`.
package struct HomeMoveRequest: ServiceRequest {
  package static let verb: String = "home.move"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package let name: String

  package init(to name: String) { self.name = name }

  package var target: String? { name }
  package func validate() throws(Fault) { try validate(name: name) }
}

/// Restarts the login-server, the char-server and the web-server. Answered by `HomeReply`.
package struct HomeRestartRequest: ServiceRequest {
  package static let verb: String = "home.restart-servers"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package init() {}
}

/// Asks a host whether it can become a home host. Answered by `HomeSurveyReply`.
package struct HomeSurveyRequest: ServiceRequest {
  package static let verb: String = "home.survey"
  package static let changesSomething: Bool = true

  package let name: String
  /// The host then adopts the charter that `mesh-ctl` has left in this node's data folder.
  package let offers: Bool

  package init(of name: String, offers: Bool) { (self.name, self.offers) = (name, offers) }

  package var target: String? { name }
  package func validate() throws(Fault) { try validate(name: name) }
}

extension ErrorCode {
  package static let failoverBlocked: ErrorCode = ErrorCode(
    "M450", "home cannot be changed", "home cannot be changed: {reason}", help: "mesh-ctl home --help", exit: .refused,
    """
    Failover of home needs three running class 0 hosts that are the voters, and the game's database in a \
    MariaDB server on home's machine. Each of the three needs the packages mariadb-server-core, mariadb-client, \
    mariadb-backup and rsync. Remove the cause and repeat the command.
    """)

  package static let noHome: ErrorCode = ErrorCode(
    "M451", "no host is home", "this host sees no home, and logins and saves wait without one",
    help: "mesh-ctl home status", severity: .unhealthy,
    """
    A failover of home takes some seconds. It needs two of the three home candidates, each with a running database, \
    and a majority of the voters. If only one of them has a database, all three must run. Start the missing hosts. \
    Players in the game play on meanwhile.
    """)

  package static let homeWithoutReplica: ErrorCode = ErrorCode(
    "M452", "home has no secondary database", "no secondary database confirms home's writes, so logins and saves wait",
    help: "mesh-ctl home status", severity: .unhealthy,
    """
    Home answers only after another host has a write on its disk. Start one of the other home candidates, or wait for its \
    clone. Players in the game play on meanwhile.
    """)

  package static let homeHostUnfit: ErrorCode = ErrorCode(
    "M453", "a home candidate cannot take over", "the home candidate {host} {problem}",
    help: "mesh-ctl home status  # on {host}",
    """
    The game goes on with the other two home candidates, but would stop if one of them failed. A host that returns, or whose \
    database was damaged, copies home's database by itself. `mesh-ctl home status` on that host names a lasting cause. \
    For a host that is lost for good, see docs/troubleshooting.md#home-is-lost.
    """)
}
