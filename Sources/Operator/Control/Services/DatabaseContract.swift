extension ServiceContract {
  /// Checks of the char-server's database.
  static let database: ServiceContract = ServiceContract(replies: [], errors: [.databaseUnwritable])
}

extension ErrorCode {
  package static let databaseUnwritable: ErrorCode = ErrorCode(
    "M153", "database not writable", "saves and logins wait for the char-server's database: {reason}",
    help: "mesh-ctl explain M153", severity: .unhealthy,
    """
    The database is stopped, read-only or silent. Start it, or end read-only mode with `SET GLOBAL read_only = 0`. Play \
    continues meanwhile, and the bridge writes the saves when the database is back. The bridge uses the `char_server_` \
    settings of `conf/inter_athena.conf`. If those settings work only for the char-server, delete the file \
    `checked-database` in the node's data folder and restart the node. The bridge then trusts the char-server's answers.
    """)
}
