/// Errors of `setup`, `invite` and `join`.
extension ErrorCode {
  static let setupErrors: [ErrorCode] = [
    .tokenDamaged, .tokenExpired, .tokenUsed, .tokenUnknown, .tokenForeign, .inviterUnreachable, .enrolmentRefused,
    .invitationFailed, .setupBlocked, .setupFailed, .programFailed, .privateDatabaseDown,
  ]

  package static let tokenDamaged: ErrorCode = ErrorCode(
    "M220", "damaged invitation", "the invitation cannot be read: {reason}", help: "mesh-ctl join --help",
    exit: .badInput,
    """
    An invitation starts with `mesh-invite-1:` and has a checksum. Quotes, line breaks and other text around it are \
    ignored. Copy the whole invitation again. In a chat program, send it as code, because formatting can remove \
    its underscores.
    """)

  package static let tokenExpired: ErrorCode = ErrorCode(
    "M221", "expired invitation", "the invitation expired at {time}", help: "mesh-ctl invite --help", exit: .refused,
    """
    Ask the operator for a new invitation. If the time in the message is still to come, correct this machine's clock.
    """)

  package static let tokenUsed: ErrorCode = ErrorCode(
    "M222", "used invitation", "another host has already used this invitation", help: "mesh-ctl invite --help",
    exit: .refused,
    """
    An invitation admits one host, or as many as `invite --hosts` has allowed. Ask the operator for a new invitation. \
    If it was meant for you alone, tell the operator, who can find the other host in invitations.log and revoke it.
    """)

  package static let tokenUnknown: ErrorCode = ErrorCode(
    "M223", "unknown invitation", "{address} does not accept this invitation", help: "mesh-ctl invite --help",
    exit: .refused,
    """
    The connection was closed without a valid answer. The operator has cancelled the invitation, or another machine \
    or program answers at this address.
    """)

  package static let tokenForeign: ErrorCode = ErrorCode(
    "M224", "invitation to another mesh", "this invitation is for the mesh {theirs}, but this host is in {ours}",
    help: "mesh-ctl status", exit: .badInput,
    """
    A node's folder belongs to one mesh. For a further game on this machine, add --game NAME. The invitation was not \
    used.
    """)

  package static let inviterUnreachable: ErrorCode = ErrorCode(
    "M225", "inviter unreachable", "cannot reach the inviter at {address}: {reason}", help: "mesh-ctl invite --help",
    exit: .noNode,
    """
    The inviting machine listens on the third port of its range (7002, TCP) until its last invitation expires. Open or \
    forward that port there and repeat the command. Cancelling the invitations or restarting that machine also closes \
    the port.
    """)

  package static let enrolmentRefused: ErrorCode = ErrorCode(
    "M226", "enrolment refused", "the inviter refuses this host: {reason}", help: "mesh-ctl join --help",
    exit: .refused,
    """
    The invitation is valid and was not used up. Remove the cause and repeat the command with the same invitation.
    """)

  package static let invitationFailed: ErrorCode = ErrorCode(
    "M227", "cannot invite", "cannot create an invitation: {reason}", help: "mesh-ctl invite --help", exit: .refused,
    """
    At most 64 invitations can be stored at a time, including used ones that have not expired. `mesh-ctl invite \
    --cancel` removes them all.
    """)

  package static let setupBlocked: ErrorCode = ErrorCode(
    "M228", "cannot set up", "cannot continue: {reason}", help: "mesh-ctl {command} --help", exit: .refused,
    """
    The command checks the machine, the rAthena tree and its database before it changes anything. Remove the cause and \
    repeat the command.
    """)

  package static let setupFailed: ErrorCode = ErrorCode(
    "M229", "set-up incomplete", "{reason}", help: "mesh-ctl status",
    """
    A step of `setup` or `join` did not complete. Both commands can be repeated, and continue where they stopped. \
    `mesh-ctl setup --undo` returns to plain rAthena; with failover of home, run `mesh-ctl home undo` first.
    """)

  package static let programFailed: ErrorCode = ErrorCode(
    "M230", "program failed", "{program} {reason}", help: "mesh-ctl doctor",
    """
    A program that the mesh runs could not be started or has failed. The message shows the end of its output and names \
    its log file.
    """)

  package static let privateDatabaseDown: ErrorCode = ErrorCode(
    "M231", "private database down", "this host's private database is not running: {reason}",
    help: "mesh-ctl explain supervisor.database_port",
    """
    The node starts a MariaDB server for its map-servers and retries at least every 30 seconds. It needs Debian's \
    packages mariadb-server-core and mariadb-client-core. The server's log is database/server.log in the data folder.
    """)
}
