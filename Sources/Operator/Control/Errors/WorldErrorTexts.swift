/// Worlds: building, signing, publishing, activating.
extension ErrorCode {
  static let worldErrors: [ErrorCode] = [
    .worldInput, .worldFile, .worldMapsMissing, .worldShards, .worldUntrusted, .worldRefused, .worldTree, .worldUnknown,
    .worldIncomplete,
  ]

  package static let worldInput = ErrorCode(
    "M070", "world cannot be built", "the world cannot be built: {reason}", help: "mesh-ctl world build --help",
    exit: .badInput,
    """
    An input of `world build` is invalid. The message names the file and position. Nothing was written.
    """)

  package static let worldFile = ErrorCode(
    "M071", "no world file", "{file} is not a world: {reason}", help: "mesh-ctl world build --help", exit: .badInput,
    """
    The file is truncated, altered or not a world. Copy it again from the machine that built it, or rebuild it.
    """)

  package static let worldMapsMissing = ErrorCode(
    "M072", "maps without cells", "{count} of the listed maps are in none of the map caches",
    help: "mesh-ctl world build --help",
    exit: .badInput,
    """
    A map-server would leave these maps out. Give all caches in rAthena's order (db/import, then db/re or db/pre-re, \
    then db: the large towns are only in the second one), or take the names out of the list with `delmap: NAME` in \
    conf/import/map_conf.txt.
    """)

  package static let worldShards = ErrorCode(
    "M073", "invalid shard file", "{file} has {errors}", help: "mesh-ctl explain map_settings.shards", exit: .badInput,
    """
    A shard file has lines `shard NAME: map map …` and, for all other maps, one last line `auto N` or `per-map`. Every \
    map must be a map of the world, and stand in one shard only. Up to ten errors are shown at once.
    """)

  package static let worldUntrusted = ErrorCode(
    "M074", "world not signed", "version {version} is not signed by an operator of the mesh `{network}`",
    help: "mesh-ctl world sign --help", exit: .unhealthy,
    """
    Hosts take a world only with the signature of their mesh's operator over every byte of it. Either the file has \
    not been signed yet, or another mesh's operator signed it, or it was altered afterwards.
    """)

  package static let worldRefused = ErrorCode(
    "M075", "world refused", "the node does not take version {version}: {reason}", help: "mesh-ctl world history",
    exit: .refused,
    """
    A version is never replaced by an older one, nor by another document with the same version: that would let \
    somebody bring back maps or rules that the operator has withdrawn. A world that was built without --previous while \
    another one is active must not be signed as a later version: nearly every shard would move. Build it again with \
    `--previous FILE`, the file of the active version. To go back to an earlier version, sign its file again: \
    `mesh-ctl world sign FILE` raises the version of a file that is signed already.
    """)

  package static let worldTree = ErrorCode(
    "M076", "another rAthena tree", "this rAthena tree is not that of the world: {reason}",
    help: "mesh-ctl world verify --help", exit: .unhealthy,
    """
    Every host that runs map-servers needs the world's game rules (files and settings in db, npc and conf) and an equal \
    build (PACKETVER, renewal mode, struct layouts and packet lengths). For a file or setting, use `mesh-ctl rathena \
    copy-rules`. For the build, compile the operator's sources with the operator's options. If this tree is the right \
    one and is home's, run `mesh-ctl deploy`.
    """)

  package static let worldUnknown = ErrorCode(
    "M077", "version not known", "there is no version {version} at this node", help: "mesh-ctl world history",
    exit: .badInput,
    """
    A node keeps three versions of the world. Older ones are gone; the operator may still have their files.
    """)

  package static let worldIncomplete = ErrorCode(
    "M079", "world not complete here", "version {version} is not complete at this host: {have} of {total} maps",
    help: "mesh-ctl world show", exit: .degraded,
    """
    This host is still fetching maps and cannot own the world's shards yet. `world show` reports progress. If it \
    stalls, no live host has the missing maps: publish the world file again on any host.
    """)
}
