package import Control
import Glibc
import KeyStore
import RathenaTree

/// Brings into a workspace what other candidates have deployed, and keeps the workspace's own edits. All methods block.
package struct TreeUpdate {
  private enum Action: Hashable {
    case add, update, remove
    /// Both sides have edited different lines.
    case merge([UInt8])
    /// The edits collide, so the workspace's version stays.
    case keep
  }

  /// Larger files are not merged.
  private static let mergeLimit: Int = 16 << 20

  private let trees: HomeTrees
  private var actions: [String: Action] = [:]

  package init(_ trees: HomeTrees) throws(Fault) {
    self.trees = trees
    guard trees.isReady else {
      throw Fault(.failoverBlocked, ["reason": "this host has no complete copy of the game's files yet"])
    }
    guard !trees.isWorkspaceEmpty else {
      for path in try TreeEntry.leaves(of: trees.served) where !TreeEntry.ignored.contains(path) {
        actions[path] = .add
      }
      return
    }
    // Home has failed before another host had fetched this workspace's last deploy.
    guard HomeTrees.stamp(of: trees.served) >= HomeTrees.stamp(of: trees.base) else { return }
    for path in try TreeEntry.differences(between: trees.base, and: trees.served) {
      actions[path] = try action(for: path)
    }
  }

  package var isEmpty: Bool { actions.isEmpty }

  /// For a plan: the files in which edits collide.
  package var collisions: [String] { paths { $0 == .keep } }

  /// For a plan: the other files.
  package var lines: [String] {
    paths { _ in true }.compactMap { path in
      switch actions[path] {
      case .add: "add " + path
      case .update: "update " + path
      case .remove: "remove " + path
      case .merge: "merge with your edit: " + path
      case .keep, nil: nil
      }
    }
  }

  /// Returns the folder that keeps the workspace's earlier files in `replaced`, and the game's colliding ones in
  /// `deployed`. Nil if there are none.
  package func apply() throws(Fault) -> String? {
    guard try TreeUpdate(trees).actions == actions else {
      throw Fault(.deployBlocked, ["reason": "\(trees.workspace) has changed since the plan; repeat the command"])
    }
    guard !isEmpty else { return nil }
    let kept: String
    do { kept = try Paths.makeUniqueFolder(trees.folder.path + "/update-") } catch {
      throw .unwritable(trees.folder.path, error)
    }
    try copy(collisions, to: kept + "/deployed", options: [])
    let replacing: [String] = ["--keep-dirlinks", "--backup", "--backup-dir=\(kept)/replaced"]
    // A new folder may have the name of a removed file.
    for path in paths(where: { $0 == .remove }) { try setAside(path, in: kept) }
    try copy(paths { $0 == .add || $0 == .update }, to: trees.workspace, options: replacing)
    for case (let path, .merge(let content)) in actions {
      let own = TreeEntry(path, in: trees.workspace)
      try TreeWriter.write(own.content(), to: "\(kept)/replaced/\(path)", mode: 0o600)
      try TreeWriter.write(content, to: own.place, mode: 0o644)
    }
    try trees.recordBase()
    return rmdir(kept) == 0 ? nil : kept
  }

  private func paths(where isWanted: (Action) -> Bool) -> [String] {
    actions.filter { isWanted($0.value) }.keys.sorted()
  }

  private func action(for path: String) throws(Fault) -> Action? {
    let (before, deployed): (TreeEntry, TreeEntry) = (
      TreeEntry(path, in: trees.base), TreeEntry(path, in: trees.served)
    )
    // The copies have a file where the workspace has a link that leads out of it.
    let own = TreeEntry(path, in: trees.workspace, followsLink: !before.isLink && !deployed.isLink)
    if try own.equals(deployed) { return nil }
    if try own.equals(before) { return !deployed.isLeaf ? .remove : own.exists ? .update : .add }
    guard own.isFile, before.isFile, deployed.isFile, let merged = merge(own, before, deployed) else { return .keep }
    return .merge(merged)
  }

  /// Nil if the edits collide, or the files are no text.
  private func merge(_ own: TreeEntry, _ before: TreeEntry, _ deployed: TreeEntry) -> [UInt8]? {
    let result: String = trees.folder.path + "/merged"
    defer { unlink(result) }
    let script: String = #"diff3 --merge --show-overlap "$1" "$2" "$3" >"$4""#
    guard (try? trees.run(script, [own.place, before.place, deployed.place, result])) != nil else { return nil }
    return try? TreePath.content(result, in: "/", limit: TreeUpdate.mergeLimit)
  }

  private func setAside(_ path: String, in kept: String) throws(Fault) {
    let own = TreeEntry(path, in: trees.workspace)
    if own.isFile { try TreeWriter.write(own.content(), to: "\(kept)/replaced/\(path)", mode: 0o600) }
    guard unlink(own.place) == 0 else { throw Fault.unwritable(own.place) }
  }

  /// From the served tree, with their dates, which `make` compares.
  private func copy(_ paths: [String], to target: String, options: [String]) throws(Fault) {
    guard !paths.isEmpty else { return }
    let list: String = trees.folder.path + "/updated"
    try PrivateFile.replace(list, with: paths.flatMap { Array("./\($0)\0".utf8) })
    defer { unlink(list) }
    let fixed: [String] = [
      "--from0", "--files-from=" + list, "--ignore-missing-args", "--ignore-times", "--links", "--times",
      "--executability", "--omit-dir-times", "--force",
    ]
    try trees.run(#"rsync "$@""#, fixed + options + [trees.served + "/", target + "/"])
  }
}
