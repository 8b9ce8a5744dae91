extension ErrorCode.Text {
  static let playerUnknown = ErrorCode.Text(
    "no such player", "no player is called `{name}`, as far as this host knows", help: "mesh-ctl players",
    exit: .badInput,
    """
    Give a character name, account id or character id. The bridge (see `mesh-ctl bridge status`) knows all current \
    and recent players; other hosts know only those at their own door. After a bridge failover, names reappear with \
    each character's next save.
    """)

  static let drillRefused = ErrorCode.Text(
    "drill refused", "the drill did not run: {reason}", help: "mesh-ctl bridge status",
    """
    Drills run on the bridge, one at a time, and need a standby map-server for the shard on another host. \
    `supervisor.warm_standby` controls standbys; `mesh-ctl bridge status` lists them.
    """)
}
