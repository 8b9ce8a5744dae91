/// The operator's words about voters and lost shards.
extension ErrorCode {
  static let operatorErrors: [ErrorCode] = [.votersRefused, .votersIncomplete, .takeoverRefused]

  package static let votersRefused = ErrorCode(
    "M115", "voters not changed", "the set of voters was not changed: {reason}", help: "mesh-ctl voters",
    exit: .refused,
    """
    A new voter set needs the next number, the operator's signature and a majority of the current voters. If that \
    majority is permanently lost, use `mesh-ctl voters set … --rebuild`, which can lose records that only those \
    voters had.
    """)

  package static let votersIncomplete = ErrorCode(
    "M116", "voters are missing", "no vote from {names} ({count} of {all} of set {number})", help: "mesh-ctl voters",
    """
    Failovers, moves and new replicas need a majority of voters. Without one, a shard keeps running only while its \
    owner and all its replicas are up. Start the missing node, or replace it with `mesh-ctl voters set` if its data \
    is lost. With failover of home, `mesh-ctl replace` replaces a home candidate and its vote.
    """)

  package static let takeoverRefused = ErrorCode(
    "M117", "forced failover refused", "shard `{shard}` was not given to another host: {reason}", help: "mesh-ctl maps",
    exit: .refused,
    """
    Failover is automatic while an in-sync replica and a majority of voters are up. A forced failover loses data and \
    is allowed only when all in-sync hosts are gone. It is also refused if the ownership record changed after the \
    plan was shown.
    """)
}
