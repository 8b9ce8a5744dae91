package import Control
import Glibc
import KeyStore
package import WorldData

/// The files of a rAthena tree on this machine that all hosts must have alike.
package enum TreeFiles {
  /// Reads some 2,500 files; half a second when they are not in memory.
  package static func listing(of root: String) throws(Fault) -> TreeListing {
    var files: [TreeListing.File] = []
    try FolderWalk.read(
      TreeListing.roots, of: root, wants: { TreeListing.counts($0.hasSuffix("/") ? $0 + "x" : $0) }
    ) { path, content throws(Fault) in
      files.append(TreeListing.File(path: path, check: content.withUnsafeBytes { TreeListing.check($0) }))
    }
    guard !files.isEmpty, let listing = TreeListing(files) else {
      throw Fault(
        .worldInput,
        ["reason": files.isEmpty ? "\(root) has no conf, db and npc folders" : "a path below \(root) is too long"],
        at: root)
    }
    return listing
  }

  /// One number for what each host has for itself: the files below `conf/import`, and the map-server by its size and time.
  package static func ownCheck(of root: String) throws(Fault) -> UInt64 {
    var status = stat()
    let isThere = stat("\(root)/map-server", &status) == 0
    var all = Array((isThere ? "\(status.st_size) \(status.st_mtim.tv_sec) \(status.st_mtim.tv_nsec)" : "").utf8)
    try FolderWalk.read(["conf/import"], of: root, wants: { _ in true }) { path, content throws(Fault) in
      all += Array("\0\(path)\0".utf8) + content
    }
    return all.withUnsafeBytes { TreeListing.check($0) }
  }

  /// Whether the servers of this tree accept any number of connections from every address in 127.0.0.0/8. False if the
  /// configuration cannot be read; the `sockets` finding reports both cases.
  package static func allowsLoopbackRange(_ root: String) -> Bool {
    (try? AccessRules(of: root))?.verdict(for: .loopback) == .allowed
  }

  /// Where a map-server looks for the cells of maps, in its order.
  package static func mapCaches(_ root: String, isRenewal: Bool) -> [String] {
    ["\(root)/db/import/map_cache.dat", "\(root)/db/\(isRenewal ? "re" : "pre-re")/map_cache.dat"]
      + ["\(root)/db/map_cache.dat"]
  }
}
