package import Control
import GameFiles
import Glibc
import KeyStore
import Messenger
import SystemPackage

/// A backup that is being fetched from other hosts, to copy or to repair it. Files that this host has intact are not
/// fetched. All methods block.
package struct BackupCopy: Sendable {
  private let folder: String
  private let shelf: BackupShelf
  private let draft: String
  private let retention: BackupRetention?
  /// Nil until the manifest has come.
  private var missing: ArraySlice<BackupManifest.File>?
  private var offset: UInt64 = 0

  /// - Parameter folder: the finished copy replaces it.
  /// - Parameter shelf: the node's own.
  /// - Parameter retention: nil removes no other backup.
  package init(to folder: String, beside shelf: BackupShelf, keeping retention: BackupRetention?) throws(Fault) {
    (self.folder, self.retention) = (folder, retention)
    self.shelf = shelf.moved(to: PrivateFile.folder(of: folder))
    // A backup under an empty mount point would hide that the operator's disk is missing.
    guard self.shelf.isNodes || (try? FolderWalk.names(in: self.shelf.folder))?.isEmpty == false else {
      throw Fault(.backupUnusable, ["folder": self.shelf.folder, "reason": "it is empty; its disk may not be mounted"])
    }
    try PrivateFile.makeFolder(self.shelf.folder)
    draft = try self.shelf.begin("-copy")
  }

  /// Nil once the copy is finished.
  package var wanted: BackupPiece? {
    guard missing?.isEmpty != true else { return nil }
    return BackupPiece(
      backup: name, file: file, checksum: missing?.first?.checksum, offset: offset)
  }

  private var name: String { String(PrivateFile.name(of: folder)) }
  private var file: String { missing?.first?.name ?? BackupManifest.fileName }

  /// A failure leaves no draft behind, so the copy cannot go on.
  package mutating func take(_ piece: [UInt8]) throws(Fault) {
    do throws(Fault) {
      try add(piece)
    } catch {
      discard()
      throw error
    }
  }

  package func discard() { try? FolderRemoval.remove(draft) }

  private mutating func add(_ piece: [UInt8]) throws(Fault) {
    let (path, isLast): (String, Bool) = ("\(draft)/\(file)", piece.count < MessengerCore.pieceSize)
    guard offset + UInt64(piece.count) <= missing?.first?.size ?? UInt64(BackupManifest.sizeLimit) else {
      throw unusable("\(file) is too long")
    }
    do {
      let output = try FileDescriptor.creating(path, .writeOnly, .noFollow)
      try output.closeAfter {
        try output.writeAll(toAbsoluteOffset: Int64(offset), piece)
        guard !isLast || fsync(output.rawValue) == 0 else { throw Errno.last }
      }
    } catch {
      throw .unwritable(path, error)
    }
    offset = isLast ? 0 : offset + UInt64(piece.count)
    guard isLast else { return }
    let measured = try BackupManifest.File(measuring: file, in: draft)
    if let listed = missing?.first, listed.checksum != measured.checksum { throw unusable("\(file) has changed") }
    missing = if let missing { missing.dropFirst() } else { try plan()[...] }
    if missing?.isEmpty == true { _ = try shelf.admit(draft, replacing: folder, keeping: retention) }
  }

  private func plan() throws(Fault) -> [BackupManifest.File] {
    let manifest: BackupManifest = try Backup(at: draft).manifest
    guard shelf.isName(name, for: manifest) else { throw unusable("another backup has come") }
    let local: [Backup] = [try? Backup(at: folder), shelf.own.first].compactMap(\.self)
    let wanted: [BackupManifest.File] = manifest.files.filter { file in
      !local.contains { $0.manifest[file.name]?.checksum == file.checksum && shelf.share(file, of: $0, with: draft) }
    }
    try shelf.makeRoom(for: manifest, bytes: wanted.reduce(0) { $0 &+ min($1.size, 1 << 50) }, keeping: retention)
    return wanted
  }

  private func unusable(_ reason: String) -> Fault {
    Fault(.backupUnusable, ["folder": name, "reason": reason])
  }
}
