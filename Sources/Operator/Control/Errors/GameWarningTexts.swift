/// Why players cannot log in, play or be saved.
extension ErrorCode {
  static let gameWarningErrors: [ErrorCode] = [
    .bridgeSilent, .charServerDown, .loginServerDown, .nothingServed, .shardDown, .doorsClosed, .doorSilent,
    .hostWarns, .mapsLeftOut, .databaseUnchecked, .playersDoNotArrive, .treeBroken, .variablesNearLimit,
    .variableNotShared, .nearLimit, .beyondLimit, .scriptsWait,
    .webServerDown,
  ]

  package static let bridgeSilent: ErrorCode = ErrorCode(
    "M400", "no bridge", "no bridge answers this host, so logins, changes of shard and saves wait",
    help: "systemctl restart mesh-node  # at home", severity: .unhealthy,
    """
    The serving bridge reports every second, and this host has heard nothing for three. Start home's node. If it runs, \
    `mesh-ctl doctor` here finds a blocked link, and `mesh-ctl voters` shows whether the bridge has a majority. With \
    failover of home, another host takes over, and `mesh-ctl home status` shows what it waits for.
    """)

  package static let charServerDown: ErrorCode = ErrorCode(
    "M401", "char-server down", "nobody can log in, and saves wait: the char-server {reason}", help: "{fix}",
    severity: .unhealthy,
    """
    Play continues, and the bridge writes the saves when the char-server is back. Start it with `mesh-ctl rathena \
    start`. One that is linked but silent hangs, or waits for a table that a backup has locked. One that refuses the \
    bridge has another password, or two other map-servers.
    """)

  package static let loginServerDown: ErrorCode = ErrorCode(
    "M402", "login-server down", "nobody can log in: the login-server does not answer the char-server",
    help: "mesh-ctl rathena start  # at home", severity: .unhealthy,
    """
    The login-server has ended, hangs, or refuses the char-server's account. The char-server connects to a new \
    login-server within ten seconds. Until then, rAthena cannot save `##` variables. If this game shares the \
    login-server of another game, run the command for that game.
    """)

  package static let nothingServed: ErrorCode = ErrorCode(
    "M403", "no map-server", "nobody can play: no map-server answers", help: "mesh-ctl bridge status",
    severity: .unhealthy,
    """
    This is normal while the map-servers load after a start. Otherwise `mesh-ctl bridge status` says what each shard \
    waits for. If a deploy has caused it, run `mesh-ctl deploy --rollback`.
    """)

  package static let shardDown: ErrorCode = ErrorCode(
    "M404", "shard not served", "no map-server answers for {shards}", help: "mesh-ctl console --shard {shard} --errors",
    """
    The shard's map-server is loading, paused or missing, or has not answered for two seconds. The mesh replaces it by \
    itself. If the warning stays, its console or `mesh-ctl bridge status` on its host says why it cannot start.
    """)

  package static let doorsClosed: ErrorCode = ErrorCode(
    "M405", "no open door", "every door is full, down or behind a closed port",
    help: "mesh-ctl invite --class 0  # where the operator key is",
    """
    Players cannot get from the character list into the game. Open the second port of `network.port_range` for TCP, \
    raise `network.max_connections`, or add a host of your own.
    """)

  package static let doorSilent: ErrorCode = ErrorCode(
    "M406", "door silent", "the bridge does not hear the door on {host}, whose players are not counted",
    help: "systemctl restart mesh-node  # on {host}",
    """
    Players at that door cannot enter or change shards. This is normal for a moment after a node has started. If the \
    node runs, `mesh-ctl doctor` there finds a blocked link.
    """)

  package static let hostWarns: ErrorCode = ErrorCode(
    "M407", "problem on another host", "{host} reports {problem}", help: "mesh-ctl status  # on {host}",
    """
    That host has a problem that only it can see. Its own status or log has the details and the cure.
    """)

  package static let mapsLeftOut: ErrorCode = ErrorCode(
    "M408", "too many maps", "players cannot enter {maps}: the char-server's list is full",
    help: "mesh-ctl deploy  # at home, after removing unused maps",
    """
    The char-server accepts 2,040 maps from the bridge. Remove maps that nobody uses from `conf/maps_athena.conf`.
    """)

