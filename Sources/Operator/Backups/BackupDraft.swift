package import Control
import GameFiles
import Glibc
import KeyStore
import RathenaTree
import WorldData

/// A backup that is being written. Its folder gets its final name only when it is whole. All methods block.
package final class BackupDraft {
  static let suffix: String = ".partial"

  package var manifest: BackupManifest
  /// For files that do not become part of the backup.
  package let scratch: String
  let folder: String
  private let parent: String
  private let networkID: String?
  private let previous: Backup?

  /// Removes what an interrupted backup of the same network has left in `parent`.
  ///
  /// - Parameter networkID: tells this game from others whose networks have the same name.
  package init(_ manifest: BackupManifest, in parent: String, networkID: String? = nil) throws(Fault) {
    (self.manifest, self.parent, self.networkID) = (manifest, parent, networkID)
    folder = "\(parent)/\(manifest.network)\(networkID.map { "-" + $0 } ?? "")\(BackupDraft.suffix)"
    scratch = folder + "/scratch"
    previous = Backup.all(in: parent).first { $0.manifest.network == manifest.network }
    try FolderRemoval.remove(folder)
    for path in [folder, scratch] { try PrivateFile.makeFolder(path) }
  }

  deinit { try? FolderRemoval.remove(folder) }

  package func add(_ content: [UInt8], as part: BackupPart) throws(Fault) {
    try PrivateFile.replace("\(folder)/\(part.rawValue)", with: content)
    try record(part.rawValue)
  }

  /// Shares the previous backup's file if none of the archive's files has changed.
  package func add(_ archive: Archive, as part: BackupPart) throws(Fault) {
    let (name, listing) = (part.rawValue, try archive.list(in: scratch))
    let path = "\(folder)/\(name)"
    if let previous, let known = previous.manifest[name], known.stamp == listing.stamp,
      link(previous.path(of: part), path) == 0
    {
      var shared = try BackupManifest.File(measuring: name, in: folder)
      shared.stamp = known.stamp
      if shared == known { return manifest.files.append(shared) }
      unlink(path)
    }
    try archive.pack(listing, to: path)
    try record(name, stamp: listing.stamp)
  }

  /// For a file that is in the folder already.
  func record(_ name: String, stamp: String? = nil) throws(Fault) {
    var file = try BackupManifest.File(measuring: name, in: folder)
    file.stamp = stamp
    manifest.files.append(file)
  }

  /// The newest backup with the operator key always stays, because a later home may lack the key.
  ///
  /// - Parameter count: how many backups of this network stay in the parent folder; `nil` for all.
  package func finish(keeping count: Int?) throws(Fault) -> Backup {
    try FolderRemoval.remove(scratch)
    try PrivateFile.replace("\(folder)/\(BackupManifest.fileName)", with: manifest.bytes)
    let time = CalendarTime(manifest.at)
    let stem = "\(parent)/\(manifest.network)-\(time.dateText)-\(time.clockText.replacing(":", with: ""))Z"
    // A small game can be backed up twice in a second.
    let name: String = (1...).lazy.map { $0 == 1 ? stem : "\(stem)-\($0)" }.first { !PrivateFile.exists($0) } ?? stem
    guard rename(folder, name) == 0 else { throw Fault.unwritable(name) }
    // No earlier backup is removed before this one would outlast a power cut.
    try PrivateFile.makeDurable(parent)
    let backup = try Backup(at: name)
    if let count {
      let others = Backup.all(in: parent).filter { $0.folder != name && isOfThisGame($0) }
      let keyHolder: Backup? = ([backup] + others).first { $0.hasIntactOperatorKey }
      for old in others.dropFirst(count - 1) where old.folder != keyHolder?.folder {
        try FolderRemoval.remove(old.folder)
      }
    }
    return backup
  }

  private func isOfThisGame(_ backup: Backup) -> Bool {
    backup.manifest.network == manifest.network
      && (try? SignedWorld(backup.content(of: .world))).map { "\($0.world.network)" } == networkID
  }
}
