import Control
import Glibc
import Hashing
import KeyStore
import SystemPackage
import WorldData

/// Finds damaged backups by reading them a little at a time, and repairs what another backup has intact.
/// All methods block, and only one thread may use it at a time.
package final class BackupInspection: @unchecked Sendable {
  /// Backups share files, and each is read once until it changes.
  private struct Version: Hashable {
    let numbers: [Int]
    let size: Int

    init?(_ path: String) {
      var status = stat()
      guard stat(path, &status) == 0 else { return nil }
      let inode: [Int] = [status.st_dev, status.st_ino].map { Int(truncatingIfNeeded: $0) }
      (numbers, size) = (inode + [status.st_ctim.tv_sec, status.st_ctim.tv_nsec], status.st_size)
    }
  }

  private struct Item {
    let backup: Backup
    let listed: BackupManifest.File
    let path: String
    let version: Version?
  }

  private final class Reading {
    let version: Version
    var hash: Blake2b = Blake2b()
    var offset: Int = 0

    init(_ version: Version) { self.version = version }
  }

  private var checksums: [Version: Result<String, Fault>] = [:]
  /// Files that have not been read since `readAgain`.
  private var stale: Set<Version> = []
  private var reading: Reading?

  package init() {}

  /// A disk can damage a file without any trace in its folder.
  package func readAgain() { stale = Set(checksums.keys) }

  /// Reads up to `budget` bytes, and returns what is known so far: by folder, what is wrong with a backup.
  package func look(at backups: [Backup], budget: Int) -> [String: String] {
    let items: [Item] = backups.flatMap { backup in
      backup.manifest.files.map { file in
        let path: String = "\(backup.folder)/\(file.name)"
        return Item(backup: backup, listed: file, path: path, version: Version(path))
      }
    }
    let versions: Set<Version> = Set(items.compactMap(\.version))
    checksums = checksums.filter { versions.contains($0.key) }
    // A file that has changed must not wait for the routine.
    let begun: [Item] = items.filter { $0.version != nil && $0.version == reading?.version }
    let changed: [Item] = items.filter { $0.version.map { checksums[$0] == nil } == true }
    var budget: Int = budget
    for item in begun + changed + items where budget > 0 {
      guard let version = item.version, checksums[version] == nil || stale.contains(version) else { continue }
      read(item.path, version, within: &budget)
    }
    var flaws: [String: String] = [:]
    for item in items {
      guard let flaw = flaw(of: item), !repair(item, from: items),
        // It may have expired meanwhile.
        PrivateFile.exists(item.backup.folder)
      else { continue }
      flaws[item.backup.folder] = "\(item.listed.name) \(flaw)"
    }
    return flaws
  }

  private func read(_ path: String, _ version: Version, within budget: inout Int) {
    let reading: Reading = (reading?.version == version ? reading : nil) ?? Reading(version)
    let start: Int = reading.offset
    do {
      try FileDescriptor.reading(path, .nonBlocking) { file in
        try file.seek(offset: Int64(start), from: .start)
        try file.pieces(upTo: budget) { piece in
          reading.hash.update(piece)
          reading.offset += piece.count
        }
        // The game needs that memory more, and the next reading must come from the disk.
        posix_fadvise(file.rawValue, 0, 0, POSIX_FADV_DONTNEED)
      }
      budget -= reading.offset - start
      self.reading = budget == 0 ? reading : nil
      guard budget > 0 else { return }
      var hash = Blake2b()
      swap(&hash, &reading.hash)
      checksums[version] = .success(Digest(of: hash).hex)
    } catch {
      (self.reading, checksums[version]) = (nil, .failure(.unreadable(path, error)))
    }
    stale.remove(version)
  }

  private func flaw(of item: Item) -> String? {
    guard let version = item.version else { return "is missing" }
    guard version.size == item.listed.size else { return "has \(version.size) bytes instead of \(item.listed.size)" }
    switch checksums[version] {
    case .failure: return "cannot be read"
    case .success(let checksum): return checksum == item.listed.checksum ? nil : "has changed"
    case nil: return nil
    }
  }

  /// Two archives with the same stamp hold the same files, even if their bytes differ. A missing file stays away,
  /// because somebody may be deleting the backup or its key.
  private func repair(_ damaged: Item, from items: [Item]) -> Bool {
    let source: Item? = items.first { other in
      let isEqual: Bool =
        other.listed.checksum == damaged.listed.checksum
        || damaged.listed.stamp != nil && other.listed.stamp == damaged.listed.stamp
      return isEqual && other.listed.name == damaged.listed.name
        && other.version.flatMap { checksums[$0] } == .success(other.listed.checksum)
    }
    guard let source, damaged.version != nil, var manifest = try? Backup(at: damaged.backup.folder).manifest else {
      return false
    }
    let temporary: String = damaged.path + BackupDraft.suffix
    defer { unlink(temporary) }
    guard link(source.path, temporary) == 0, rename(temporary, damaged.path) == 0 else { return false }
    manifest.files = manifest.files.map { $0.name == source.listed.name ? source.listed : $0 }
    return (try? manifest.write(in: damaged.backup.folder)) != nil
  }
}
