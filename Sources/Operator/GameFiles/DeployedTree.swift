package import Control
import Glibc
package import Hashing
import KeyStore
import RathenaTree
import WorldData

/// Home's copy of the deployed release, from which its map-servers start. All methods block.
///
/// Rules and the program are hard links into the store, and settings are copies. The workspace's other top-level
/// entries, such as `log`, are symbolic links.
package struct DeployedTree: Sendable {
  package struct Outcome: Sendable {
    /// `nil`: map-servers have to start from the workspace.
    package var root: String?
    package var problem: Fault?
  }

  /// What the copy holds. The file is absent while the copy changes.
  private struct Mark {
    let release: UInt64
    let build: String
  }

  private let store: ReleaseStore
  private let workspace: String
  private let interConfiguration: String

  package init(_ store: ReleaseStore, workspace: String, interConfiguration: String) {
    (self.store, self.workspace, self.interConfiguration) = (store, workspace, interConfiguration)
  }

  /// Contains the root, under the workspace's own path.
  package static func folder(in dataFolder: String) -> String { dataFolder + "/game-files/live" }

  /// Of the copy that an earlier process has left.
  package static func root(in dataFolder: String, workspace: String) -> String? {
    guard PrivateFile.exists(folder(in: dataFolder) + "-version") else { return nil }
    return try? PrivateFile.whole(folder(in: dataFolder) + PrivateFile.whole(workspace))
  }

  private var dataFolder: String { PrivateFile.folder(of: store.folder) }
  private var folder: String { DeployedTree.folder(in: dataFolder) }
  private var markPath: String { folder + "-version" }
  private var root: String? { DeployedTree.root(in: dataFolder, workspace: workspace) }

  /// Brings the copy to the release of a world. A world that was published by hand has none.
  ///
  /// - Parameters:
  ///   - build: the summary of the world's build profile.
  ///   - rereadsSettings: takes the workspace's passwords and addresses, even if the release is unchanged.
  ///   - obstacle: says why the program at a path cannot run.
  package func follow(
    world: UInt64, rules: Digest?, build: String, rereadsSettings: Bool, obstacle: (String) -> String? = { _ in nil }
  ) -> Outcome {
    guard let release = rules.flatMap({ store.release(forWorld: world, rules: $0) })?.release else {
      unlink(markPath)
      return Outcome()
    }
    let mark = root == nil ? nil : readMark()
    let isInstalled = mark?.release == release.version
    // Somebody has published a rebuilt program by hand.
    if isInstalled, release.version != world, mark?.build != build { return Outcome() }
    if isInstalled, !rereadsSettings { return Outcome(root: root) }
    do throws(Fault) {
      let before = rereadsSettings ? nil : mark.flatMap { try? store.release($0.release) }?.release
      if let root, let before, canReplaceFiles(from: before, to: release, in: root) {
        try replaceFiles(of: release, in: root)
      } else {
        try rebuild(for: release, obstacle: obstacle)
      }
      try PrivateFile.replace(markPath, with: Array("\(release.version) \(build)".utf8))
      return Outcome(root: root)
    } catch {
      let kept = root.flatMap { try? TreeFiles.rules(of: $0, interConfiguration: interConfiguration).digest }
      let isIntact = isInstalled && kept == release.rules && release[ReleasePath.program].map(store.has) != false
      if !isIntact { unlink(markPath) }
      return Outcome(root: root, problem: error)
    }
  }

  private func readMark() -> Mark? {
    guard let bytes = try? TreePath.content(markPath, in: ".", limit: 4_096) else { return nil }
    let text = String(decoding: bytes, as: UTF8.self)
    let number = text.prefix { $0 != " " }
    return UInt64(number).map { Mark(release: $0, build: String(text.dropFirst(number.count + 1))) }
  }

  /// Not if a file of settings also holds a password, which the release lacks.
  private func canReplaceFiles(from before: Release, to release: Release, in root: String) -> Bool {
    guard before.rules == release.base, before[ReleasePath.program] == release[ReleasePath.program] else {
      return false
    }
    let installer = ReleaseInstaller(store, root: root, interConfiguration: interConfiguration, includesProgram: true)
    return release.reloadedDatabases.isEmpty || installer.replaceableFiles(from: before, to: release) != nil
  }

  private func replaceFiles(of release: Release, in root: String) throws(Fault) {
    unlink(markPath)
    for file in release.reloads.compactMap({ release[$0] }) {
      try TreeWriter.write(store.content(of: file), to: "\(root)/\(file.path)", mode: 0o600, isDurable: false)
    }
  }

  /// The copy changes only after its successor has been verified.
  private func rebuild(for release: Release, obstacle: (String) -> String?) throws(Fault) {
    let (source, next) = (try PrivateFile.whole(workspace), try PrivateFile.whole(store.folder) + "/next")
    let staged = next + source
    func installer(_ root: String) -> ReleaseInstaller {
      ReleaseInstaller(store, root: root, interConfiguration: interConfiguration, includesProgram: true)
    }
    // This restores lost objects from the workspace.
    _ = try installer(source).missingFiles(of: release)
    try FolderRemoval.remove(next)
    defer { try? FolderRemoval.remove(next) }
    try LocalFiles.copy(of: source, into: next, interConfiguration: interConfiguration)
    try linkObjects(of: release, into: staged)
    _ = try installer(staged).copyRules(of: release, isCopy: true) { memo throws(Fault) in
      try FolderRemoval.remove(staged + "/.mesh-backup")
      for name in try FolderWalk.names(in: source) where !TreeListing.roots.contains(name) {
        guard symlink("\(source)/\(name)", "\(staged)/\(name)") == 0 || errno == EEXIST else {
          throw Fault.unwritable("\(staged)/\(name)")
        }
      }
      guard try TreeFiles.read(staged, interConfiguration: interConfiguration, memo: memo).rules.digest == release.rules
      else {
        throw Fault(.releaseRefused, ["reason": "a file outside conf, db and npc has changed since the deploy"])
      }
    }
    let program = "\(staged)/\(ReleasePath.program)"
    if let reason = access(program, X_OK) == 0 ? obstacle(program) : "programs in \(store.folder) may not be run" {
      throw Fault(.releaseRefused, ["reason": reason])
    }
    unlink(markPath)
    try DeployedTree.move(next, onto: folder)
  }

  private func linkObjects(of release: Release, into staged: String) throws(Fault) {
    if let file = release[ReleasePath.program] {
      let object: String = store.path(of: file.address)
      // Hashing takes a second, and a program that is in use has been verified.
      let isInUse = root.map { Self.status("\($0)/\(file.path)").st_ino == Self.status(object).st_ino } == true
      if !isInUse || !store.has(file) { _ = try store.content(of: file) }
      chmod(object, 0o700)
    }
    try store.link(release.files.filter { !ReleasePath.schemaFiles.contains($0.path) }, into: staged)
  }

  /// Folders stay, because the sandbox ties running map-servers to them.
  private static func move(_ new: String, onto old: String) throws(Fault) {
    let areFolders = [new, old].map { status($0).st_mode & S_IFMT == S_IFDIR }
    guard areFolders == [true, true] else {
      if areFolders.contains(true) { try FolderRemoval.remove(old) }
      guard rename(new, old) == 0 else { throw Fault.unwritable(old) }
      return
    }
    let names = try FolderWalk.names(in: new)
    for name in Set(try FolderWalk.names(in: old)).subtracting(names) { try FolderRemoval.remove("\(old)/\(name)") }
    for name in names { try move("\(new)/\(name)", onto: "\(old)/\(name)") }
  }

  /// All zeros for a missing file.
  private static func status(_ path: String) -> stat {
    var status = stat()
    lstat(path, &status)
    return status
  }
}
