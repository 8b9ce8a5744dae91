package import Control
import Glibc
import KeyStore

/// What a map-server opens through its tree's configuration. All paths are absolute and free of links.
package struct MapServerInputs: Sendable {
  /// The tree's own entries, except hidden ones, and whatever its links and configuration lead to outside the tree.
  package private(set) var readable: Set<String> = []
  /// `nil` if the tree has no log folder.
  package let logFolder: String?
  /// MariaDB's client library uses a Unix socket for the host name `localhost`.
  package let usesDatabaseSocket: Bool
  private let root: String

  /// - Parameter interConfiguration: an absolute path, or empty for the tree's own file.
  package init(of root: String, interConfiguration: String) throws(Fault) {
    self.root = root
    let rules = try RuleSet(of: root, interConfiguration: interConfiguration, referencesOnly: true)
    logFolder = try? PrivateFile.whole(root + "/log")
    usesDatabaseSocket = ["map_server_ip", "log_db_ip"].contains {
      rules.inter.configuration?[$0]?.value == "localhost"
    }
    readable = Set(try MapServerInputs.entries(of: root))
    let dataFolder = rules.map.configuration?["db_path"]?.value ?? "db"
    for path in ["map-server", "conf", "db", "npc", dataFolder] { try follow(TreePath.resolved(path, in: root)) }
    let packetFiles = (try? ServerConfiguration("conf/packet_athena.conf", of: root, dialect: .plain))?.files ?? []
    let hostFiles = packetFiles + (rules.map.configuration?.managedScripts ?? [])
    // Files only: a script list could otherwise name any folder, whereas a file must match the world's checksum.
    let walked = ["conf/", "db/", "npc/"]
    for path in rules.referencedPaths.union(hostFiles)
    where !TreePath.isInside(path) || !walked.contains(where: path.hasPrefix) {
      let place = TreePath.resolved(path, in: root)
      guard let file = try? PrivateFile.whole(place), file != place || !TreePath.isInside(path) else { continue }
      if MapServerInputs.kind(of: file) == S_IFREG { readable.insert(file) }
    }
  }

  /// Without hidden entries and links.
  package static func entries(of root: String) throws(Fault) -> [String] {
    try FolderWalk.names(in: root).filter { !$0.hasPrefix(".") }.map { "\(root)/\($0)" }
      .filter { kind(of: $0) != S_IFLNK }
  }

  /// Adds the target of `path`, and the targets of all links below it.
  private mutating func follow(_ path: String) throws(Fault) {
    guard let start = try? PrivateFile.whole(path) else { return }
    readable.insert(start)
    var visited: Set<String> = []
    var pending = [start]
    while let folder = pending.popLast() {
      guard MapServerInputs.kind(of: folder) == S_IFDIR, visited.insert(folder).inserted else { continue }
      guard visited.count <= FolderWalk.fileLimit else {
        throw Fault(
          .cannotRead, ["file": path, "reason": "it has more than \(FolderWalk.fileLimit) folders"], at: path)
      }
      // A map-server cannot enter a folder that the node cannot list.
      for name in (try? FolderWalk.names(in: folder)) ?? [] where !name.hasPrefix(".") {
        let entry = "\(folder)/\(name)"
        let kind = MapServerInputs.kind(of: entry)
        if kind == S_IFDIR { pending.append(entry) }
        guard kind == S_IFLNK, let target = try? PrivateFile.whole(entry) else { continue }
        readable.insert(target)
        pending.append(target)
      }
    }
  }

  private static func kind(of path: String) -> mode_t? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
  }
}