  package static let databaseUnchecked: ErrorCode = ErrorCode(
    "M409", "database not checked", "an outage of the char-server's database would go unnoticed: {reason}",
    help: "mesh-ctl rathena check {folder}", severity: .notice,
    """
    The bridge has never reached the database with the `char_server_` settings of `conf/inter_athena.conf`, for example \
    because they name a container. Make them work on this machine too. The bridge tries again every 30 seconds.
    """)

  package static let playersDoNotArrive: ErrorCode = ErrorCode(
    "M414", "players do not arrive",
    "the last {count} players who were sent to {address} after character selection {step}",
    help: "mesh-ctl explain M414",
    """
    If they did not connect, open that port in the system firewall, router or tunnel, or set `network.advertise` on \
    that host to an address that players can reach. If they did not reach a map, `mesh-ctl console --errors` and \
    `mesh-ctl clients` show why; the client's version may differ from the server's. The warning ends with the next \
    arrival there, or after 15 minutes without a failure.
    """)

  package static let treeBroken: ErrorCode = ErrorCode(
    "M415", "tree not ready", "the next start or build of rAthena would not work with the mesh: {problem}",
    help: "{fix}",
    severity: .notice,
    """
    An edit or an update, such as `git stash`, has changed a file of home's tree that the mesh depends on. The running \
    servers are not affected yet. `mesh-ctl rathena check` shows the details.
    """)

  package static let variablesNearLimit: ErrorCode = ErrorCode(
    "M416", "many shared variables", "shared script variables use {percent}% of their limit",
    help: "mesh-ctl explain M416", severity: .notice,
    """
    Shards share at most 1,500,000 variables and array elements, with 48 MiB after compression. Beyond that, the mesh \
    refuses new variables. Delete arrays that scripts no longer need, or move large lists into SQL tables.
    """)

  package static let variableNotShared: ErrorCode = ErrorCode(
    "M417", "variable refused", "the variable {variable} was refused: shared variables are at their limit",
    help: "mesh-ctl explain M416",
    """
    The warning names the last variable that found no room, and others may be affected too. A script's change is \
    undone, so all shards have the same value. A value from `OnInit` or `mapreg` stays on the shards that have loaded it.
    """)

  package static let nearLimit: ErrorCode = ErrorCode(
    "M418", "near a limit", "the game is near a limit on {host}: {subject}", help: "mesh-ctl explain M418",
    severity: .notice,
    """
    A variable, a player's session or a shard's map state uses 80% of one of the limits in \
    docs/scripts.md#limits. Nothing is lost yet. Make the named part smaller, or split the shard. The warning ends \
    within 15 minutes after that.
    """)

  package static let beyondLimit: ErrorCode = ErrorCode(
    "M419", "beyond a limit", "the game is beyond a limit on {host}: {subject}", help: "mesh-ctl explain M419",
    """
    The mesh could not share or keep the named part of the game. Make it smaller; docs/scripts.md#limits lists the \
    main limits. `status` shows the warning for an hour. `setup` and `deploy` refuse a game that is beyond a limit at \
    its start, unless you add --no-trial.
    """)

  package static let scriptsWait: ErrorCode = ErrorCode(
    "M429", "scripts wait", "in shard {shard}, {subject}", help: "mesh-ctl explain M429",
    """
    A script that needs the database, another shard, a lock or the bridge waits until it gets the true answer, and then \
    runs to its end. Nothing is lost, and the rest of the shard goes on. For the database, check that it runs, that \
    your tree's password is right, and that no backup locks the table. For a map, a player or the bridge, `status` \
    names the host or shard that is down. A lock belongs to another script that waits. The warning appears after 5 s, \
    and ends within 12 s after the wait.
    """)

  package static let webServerDown: ErrorCode = ErrorCode(
    "M459", "web-server down", "guild emblems, saved client settings and party booking do not work: {reason}",
    help: "mesh-ctl rathena start --restart  # after removing the cause",
    """
    With failover of home, the node runs rAthena's web-server. Logins, play and saves do not need it. The command \
    restarts all of home's servers, so logins wait for some seconds.
    """)
}
