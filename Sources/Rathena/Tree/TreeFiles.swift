package import Control
import Glibc
import KeyStore
package import WorldData

/// The files of a rAthena tree on this machine that all hosts must have alike.
package enum TreeFiles {
  package struct Reading: Sendable {
    /// What format-1 worlds compare.
    package let listing: TreeListing
    /// Every file and setting that affects the game, without passwords and addresses and independent of line ends.
    package let rules: TreeListing
    /// Every file and folder that the listings depend on, whether it exists or not.
    package let inputs: [String]
    package let hasSkippedFiles: Bool
    package let summaries: [String: FileSummary]
  }

  /// Both listings in one pass.
  ///
  /// - Parameter interConfiguration: the value of `supervisor.inter_config`.
  package static func read(_ root: String, interConfiguration: String = "", memo: FileMemo = .unused) throws(Fault)
    -> Reading
  {
    try reading(of: RuleSet(of: root, interConfiguration: interConfiguration, memo: memo))
  }

  static func reading(of rules: RuleSet) throws(Fault) -> Reading {
    Reading(
      listing: try exactListing(rules.exactFiles, of: rules.root), rules: try rules.listing(), inputs: rules.inputs,
      hasSkippedFiles: !rules.skipped.isEmpty, summaries: rules.summaries)
  }

  package static func rules(of root: String, interConfiguration: String = "") throws(Fault) -> TreeListing {
    try read(root, interConfiguration: interConfiguration).rules
  }

  /// Reads some 2,500 files; half a second when they are not in memory.
  package static func listing(of root: String) throws(Fault) -> TreeListing {
    var files: [TreeListing.File] = []
    try FolderWalk.read(TreeListing.roots, of: root, wants: isListed, skipped: { _, _ in }) { path, content throws(Fault) in
      files.append(TreeListing.File(path: path, check: content.withUnsafeBytes { TreeListing.check($0) }))
    }
    return try exactListing(files, of: root)
  }

  static func isListed(_ path: String) -> Bool { TreeListing.counts(path.hasSuffix("/") ? path + "x" : path) }

  private static func exactListing(_ files: [TreeListing.File], of root: String) throws(Fault) -> TreeListing {
    guard !files.isEmpty else {
      throw Fault(.worldInput, ["reason": "\(root) has no conf, db and npc folders"], at: root)
    }
    return try listing(files, of: root)
  }

  static func listing(_ files: [TreeListing.File], of root: String) throws(Fault) -> TreeListing {
    guard let listing = TreeListing(files) else {
      let reason =
        files.count > TreeListing.fileLimit
        ? "\(root) has more than \(TreeListing.fileLimit) files and settings" : "a path below \(root) is too long"
      throw Fault(.worldInput, ["reason": reason], at: root)
    }
    return listing
  }

  package static func requireTree(_ root: String) throws(Fault) {
    guard PrivateFile.exists("\(root)/conf/map_athena.conf") else {
      throw Fault(
        .cannotRead, ["file": "\(root)/conf/map_athena.conf", "reason": "\(root) is not an rAthena tree"], at: root)
    }
  }

  /// One number for what each host has for itself: the files below `conf/import`, and the map-server by its size and time.
  package static func ownCheck(of root: String) throws(Fault) -> UInt64 {
    var status = stat()
    let isThere = stat("\(root)/map-server", &status) == 0
    var all = Array((isThere ? "\(status.st_size) \(status.st_mtim.tv_sec) \(status.st_mtim.tv_nsec)" : "").utf8)
    try FolderWalk.read(["conf/import"], of: root, wants: { _ in true }, skipped: { _, _ in }) { path, content throws(Fault) in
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
