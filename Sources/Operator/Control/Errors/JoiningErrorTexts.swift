/// Joining.
extension ErrorCode {
  static let joiningErrors: [ErrorCode] = [
    .noPeerAnswers, .bootstrapLine, .nameNotResolved, .portInUse, .configurationBroken,
  ]

  package static let noPeerAnswers = ErrorCode(
    "M030", "no peer answers", "no peer answered within {time}: {peers}", help: "mesh-ctl doctor", exit: .noNode,
    """
    With --join-timeout, the node exits if it reaches no peer. Check that the mesh port is open for UDP and TCP, \
    that the peers belong to this mesh, and that clocks agree within 120 seconds.
    """)

  package static let bootstrapLine = ErrorCode(
    "M032", "bootstrap line not understood", "line {line} of {file} is not `name address:port public-key`: {reason}",
    help: "mesh-ctl doctor config", exit: .configuration,
    """
    The bootstrap list has one peer per line: a name, an address or host name with a port, and the peer's public \
    key (86 characters). `#` begins a comment. `mesh-ctl accept` writes it from the welcome line.
    """)

  package static let nameNotResolved = ErrorCode(
    "M033", "name not found", "the host name `{name}` of the bootstrap list has no address: {reason}",
    help: "mesh-ctl doctor udp-out",
    """
    Names in the bootstrap list are resolved at startup and again while no peer answers. The node also remembers \
    peer addresses, so it can still join if one of those peers is up.
    """)

  package static let portInUse = ErrorCode(
    "M034", "port in use", "cannot listen on {address}: {reason}", help: "mesh-ctl explain network.listen",
    exit: .configuration,
    """
    Stop the program that uses this port, or change network.port_range. If the address is not available, it does not \
    belong to this machine: behind a router or on a cloud VM, network.listen and bridge.char_door need the private \
    address.
    """)

  package static let configurationBroken = ErrorCode(
    "M035", "invalid configuration", "the configuration has {errors}", help: "mesh-ctl config check",
    exit: .configuration,
    """
    A configuration with any error is rejected, so that a mistyped security setting cannot go unnoticed. Each error \
    gives its file, line, column and a code for `mesh-ctl explain`. In `status`, this code names the values from \
    `mesh-ctl config set` that a host does not use yet, and why. All other shared values apply there.
    """)
}
