extension ServiceContract {
  /// Checks of the char-server's database, and the SQL of map-servers.
  static let database: ServiceContract = ServiceContract(
    replies: [], errors: [.databaseUnwritable, .sqlFailed, .sqlProxyDown])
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

  package static let sqlFailed: ErrorCode = ErrorCode(
    "M158", "SQL without an answer", "SQL of shard {shard}: {reason}",
    help: "mesh-ctl console --shard {shard} --errors", severity: .degraded,
    """
    A map-server's statement was refused, or your database did not answer in time. With the extension, the script has \
    ended. Without it, `query_sql` has returned -1. The mesh never repeats a write, so look into the table if the message \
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
