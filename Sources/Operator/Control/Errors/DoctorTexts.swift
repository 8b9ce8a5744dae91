/// What `doctor` finds; one code a check, whatever the check's result.
extension ErrorCode {
  static let doctorErrors: [ErrorCode] = [
    .checkConfig, .checkClock, .checkUDPOut, .checkUDPIn, .checkTCPIn, .checkMTU, .checkNAT, .checkHardware, .checkDisk,
    .checkKeys, .checkSandbox, .checkStatus,
  ]

  package static let checkStatus: ErrorCode = ErrorCode(
    "M091", "check: status", "players can log in, play and be saved", help: "mesh-ctl status", exit: .unhealthy,
    """
    Repeats the verdict of `mesh-ctl status`. The check warns if that is degraded, and fails if it is unhealthy.
    """)

  package static let checkConfig = ErrorCode(
    "M080", "check: config", "the configuration loads", help: "mesh-ctl doctor config", exit: .unhealthy,
    """
    Reads the configuration as the node would, with all imports, and the bootstrap list. Errors name file, line \
    and column; `mesh-ctl config show --origin` shows where each value comes from.
    """)

  package static let checkClock = ErrorCode(
    "M081", "check: clock", "the clock agrees with the mesh", help: "mesh-ctl doctor clock", exit: .unhealthy,
    """
    Compares the clocks of this host and its peers, and warns from 5 seconds of difference. It calls a clock wrong \
    only if more than half of all clocks agree on another time, so two hosts cannot tell. Beyond 120 seconds, hosts \
    silently reject certificates that are new or about to expire. Enable NTP (`timedatectl set-ntp true`).
    """)

  package static let checkUDPOut = ErrorCode(
    "M082", "check: udp-out", "peers answer by UDP", help: "mesh-ctl doctor udp-out", exit: .unhealthy,
    """
    Asks up to 32 living hosts for an answer, and names each that answers others but not this host. If none \
    answers, outgoing UDP is blocked, the peers' ports are closed, or they belong to another mesh.
    """)

  package static let checkUDPIn = ErrorCode(
    "M083", "check: udp-in", "peers can reach this host by UDP", help: "mesh-ctl doctor udp-in", exit: .unhealthy,
    """
    Passes once a peer has opened a session to this host on its own initiative. Fails if the local packet filter \
    drops replies. If only replies arrive, a system firewall or NAT blocks new traffic: open or forward the mesh port \
    for UDP.
    """)

  package static let checkTCPIn = ErrorCode(
    "M084", "check: tcp-in", "peers can reach this host by TCP", help: "mesh-ctl doctor tcp-in", exit: .unhealthy,
    """
    Asks each peer to connect to this host, and names those that do not get through. The mesh uses the same port \
    number for UDP and TCP. Open or forward it for both protocols.
    """)

  package static let checkMTU = ErrorCode(
    "M085", "check: mtu", "datagrams of full size arrive", help: "mesh-ctl doctor mtu", exit: .unhealthy,
    """
    The mesh's datagrams have at most 1,232 bytes, so that they fit a packet of 1,280 bytes, as its TCP segments \
    do. A tunnel with a smaller MTU loses the large ones while small ones pass, which looks like random loss.
    """)

  package static let checkNAT = ErrorCode(
    "M086", "check: nat", "peers reach this host, directly or through a relay", help: "mesh-ctl doctor nat",
    exit: .unhealthy,
    """
    A peer tries to connect to this host. If that fails, the host opens its connections itself and uses relays. \
    It can then hold replicas and own shards. To be a door or a relay, it needs its ports forwarded.
    """)

  package static let checkHardware = ErrorCode(
    "M087", "check: hardware", "this machine meets host_requirements", help: "mesh-ctl doctor hardware",
    exit: .unhealthy,
    """
    A host below host_requirements joins and may hold replicas, but it owns no maps. The minimums of cores and memory \
    apply to volunteers; a class 0 host needs 0.75 GB at most. The message says which number failed and which line set \
    it.
    """)

  package static let checkDisk = ErrorCode(
    "M088", "check: disk", "the data directory is writable and durable", help: "mesh-ctl doctor disk", exit: .unhealthy,
    """
    Times writing and syncing a small file. A slow disk (over 100 ms) delays every critical write. Network file \
    systems may report a sync before the data is durable.
    """)

  package static let checkKeys = ErrorCode(
    "M089", "check: keys", "keys and certificate are whole and valid", help: "mesh-ctl doctor keys", exit: .unhealthy,
    """
    Checks owner, mode and content of the key files, that the certificate was signed by this mesh's operator \
    for these keys, and how long it lasts. `--fix` repairs modes.
    """)

  package static let checkSandbox = ErrorCode(
    "M090", "check: sandbox", "map-servers run in a sandbox", help: "mesh-ctl doctor sandbox", exit: .unhealthy,
    """
    The sandbox keeps map-servers away from the node's keys, data and control socket, and from the user's home. It \
    needs `mesh-sandbox` beside `mesh-node`, and Linux 5.13 or later with Landlock enabled. Without it, this check \
    warns: a class 0 host runs map-servers unconfined, and a volunteer runs none. With `supervisor.sandbox: required` \
    they do not start and it fails.
    """)
}
