import Glibc
import MeshLab

/// Keeps the sources and the map-server that `setup --extension` has built, so that only one suite has to compile.
struct BuildCache {
  /// What a build changes or needs.
  static let sources: [String] = ["src", "3rdparty"]

  let folder: String
  private let parent: String

  init(_ options: RunOptions) throws {
    parent = options.cache
    try Files.makeFolder(parent)
    func checksum(_ script: String) throws -> Substring {
      try Command.demand(
        ["sh", "-c", "{ \(script); } | sha256sum", "sh", options.tree, options.release], folder: options.cache
      )
      .prefix(12)
    }
    let tree = try checksum(#"echo "$1""#)
    let build = try checksum(#"cat "$1/map-server"; cd "$2" && find extension -type f | sort | xargs sha256sum"#)
    folder = "\(parent)/tree-\(tree)/\(build)"
  }

  var isReady: Bool { Files.exists(folder) }

  /// Also removes builds of the same tree that are older than a day.
  func store(from root: String) throws {
    guard !isReady else { return }
    let script = """
      to=$1; shift; mkdir -p "${to%/*}" && new=$(mktemp -d "$to.XXXXXX") && cp -a "$@" "$new" || exit
      mv -T "$new" "$to" || rm -r "$new"
      find "${to%/*}" -mindepth 1 -maxdepth 1 -mtime +0 -exec rm -r {} +
      """
    let parts = (BuildCache.sources + ["map-server"]).map { "\(root)/\($0)" }
    try Command.demand(["sh", "-c", script, "sh", folder] + parts, folder: parent)
  }
}
