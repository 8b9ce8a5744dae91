extension ErrorCode {
  static let playerErrors: [ErrorCode] = [.playerUnknown]

  package static let playerUnknown = ErrorCode(
    "M150", "no such player", "no player is called `{name}`, as far as this host knows", help: "mesh-ctl players",
    exit: .badInput,
    """
    Give a character name, account id or character id. The bridge (see `mesh-ctl bridge status`) knows all current \
    and recent players; other hosts know only those at their own door. After a bridge failover, names reappear with \
    each character's next save.
    """)
}
