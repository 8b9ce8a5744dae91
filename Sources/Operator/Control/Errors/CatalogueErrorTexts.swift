/// Errors of the client catalogue and of `connect-config`.
extension ErrorCode {
  static let catalogueErrors: [ErrorCode] = [.clientFilesRefused, .loginServerUnknown]

  package static let clientFilesRefused: ErrorCode = ErrorCode(
    "M290", "client files refused", "{file} cannot be listed for clients: {reason}",
    help: "mesh-ctl world build --help",
    exit: .badInput,
    """
    --client-files takes the game's folder as players receive it, with the .exe or .grf files at its top. Every path \
    must be valid on Windows and stay inside the folder. Rename the file, or leave it out with --client-exclude. The \
    list holds 8,192 files in 640 KiB; pack a larger data folder into a GRF, or exclude it.
    """)

  package static let loginServerUnknown: ErrorCode = ErrorCode(
    "M291", "login-server unknown", "the login-server's address is unknown: {reason}",
    help: "mesh-ctl connect-config --help",
    exit: .badInput,
    """
    At home, the address comes from network.advertise or rAthena's char_ip, and the port from rAthena's login_port. \
    On another machine, or behind a router that changes the port, give --server HOST:PORT.
    """)
}
