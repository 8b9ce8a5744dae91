package import Control
import GameFiles
import Glibc
import KeyStore
import SystemPackage

/// A backup that is being written. Its folder gets its final name only when it is whole. All methods block.
package final class BackupDraft {
  static let suffix: String = ".partial"

  package var manifest: BackupManifest
  /// For files that do not become part of the backup.
  package let scratch: String
  let folder: String
  /// Files that could not be read, each with the reason.
  package private(set) var omissions: [String] = []
  private let shelf: BackupShelf
  private let previous: Backup?

  package init(_ manifest: BackupManifest, on shelf: BackupShelf) throws(Fault) {
    (self.manifest, self.shelf, previous, folder) = (manifest, shelf, shelf.own.first, try shelf.begin())
    scratch = folder + "/scratch"
    try PrivateFile.makeFolder(scratch)
  }

  deinit { try? FolderRemoval.remove(folder) }

  package func add(_ content: [UInt8], as part: BackupPart) throws(Fault) {
    try PrivateFile.replace("\(folder)/\(part.rawValue)", with: content)
    try record(part.rawValue)
  }

  /// Shares the previous backup's file if none of the archive's files has changed.
  package func add(_ archive: Archive, as part: BackupPart) throws(Fault) {
    let (name, listing) = (part.rawValue, try archive.list(in: scratch))
    omissions += listing.omissions
    if let previous, let known = previous.manifest[name], known.stamp == listing.stamp,
      shelf.share(known, of: previous, with: folder)
    {
      return manifest.files.append(known)
    }
    try archive.pack(listing, to: "\(folder)/\(name)")
    try record(name, stamp: listing.stamp)
  }

  /// For a file that is in the folder already.
  func record(_ name: String, stamp: String? = nil) throws(Fault) {
    var file = try BackupManifest.File(measuring: name, in: folder)
    file.stamp = stamp
    manifest.files.append(file)
  }

  /// Keeps the files so far as an ordinary folder, which no command counts as a backup.
  package func keep(as path: String) throws(Fault) {
    try FolderRemoval.remove(scratch)
    guard rename(folder, path) == 0 else { throw Fault.unwritable(path) }
    try PrivateFile.makeDurable(PrivateFile.folder(of: path))
  }

  /// - Parameter retention: `nil` keeps all earlier backups.
  package func finish(keeping retention: BackupRetention?) throws(Fault) -> Backup {
    try FolderRemoval.remove(scratch)
    try manifest.write(in: folder)
    return try shelf.admit(folder, keeping: retention)
  }

  /// Names a full disk as the cause of a program's failure. Its log is on that disk too, and may therefore be empty.
  package func explain(_ fault: Fault, space: (String) throws(Fault) -> DiskSpace = DiskSpace.init) -> Fault {
    guard fault.code == ErrorCode.programFailed.rawValue, let disk = try? space(folder) else { return fault }
    let causes: [String] = ["\(Errno.noSpace)", "\(Errno.diskQuotaExceeded)", "errno \(ENOSPC)"]
    let isNamed: Bool = fault.evidence.contains { line in causes.contains { line.contains($0) } }
    guard isNamed || disk.free < (fault.evidence.isEmpty ? disk.reserve : 1) else { return fault }
    return Fault(
      .backupFailed, ["reason": "the disk of \(shelf.folder) is full"],
      notes: ["Free some space there, or choose another folder."])
  }
}
