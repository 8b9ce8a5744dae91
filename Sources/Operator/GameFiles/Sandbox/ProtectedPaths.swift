import Glibc
import KeyStore
import RathenaTree

/// The paths that a map-server must not reach. Landlock can only allow, so a folder that contains one of them is
/// replaced by its other entries.
struct ProtectedPaths {
  /// Nothing in or below these is ever allowed.
  private let secrets: [String]
  /// Not allowed as a whole, but the tree and other named paths may lie inside.
  private let homes: [String]

  init(secrets: [String], homes: [String]) {
    self.secrets = secrets.compactMap { try? PrivateFile.whole($0) }
    self.homes = homes.compactMap { try? PrivateFile.whole($0) }.filter { $0 != "/" }
  }

  /// As much of `path` as may be allowed: absolute paths without links.
  func allowedParts(of path: String) -> [String] {
    guard let path = try? PrivateFile.whole(path), !secrets.contains(where: { $0 == path || isBelow(path, $0) }),
      !homes.contains(path)
    else { return [] }
    guard (secrets + homes).contains(where: { isBelow($0, path) }) else { return [path] }
    return ((try? FolderWalk.names(in: path)) ?? []).flatMap { (name: String) -> [String] in
      let entry = path == "/" ? "/" + name : "\(path)/\(name)"
      var status = stat()
      return lstat(entry, &status) == 0 && status.st_mode & S_IFMT != S_IFLNK ? allowedParts(of: entry) : []
    }
  }

  private func isBelow(_ path: String, _ folder: String) -> Bool {
    path != folder && path.utf8.starts(with: (folder == "/" ? folder : folder + "/").utf8)
  }
}
