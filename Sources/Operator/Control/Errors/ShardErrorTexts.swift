/// Shards and their state.
extension ErrorCode {
  static let shardErrors: [ErrorCode] = [
    .mapUnknown, .shardElsewhere, .shardHeld, .shardStopped, .belowMinimum, .stateConflict, .stateTooLarge, .shardBusy,
    .noWorld, .notSteward, .storeHasFailed, .moveNotMade, .mapsUnowned, .mapsHeld, .copiesShort, .orderNotConfirmed,
    .snapshotMissing, .planChanged, .drainIncomplete,
  ]

  package static let drainIncomplete: ErrorCode = ErrorCode(
    "M510", "drain incomplete", "{host} has given away all that other hosts can take, but is not empty",
    help: "mesh-ctl undrain {host}  # after the maintenance", exit: .degraded,
    """
    The drain stays in force, and the rest moves when another host can take it. Without failover of home, the shard \
    `@bridge` stays at home, so logins and changes of shard wait while home's node is stopped. In a mesh of two hosts, \
    the replicas stay too. `mesh-ctl drain --for TIME` keeps waiting instead.
    """)

  package static let mapUnknown = ErrorCode(
    "M100", "no such map or shard", "no map and no shard is called `{name}` in the active world", help: "mesh-ctl maps",
    exit: .badInput,
    """
    Names are those of the active world: maps as rAthena names them (`prontera`, without .gat), shards as the world \
    was built. A new name appears when the world that has it is active here (`mesh-ctl world show`).
    """)

  package static let shardElsewhere = ErrorCode(
    "M101", "another host owns the shard", "shard `{shard}` is owned by {owner}, not by this host",
    help: "mesh-ctl maps",
    exit: .refused,
    """
    Only a shard's owner serves its state, because replicas may lag. Run the command on the named host, or wait \
    until the shard has an owner.
    """)

  package static let shardHeld = ErrorCode(
    "M102", "shard is paused", "shard `{shard}` is paused: {why}", help: "mesh-ctl maps", exit: .refused,
    """
    The shard is paused. Its owner needs a lease from every in-sync replica. Either a planned move is in progress, \
    or a replica is silent and the voters cannot be reached to remove it. No data is lost; the shard resumes when \
    the replica or the voters answer.
    """)

  package static let shardStopped = ErrorCode(
    "M118", "shard is stopped", "shard `{shard}` is stopped on this host: {why}", help: "mesh-ctl takeover {shard}",
    exit: .refused, severity: .unhealthy,
    """
    Two replicas differ from the owner, or an acknowledged write is missing from its log. This indicates faulty \
    memory or a bug, so the shard stops until you decide. Inspect it with `mesh-ctl takeover`, back up the owner's \
    data folder, then restart the owner's node. Another replica takes over and the rest are synchronised to it.
    """)

  package static let belowMinimum = ErrorCode(
    "M103", "too few replicas",
    "shard `{shard}` has {copies} of at least {minimum} replicas; critical writes are refused",
    help: "mesh-ctl maps", exit: .refused,
    """
    min_replication of the world says how many hosts must hold a critical write before it is acknowledged. Writes \
    with --class normal go on. The shard gets another replica automatically when an eligible host is available.
    """)

  package static let stateConflict = ErrorCode(
    "M104", "the key has changed", "key `{key}` of shard `{shard}` was changed meanwhile: its sequence is {sequence}",
    help: "mesh-ctl state get {shard} {key}", exit: .refused,
    """
    The key's sequence number no longer matches --expect. Read the key again before retrying. Sequence 0 means that \
    the key does not exist.
    """)

  package static let stateTooLarge = ErrorCode(
    "M105", "too large", "the write is refused: keys have at most 256 bytes, values 128 KiB, and a shard 100,000 keys",
    help: "mesh-ctl state list {shard}", exit: .badInput,
    """
    Every replica keeps the shard's whole state in memory. Store large data elsewhere and keep a reference in the \
    shard.
    """)

