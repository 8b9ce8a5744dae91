extension ServiceContract {
  /// Warnings that name the bottleneck of a slow game.
  static let overload: ServiceContract = ServiceContract(
    replies: [], errors: [.processorBusy, .diskSlow, .databaseSlow, .linkSlow])
}

extension ErrorCode {
  package static let processorBusy: ErrorCode = ErrorCode(
    "M440", "short of CPU time", "{host} is short of CPU time: its node runs up to {delay} late",
    help: "mesh-ctl members", severity: .notice,
    """
    The host's node has been at least 100 ms late for most of the last ten seconds, and its players feel that delay. \
    Stop other programs on that machine, check that it does not swap, or move shards away with `mesh-ctl drain` or \
    `mesh-ctl pin`.
    """)

  package static let diskSlow: ErrorCode = ErrorCode(
    "M441", "slow disk", "the disk of this host takes {delay} for a write", help: "mesh-ctl doctor disk",
    severity: .notice,
    """
    Writes to the node's data folder have taken at least 250 ms for most of the last ten seconds. Play goes on, but \
    logins, crossings, failovers and moves take longer, and a power loss of all hosts loses more. Stop other disk work, \
    or use a faster disk.
    """)

  package static let databaseSlow: ErrorCode = ErrorCode(
    "M442", "slow database", "the char-server and its database take {delay} to save a character",
    help: "mesh-ctl bridge status", severity: .notice,
    """
    The bridge writes characters less often meanwhile, and the hosts' replicated outboxes keep their saves. Logins take \
    longer, and logouts and changes of shard wait for the saves. Look for slow queries of websites or scripts, a running \
    dump, or a slow disk at home.
    """)

  package static let linkSlow: ErrorCode = ErrorCode(
    "M443", "slow link", "the link to {host} is slow: a round trip takes {delay}", help: "mesh-ctl members",
    severity: .notice,
    """
    Round trips have taken at least 400 ms for most of the last ten seconds, which usually means that a line is full. If \
    several hosts are named, the line is this host's own. A replica that falls 3 s behind the others is dropped until it \
    has caught up. Stop other traffic on that line, or drain the host.
    """)
}
