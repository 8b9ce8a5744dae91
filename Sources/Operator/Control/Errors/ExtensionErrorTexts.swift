/// The map-server extension and the state that it preserves.
extension ErrorCode {
  static let extensionErrors: [ErrorCode] = [
    .extensionFiles, .extensionVersion, .extensionMissing, .mapStateLost, .checkTreeExtension,
  ]

  package static let extensionFiles: ErrorCode = ErrorCode(
    "M132", "extension files cannot be changed", "{reason}", help: "mesh-ctl rathena write --help", exit: .badInput,
    """
    `mesh-ctl rathena write --extension` copies the package's `extension` folder to src/custom/mesh and adds a marked \
    block to some files in src/custom. If the sources are missing, a marker is damaged or one of your files is in the \
    way, the command changes nothing. Fix the named file and repeat the command.
    """)

  package static let extensionVersion: ErrorCode = ErrorCode(
    "M133", "extension version mismatch",
    "the map-server of {host} has extension version {version}, which its node cannot use",
    help: "mesh-ctl rathena write DIR --extension  # where you build rAthena, then rebuild",
    """
    The map-server was built with the extension of another release. The mesh refuses it, so it serves \
    no players. At home, run `mesh-ctl rathena write DIR --extension`, rebuild rAthena and run \
    `mesh-ctl deploy`. If the host has its own build, do the first two steps there and run `mesh-ctl reload`.
    """)

  package static let extensionMissing: ErrorCode = ErrorCode(
    "M134", "map-server lacks the extension", "the map-server of {host} lacks the extension, so it serves no players",
    help: "mesh-ctl rathena write DIR --extension  # where you build rAthena, then rebuild",
    """
    The mesh needs the extension in every map-server. At home, run `mesh-ctl rathena write DIR --extension`, rebuild \
    rAthena and run `mesh-ctl deploy`. If the host has its own build, do the first two steps there and run \
    `mesh-ctl reload`.
    """)

  package static let mapStateLost: ErrorCode = ErrorCode(
    "M135", "map state not fully preserved", "the map state of {shard} is incomplete: {reason}",
    help: "mesh-ctl map {shard}",
    """
    Records that are damaged, exceed a limit or no longer match the scripts are dropped; that is normal after a new \
    world. After two crashes soon after a restore, only bosses and variables are restored. `mesh-ctl map` on the \
    shard's owner shows the last restore and the extension's reports.
    """)

  package static let checkTreeExtension: ErrorCode = ErrorCode(
    "M136", "check: extension", "the map-server is built with this release's extension",
    help: "mesh-ctl rathena write --help", exit: .unhealthy,
    """
    The extension preserves bosses, ground items, instances, shops and script state across failovers and moves. The \
    check compares src/custom with this release's sources and reads the version from the built map-server. An outdated \
    extension is a warning; a missing one, or a protocol version that the node cannot use, is a failure. Install or upgrade \
    with `mesh-ctl rathena write DIR --extension`, then rebuild.
    """)
}