  package static let shardBusy = ErrorCode(
    "M106", "shard is busy", "shard `{shard}` takes no more writes just now: {why}", help: "mesh-ctl maps",
    exit: .failed,
    """
    The write queue is full because a replica or disk is slow. Try again. A retry with the same --client and \
    --client-sequence is applied only once.
    """)

  package static let noWorld = ErrorCode(
    "M107", "no world is active", "no world is active on this host", help: "mesh-ctl world show", exit: .failed,
    """
    The world is the signed manifest of maps, shards and initial voters. `mesh-ctl setup` creates it, or \
    `mesh-ctl world build`, `sign` and `publish` in a manual set-up. Hosts then fetch it automatically.
    """)

  package static let notSteward = ErrorCode(
    "M108", "not possible on this host", "this command needs {steward}",
    help: "mesh-ctl ring", exit: .refused,
    """
    Commands that affect other hosts work on every class 0 host, so that a volunteer cannot drain someone else's \
    machine. Any host can drain itself. Pins and drains work only on the steward, the first live voter, while that \
    host is a volunteer's or has not been upgraded yet.
    """)

  package static let storeHasFailed = ErrorCode(
    "M109", "the store has failed", "this host cannot keep data any more: {reason}", help: "mesh-ctl doctor disk",
    exit: .cannotWrite, severity: .unhealthy,
    """
    The store cannot write a file, so this host's shards and replicas move to other hosts. The node keeps trying, and \
    takes them again when the cause is gone. It needs no restart.
    """)

  package static let moveNotMade = ErrorCode(
    "M110", "move cancelled", "shard `{shard}` was not moved: {why}", help: "mesh-ctl maps", exit: .refused,
    """
    The target did not catch up within two seconds, so the move was cancelled to avoid stalling players. The owner \
    is unchanged and the steward will retry.
    """)

  package static let mapsUnowned = ErrorCode(
    "M111", "maps without owner", "{count} of {all} have no owner", help: "mesh-ctl maps --state unowned",
    """
    No host serves these maps. Failover needs a live in-sync replica and a majority of voters. `mesh-ctl explain \
    MAP` shows what a map is waiting for, and `mesh-ctl members` shows which hosts are down.
    """)

  package static let mapsHeld = ErrorCode(
    "M112", "maps are paused", "{count} of {all} are paused", help: "mesh-ctl maps --state held",
    """
    These maps are paused because their owner lacks a lease from an in-sync replica. No data is lost. They resume \
    when the missing host or a majority of voters answers.
    """)

  package static let copiesShort = ErrorCode(
    "M113", "too few replicas", "{count} of {all} have fewer replicas than wanted", help: "mesh-ctl maps --state short",
    """
    replication_factor of the world says how many hosts should hold each shard. A new replica is made automatically when an \
    eligible host is available; that takes as long as copying the state. Nothing acknowledged is lost as long as one in-sync \
    replica lives.
    """)

  package static let orderNotConfirmed = ErrorCode(
    "M114", "not confirmed", "nothing was done: the answer was not `y`", help: "mesh-ctl explain M114",
    exit: .refused,
    """
    Orders that move players ask first. Answer `y`, or give -y in scripts; --dry-run only shows \
    what would be done.
    """)

  package static let snapshotMissing = ErrorCode(
    "M120", "no such snapshot", "this host has no snapshot of shard `{shard}` {which}",
    help: "mesh-ctl state history {shard}",
    exit: .badInput,
    """
    Each host with a replica takes snapshots of its own: the newest two, the last of each hour for a day and the last of \
    each day for a week are kept. A host that got its replica later has none from before; the others may.
    """)

  package static let planChanged = ErrorCode(
    "M121", "the plan has changed", "nothing was done: the plan has changed to `{plan}`", help: "mesh-ctl maps",
    exit: .refused,
    """
    A destructive command runs only the plan you confirmed. Something has changed since, such as the shard's epoch. \
    Review the new plan with --dry-run.
    """)
}
