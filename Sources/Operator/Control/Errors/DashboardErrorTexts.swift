extension ErrorCode {
  static let dashboardErrors: [ErrorCode] = [
    .dashboardCannotListen, .dashboardRunning, .httpRefused, .hooksInvalid, .hookFailed, .loadHistoryUnusable,
    .capacityShort, .hostUnusual, .bridgeTroubled,
  ]

  package static let dashboardCannotListen: ErrorCode = ErrorCode(
    "M200", "dashboard cannot listen", "cannot listen on {address}: {reason}", help: "mesh-ctl dashboard --help",
    exit: .configuration,
    """
    Another program uses the port, or the address does not belong to this machine. Choose another with `--listen` or \
    `--public`.
    """)

  package static let dashboardRunning: ErrorCode = ErrorCode(
    "M201", "dashboard already running", "another dashboard uses {folder}", help: "mesh-ctl dashboard --help",
    exit: .refused,
    """
    Two dashboards would overwrite each other's load history. Open the running one, or give the second a folder of its \
    own with `--data`. The Debian package's service gets its options from `systemctl edit mesh-dashboard`.
    """)

  package static let httpRefused: ErrorCode = ErrorCode(
    "M202", "HTTP request refused", "{reason}", help: "mesh-ctl dashboard --help",
    """
    The dashboard answers only GET requests, within its limits on clients. With each, \
    send the header `Authorization: Bearer TOKEN`.
    """)

  package static let hooksInvalid: ErrorCode = ErrorCode(
    "M203", "invalid hooks file", "the hooks file is invalid: {reason}", help: "mesh-ctl dashboard test-hooks --help",
    exit: .badInput,
    """
    Each line is `discord: URL`, `webhook: URL` or `program: /absolute/path`. Lines that start with `#` or `//` are \
    comments. Messages never quote the file, because webhook URLs are secrets.
    """)

  package static let hookFailed: ErrorCode = ErrorCode(
    "M204", "notification not delivered", "{hook} failed: {reason}", help: "mesh-ctl dashboard test-hooks --help",
    """
    A notification is tried three times and then dropped. Webhooks need `curl` and a 2xx response; programs must exit \
    with 0. Each attempt may take 10 s. The warning ends with the next delivery.
    """)

  package static let loadHistoryUnusable: ErrorCode = ErrorCode(
    "M205", "load history unusable", "the load history in {file} {problem}", help: "ls -l {file}", exit: .badInput,
    """
    The forecast needs this file; the game does not. A damaged file is renamed and a new history begins. A file from a \
    newer release is left alone: upgrade, or move the file away.
    """)

  package static let capacityShort: ErrorCode = ErrorCode(
    "M206", "capacity running out", "{finding}", help: "mesh-ctl ring",
    """
    The dashboard extends the weekly pattern and the growth of past weeks by 14 days, and the result reaches a limit. \
    Add a host, enlarge one, or move shards with `mesh-ctl pin`.
    """)

  package static let hostUnusual: ErrorCode = ErrorCode(
    "M207", "unusual host", "{finding}", help: "mesh-ctl members --wide",
    """
    For two hours the host has differed from its own figures at the same time of earlier weeks. More players or newly \
    assigned shards can explain it. Otherwise look for another program on the machine, or a network problem.
    """)

  package static let bridgeTroubled: ErrorCode = ErrorCode(
    "M208", "bridge problem", "bridge: {verdict}", help: "mesh-ctl bridge status",
    """
    This spare bridge has no link to the char-server, so it could not take over. `mesh-ctl bridge status` shows \
    the address that it tries.
    """)
}
