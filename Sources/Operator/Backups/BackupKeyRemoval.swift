package import Control
import GameFiles
import Glibc
import KeyStore

extension Backup {
  /// Leaves a backup as if it had been made without the operator key. After an interruption, a second call finishes it.
  ///
  /// - Parameter clean: takes the key out of the unpacked records, whose shared book has it too.
  package func removeOperatorKey(cleaningRecords clean: (String) throws(Fault) -> Void) throws(Fault) {
    let (staging, records): (String, String) = (folder + "/without-key", BackupPart.records.rawValue)
    if !PrivateFile.exists("\(staging)/\(BackupManifest.fileName)") {
      do throws(Fault) {
        try stage(in: staging, cleaningRecords: clean)
      } catch {
        try? FolderRemoval.remove(staging)
        throw error
      }
    }
    // Files are replaced and not overwritten, because other backups may share them.
    guard unlink(path(of: .operatorKey)) == 0 || errno == ENOENT,
      rename("\(staging)/\(records)", path(of: .records)) == 0 || errno == ENOENT,
      rename("\(staging)/\(BackupManifest.fileName)", "\(folder)/\(BackupManifest.fileName)") == 0
    else { throw Fault.unwritable(folder) }
    try PrivateFile.makeDurable(folder)
    try FolderRemoval.remove(staging)
  }

  /// The new manifest comes last, and so says that the new records are whole.
  private func stage(in staging: String, cleaningRecords clean: (String) throws(Fault) -> Void) throws(Fault) {
    let (unpacked, records): (String, String) = (staging + "/records", BackupPart.records.rawValue)
    // A new checksum would hide the damage.
    guard try BackupManifest.File(measuring: records, in: folder).checksum == manifest[records]?.checksum else {
      throw Fault(.backupUnusable, ["folder": folder, "reason": "\(records) has changed"])
    }
    try FolderRemoval.remove(staging)
    try PrivateFile.makeFolder(staging)
    try PrivateFile.makeFolder(unpacked)
    try Archive.unpack(.records, of: self, into: unpacked, log: staging + "/log")
    try clean(unpacked)
    let archive: Archive = .entries(["*"], of: unpacked)
    try archive.pack(archive.list(in: staging), to: "\(staging)/\(records)")
    var next: BackupManifest = manifest
    next.files.removeAll { [records, BackupPart.operatorKey.rawValue].contains($0.name) }
    next.files.append(try BackupManifest.File(measuring: records, in: staging))
    try next.write(in: staging)
  }
}

extension BackupManifest {
  func write(in folder: String) throws(Fault) {
    try PrivateFile.replace("\(folder)/\(BackupManifest.fileName)", with: bytes)
  }
}
