package import Control
import Glibc
import Hashing
import KeyStore
import RathenaTree
import WorldData

/// Gives a tree the files of a stored release. All methods block.
///
/// Files are replaced one by one, so that running map-servers can reload them. A tree that a crash has left in between
/// matches no world, so no map-server starts from it until the installation is repeated.
package struct ReleaseInstaller: Sendable {
  package let store: ReleaseStore
  private let root: String
  private let interConfiguration: String
  private let includesProgram: Bool

  package init(_ store: ReleaseStore, root: String, interConfiguration: String, includesProgram: Bool) {
    (self.store, self.root, self.interConfiguration) = (store, root, interConfiguration)
    self.includesProgram = includesProgram
  }

  /// The files to download. Those that the tree has already are copied to the store instead.
  func missingFiles(of release: Release) throws(Fault) -> [Release.File] {
    var missing: [Release.File] = []
    for file in release.files where !store.has(file) && (includesProgram || ReleasePath.kind(of: file.path) == .rule) {
      let own = file.size == 0 ? [] : ownContent(of: file)
      if let own { try store.add(own, as: file) } else { missing.append(file) }
    }
    return missing
  }

  /// Installs the release and records its version. Returns the folder with the replaced rules, if there are any.
  ///
  /// - Parameter obstacle: says why the program at a path cannot run on this machine.
  @discardableResult
  package func install(_ release: Release, obstacle: (String) -> String? = { _ in nil }) throws(Fault) -> String? {
    let installed = (try? store.release(store.installedVersion()))?.release
    let programFiles = release.files.filter {
      includesProgram && ReleasePath.kind(of: $0.path) == .program && (installed?[$0.path] != $0 || !isPresent($0))
    }
    for file in programFiles where file.path == ReleasePath.program {
      _ = try store.content(of: file)
      chmod(store.path(of: file.address), 0o700)
      if let reason = obstacle(store.path(of: file.address)) { throw Fault(.releaseRefused, ["reason": reason]) }
    }
    let backup: String?
    if let installed, let files = replaceableFiles(from: installed, to: release) {
      backup = nil
      for file in files { try TreeWriter.write(store.content(of: file), to: "\(root)/\(file.path)", mode: 0o644) }
    } else {
      backup = try copyRules(of: release)
    }
    try write(programFiles)
    try store.setInstalledVersion(release.version)
    return backup
  }

  /// Makes the tree equal to the release, whatever was edited in it. Returns the folder with the replaced rules.
  package func restore(_ release: Release) throws(Fault) -> String? {
    var backup = try copyRules(of: release)
    guard includesProgram, let program = release[ReleasePath.program] else { return backup }
    // The store has no copy of a program or wrapper that was never deployed.
    if let own = try TreePath.content(program.path, in: root, limit: Release.fileSizeLimit),
      !PrivateFile.exists(store.path(of: Digest(ofFile: own)))
    {
      let folder = if let backup { backup } else { try RuleCopy.makeBackupFolder(in: root) }
      try TreeWriter.write(own, to: "\(folder)/\(program.path)", mode: 0o700)
      backup = folder
    }
    try write([program])
    return backup
  }

  /// The files to reload, if nothing else differs and they hold no edits or passwords of the host. This saves two
  /// readings of the tree.
  func replaceableFiles(from installed: Release, to release: Release) -> [Release.File]? {
    guard release.base == installed.rules, !release.reloads.isEmpty, release.version != installed.version,
      release.reloads.allSatisfy({ installed[$0].flatMap(ownContent) != nil })
    else { return nil }
    return release.reloads.compactMap { release[$0] }
  }

  /// - Parameters:
  ///   - isCopy: the tree is a `DeployedTree`, so files outside it are the operator's and must not change.
  ///   - finish: gets what is known of the files, which the removal of their temporary links will outdate.
  func copyRules(of release: Release, isCopy: Bool = false, finish: (FileMemo) throws(Fault) -> Void = { _ in })
    throws(Fault) -> String?
  {
    // The node may fill its copy while `mesh-ctl` restores the workspace.
    let staging = store.folder + (isCopy ? "/staging-copy" : "/staging")
    try FolderRemoval.remove(staging)
    defer { try? FolderRemoval.remove(staging) }
    let rules: [Release.File] = release.files.filter { ReleasePath.kind(of: $0.path) == .rule }
    try store.link(rules, into: staging)
    let memo: FileMemo = .afterChanges()
    // The same reading verifies the scripts and databases, and serves the copy.
    let summaries: [String: FileSummary] = (try? TreeFiles.read(staging, memo: memo))?.summaries ?? [:]
    for file in rules where summaries[file.path]?.address != file.address.hex { _ = try store.content(of: file) }
    let copy = try RuleCopy(from: staging, to: root, interConfiguration: interConfiguration, memo: memo)
    // An absolute path is a file that this host's own configuration imports.
    let foreign = copy.changes.first { $0.path.hasPrefix("/") ? isCopy : ReleasePath.kind(of: $0.path) != .rule }
    if let change = foreign {
      throw Fault(.releaseRefused, ["reason": "they would change \(change.path), which is not among the game's rules"])
    }
    let backup: String? = copy.changes.isEmpty ? nil : try copy.write()
    try finish(memo)
    return backup
  }

  private func write(_ files: [Release.File]) throws(Fault) {
    // The program comes last, because the private database waits for it.
    for file in files.reversed() where ownContent(of: file) == nil {
      let mode: UInt32 = file.path == ReleasePath.program ? 0o755 : 0o644
      try TreeWriter.write(store.content(of: file), to: "\(root)/\(file.path)", mode: mode)
    }
  }

  private func isPresent(_ file: Release.File) -> Bool {
    var status = stat()
    return stat("\(root)/\(file.path)", &status) == 0 && status.st_size == file.size
  }

  private func ownContent(of file: Release.File) -> [UInt8]? {
    guard isPresent(file), let content = try? TreePath.content(file.path, in: root, limit: file.size) else {
      return nil
    }
    return Digest(ofFile: content) == file.address ? content : nil
  }
}

package enum FolderRemoval {
  /// Removes a folder with its content, without following links.
  package static func remove(_ path: String) throws(Fault) {
    guard unlink(path) != 0, errno != ENOENT else { return }
    for name in try FolderWalk.names(in: path) { try remove("\(path)/\(name)") }
    guard rmdir(path) == 0 else { throw Fault.unwritable(path) }
  }
}
