extension Schema {
  /// Sections in the order of the shipped file, with a line about each.
  package static let sections: [(path: String, title: String)] = [
    (root, "General"),
    (root + ".security", "Certificates and key protection"),
    (root + ".host_requirements", "What a host needs to own shards"),
    (root + ".map_settings", "Placement, replicas and failover of shards"),
    (root + ".network", "Ports, addresses and peers"),
    (root + ".node", "Files and logs of this node"),
    (root + ".bridge", "The node beside the char-server"),
    (root + ".supervisor", "Map-servers on this host"),
    (root + ".home", "Failover of home; `mesh-ctl home enable` sets these on all three hosts"),
    (root + ".firewall", "Limits on what hosts may create; read by bridges"),
    (root + ".clients", "Checks of game clients; read by doors and bridges"),
  ]

  private static func seconds(_ range: ClosedRange<Int>) -> Shape {
    .number(.time, range.lowerBound * 1_000_000_000...range.upperBound * 1_000_000_000)
  }

  private static func words<Choice: CaseIterable & RawRepresentable>(_ choice: Choice.Type) -> Shape
  where Choice.RawValue == String { .choice(choice.allCases.map(\.rawValue)) }

  private static let amount: Shape = .number(.count, 0...1_000_000_000_000_000)
  private static let path = Shape.path(mayBeEmpty: false, limit: Shape.pathLimit)
  private static let pathOrNone = Shape.path(mayBeEmpty: true, limit: Shape.pathLimit)

