package import Control
import Glibc
import KeyStore
import SystemPackage
package import Wire

/// What two class 0 hosts say to copy a backup. Layout: {kind 1, number 4, fields, text or content to the end}.
package enum BackupMessage: Equatable, Sendable {
  /// For a file of the backup with this time.
  case want(number: UInt32, backup: Timestamp, offset: UInt64, file: String)
  /// A piece that is shorter than `pieceSize` ends its file.
  case piece(number: UInt32, [UInt8])
  case refused(number: UInt32, reason: String)

  /// The link also carries saves, which wait for one piece at most.
  package static let pieceSize: Int = 128 << 10

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    switch try (reader.u8(), reader.u32()) {
    case (0, let number):
      let (backup, offset): (Timestamp, UInt64) = try (Timestamp(nanoseconds: reader.u64()), reader.u64())
      let file = String(decoding: try reader.take(reader.remaining), as: UTF8.self)
      guard BackupManifest.isPlain(file), offset <= Int64.max else { throw .invalid }
      self = .want(number: number, backup: backup, offset: offset, file: file)
    case (1, let number) where reader.remaining <= BackupMessage.pieceSize:
      self = .piece(number: number, [UInt8](try reader.take(reader.remaining)))
    case (2, let number):
      self = .refused(number: number, reason: String(decoding: try reader.take(reader.remaining), as: UTF8.self))
    default: throw .invalid
    }
  }

  package var bytes: [UInt8] {
    let (kind, number, fields, rest): (UInt8, UInt32, [UInt64], [UInt8]) =
      switch self {
      case .want(let number, let backup, let offset, let file):
        (0, number, [backup.nanoseconds, offset], Array(file.utf8))
      case .piece(let number, let content): (1, number, [], content)
      case .refused(let number, let reason): (2, number, [], Array(reason.utf8))
      }
    return written(21 + rest.count) { writer in
      writer.u8(kind)
      writer.u32(number)
      for field in fields { writer.u64(field) }
      writer.append(rest)
    }
  }
}

/// A copy of another host's backup that is being fetched. Files that the previous copy has are not fetched again.
/// All methods block.
package struct BackupCopy: Sendable {
  /// The folder of the finished copy.
  package private(set) var result: String?
  package private(set) var offset: UInt64 = 0
  private let shelf: BackupShelf
  private let draft: String
  private let retention: BackupRetention
  /// Nil until the manifest has come.
  private var missing: ArraySlice<BackupManifest.File>?

  package init(on shelf: BackupShelf, keeping retention: BackupRetention) throws(Fault) {
    try PrivateFile.makeFolder(shelf.folder)
    (self.shelf, self.retention, draft) = (shelf, retention, try shelf.begin("-copy"))
  }

  /// Of which the piece at `offset` is wanted.
  package var file: String { missing?.first?.name ?? BackupManifest.fileName }

  /// At the host that has the backup.
  package static func piece(of file: String, at offset: UInt64, in folder: String) throws(Fault) -> [UInt8] {
    do {
      return try FileDescriptor.reading("\(folder)/\(file)", .nonBlocking) {
        try $0.bytes(upTo: BackupMessage.pieceSize, at: Int(offset))
      }
    } catch {
      throw .unreadable("\(folder)/\(file)", error)
    }
  }

  package mutating func take(_ piece: [UInt8]) throws(Fault) {
    let (path, isLast): (String, Bool) = ("\(draft)/\(file)", piece.count < BackupMessage.pieceSize)
    guard offset + UInt64(piece.count) <= missing?.first?.size ?? UInt64(BackupManifest.sizeLimit) else {
      throw Fault(.backupUnusable, ["folder": draft, "reason": "\(file) is too long"])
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
    // The next reading must come from the disk.
    _ = try BackupManifest.File(measuring: file, in: draft)
    missing = if let missing { missing.dropFirst() } else { try plan()[...] }
    if missing?.isEmpty == true { result = try finish().folder }
  }

  /// A copy that is fetched again replaces the damaged one.
  private func finish() throws(Fault) -> Backup {
    let fetched: Backup = try Backup(at: draft)
    if let earlier = shelf.managed.first(where: { $0.manifest.at == fetched.manifest.at }) {
      try fetched.verify()
      try shelf.remove(earlier)
    }
    return try shelf.admit(draft, keeping: retention)
  }

  private func plan() throws(Fault) -> [BackupManifest.File] {
    var wanted: [BackupManifest.File] = []
    let (earlier, manifest): (Backup?, BackupManifest) = (shelf.own.first, try Backup(at: draft).manifest)
    for file in manifest.files {
      if let earlier, earlier.manifest[file.name]?.checksum == file.checksum,
        shelf.share(file, of: earlier, with: draft)
      {
        continue
      }
      wanted.append(file)
    }
    try shelf.makeRoom(for: manifest, bytes: wanted.reduce(0) { $0 &+ min($1.size, 1 << 50) }, keeping: retention)
    return wanted
  }
}
