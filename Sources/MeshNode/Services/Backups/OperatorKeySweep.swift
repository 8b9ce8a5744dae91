import Backups
import Control
import KeyStore
import NodeRuntime
import RathenaTree
import SecureChannel
import SharedBook
import Wire

/// Takes the operator key out of the backups that the mesh looks after on this host. It blocks, and only one thread may
/// use it at a time.
final class OperatorKeySweep: @unchecked Sendable {
  private let operators: [OperatorKey]
  private let host: String
  private var withdrawal: UInt64?
  /// By folder. Only a repeated `withdraw-key` or a restart tries these again.
  private var failures: [String: String] = [:]

  init(operators: [OperatorKey], host: String) { (self.operators, self.host) = (operators, host) }

  /// Returns what still has the key.
  ///
  /// - Parameter expected: folders that are known to have had backups with it.
  func run(_ withdrawal: UInt64, on shelves: [BackupShelf], expecting expected: [String]) -> [BackupBook.Finding] {
    if withdrawal != self.withdrawal { (self.withdrawal, failures) = (withdrawal, [:]) }
    var left: [(String, String)] = expected.filter { (try? FolderWalk.names(in: $0)) == nil }.map {
      ($0, "cannot be read now, but has had backups with it")
    }
    for shelf in shelves {
      for backup in shelf.managed(by: host) where backup.has(.operatorKey) && failures[backup.folder] == nil {
        do throws(Fault) {
          try backup.removeOperatorKey(cleaningRecords: OperatorKeySweep.cleanBook)
        } catch {
          failures[backup.folder] = error.sentence
        }
      }
      let folders: [String] = ((try? FolderWalk.names(in: shelf.folder)) ?? []).map { "\(shelf.folder)/\($0)" }
      for folder in folders {
        if let failure = failures[folder] {
          left.append((folder, "could not be changed: " + failure))
        } else if hasKey(folder) {
          left.append((folder, "is not one of the mesh's own backups, and stays as it is"))
        }
      }
    }
    return BackupBook.Finding.list(left)
  }

  private func hasKey(_ folder: String) -> Bool {
    guard let file = try? TreePath.content(BackupPart.operatorKey.rawValue, in: folder, limit: OperatorFile.size) else {
      return PrivateFile.exists("\(folder)/\(BackupPart.operatorKey.rawValue)")
    }
    return file.withUnsafeBytes { try? OperatorFile.publicKey(of: $0) }.map(operators.contains) ?? true
  }

  /// Backups of releases up to 0.4.0 have no book.
  private static func cleanBook(in records: String) throws(Fault) {
    let path: String = StateFolder.path(of: .book, in: records)
    guard let bytes = try PrivateFile.read(path, limit: StateFile.book.sizeLimit, { [UInt8]($0) }) else { return }
    guard let (owner, content) = StateEnvelope.open(.book, bytes), let book = try? Book(content) else {
      throw Fault(.fileDamaged, ["file": path, "reason": "it is not a shared book"])
    }
    let cleaned = Book(book.entries(under: "").filter { $0.key != BookKey.operatorKey })
    try PrivateFile.replace(path, with: StateEnvelope.wrap(.book, of: owner, cleaned.bytes))
  }
}
