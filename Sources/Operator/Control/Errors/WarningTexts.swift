/// What a node warns about.
extension ErrorCode {
  static let warningErrors: [ErrorCode] = [
    .notJoined, .hostSuspect, .hostDead, .viewsDiffer, .impaired, .identityConflict, .folderCopied,
    .certificateExpiring, .renewalsEnding, .untrustedDoor, .certificateExpired, .alone, .revokedHere,
    .stateNotWritten, .memoryNotLocked, .limitHit, .selfTestFailed, .unsafeEnvironment,
    .hostTooOld, .secondBridge, .pathRelayed, .pathCut,
  ]

  package static let notJoined = ErrorCode(
    "M010", "not joined", "{peers} asked, no answer", help: "mesh-ctl doctor",
    exit: .noNode,
    severity: .unhealthy,
    """
    No known peer answers; the node keeps trying. Check that the mesh port is open for UDP and TCP on both sides, \
    that the peers belong to this mesh, and that clocks agree within 120 seconds. Nodes never answer \
    strangers, so a host of another mesh looks like a closed port.
    """)

  package static let hostSuspect = ErrorCode(
    "M011", "host suspect", "{host} is suspect: it does not answer on {address}",
    help: "mesh-ctl members --state suspect",
    """
    The host has missed probes. It stays suspect until it answers or enough peers confirm the failure. Brief \
    suspicion is common on slow machines and lossy links.
    """)

  package static let hostDead = ErrorCode(
    "M012", "host dead", "{host} does not answer on {address}", help: "systemctl restart mesh-node  # on {host}",
    """
    At least two hosts (one in a mesh of three) agree that this host does not answer. It comes back by itself when \
    it is reachable again. On a host without the systemd unit, start mesh-node by hand. \
    If the machine is gone for good and you want its keys refused for ever, revoke it: \
    `mesh-ctl revoke NAME --reason TEXT`.
    """)

  package static let pathRelayed: ErrorCode = ErrorCode(
    "M545", "path broken", "the path between {own} and {host} is broken; {relay} forwards their traffic",
    help: "mesh-ctl doctor  # on {own} and on {host}",
    """
    Both hosts run, and the game goes on with a longer round trip. Look for a rule of a system firewall or a routing \
    fault, in both directions. The hosts return to the direct path when it has worked for a minute.
    """)

  package static let pathCut: ErrorCode = ErrorCode(
    "M546", "host out of reach", "{host} runs, but {own} cannot reach it, not even through other hosts",
    help: "mesh-ctl doctor  # on {own} and on {host}",
    """
    Restarting a node does not help. Look for a rule of a system firewall or a routing fault, for UDP and TCP and in \
    both directions. A host that cannot reach the bridge gives its shards to one that can.
    """)

  package static let viewsDiffer = ErrorCode(
    "M013", "views differ", "{agreeing} of {all} hosts agree with this one about who is a member",
    help: "mesh-ctl members",
    """
    Hosts compare a digest of the whole member table with every probe. For some seconds after a change they differ; \
    for longer it means that some hosts cannot reach each other. `mesh-ctl events --since 10m` shows what changed.
    """)

  package static let impaired = ErrorCode(
    "M014", "this host is slow", "this host is responding slowly (loop lag {lag})",
    help: "mesh-ctl doctor hardware",
    """
    The event loop ran late, or probes to healthy hosts failed. The node now waits longer before suspecting peers. \
    Check for a shortage of memory or CPU time.
    """)

  package static let identityConflict = ErrorCode(
    "M015", "identity used twice", "another process is using this host's identity ({host})",
    help: "mesh-ctl join --help  # on the clone, with an empty node folder", exit: .refused, severity: .unhealthy,
    """
    Two processes use the same keys, and the newer one exits. If you cloned a disk or container, empty the node's \
    folder on the clone, and run `mesh-ctl join` there with a new invitation. Otherwise assume the keys were stolen \
    and revoke the host.
    """)

  package static let folderCopied = ErrorCode(
    "M028", "data folder is a copy", "{folder} was copied, restored or moved since the node ran last",
    help: "mesh-ctl explain M028", exit: .refused, severity: .unhealthy,
    """
    Starting from a copied data folder or cloned machine could give a shard two owners. If you moved the folder after \
    stopping the node, only replaced the network card, or have just one host, delete the file `place` in the folder. \
    If it is a backup, move its `store` folder away: shards are fetched from peers, and a voter must be added again \
    with `mesh-ctl voters set`. Do the same after restoring files in place or restoring a VM's snapshot, which the \
    node cannot detect.
    """)

  package static let certificateExpiring = ErrorCode(
    "M016", "certificate expires soon", "the certificate of {host} expires in {time}",
    help: "mesh-ctl renew {host}  # where the operator key is",
    """
    Less than a third of the certificate's lifetime remains, and peers will reject the host when it expires. Either \
    your class 0 hosts, which deliver renewals, have been down, the host was admitted with --days, or the year of \
    pre-signed certificates is over. Run `mesh-ctl renew all`.
    """)

