package import Control
import KeyStore
package import Messenger
import SystemPackage

/// Asks another class 0 host for a piece of a backup. One that is shorter than `MessengerCore.pieceSize` ends its file.
package struct BackupPiece: Fetch {
  package static let subject: MessageSubject = .backupPiece
  package static let route: Route = .amongOperators
  package static let patience: Duration = .seconds(120)

  /// The name of the backup's folder, which is the same on all hosts.
  package let backup: String
  package let file: String
  /// Nil for the manifest. A backup's files may differ between hosts, as while the operator key is being withdrawn.
  package let checksum: String?
  package let offset: UInt64

  /// Blocks.
  ///
  /// - Parameter daily: the folder of the last daily backup, if this host has made it. It may be on none of the shelves.
  package func read(from shelves: [BackupShelf], daily: String?) throws(Fault) -> [UInt8] {
    let made: String? = daily.flatMap { PrivateFile.name(of: $0) == backup ? $0 : nil }
    let found: Backup? =
      made.flatMap { try? Backup(at: $0) } ?? shelves.lazy.compactMap { $0.managed(named: backup) }.first
    guard let found else { throw Fault(.backupUnusable, ["folder": backup, "reason": "it is missing"]) }
    guard file == BackupManifest.fileName || checksum != nil && found.manifest[file]?.checksum == checksum,
      let start = Int(exactly: offset)
    else { throw Fault(.backupUnusable, ["folder": found.folder, "reason": "it has another version of \(file)"]) }
    let path: String = "\(found.folder)/\(file)"
    do {
      return try FileDescriptor.reading(path, .nonBlocking) { try $0.bytes(upTo: MessengerCore.pieceSize, at: start) }
    } catch {
      throw .unreadable(path, error)
    }
  }
}
