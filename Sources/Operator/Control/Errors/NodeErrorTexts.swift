/// Talking to a node.
extension ErrorCode {
  static let nodeErrors: [ErrorCode] = [
    .noNode, .socketNotPermitted, .noAnswer, .controlVersion, .badReply, .socketPathTooLong, .badRequest,
    .tooManyClients, .requestNotPermitted, .descriptorsShort, .startWaits, .clockBehind,
  ]

  package static let noNode = ErrorCode(
    "M001", "no node runs here", "no node answers on {socket}", help: "mesh-node", exit: .noNode,
    """
    Nothing is listening on the control socket. Start the node: with `systemctl restart mesh-node` if you use the \
    Debian package, and otherwise by running mesh-node. Or pass the same --game, --dir or --config as the running \
    node, or name the socket with --socket. The node removes a stale socket when it starts.
    """)

  package static let socketNotPermitted = ErrorCode(
    "M002", "control socket not permitted", "permission denied for the control socket {socket}",
    help: "sudo mesh-ctl status",
    exit: .notPermitted,
    """
    The control socket is open to root, to the user that the node runs as, and to that user's group (mode 0660), \
    inside a directory that others cannot enter. Run the command as that user, for example with sudo -u.
    """)

  package static let noAnswer = ErrorCode(
    "M003", "node timed out", "the node on {socket} took the request but did not answer within {time}",
    help: "mesh-ctl --timeout 30s status", exit: .noNode,
    """
    The node accepted the connection but did not reply. It may be suspended, short of CPU time or blocked on its \
    disk. `mesh-ctl doctor disk` works without the node.
    """)

  package static let controlVersion = ErrorCode(
    "M004", "control version mismatch", "the request has control version {theirs}, this node speaks {ours}",
    help: "mesh-ctl version", exit: .failed,
    """
    mesh-ctl and mesh-node use incompatible control protocols. Use programs from the same release.
    """)

  package static let badReply = ErrorCode(
    "M005", "invalid reply", "invalid reply from {socket}: {reason}",
    help: "mesh-ctl version", exit: .failed,
    """
    The reply is malformed, larger than 4 MiB or of an unknown type. Another program may be using the socket, or the \
    node is from a different release.
    """)

  package static let socketPathTooLong = ErrorCode(
    "M006", "socket path too long", "the socket path {socket} has {length} bytes; a Unix socket's path has at most 107",
    help: "mesh-ctl explain node.control_socket", exit: .configuration,
    """
    The operating system limits the path of a Unix socket to 107 bytes. Set node.control_socket to a shorter path, \
    or use a data directory nearer to the root.
    """)

  package static let badRequest = ErrorCode(
    "M007", "invalid request", "the node did not understand the request: {reason}", help: "mesh-ctl version",
    exit: .failed,
    """
    A control request is one line of JSON, at most 64 KiB. This one came from a faulty client or from a mesh-ctl \
    newer than the node.
    """)

  package static let tooManyClients = ErrorCode(
    "M008", "too many control clients", "the node serves {limit} control connections already", help: "mesh-ctl status",
    exit: .noNode,
    """
    The node limits control connections to protect its file descriptors. Stop commands that follow events or watch \
    state, then try again.
    """)

  package static let requestNotPermitted = ErrorCode(
    "M009", "not permitted", "user {user} has read-only access and may not run `{request}`",
    help: "sudo mesh-ctl status  # repeat your command with sudo",
    exit: .notPermitted,
    """
    Requests that change something need root, the user that the node runs as, or a member of that user's group. \
    Such requests and their refusals are written to the audit log.
    """)

  package static let descriptorsShort: ErrorCode = ErrorCode(
    "M550", "out of file descriptors", "the node can open no further file or connection: {reason}",
    help: "systemctl edit mesh-node  # raise LimitNOFILE", severity: .unhealthy,
    """
    The node has reached its limit on open files (ulimit -n), or the machine has reached fs.file-max. Open connections \
    go on, but new ones are refused, also those of mesh-ctl. The node recovers when descriptors are free. \
    `prlimit --pid PID --nofile=65536` raises the limit without a restart.
    """)

  package static let startWaits: ErrorCode = ErrorCode(
    "M551", "the node waits to start", "the node waits to start: {cause}", help: "mesh-ctl status", exit: .noNode,
    severity: .unhealthy,
    """
    A wrong clock, a missing address, a busy port or a file that cannot be read or written prevents the start. The \
    node reads its configuration and tries again every 3 seconds, so it needs no restart once the cause is gone.
    """)

  package static let clockBehind: ErrorCode = ErrorCode(
    "M552", "clock is behind", "this machine's clock says {now}, but its certificate begins at {start}",
    help: "systemctl restart systemd-timesyncd  # or: timedatectl set-ntp true", severity: .unhealthy,
    """
    A machine without a working clock battery boots in the past. The node starts when the clock has been set. If this \
    clock is right, that of the host which signed the certificate was ahead.
    """)
}
