extension ServiceContract {
  /// Forwarding of game logs, and the tables of map-servers.
  static let gameLogs: ServiceContract = ServiceContract(
    requests: [GameLogsRequest.self],
    replies: [ReplySchema(GameLogsReply.self, "bridge logs")],
    errors: [.tablesDiffer, .sqlErrorsRepeat, .shopValueLost])
}

/// Answered by `GameLogsReply`.
package struct GameLogsRequest: ServiceRequest {
  package static let verb: String = "bridge.logs"

  package init() {}
}

extension ErrorCode {
  package static let tablesDiffer: ErrorCode = ErrorCode(
    "M485", "a table is not like yours", "{host} cannot follow the definition of a table: {reason}",
    help: "{fix}  # on {host}", severity: .notice,
    """
    Map-servers use copies of your tables of shops, variables and logs, and their statements may fail until the copy is \
    changed. `mesh-ctl status` on that host shows the command. In a database of your own, run it as an administrator. \
    In a private database it cuts values that do not fit, and asks for `map_server_pw` of the host's \
    `conf/import/inter_conf.txt`. A table that cannot be read needs a repair or the right SELECT, and must not be a view. \
    The node tries again every 30 seconds.
    """)

  package static let sqlErrorsRepeat: ErrorCode = ErrorCode(
    "M486", "repeated SQL errors", "statements of a {server} keep failing: {reason}", help: "{fix}", severity: .notice,
    """
    The database has rejected three or more statements of rAthena, a mod or a script. The command shows them. Add the \
    missing table, column or right in your own database, or correct the script. The notice ends after five minutes \
    without errors.
    """)

  package static let shopValueLost: ErrorCode = ErrorCode(
    "M487", "a mod's shop was closed", "a {server} has closed a shop that has lost {reason}",
    help: "mesh-ctl explain M487", severity: .notice,
    """
    After a move or a crash, the shop lacked a mod's value, such as its currency, and could have sold at a wrong price. \
    Its owner keeps the goods. List the members of the character that hold such values in `src/custom/defines_post.hpp`, \
    as in `#define MESH_SHOP_MEMBERS(sd) sd.currency`. Then rebuild and deploy. The notice ends after five minutes.
    """)
}
