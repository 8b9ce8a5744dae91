/// What `status` warns of before and while players notice.
extension ErrorCode {
  static let playWarningErrors: [ErrorCode] = [
    .playersStalled, .singleVoter, .standbyMissing, .treeDrifted, .worldMissing,
  ]

  package static let playersStalled: ErrorCode = ErrorCode(
    "M190", "players cannot play", "{count} of {all} cannot play", help: "mesh-ctl bridge status",
    """
    Frozen players are on a map-server that is paused because its shard is paused or its host is down. Waiting players \
    are at a door without a map-server, and need one to start or the bridge to return. `mesh-ctl maps` shows why a \
    shard is paused. Players also count if their map-server or its host has not answered for two seconds.
    """)

  package static let singleVoter: ErrorCode = ErrorCode(
    "M191", "single voter", "{host} is the only voter: if it fails, every shard with a replica on it pauses",
    help: "mesh-ctl voters set {hosts}  # where the operator key is", severity: .notice,
    """
    An owner needs a majority of voters to drop a failed replica. With three voters, players on other hosts keep \
    playing while any one host is down. Voters are fully trusted, so choose class 0 machines that fail independently.
    """)

  package static let standbyMissing: ErrorCode = ErrorCode(
    "M192", "shard without standby", "no standby is loaded for {shards}", help: "mesh-ctl bridge status",
    severity: .notice,
    """
    After a failure, players of these shards wait while rAthena starts. A standby needs another host with a replica, \
    the world's rAthena tree and enough free memory; see `supervisor.warm_standby`. After a failover or a move, \
    the warning lasts until the new standby has loaded.
    """)

  package static let treeDrifted: ErrorCode = ErrorCode(
    "M193", "rAthena tree has changed", "the rAthena tree of {host} differs from the world: {reason}",
    help: "mesh-ctl deploy  # at home",
    """
    This host cannot start a map-server, so its shards move to hosts that can. At home, deploy the change or undo \
    it. On another host, undo it or run `mesh-ctl rathena copy-rules`. Each host checks its tree once a minute.
    """)

  package static let worldMissing: ErrorCode = ErrorCode(
    "M194", "host lacks the world", "{host} has not activated world {version}: {reason}", help: "mesh-ctl world show",
    """
    The host cannot own shards or vote until it has the world. Run `mesh-ctl world show` on it. A download that never \
    starts usually means that neither it nor its peers accept TCP connections; run `mesh-ctl doctor` there.
    """)
}
