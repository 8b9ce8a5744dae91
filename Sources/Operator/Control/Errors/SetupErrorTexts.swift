/// Errors of `setup`, `invite` and `join`.
extension ErrorCode.Text {
  static let tokenDamaged: ErrorCode.Text = ErrorCode.Text(
    "damaged token", "the token cannot be read: {reason}", help: "mesh-ctl join --help", exit: .badInput,
    """
    A token starts with `mesh-invite-1:` and has a checksum. Line breaks and spaces in it are ignored. Copy the whole \
    token again.
    """)

  static let tokenExpired: ErrorCode.Text = ErrorCode.Text(
    "expired token", "the token expired at {time}", help: "mesh-ctl invite --help", exit: .refused,
    """
    Ask the operator for a new token. If the time in the message is still to come, correct this machine's clock.
    """)

  static let tokenUsed: ErrorCode.Text = ErrorCode.Text(
    "used token", "another host has already used this token", help: "mesh-ctl invite --help", exit: .refused,
    """
    A token admits one host. Ask the operator for a new token. If the token was meant for you alone, tell the \
    operator, who can find the other host in invitations.log and revoke it.
    """)

  static let tokenUnknown: ErrorCode.Text = ErrorCode.Text(
    "unknown token", "{address} does not accept this token", help: "mesh-ctl invite --help", exit: .refused,
    """
    The connection was closed without a valid answer. The operator has cancelled the invitation, or another machine \
    or program answers at this address.
    """)

  static let tokenForeign: ErrorCode.Text = ErrorCode.Text(
    "token of another network", "this token is for the network {theirs}, but this host is in {ours}",
    help: "mesh-ctl status", exit: .badInput,
    """
    A node's folder belongs to one network. Use a separate --dir and port range for each network. The token was not used.
    """)

  static let inviterUnreachable: ErrorCode.Text = ErrorCode.Text(
    "inviter unreachable", "cannot reach the inviter at {address}: {reason}", help: "mesh-ctl invite --help",
    exit: .noNode,
    """
    The inviting machine listens on the third port of its range (7002, TCP) until its last token expires. Open or \
    forward that port there and repeat the command. Cancelling the invitations or restarting that machine also closes \
    the port.
    """)

  static let enrolmentRefused: ErrorCode.Text = ErrorCode.Text(
    "enrolment refused", "the inviter refuses this host: {reason}", help: "mesh-ctl join --help", exit: .refused,
    """
    The token is valid and was not used up. Remove the cause and repeat the command with the same token.
    """)

  static let invitationFailed: ErrorCode.Text = ErrorCode.Text(
    "cannot invite", "cannot create an invitation: {reason}", help: "mesh-ctl invite --help", exit: .refused,
    """
    At most 64 invitations can be stored at a time, including used ones that have not expired. `mesh-ctl invite \
    --cancel` removes them all.
    """)

  static let setupBlocked: ErrorCode.Text = ErrorCode.Text(
    "cannot set up", "cannot continue: {reason}", help: "mesh-ctl {command} --help", exit: .refused,
    """
    The command checks the machine, the rAthena tree and its database before it changes anything. Remove the cause and \
    repeat the command.
    """)

  static let setupFailed: ErrorCode.Text = ErrorCode.Text(
    "set-up incomplete", "{reason}", help: "mesh-ctl status",
    """
    A step of `setup` or `join` did not complete. Both commands can be repeated, and continue where they stopped. \
    `mesh-ctl setup --undo` returns to plain rAthena.
    """)

  static let programFailed: ErrorCode.Text = ErrorCode.Text(
    "program failed", "{program} {reason}", help: "mesh-ctl doctor",
    """
    A program that the mesh runs could not be started or has failed. The message shows the end of its output and names \
    its log file.
    """)

  static let privateDatabaseDown: ErrorCode.Text = ErrorCode.Text(
    "private database down", "this host's private database is not running: {reason}",
    help: "mesh-ctl explain supervisor.database_port",
    """
    The node starts a MariaDB server for its map-servers and retries at least every 30 seconds. It needs Debian's \
    packages mariadb-server-core and mariadb-client-core. The server's log is database/server.log in the data folder.
    """)
}
