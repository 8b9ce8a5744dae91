extension ErrorCode.Text {
  static let clientBlockRefused: ErrorCode.Text = ErrorCode.Text(
    "block not changed", "nothing was changed: {reason}", help: "mesh-ctl clients",
    """
    The serving bridge keeps the blocks of all doors, so `mesh-ctl clients block` and `unblock` must run on its host. \
    It holds up to 1,024 blocks for all doors. An IPv6 address stands for its /64 network.
    """)

  static let clientSubjectInvalid: ErrorCode.Text = ErrorCode.Text(
    "not an account or address", "`{subject}` is neither an account id nor an IP address", help: "mesh-ctl players",
    """
    Doors know a client by its account id, such as 2000001, and its address, such as 192.0.2.7. `mesh-ctl player NAME` \
    shows the account of a character.
    """)
}
