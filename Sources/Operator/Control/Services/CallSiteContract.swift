extension ServiceContract {
  /// Which hosts may run the shards that use SQL.
  static let callSites: ServiceContract = ServiceContract(
    replies: [ReplySchema(CallSitesReply.self, "sql list", "sql approve", "sql revoke")],
    errors: [.shardsRestricted, .shardLacksDatabase, .callSiteUnknown])
}

extension ErrorCode {
  package static let shardsRestricted: ErrorCode = ErrorCode(
    "M310", "shards need class 0", "scripts keep {shards} {restriction}", help: "mesh-ctl explain M310",
    severity: .notice,
    """
    A shard that uses SQL runs on a volunteer's host only after you have approved all its call sites with \
    `mesh-ctl sql approve`. A shard with a castle, or with a script that changes the whole world or other players, \
    always runs on class 0. Such a script in an item, a player's event or a bound `@` command concerns every shard. \
    If it may fail on volunteers' hosts, give its NPC the label `Mesh_AnyHost:`. A pin does not override these rules.
    """)

  package static let shardLacksDatabase: ErrorCode = ErrorCode(
    "M311", "shard waits for class 0",
    "{shard} waits for a host of class 0; {host} may not run it: {reason}", help: "mesh-ctl members",
    severity: .unhealthy,
    """
    The host keeps the shard's state, but starts no map-server for it. A map-server that already had players stays \
    until the shard has moved. The shard moves as soon as a suitable host has a current replica. Start a class 0 \
    host. If the cause is SQL, you can approve it instead.
    """)

  package static let callSiteUnknown: ErrorCode = ErrorCode(
    "M312", "unknown call site", "no call site has the id {id}", help: "mesh-ctl sql", exit: .badInput,
    """
    An id has twelve hexadecimal digits and changes with the statement. `mesh-ctl sql` lists those of the deployed \
    scripts, and `mesh-ctl deploy --dry-run` those that the next deploy adds. No approval was changed.
    """)
}
