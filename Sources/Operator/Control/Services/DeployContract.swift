extension ServiceContract {
  /// Deploys, and the distribution of the game's files.
  static let deploy: ServiceContract = ServiceContract(
    requests: [GameFilesRequest.self, LoadFilesRequest.self],
    replies: [ReplySchema(DeployReply.self, "deploy"), ReplySchema(GameFilesReply.self)],
    errors: [.deployBlocked, .trialFailed, .deployInterrupted, .rollOutFailed, .releaseRefused])
}

/// Answered by `GameFilesReply`.
package struct GameFilesRequest: ServiceRequest {
  package static let verb: String = "world-files"

  package init() {}
}

/// Verifies a release in the node's store, before its world is published. Answered by `GameFilesReply`.
package struct LoadFilesRequest: ServiceRequest {
  package static let verb: String = "world-load-files"
  package static let changesSomething: Bool = true

  package let version: UInt64

  package init(version: UInt64) { self.version = version }
}

extension ErrorCode {
  package static let deployBlocked: ErrorCode = ErrorCode(
    "M250", "cannot deploy", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help", exit: .refused,
    """
    `mesh-ctl deploy` runs at home, while home is the serving bridge and a world of an rAthena tree is active. The \
    game is unchanged.
    """)

  package static let trialFailed: ErrorCode = ErrorCode(
    "M251", "trial failed", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help", exit: .badInput,
    """
    A standby map-server has loaded the new files and reported a new error. Running map-servers keep the deployed \
    files, but home starts no others while its tree differs. Correct the file and repeat the command, or restore \
    the deployed files with `mesh-ctl deploy --discard`. `--no-trial` deploys despite the error.
    """)

  package static let deployInterrupted: ErrorCode = ErrorCode(
    "M252", "deploy interrupted", "interrupted; {state}", help: "mesh-ctl deploy", exit: .interrupted,
    """
    A deploy takes effect in one step, when its world is published. Before that step no host changes; after it all \
    hosts continue by themselves. Repeat the command in either case.
    """)

  package static let rollOutFailed: ErrorCode = ErrorCode(
    "M253", "roll-out failed", "version {version} is published, but {reason}", help: "mesh-ctl deploy --status",
    exit: .failed,
    """
    The host keeps trying. Until it has the files it stays on its old world, and its shards move to other hosts \
    after 30 s. Remove the cause on that host, or run `mesh-ctl deploy --rollback`.
    """)

  package static let releaseRefused: ErrorCode = ErrorCode(
    "M254", "game files refused", "the game's files cannot be used: {reason}", help: "mesh-ctl deploy --status",
    exit: .failed,
    """
    A host installs only files that the operator has signed, within the limits of their number, size and place. It \
    installs the map-server program only if the processor fits and all shared libraries are present. Install what \
    the message names, or build rAthena on that host and repeat `mesh-ctl join` with `--rathena`.
    """)
}
