package import Control
import GameFiles
import Glibc
import KeyStore
import WorldData

/// The backups of one game in one folder, which may also have those of other games. All methods block.
package struct BackupShelf: Sendable {
  package let folder: String
  private let network: String
  private let networkID: String?

  /// - Parameter networkID: tells this game from others whose networks have the same name.
  package init(_ folder: String, network: String, networkID: String?) {
    (self.folder, self.network, self.networkID) = (folder, network, networkID)
  }

  /// Newest first.
  var backups: [Backup] {
    Backup.all(in: folder).filter { backup in
      backup.manifest.network == network
        && (try? SignedWorld(backup.content(of: .world))).map { "\($0.world.network)" } == networkID
    }
  }

  /// An empty folder for an unfinished backup. It replaces what an interrupted one has left.
  func begin(_ kind: String = "") throws(Fault) -> String {
    let draft: String = "\(folder)/\(network)\(networkID.map { "-" + $0 } ?? "")\(kind)\(BackupDraft.suffix)"
    try FolderRemoval.remove(draft)
    try PrivateFile.makeFolder(draft)
    return draft
  }

  /// Links a file of an earlier backup into a draft, if it is still intact.
  func share(_ file: BackupManifest.File, of earlier: Backup, with draft: String) throws(Fault) -> Bool {
    let path: String = "\(draft)/\(file.name)"
    guard link("\(earlier.folder)/\(file.name)", path) == 0 else { return false }
    if try BackupManifest.File(measuring: file.name, in: draft).checksum == file.checksum { return true }
    unlink(path)
    return false
  }

  /// Reads a draft back, and gives it its final name. Only then are older backups removed.
  ///
  /// - Parameter count: how many backups stay; `nil` for all.
  func admit(_ draft: String, keeping count: Int?) throws(Fault) -> Backup {
    let written: Backup = try Backup(at: draft)
    try written.verify()
    let time = CalendarTime(written.manifest.at)
    let stem: String = "\(folder)/\(network)-\(time.dateText)-\(time.clockText.replacing(":", with: ""))Z"
    // A small game can be backed up twice in a second.
    let name: String = (1...).lazy.map { $0 == 1 ? stem : "\(stem)-\($0)" }.first { !PrivateFile.exists($0) } ?? stem
    guard rename(draft, name) == 0 else { throw Fault.unwritable(name) }
    // No earlier backup is removed before this one would outlast a power cut.
    try PrivateFile.makeDurable(folder)
    let backup: Backup = try Backup(at: name)
    let all: [Backup] = [backup] + backups.filter { $0.folder != name }
    for old in BackupShelf.dispensable(among: all, keeping: count ?? all.count) { try FolderRemoval.remove(old.folder) }
    return backup
  }

  /// Removes the oldest backups until the next one leaves the game a reserve: a tenth of the disk, up to 1 GiB.
  ///
  /// - Parameter bytes: what the next one needs; by default a guess from the last, with its dumps uncompressed.
  package func makeRoom(for bytes: UInt64? = nil, space: (String) throws(Fault) -> DiskSpace = DiskSpace.init)
    throws(Fault)
  {
    let all: [Backup] = backups
    let guess: UInt64 = (all.first?.manifest.files ?? []).reduce(0) {
      $0 + $1.size * ($1.name.contains(".sql") ? 6 : 1)
    }
    var disk: DiskSpace = try space(folder)
    let needed: UInt64 = (bytes ?? guess) + min(disk.total / 10, 1 << 30)
    var spare: [Backup] = BackupShelf.dispensable(among: all, keeping: 1)
    // If something else has filled the disk, the history is not given up for nothing.
    let isReachable: Bool = disk.free + BackupShelf.bytes(freedBy: spare) >= needed
    while disk.free < needed {
      guard isReachable, let oldest = spare.popLast() else {
        let reason: String = "\(folder) has \(Figures.bytes(disk.free)) free, and needs \(Figures.bytes(needed))"
        throw Fault(.backupFailed, ["reason": reason])
      }
      try FolderRemoval.remove(oldest.folder)
      disk = try space(folder)
    }
  }

  /// Backups share files as hard links, and a file frees its space only with its last link.
  private static func bytes(freedBy backups: [Backup]) -> UInt64 {
    let files: [stat] = backups.flatMap { backup in backup.manifest.files.map { "\(backup.folder)/\($0.name)" } }
      .compactMap { path in
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
      }
    return Dictionary(grouping: files, by: \.st_ino).values.filter { $0.count == $0[0].st_nlink }
      .reduce(0) { $0 + UInt64($1[0].st_size) }
  }

  /// The newest backup with the operator key always stays, because it may have the only copy.
  private static func dispensable(among newestFirst: [Backup], keeping count: Int) -> [Backup] {
    let keyHolder: Backup? = newestFirst.first { $0.hasIntactOperatorKey }
    return newestFirst.dropFirst(count).filter { $0.folder != keyHolder?.folder }
  }
}
