/// Map-servers of this host, and what `rathena check` looks at.
extension ErrorCode {
  static let rathenaErrors: [ErrorCode] = [
    .mapServerRefused, .mapServerEnds, .checkTreeVersion, .checkTreePassword, .checkTreeAccount, .checkTreeAddress,
    .checkTreePublic, .checkTreeSubnet, .checkTreeSockets, .checkTreeSyntax, .checkTreeShops, .checkTreeTables,
    .checkTreeWeb, .checkTreeBridge, .checkTreeAnswer,
  ]

  package static let mapServerRefused = ErrorCode(
    "M130", "map-server cannot be started", "no map-server can be started here: {reason}",
    help: "mesh-ctl rathena check --help", exit: .configuration, severity: .unhealthy,
    """
    This host owns shards or is a standby for them, but cannot start their map-servers. The node retries every 30 \
    seconds, so fixing the cause is enough. `supervisor.rathena_dir` names the rAthena tree, and `mesh-ctl rathena \
    check DIR --map-host` checks it.
    """)

  package static let mapServerEnds = ErrorCode(
    "M131", "a map-server has ended", "the map-server of {shard} has ended: {how}", help: "mesh-ctl events",
    """
    A map-server crashed, hung or exited. The node restarts it at once, and waits up to a minute if it fails again \
    within five minutes. The event shows its last output; the full output is in `map-servers/SHARD/output` in the \
    node's data folder. Players of the shard continue on a standby if there is one.
    """)

  package static let checkTreeVersion = ErrorCode(
    "M140", "check: version", "this rAthena build works with the mesh",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    The mesh needs rAthena of 16 June 2023 or later, built for Linux from the same sources and options on all hosts. \
    The check measures the client date, packet lengths and struct layouts with the tree's compiler. \
    `bridge.client_date` only overrides the date, and conf/mesh_lengths.txt sets lengths that cannot be measured.
    """)

  package static let checkTreePassword = ErrorCode(
    "M141", "check: password", "the inter-server password is not the default",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    Anyone who logs in to the char-server as a map-server can load and overwrite every character. Stock rAthena uses \
    `s1` and `p1`. Set the same new password in the `login` table (sex S), in conf/import/char_conf.txt, and in the \
    file that `bridge.passwd_file` names.
    """)

  package static let checkTreeAccount: ErrorCode = ErrorCode(
    "M137", "check: account", "home's map-servers cannot read the `login` table",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    Stock rAthena gives all servers one database user, so a script with `query_sql` can read and change passwords and \
    GM levels. The check warns and prints the statements for a user limited to the map-server's own tables. Each shard \
    has its own shop tables, so repeat the check after a world with new shards has started.
    """)

  package static let checkTreeAddress = ErrorCode(
    "M142", "check: address", "players reach the char door, and only the bridge reaches the char-server",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    Players connect to `char_ip` and `char_port`. The bridge's char door must answer there, directly or through a \
    forwarded port, so the char-server listens on the same port of 127.0.0.1 (`bind_ip`). This also protects the \
    char-server: one short packet can crash it, and the door rejects such packets.
    """)

  package static let checkTreePublic = ErrorCode(
    "M138", "check: public", "players can use the addresses that they are sent to",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    Players are sent first to `char_ip` and then to the `network.advertise` address of a host with the door role. \
    Game clients support IPv4 only. A loopback address works on the same machine only, and a private address in the \
    same network only. Ignore the warning on a LAN server, and the finding about `network.advertise` on a host \
    without the door role. The check does not test the system firewall or port forwarding.
    """)

  package static let checkTreeSubnet = ErrorCode(
    "M143", "check: subnet", "the char-server sends players to the map doors",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    For players in a range of conf/subnet_athena.conf, the char-server replaces the map-server's address. Behind the \
    char door, players come from 127.0.0.0/8 or from the bridge's address, and the stock file sends that range to \
    127.0.0.1. Put `//` before the line, or start the char-server with `--lan-config /dev/null`.
    """)

  package static let checkTreeSockets = ErrorCode(
    "M144", "check: sockets", "rAthena accepts all connections from the doors",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    Stock rAthena blocks an address for ten minutes after a burst of connections. Players reach local servers from \
    per-player addresses in 127.0.0.0/8. Add `allow: 127.0.0.0/8` to conf/import/packet_conf.txt at home and on \
    every map host; the doors enforce their own limits. If only 127.0.0.1 is allowed, all players share that address \
    in scripts and logs.
    """)

  package static let checkTreeSyntax = ErrorCode(
    "M139", "check: syntax", "rAthena reads its configuration as written",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    In most of rAthena's configuration files, a comment or space after a value is part of the value. That changes a \
    password or an imported path, and turns `yes` into no. rAthena also ignores UTF-16 files, lines after a lone CR, \
    and a setting directly after a byte order mark. Put comments on their own lines, and save the files without a \
    byte order mark.
    """)

  package static let checkTreeShops = ErrorCode(
    "M145", "check: shops", "map-servers have a database that they may use",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    A map-server writes open shops, `$` variables and logs directly to a database. Hosts of trust class 0 may use \
    the operator's database. Every other host needs a local one, created from rAthena's sql-files/main.sql. Each \
    shard creates its own shop tables, so the database user needs the CREATE privilege.
    """)

  package static let checkTreeTables = ErrorCode(
    "M148", "check: tables", "the map-servers' database holds the game data",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    A map-server loads roulette prizes from its database, and with `use_sql_db` also items, monsters and monster \
    skills. A new database has none of these rows. Copy the tables from home with `mariadb-dump`, and again whenever \
    they change. The check counts rows; it does not compare their content between hosts.
    """)

  package static let checkTreeWeb = ErrorCode(
    "M149", "check: web", "rAthena's web-server is running",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    Clients newer than March 2020 use the web-server for guild emblems, saved settings and party bookings. They \
    connect to it directly, by default on TCP port 8888. `mesh-ctl rathena start` starts it at home. With failover of \
    home, the node runs it. With older clients, `use_web_auth_token: no` in conf/import/login_conf.txt skips this \
    check.
    """)

  package static let checkTreeBridge = ErrorCode(
    "M146", "check: bridge", "the bridge settings match the char-server",
    help: "mesh-ctl config show", exit: .unhealthy,
    """
    Compares the `bridge` section of the mesh configuration with conf/char_athena.conf and its imports: the \
    char-server's port, user name and password. The char door's port is compared only if the door listens on \
    `char_ip`, because a router may forward a different port.
    """)

  package static let checkTreeAnswer = ErrorCode(
    "M147", "check: answer", "the char-server can be reached from here",
    help: "mesh-ctl rathena check --help", exit: .unhealthy,
    """
    Opens a connection to the char-server and closes it. If that fails, the char-server is not running, listens on \
    another address, or is blocked by a system firewall.
    """)
}