  static let table: [Setting] = [
    // MARK: The mesh as a whole
    Setting(
      "enable", \.isEnabled, .truth, .restart, aliases: ["enable_p2p"],
      "Whether this host takes part in the mesh. With `no`, mesh-node reports that the mesh is disabled and exits."),
    Setting(
      "security_level", \.securityLevel, words(SecurityLevel.self), .restart, meshWide: true,
      "A preset for the lifetime of certificates and the firewall's responses. Volunteers' certificates last 90 days at low, 30 at medium and 7 at high. A host that exceeds a hard limit causes an alert at low, has its saves held at medium and is quarantined at high."
    ),

    // MARK: Security
    Setting(
      "security.certificate_lifetime", \.security.certificateLifetime, seconds(3600...90 * 86400), .live,
      "Lifetime of each certificate of a volunteer's host. A shorter one limits the use of a stolen key; a longer one lets the class 0 hosts, which deliver renewals, stay offline longer. Defaults to the `security_level` preset."
    ),
    Setting(
      "security.locked_memory", \.security.lockedMemory, words(LockedMemory.self), .restart,
      "What to do if keys cannot be locked in memory to keep them out of swap. required: refuse to start. wanted: warn. Set LimitMEMLOCK= or `ulimit -l` to at least 1 MB. A container may also need CAP_IPC_LOCK."
    ),

    // MARK: Host requirements
    Setting(
      "host_requirements.min_cpu_cores", \.hostRequirements.cpuCores, .number(.count, 0...1024), .world,
      meshWide: true,
      "CPU cores that a volunteer's host needs to own shards. A host that misses any requirement can still join and hold replicas. `mesh-ctl doctor` names the requirement it missed."
    ),
    Setting(
      "host_requirements.min_memory_gb", \.hostRequirements.memoryBytes,
      .number(.gigabytes, 0...65_536_000_000_000), .world, meshWide: true,
      "Memory that a volunteer's host needs to own shards, in decimal gigabytes, so that a machine sold with 8 GB meets a value of 8. A class 0 host needs 0.75 at most."
    ),
    Setting(
      "host_requirements.min_bandwidth_mbps", \.hostRequirements.bandwidthBitsPerSecond,
      .number(.megabits, 0...1_000_000_000_000), .world, meshWide: true,
      "Upload bandwidth needed to own shards, in megabits per second. Ignored until it has been measured, which sends up to 12 MiB after joining."
    ),
    Setting(
      "host_requirements.min_uptime_percent", \.hostRequirements.uptimePerMille, .number(.percent, 0...1000), .world,
      meshWide: true,
      "Uptime over the last month needed to own shards, as observed by the steward. New hosts start at 100%. Ignored if no host meets it."
    ),

    // MARK: Maps
    Setting(
      "map_settings.auto_distribute", \.maps.movesByItself, .truth, .world, meshWide: true,
      "Whether shards move automatically, to balance load and to be near their players. Pins and failover work with either value."
    ),
    Setting(
      "map_settings.min_replication", \.maps.minimumReplication, .number(.count, 1...7), .world, meshWide: true,
      "Minimum number of hosts that must store a critical write before it is acknowledged. With fewer replicas, critical writes are refused. Capped at the number of admitted hosts, so a single host works. See also `replication_factor`."
    ),
    Setting(
      "map_settings.check_interval", \.maps.checkInterval, seconds(10...86400), .live,
      aliases: ["host_check_interval"], meshWide: true,
      "Minimum time before load balancing may move a shard again. It does not affect failure detection."
    ),
    Setting(
      "map_settings.failover_timeout", \.maps.failoverTimeout, seconds(1...3600), .live, meshWide: true,
      "How long a shard may lack an owner before the `shard.unserved` event is raised. It does not delay failover. It must be at least 3.05 s, or 9.15 s with the profile wan. If an owner goes silent without closing its connections, a normal failover can take up to 8 s longer than that."
    ),
    Setting(
      "map_settings.replication_factor", \.maps.replicationFactor, .number(.count, 1...7), .world, meshWide: true,
      "Target number of replicas per shard, including the owner. Limited by the number of hosts."
    ),
    Setting(
      "map_settings.min_hosts", \.maps.minimumHosts, .number(.count, 1...4096), .world, meshWide: true,
      "While fewer hosts than this are alive, all shards stay with hosts of role home, if there are any."),
    Setting(
      "map_settings.max_maps_per_host", \.maps.mapsPerHostOrZero, .number(.count, 0...100_000), .world, meshWide: true,
      "Maximum number of maps (not shards) per host. 0 means no limit."),
    Setting(
      "map_settings.hold_limit", \.maps.holdLimit, seconds(1...3600), .restart, meshWide: true,
      "How long a door keeps players connected while their map has no map-server. Allow for a cold start of rAthena."
    ),
    Setting(
      "map_settings.owners_trust_class", \.maps.ownersTrustClass, .number(.count, 0...2), .world, meshWide: true,
      "Highest trust class that may own shards: 0 the operator's machines, 1 vetted hosts, 2 any volunteer. Other hosts can still hold replicas and run doors."
    ),
    Setting(
      "map_settings.address_trust_class", \.maps.addressTrustClass, .number(.count, 0...2), .restart, meshWide: true,
      "Highest trust class whose map-servers learn the real addresses of this door's players. Other map-servers see an alias."
    ),
    Setting(
      "map_settings.shards", \.maps.shards, .shards, .world, meshWide: true,
      "How `mesh-ctl world build` groups maps into shards. `setup` and `deploy` ignore this setting; give the same values to `mesh-ctl setup --shards`. `auto N`: automatic grouping into N shards. `per-map`: one shard per map. Otherwise the path of a file with lines `shard NAME: map map …`."
    ),

    // MARK: Network
    Setting(
      "network.port_range", \.network.ports, .ports, .restart,
      "This host's ports. The first is the mesh port (open it for UDP and TCP). The second is the door, the proxy for players (open it for TCP on hosts with role door). The third is open for TCP while an invitation from this host is valid. Map-servers listen on 127.0.0.1, starting at the third port plus 10,000."
    ),
    Setting(
      "network.max_connections", \.network.maximumConnections, .number(.count, 1...65535), .restart,
      "Maximum player connections at this host's door. Further connections are closed immediately."),
    Setting(
      "network.encryption", \.network.encrypts, .truth, .restart, meshWide: true,
      "Traffic between hosts is always encrypted and authenticated. `no` is rejected."),
    Setting(
      "network.compression", \.network.compresses, .truth, .restart, meshWide: true,
      "Compress TCP traffic between hosts when that saves at least 10%. Messages with login ids are never compressed."
    ),
    Setting(
      "network.profile", \.network.profile, words(NetworkProfile.self), .restart, meshWide: true,
      "Timing of failure detection and failover. lan: one site or well-connected data centres. lan-fast: faster detection, for machines that always have spare CPU. wan: home connections or several continents. Use the same profile on all hosts."
    ),
    Setting(
      "network.listen", \.network.listenAddress, .address, .restart,
      "Listen address of the mesh port and the door. 0.0.0.0 means all IPv4 addresses; `::` means all IPv4 and IPv6 addresses."
    ),
    Setting(
      "network.advertise", \.network.advertised, .addressOrNone, .restart,
      "Address or DNS name at which peers and players reach this host, for example through a forwarded port. The port defaults to the mesh port. A name is resolved every 20 s. Empty, or a name that means loopback on this machine: use the address that peers observe."
    ),
    Setting(
      "network.door_port", \.network.doorPort, .number(.count, 0...65535), .restart,
      "TCP port at which players reach this host's door on the advertised address, if a router forwards another port to it. 0: the port after the advertised mesh port."
    ),
    Setting(
      "network.bootstrap_peers", \.network.bootstrapFiles, .paths(atMost: 8), .restart,
      "Files listing initial peers, one per line: name, address:port, public key. Rarely needed, because the node remembers peers and those in its welcome line. Names are resolved on each attempt."
    ),

    // MARK: Node
    Setting(
      "node.data_dir", \.node.dataDirectory, path, .restart,
      "Folder for replicas, known peers and other node state. Created with mode 0700 if missing."
    ),
    Setting(
      "node.keys_dir", \.node.keysDirectory, path, .restart,
      "Folder for the host's keys, certificate and the mesh's secret (mode 0700, files 0600). Back it up securely: anyone with a copy can impersonate this host."
    ),
    Setting(
      "node.control_socket", \.node.controlSocket, .path(mayBeEmpty: true, limit: Shape.socketPathLimit), .restart,
      "Unix socket that mesh-ctl connects to. Empty: control.sock in `data_dir`."),
    Setting(
      "node.log_format", \.node.logFormat, words(LogFormat.self), .restart,
      "text: rAthena style. logfmt: for journald and grep. json: one object per line. auto: text on a terminal, otherwise logfmt."
    ),
    Setting(
      "node.log_level", \.node.logLevel, words(LogLevel.self), .live,
      "Lowest severity to log. notice: normal events. warning: problems the mesh recovers from. error: problems that need an operator. debug and trace are for developers and include peer addresses."
    ),

    // MARK: Bridge
    Setting(
      "bridge.enable", \.bridge.isEnabled, .truth, .restart,
      "Whether this node can be the bridge, which connects all map-servers to the char-server. Its certificate needs the role bridge."
    ),
    Setting(
      "bridge.char_server", \.bridge.charServer, .endpoint, .restart,
      "Address of the char-server, preferably on this machine."),
    Setting(
      "bridge.char_door", \.bridge.charDoor, .doorOrNone, .restart,
      "Local IPv4 address and port of the char door, the proxy in front of the char-server. Behind NAT, use the private address here and the public one as the char-server's `char_ip`. 0.0.0.0: all addresses, except a loopback address on which the char-server has the same port. Empty: no char door."
    ),
    Setting(
      "bridge.map_door", \.bridge.mapDoor, .doorOrNone, .restart,
      "A second local address and port of this host's map door, open while the game is served. `mesh-ctl setup` takes the map-server's `bind_ip` and `map_port`, which websites test and the system firewall admits. Empty: none."
    ),
    Setting(
      "bridge.proxy", \.bridge.proxy, .endpointOrNone, .restart,
      "Address and port of a proxy that forwards to this host's map door. All players from outside the LAN are sent there, and use no other door. `mesh-ctl setup` sets it if `map_ip` names a proxy. Empty: players connect to doors directly."
    ),
    Setting(
      "bridge.time_zone", \.bridge.timeZone, .timeZone, .restart,
      "The time zone of all map-servers and private databases. Set it at home only; `mesh-ctl setup` takes that of the plain map-server. Empty: the zone of home's node."
    ),
    Setting(
      "bridge.door_choice", \.bridge.doorChoice, words(DoorPreference.self), .restart,
      "nearest: players use a door within 5 ms of their map's owner, or else the owner's own, and change doors with the map. fixed: players keep a door that is not on the owner, whatever the latency, so fewer are disconnected when an owner fails."
    ),
    Setting(
      "bridge.client_date", \.bridge.clientDateOrDefault, .number(.count, 20_030_101...20_991_231), .restart,
      "Overrides the client date (PACKETVER) in the world's build profile; normally leave it unset. The default applies to worlds without a profile. If the date's packets are unknown, players are disconnected when their map-server fails. Used by bridges and doors."
    ),
    Setting(
      "bridge.userid", \.bridge.userID, .word(mayBeEmpty: false, limit: 23), .restart,
      "The bridge's login name at the char-server: `userid` in rAthena's char_athena.conf."
    ),
    Setting(
      "bridge.passwd_file", \.bridge.passwordFile, pathOrNone, .restart,
      "File with mode 0600 that contains only the password for `userid` (rAthena's `passwd`)."),
    Setting(
      "bridge.custom_frames", \.bridge.customFrames, .frameRules, .restart,
      "Char-link frames of your own rAthena build that hosts of class 1 and 2 may send. With `account N` or `character N`, the id at byte N must belong to a player on the sender's shard. Class 0 hosts need no rule."
    ),
    Setting(
      "bridge.database", \.bridge.database, .database, .restart,
      "Database for the status tables p2p_hosts, p2p_maps and p2p_performance. `sqlite`: a file in `data_dir`. `mariadb://HOST/NAME` or `mariadb://HOST:PORT/NAME`: a server. The mesh does not depend on these tables."
    ),
    Setting(
      "bridge.database_user", \.bridge.databaseUser, .word(mayBeEmpty: true, limit: 80), .restart, aliases: ["user"],
      "MariaDB user name. Not needed for sqlite."),
    Setting(
      "bridge.database_password_file", \.bridge.databasePasswordFile, pathOrNone, .restart,
      aliases: ["password_file"],
      "A file that holds the password of `database_user` and nothing else, with mode 0600. Not needed for sqlite."),
    Setting(
      "bridge.log_config", \.bridge.logConfiguration, pathOrNone, .restart,
      "File with rAthena's `log_db_` and `map_server_` settings for the databases that receive other hosts' log rows and shops. Empty: conf/inter_athena.conf in `supervisor.rathena_dir`."
    ),
    Setting(
      "bridge.log_rows_per_day", \.bridge.logRowsPerDay, .number(.count, 0...100_000_000), .restart,
      "Rows that one host may add to each log table or log file per UTC day; a tenth of this for the table npclog, and a hundredth for atcommandlog, branchlog and mvplog. Further rows wait on the host. 0: collect no logs of other hosts."
    ),

    // MARK: Supervisor
    Setting(
      "supervisor.rathena_dir", \.supervisor.rathenaDirectory, pathOrNone, .restart,
      "The built rAthena tree from which this host starts map-servers. Empty: run no map-servers, but still hold replicas and map data."
    ),
    Setting(
      "supervisor.inter_config", \.supervisor.interConfiguration, pathOrNone, .restart,
      "File passed to `map-server --inter-config`, to select a local database. Empty: rAthena's default."
    ),
    Setting(
      "supervisor.database_port", \.supervisor.databasePort, .number(.count, 0...65535), .restart,
      "Port on 127.0.0.1 of a private MariaDB server that the node creates in its data folder and runs for its map-servers. `mesh-ctl join` sets it, and points the rAthena tree to it. 0: no private server."
    ),
    Setting(
      "supervisor.receive", \.supervisor.receives, words(ReceivedFiles.self), .restart,
      "What the node installs in `rathena_dir` after a `mesh-ctl deploy`. rules: scripts, databases and game settings. everything: also the operator's map-server program and SQL schema. `mesh-ctl join` sets it."
    ),
    Setting(
      "supervisor.warm_standby", \.supervisor.warmStandbys, .number(.count, 0...64), .live,
      "Maximum number of standby map-servers kept loaded for other hosts' shards. A standby saves a map-server's startup time at failover, and needs as much memory as one without players (see docs/limits.md). None is started if that would leave less than a quarter of memory free, or at home less than 400 MiB for a deploy."
    ),
    Setting(
      "supervisor.template", \.supervisor.usesTemplate, .truth, .restart,
      "Whether the host loads the game's maps and databases once, and forks its map-servers from that template. Forks start in seconds and share most of their memory. This needs a map-server without threads."
    ),
    Setting(
      "supervisor.sandbox", \.supervisor.sandbox, words(SandboxPolicy.self), .restart,
      "Confines map-servers to the rAthena tree, away from the node's keys, data and control socket and the user's home. Needs Linux 5.13 or later with Landlock. wanted: without kernel support, a class 0 host warns and runs them unconfined, and any other keeps only replicas. required: start none without a complete sandbox. off: no sandbox."
    ),
    Setting(
      "supervisor.sandbox_read", \.supervisor.sandboxReadable, .paths(atMost: 64), .restart,
      "Further files and folders that sandboxed map-servers may read and execute. The node's keys and data are never included."
    ),
    Setting(
      "supervisor.sandbox_write", \.supervisor.sandboxWritable, .paths(atMost: 64), .restart,
      "Further files and folders that sandboxed map-servers may write, besides the tree's `log` folder."),
    Setting(
      "supervisor.sandbox_sockets", \.supervisor.sandboxSockets, .paths(atMost: 64), .restart,
      "Further Unix sockets, or folders with sockets, that sandboxed map-servers may connect to. MariaDB's socket is allowed automatically. Before Landlock 9, any entry allows all Unix sockets."
    ),

    // MARK: Home
    Setting(
      "home.rathena_dir", \.home.rathenaDirectory, pathOrNone, .restart,
      "The tree from which this host runs the login-server, the char-server and the web-server while it is home, and which `mesh-ctl deploy` reads. Empty: this host takes no part in a failover."
    ),
    Setting(
      "home.first_port", \.home.firstPort, .number(.count, 1_024...65_000), .restart,
      "The first of seven ports on 127.0.0.1. This host's database listens on it, and the next one leads websites to the primary. It cannot change while failover is enabled."
    ),
    Setting(
      "home.hook", \.home.hook, pathOrNone, .live,
      "A program that home runs after a failover of home, and when a home candidate fails or returns, for example to update DNS. A relative path counts from `home.rathena_dir`. Empty: none."
    ),

    // MARK: Firewall
    Setting(
      "firewall.on_hard_limit", \.firewall.onHardLimit, words(FirewallOptions.Response.self), .live,
      "Response to an exceeded hard limit or an impossible value. Hosts of class 0 cause at most an alert. Defaults to the `security_level` preset."
    ),
    Setting(
      "firewall.on_duplicate", \.firewall.onDuplicate, words(FirewallOptions.Response.self), .live,
      "Response to an item whose unique id exists twice. Defaults to the `security_level` preset."),
    Setting(
      "firewall.on_rate_limit", \.firewall.onRateLimit, words(FirewallOptions.Response.self), .live,
      "Response to an exceeded hourly limit or to script mail for another host. Keep `alert` until `mesh-ctl firewall status` has shown what your players earn."
    ),
    Setting(
      "firewall.hard_zeny", \.firewall.hardZeny, amount, .live,
      "Hard limit on the zeny that one host may create in 10 minutes. Trades, mail and bank transfers do not count; sales to NPCs do. This and the following limits rise with what your class 0 hosts create. 0: no limit."
    ),
    Setting(
      "firewall.hard_cash", \.firewall.hardCash, amount, .live,
      "Hard limit on the cash and Kafra points that one host may create in 10 minutes. 0: no limit."),
    Setting(
      "firewall.hourly_zeny", \.firewall.hourlyZeny, amount, .live,
      "Zeny that one host may create in an hour. 0: no limit."),
    Setting(
      "firewall.hourly_cash", \.firewall.hourlyCash, amount, .live,
      "Cash and Kafra points that one host may create in an hour. 0: no limit."),
    Setting(
      "firewall.hourly_experience", \.firewall.hourlyExperience, amount, .live,
      "Base and job experience that one host may award in an hour. 0: no limit."),
    Setting(
      "firewall.hourly_levels", \.firewall.hourlyLevels, amount, .live,
      "Base levels that one host may award in an hour. 0: no limit."),
    Setting(
      "firewall.hourly_items", \.firewall.hourlyItems, amount, .live,
      "Items that one host may create in an hour, including purchases from NPCs. 0: no limit."),
    Setting(
      "firewall.settle_time", \.firewall.settleTime, seconds(60...86400), .live,
      "Longest wait for the other side of a trade to be saved. After that, the gain counts as created by its host."),
    Setting(
      "firewall.history_gb", \.firewall.historyBytes, .number(.gigabytes, 1_000_000...1_000_000_000_000), .live,
      "Disk space for the saves that `mesh-ctl char restore` uses. Beyond it, the characters that have been away longest lose their history."
    ),

    // MARK: Clients
    Setting(
      "clients.allow", \.clients.allow, .ranges, .live,
      "Addresses and networks without connection limits or address blocks, besides those in the `allow` lines of rAthena at home. Keep loopback in the list if local programs connect."
    ),
    Setting(
      "clients.players_per_address", \.clients.playersPerAddress, .number(.count, 1...65535), .live,
      "Players from one address at each door. A subnet may have four times as many. The limits on new connections scale with it."
    ),
    Setting(
      "clients.packet_rate", \.clients.packetRate, .number(.count, 10...10_000), .live,
      "Packets a second from one client, with a burst of ten seconds' worth. The byte limit scales with it."),
    Setting(
      "clients.on_flood", \.clients.onFlood, words(ClientOptions.Response.self), .live,
      "The hardest response to too many packets, bytes or refused connections."),
    Setting(
      "clients.on_kind_rate", \.clients.onKindRate, words(ClientOptions.Response.self), .live,
      "Response to too many packets of one kind, such as skills. Keep `log` until `mesh-ctl clients` has shown what your players send."
    ),
    Setting(
      "clients.on_clock", \.clients.onClock, .choice(["log", "disconnect", "block"]), .live,
      "Response to a client whose clock runs at least 20% fast for three minutes."),
    Setting(
      "clients.on_regularity", \.clients.onRegularity, .choice(["log", "disconnect", "block"]), .live,
      "Response to half an hour of bot-like timing. Macros and accessibility tools can look the same."),
    Setting(
      "clients.block_time", \.clients.blockTime, seconds(1...86400), .live,
      "How long an account or address stays blocked after a door has blocked it."),
  ]
}