  package static let renewalsEnding = ErrorCode(
    "M027", "renewals end soon", "pre-signed certificates run out in {time}", help: "mesh-ctl renew all",
    severity: .notice,
    """
    This node is close to delivering its last pre-signed certificates. Run `mesh-ctl renew all` to sign another \
    year.
    """)

  package static let hostTooOld: ErrorCode = ErrorCode(
    "M036", "host too old", "{host} runs {version} and is refused: upgrade it to {oldest} first",
    help: "mesh-ctl members --wide",
    """
    A node works only with its own release and the one before. It gives an older host no shard, replica or player. \
    Upgrade that host to the named release first, as that release's documentation describes. It is accepted again as \
    soon as it has restarted. You can also stop all hosts and upgrade them together, because stored data of every \
    release opens.
    """)

  package static let secondBridge: ErrorCode = ErrorCode(
    "M037", "second bridge", "{host} cannot be a bridge beside {other}", help: "mesh-ctl home enable --help",
    """
    Two bridges on one char-server can lose mail, so only `mesh-ctl home enable` gives the role to further hosts. To \
    remove the role, run `mesh-ctl init` on the host, admit its request line without `bridge`, run `mesh-ctl accept` \
    there and restart its node. To replace the only bridge, stop it before you admit the new one, and then revoke it.
    """)

  package static let untrustedDoor: ErrorCode = ErrorCode(
    "M029", "door on a less trusted host",
    "{host} is a door of class {class}: it can read and act for the players it carries",
    help: "mesh-ctl admit LINE --class {class} --roles host", severity: .notice,
    """
    A door sees everything that its players send and receive, and can send packets in their name. GMs are sent to \
    class 0 doors; a GM who has to use another door plays without GM powers. To remove the role, run `mesh-ctl init` \
    on the host, admit its request line without `door`, run `mesh-ctl accept` there and restart its node.
    """)

  package static let certificateExpired = ErrorCode(
    "M017", "certificate expired", "the certificate of {host} expired {time} ago", help: "mesh-ctl init --name {host}",
    severity: .unhealthy,
    """
    Peers reject an expired certificate. The node keeps calling them, and a class 0 host sends it a pre-signed renewal \
    unless the host is revoked. If none arrives within a minute, check this machine's clock and that a class 0 host is \
    up and can reach this one. Without a renewal, admit the host again: `mesh-ctl init` on the host, `mesh-ctl admit` \
    at the operator's, and `mesh-ctl accept` on the host.
    """)

  package static let alone = ErrorCode(
    "M019", "alone", "this host knows no other host yet",
    help: "mesh-ctl invite --class 0  # for a machine of your own", severity: .notice,
    """
    A mesh of one host works. To add a machine of your own, run `mesh-ctl invite --class 0` \
    here and `mesh-ctl join INVITATION` there.
    """)

  package static let revokedHere = ErrorCode(
    "M020", "revoked", "the operator revoked this host: {reason}", help: "mesh-ctl events", exit: .notPermitted,
    severity: .unhealthy,
    """
    A revocation is final for these keys. Ask the operator. To come back, the host needs new keys: an empty node \
    folder, and `mesh-ctl join` with a new invitation.
    """)

  package static let stateNotWritten = ErrorCode(
    "M021", "state not written", "{file} cannot be written: {reason}", help: "mesh-ctl doctor disk", exit: .cannotWrite,
    severity: .unhealthy,
    """
    The node could not write a change to disk and will not act on it until it can. Check free space and disk health.
    """)

  package static let memoryNotLocked = ErrorCode(
    "M022", "memory not locked", "keys may be written to swap: {reason}",
    help: "mesh-ctl explain M022", severity: .notice,
    """
    The node locks the memory of its keys, so that they never reach a swap file. Either the limit on locked memory \
    is too small (ulimit -l, or LimitMEMLOCK= of a unit), or a container forbids locking (give it CAP_IPC_LOCK). \
    Without swap, or with encrypted swap, this is harmless. The node runs anyway, unless security.locked_memory is \
    required.
    """)

  package static let limitHit = ErrorCode(
    "M023", "limit reached", "{what} is at its limit of {limit}; {count} were refused", help: "mesh-ctl status --json",
    """
    Tables and queues are bounded to protect memory. Reaching a limit means that the mesh has outgrown a default or \
    is being flooded.
    """)

  package static let selfTestFailed = ErrorCode(
    "M024", "self-test failed", "the cryptography of this machine gives wrong answers: {parts}",
    help: "mesh-ctl explain M024", severity: .unhealthy,
    """
    Before it does anything a node computes known answers (hash, HMAC, key derivation, cipher, key exchange, \
    signature). One came out wrong, so libsodium is broken or built wrongly for this processor, or the memory is \
    faulty. Install libsodium from the distribution again; if that does not help, test the memory.
    """)

  package static let unsafeEnvironment = ErrorCode(
    "M025", "unsafe environment", "{variable} is set, which allows hash flooding",
    help: "mesh-node --help", exit: .configuration, severity: .unhealthy,
    """
    SWIFT_DETERMINISTIC_HASHING is a debugging option that lets an attacker choose colliding hash keys. Unset it and \
    restart.
    """)
}
