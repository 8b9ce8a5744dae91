/// Errors of `deploy` and of the distribution of the game's files.
extension ErrorCode.Text {
  static let deployBlocked: ErrorCode.Text = ErrorCode.Text(
    "cannot deploy", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help", exit: .refused,
    """
    `mesh-ctl deploy` runs at home, while home is the serving bridge and a world of an rAthena tree is active. The \
    game is unchanged.
    """)

  static let trialFailed: ErrorCode.Text = ErrorCode.Text(
    "trial failed", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help", exit: .badInput,
    """
    A standby map-server has loaded the new files and reported a new error. Running map-servers keep the deployed \
    files, but home starts no others while its tree differs. Correct the file and repeat the command, or restore \
    the deployed files with `mesh-ctl deploy --discard`. `--no-trial` deploys despite the error.
    """)

  static let deployInterrupted: ErrorCode.Text = ErrorCode.Text(
    "deploy interrupted", "interrupted; {state}", help: "mesh-ctl deploy", exit: .interrupted,
    """
    A deploy takes effect in one step, when its world is published. Before that step no host changes; after it all \
    hosts continue by themselves. Repeat the command in either case.
    """)

  static let rollOutFailed: ErrorCode.Text = ErrorCode.Text(
    "roll-out failed", "version {version} is published, but {reason}", help: "mesh-ctl deploy --status",
    exit: .failed,
    """
    The host keeps trying. Until it has the files it stays on its old world, and its shards move to other hosts \
    after 30 s. Remove the cause on that host, or run `mesh-ctl deploy --rollback`.
    """)

  static let releaseRefused: ErrorCode.Text = ErrorCode.Text(
    "game files refused", "the game's files cannot be used: {reason}", help: "mesh-ctl deploy --status",
    exit: .failed,
    """
    A host installs only files that the operator has signed, within the limits of their number, size and place. It \
    installs the map-server program only if the processor fits and all shared libraries are present. Install what \
    the message names, or build rAthena on that host and repeat `mesh-ctl join` with `--rathena`.
    """)
}
