package import Control
import Glibc
import Hashing
import KeyStore
import RathenaTree
import SystemPackage
import WorldData

/// A finished backup. All methods block.
package struct Backup {
  package let folder: String
  package let manifest: BackupManifest

  package init(at folder: String) throws(Fault) {
    self.folder = folder
    guard let bytes = try TreePath.content(BackupManifest.fileName, in: folder, limit: BackupManifest.sizeLimit) else {
      let inside = Backup.all(in: folder).first.map { ["The newest backup in that folder is \($0.folder)."] }
      throw Fault(
        .backupUnusable, ["folder": folder, "reason": "it has no \(BackupManifest.fileName)"], notes: inside ?? [])
    }
    do throws(BackupManifest.Flaw) {
      manifest = try BackupManifest(bytes)
    } catch {
      throw Fault(.backupUnusable, ["folder": folder, "reason": error.reason])
    }
  }

  /// Newest first. Folders without a sound manifest are passed over.
  package static func all(in parent: String) -> [Backup] {
    ((try? FolderWalk.names(in: parent)) ?? []).map { "\(parent)/\($0)" }
      .filter { !$0.hasSuffix(BackupDraft.suffix) && PrivateFile.exists("\($0)/\(BackupManifest.fileName)") }
      .compactMap { try? Backup(at: $0) }.sorted { $0.manifest.at > $1.manifest.at }
  }

  package func path(of part: BackupPart) -> String { "\(folder)/\(part.rawValue)" }
  package func has(_ part: BackupPart) -> Bool { manifest[part.rawValue] != nil }

  /// Reads every file.
  package func verify() throws(Fault) {
    for listed in manifest.files {
      let reason: String
      if PrivateFile.exists("\(folder)/\(listed.name)") {
        let found = try BackupManifest.File(measuring: listed.name, in: folder)
        if found.checksum == listed.checksum { continue }
        reason = found.size == listed.size ? "has changed" : "has \(found.size) bytes instead of \(listed.size)"
      } else {
        reason = "is missing"
      }
      throw Fault(.backupUnusable, ["folder": folder, "reason": "\(listed.name) \(reason)"])
    }
  }

  /// A descriptor for a part or a dump, which the caller closes. Under sudo, only root may be able to read the backup.
  package func open(_ name: String) throws(Fault) -> Int32 {
    try Account.root.run { () throws(Fault) in try BackupManifest.File.open("\(folder)/\(name)") }
  }

  package func content(of part: BackupPart) throws(Fault) -> [UInt8] { try content(ofFile: part.rawValue) }

  func content(ofFile name: String) throws(Fault) -> [UInt8] {
    try Account.root.run { () throws(Fault) in
      guard let bytes = try TreePath.content(name, in: folder, limit: 1 << 30) else {
        throw Fault(.backupUnusable, ["folder": folder, "reason": "\(name) is missing"])
      }
      return bytes
    }
  }

  package var reply: BackupReply {
    BackupReply(
      path: folder, at: manifest.at, bytes: manifest.files.reduce(0) { $0 &+ $1.size },
      databases: manifest.databases.map(\.name), shards: manifest.shards, variables: manifest.variables,
      hasOperatorKey: has(.operatorKey))
  }
}

extension BackupManifest.File {
  /// Reads the file, and makes it durable.
  init(measuring name: String, in folder: String) throws(Fault) {
    let path = "\(folder)/\(name)"
    let descriptor = try BackupManifest.File.open(path)
    defer { close(descriptor) }
    var hash = Blake2b()
    var total: UInt64 = 0
    do {
      try FileDescriptor(rawValue: descriptor).pieces { piece in
        hash.update(piece)
        total += UInt64(piece.count)
      }
    } catch {
      throw .unreadable(path, error)
    }
    // These two errors come from file systems that have nothing to write.
    guard fsync(descriptor) == 0 || errno == EINVAL || errno == EROFS else { throw Fault.unwritable(path) }
    // So that `verify` reads the disk, and not the memory.
    posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
    self.init(name: name, size: total, checksum: Digest(of: hash).hex, stamp: nil)
  }

  static func open(_ path: String) throws(Fault) -> Int32 {
    // Opening a pipe must not wait for its other end.
    do { return try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking]).rawValue } catch {
      throw .unreadable(path, error)
    }
  }
}
