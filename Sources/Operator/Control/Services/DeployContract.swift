extension ServiceContract {
  /// Deploys, and the distribution of the game's files.
  static let deploy: ServiceContract = ServiceContract(
    requests: [GameFilesRequest.self, LoadFilesRequest.self, DeployCostRequest.self],
    replies: [
      ReplySchema(DeployReply.self, "deploy", "rewards enable", "rewards disable"), ReplySchema(GameFilesReply.self),
      ReplySchema(DeployCostReply.self),
    ],
    errors: [
      .deployBlocked, .trialFailed, .deployInterrupted, .rollOutFailed, .releaseRefused, .copyFailed, .cannotStart,
      .rehearsalFailed, .extensionLost, .buildConflict, .settingsLost, .trialNotIsolated, .noSandbox,
    ])
}

/// Answered by `GameFilesReply`.
package struct GameFilesRequest: ServiceRequest {
  package static let verb: String = "world-files"

  package init() {}
}

/// Answered by `DeployCostReply`.
package struct DeployCostRequest: ServiceRequest {
  package static let verb: String = "deploy-cost"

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
    A separate map-server at home has loaded the new files and reported a new error. The game keeps the deployed \
    files. Correct the file and repeat the command, or restore \
    the deployed files with `mesh-ctl deploy --discard`. `--no-trial` deploys despite the error.
    """)

  package static let rehearsalFailed: ErrorCode = ErrorCode(
    "M470", "trial of the shards failed", "the trial of the shards has failed, and has changed no data: {reason}",
    help: "mesh-ctl setup FOLDER --shards 'auto 1'", exit: .refused,
    """
    The planned map-servers were started with their writes withheld, and compared with one map-server that has all \
    maps. Code that deletes the rows of unknown maps is the usual cause, because a shard loads only its own maps. \
    One shard is always safe; with failover of home, that change needs `mesh-ctl home undo` first. \
    To keep several, let that code skip such rows. If the statement is harmless, repeat \
    the command with `--no-trial`.
    """)

  package static let extensionLost: ErrorCode = ErrorCode(
    "M525", "extension lost", "nothing was deployed: {reason}",
    help: "mesh-ctl deploy --help", exit: .refused,
    """
    An update with git can remove the extension's lines from src/custom. The mesh runs no map-server without \
    the extension, so this refusal cannot be overruled. Install the extension again, and rebuild.
    """)

  package static let buildConflict: ErrorCode = ErrorCode(
    "M526", "build does not fit the game", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help",
    exit: .refused,
    """
    The new map-server would not understand the char-server, or the mesh could not read its packets. Logins, saves or \
    failover would stop working. The message names the repair. `mesh-ctl deploy --accept M526` deploys the build anyway.
    """)

  package static let settingsLost: ErrorCode = ErrorCode(
    "M527", "settings lost", "nothing was deployed: {reason}", help: "mesh-ctl deploy --help", exit: .refused,
    """
    The running map-servers have settings that the mesh needs, and your tree no longer has them. An update can replace \
    the files of conf/import, or the lines that import them. Put them back, or run `mesh-ctl deploy --accept M527` if \
    you have removed them on purpose.
    """)

  package static let trialNotIsolated: ErrorCode = ErrorCode(
    "M528", "trial not isolated", "supervisor.sandbox is required, but the trial cannot be isolated: {reason}",
    help: "mesh-ctl deploy --no-trial", exit: .refused,
    """
    Isolating a trial needs Linux 5.12 with user namespaces, or Linux 5.13 with Landlock. With neither, whatever your \
    map-server does with files or the network at its start also happens in each trial. This is only a warning, unless \
    supervisor.sandbox is required.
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

  package static let copyFailed: ErrorCode = ErrorCode(
    "M255", "deployed copy not updated", "home cannot update its copy of the deployed files: {reason}",
    help: "mesh-ctl reload",
    """
    Home's map-servers start from a copy in the node's data folder. If that has the deployed release, they keep using \
    it with the earlier passwords and addresses. Otherwise they start from your tree, and an edit there stops that. \
    Remove the cause. The node tries again every minute, and at `mesh-ctl reload`.
    """)

  package static let noSandbox: ErrorCode = ErrorCode(
    "M578", "volunteer without a sandbox", "{host} keeps only replicas, because it has no sandbox for map-servers",
    help: "mesh-ctl doctor sandbox", severity: .notice,
    """
    A host above class 0 runs the operator's program only in a sandbox, which needs Linux 5.13 or later with Landlock \
    enabled. `mesh-ctl doctor sandbox` on that host names what is missing. With a sandbox, the host fetches the game \
    and takes shards by itself.
    """)

  package static let cannotStart: ErrorCode = ErrorCode(
    "M256", "host cannot start map-servers", "{host} cannot start the map-server of {shard}: {reason}",
    help: "mesh-ctl console --errors",
    """
    The host's shards move to hosts that can, and it gets no others. Remove the cause on that host. It tries again at \
    least once a minute, and takes shards again once that map-server has loaded.
    """)
}
