extension ServiceContract {
  /// Which hosts may run the shards that use SQL.
  static let callSites: ServiceContract = ServiceContract(
    replies: [ReplySchema(CallSitesReply.self, "sql list", "sql approve", "sql revoke")],
    errors: [.shardsRestricted, .shardLacksDatabase, .callSiteUnknown])
}

extension ErrorCode {
  package static let shardsRestricted: ErrorCode = ErrorCode(
    "M310", "SQL restricts placement", "SQL keeps {shards} {restriction}", help: "mesh-ctl sql", severity: .notice,
    """
    A shard that uses SQL runs on a volunteer's host only after you have approved all its call sites with \
    `mesh-ctl sql approve`. A pin does not override this rule.
    """)

  package static let shardLacksDatabase: ErrorCode = ErrorCode(
    "M311", "shard waits for the database",
    "{shard} waits for a host that reaches your database; {host} may not run it: {reason}", help: "mesh-ctl sql",
    severity: .unhealthy,
    """
    The host keeps the shard's state, but starts no map-server for it. A map-server that already had players stays \
    until the shard has moved. The shard moves as soon as a suitable host has a current replica. Start a class 0 \
    host, or approve the shard's call sites.
    """)

  package static let callSiteUnknown: ErrorCode = ErrorCode(
    "M312", "unknown call site", "no call site has the id {id}", help: "mesh-ctl sql", exit: .badInput,
    """
    An id has twelve hexadecimal digits and changes with the statement. `mesh-ctl sql` lists those of the deployed \
    scripts, and `mesh-ctl deploy --dry-run` those that the next deploy adds. No approval was changed.
    """)
}
