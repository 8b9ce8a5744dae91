extension ServiceContract {
  /// Checks of the char-server's database, and the SQL of map-servers.
  static let database: ServiceContract = ServiceContract(
    requests: [RollbackRequest.self], replies: [],
    errors: [.databaseUnwritable, .sqlFailed, .sqlProxyDown, .databaseRolledBack, .noRollback])
}

/// The operator's decision about a database that has gone back in time. Answered by `BridgeReply`.
package struct RollbackRequest: ServiceRequest {
  package enum Action: String, Codable, Sendable { case accept, ignore }

  package static let verb: String = "bridge.rollback"
  package static let changesSomething: Bool = true

  package let action: Action

  package init(_ action: Action) { self.action = action }

  package var target: String? { action.rawValue }
}

extension ErrorCode {
  package static let databaseUnwritable: ErrorCode = ErrorCode(
    "M153", "database not writable", "saves and logins wait for the char-server's database: {reason}",
    help: "systemctl restart mariadb  # or mysql", severity: .unhealthy,
    """
    The database is stopped, read-only or silent. Start it, or end read-only mode with `SET GLOBAL read_only = 0`. Play \
    continues meanwhile, and the bridge writes the saves when the database is back. The bridge uses the `char_server_` \
    settings of `conf/inter_athena.conf`. If those settings work only for the char-server, delete the file \
    `checked-database` in the node's data folder and restart the node. The bridge then trusts the char-server's answers. \
    All this applies to a single home. With failover of home, the node runs the database: see `mesh-ctl home status`.
    """)

  package static let databaseRolledBack: ErrorCode = ErrorCode(
    "M535", "older database", "the database has gone back in time, so the game waits for your decision",
    help: "mesh-ctl bridge rollback  # at home", severity: .unhealthy,
    """
    An older dump or data folder was loaded while home's node was running, or after it had crashed. The mesh has newer \
    variables, shops, saves and ground items, which would duplicate items in that database. When the dump has finished \
    loading, restart rAthena's servers and run `mesh-ctl bridge rollback` to discard that state. If it was a mistake, \
    put the newer database back and run `mesh-ctl bridge rollback --ignore`.
    """)

  package static let noRollback: ErrorCode = ErrorCode(
    "M536", "no older database", "no older database waits for a decision on this host", help: "mesh-ctl status",
    """
    Run the command at home while `status` shows M535. If you stopped home's node before you loaded the dump, the game \
    starts from it without a command.
    """)

  package static let sqlFailed: ErrorCode = ErrorCode(
    "M158", "SQL without an answer", "SQL of shard {shard}: {reason}",
    help: "mesh-ctl console --shard {shard} --errors", severity: .degraded,
    """
    A map-server's statement was refused, or your database did not answer in time for C++ code or for a script that \
    cannot wait. Look into the table if the message \
    says that the statement may have run. The statement is in `map-servers/SHARD/output` in this host's data folder. \
    Check that home and its database run, and that no backup locks the table. The warning ends after a minute without failures.
    """)

  package static let sqlProxyDown: ErrorCode = ErrorCode(
    "M159", "SQL proxy down", "this host's map-servers cannot reach a database: {reason}",
    help: "apt reinstall ./athena-mesh*.deb  # or unpack the tarball again",
    severity: .degraded,
    """
    Map-servers reach their databases through the program `mesh-sql`, which must be in the same folder as `mesh-node`. \
    The node tries to start it every second, and starts no map-server meanwhile. If the program is missing, install the \
    package again.
    """)
}
