package import Control
import GameFiles
import Glibc
import KeyStore
package import SecureChannel
import WorldData

/// The backups of one game in one folder, which may also have those of other games. All methods block.
package struct BackupShelf: Sendable {
  package let folder: String
  /// The folder is the node's own, and not one that the operator has named.
  package let isNodes: Bool
  private let network: String
  private let networkID: String?
  private let installation: String?

  /// - Parameter networkID: tells this game from others whose networks have the same name.
  package init(_ folder: String, network: String, networkID: String?, installation: String? = nil, isNodes: Bool = true)
  {
    (self.folder, self.network, self.networkID) = (folder, network, networkID)
    (self.installation, self.isNodes) = (installation, isNodes)
  }

  /// The node's own folder.
  package init(_ folder: String, of network: Network) {
    self.init(folder, network: network.name, networkID: "\(network.id)", installation: network.installation)
  }

  /// The same game's backups in a folder that the operator has named, which may be this one under another name.
  package func moved(to other: String) -> BackupShelf {
    guard other != folder, (try? PrivateFile.whole(other) == PrivateFile.whole(folder)) != true else { return self }
    return BackupShelf(other, network: network, networkID: networkID, installation: installation, isNodes: false)
  }

  /// The backups that the mesh looks after, newest first. Any other is the operator's, or another installation's.
  package var managed: [Backup] { own.filter { $0.manifest.origin?.kind != .named } }

  /// Several hosts may see a named folder, and only the one that has made a backup may rewrite it.
  package func managed(by host: String) -> [Backup] { managed.filter { isNodes || $0.manifest.host == host } }

  func managed(named name: String) -> Backup? {
    guard !name.contains("/"), let backup = try? Backup(at: "\(folder)/\(name)") else { return nil }
    return isOwn(backup) && backup.manifest.origin?.kind != .named ? backup : nil
  }

  /// Those of this installation that nobody has renamed, newest first.
  var own: [Backup] { Backup.all(in: folder).filter(isOwn) }

  /// Up to release 0.5.0, a backup did not tell its origin, so then only its place does.
  private func isOwn(_ backup: Backup) -> Bool {
    guard backup.manifest.network == network, isName(PrivateFile.name(of: backup.folder), for: backup.manifest) else {
      return false
    }
    if let origin = backup.manifest.origin { return origin.installation == installation }
    return isNodes && (try? SignedWorld(backup.content(of: .world))).map { "\($0.world.network)" } == networkID
  }

  /// An empty folder for an unfinished backup. It replaces what an interrupted one has left.
  func begin(_ kind: String = "") throws(Fault) -> String {
    let draft: String = try freeDraftName(kind)
    try PrivateFile.makeFolder(draft)
    return draft
  }

  /// Links a file of an earlier backup into a draft, if it is still intact.
  func share(_ file: BackupManifest.File, of earlier: Backup, with draft: String) -> Bool {
    let path: String = "\(draft)/\(file.name)"
    guard link("\(earlier.folder)/\(file.name)", path) == 0 else { return false }
    if (try? BackupManifest.File(measuring: file.name, in: draft))?.checksum == file.checksum { return true }
    unlink(path)
    return false
  }

  /// Reads a draft back, and gives it its final name. Only then are older backups removed.
  ///
  /// - Parameter retention: `nil` keeps all.
  /// - Parameter target: the final name, if it is given. What is there gives way.
  func admit(_ draft: String, replacing target: String? = nil, keeping retention: BackupRetention?) throws(Fault)
    -> Backup
  {
    let written: Backup = try Backup(at: draft)
    try written.verify()
    let stem: String = "\(folder)/\(stem(for: written.manifest))"
    // A small game can be backed up twice in a second.
    let name: String =
      target ?? (1...).lazy.map { $0 == 1 ? stem : "\(stem)-\($0)" }.first { !PrivateFile.exists($0) } ?? stem
    if target != nil, PrivateFile.exists(name) { try remove(folder: name) }
    guard rename(draft, name) == 0 else { throw Fault.unwritable(name) }
    // No earlier backup is removed before this one would outlast a power cut.
    try PrivateFile.makeDurable(folder)
    let backup: Backup = try Backup(at: name)
    if let retention { try expire(by: retention, after: backup) }
    return backup
  }

  /// - Parameter elsewhere: backups in another folder that count too.
  package func expire(by retention: BackupRetention, after new: Backup, besides elsewhere: [Backup] = []) throws(Fault)
  {
    let backups: [Backup] =
      if case .newest = retention { own.filter { $0.manifest.origin?.kind == .named } } else { managed }
    let ranks: [String: BackupRetention.Rank] = retention.ranks(
      of: (backups + elsewhere).map(\.entry), at: new.manifest.at)
    for old in backups where ranks[old.folder] == .expired && old.folder != new.folder { try remove(old) }
  }

  /// Removes backups until the next one leaves the game a reserve. An extra one displaces no earlier day.
  ///
  /// - Parameter bytes: what the next one needs; by default a guess from the last, with its dumps uncompressed.
  /// - Parameter retention: `nil` only checks the room.
  package func makeRoom(
    for next: BackupManifest, bytes: UInt64? = nil, keeping retention: BackupRetention?,
    space: (String) throws(Fault) -> DiskSpace = DiskSpace.init
  ) throws(Fault) {
    let all: [Backup] = managed
    let guess: UInt64 = (all.first?.manifest.files ?? []).reduce(0) {
      $0 + $1.size * ($1.name.contains(".sql") ? 6 : 1)
    }
    var disk: DiskSpace = try space(folder)
    let needed: UInt64 = (bytes ?? guess) + disk.reserve
    let ranks: [String: BackupRetention.Rank] = retention?.ranks(of: all.map(\.entry), at: next.at) ?? [:]
    let order: [BackupRetention.Rank] = [.expired, .extra] + (next.origin?.kind == .extra ? [] : [.weekly, .daily])
    var spare: ArraySlice<Backup> = order.flatMap { rank in all.reversed().filter { ranks[$0.folder] == rank } }[...]
    // If something else has filled the disk, the history is not given up for nothing.
    let isReachable: Bool = disk.free + BackupShelf.bytes(freedBy: spare) >= needed
    while disk.free < needed {
      guard isReachable, let old = spare.popFirst() else {
        let reason: String = "\(folder) has \(Figures.bytes(disk.free)) free, and needs \(Figures.bytes(needed))"
        throw Fault(.backupFailed, ["reason": reason])
      }
      try remove(old)
      disk = try space(folder)
    }
  }

  package func remove(_ backup: Backup) throws(Fault) { try remove(folder: backup.folder) }

  /// It first ceases to be a backup, so that an interruption leaves no damaged one.
  private func remove(folder: String) throws(Fault) {
    let draft: String = try freeDraftName("-old")
    guard rename(folder, draft) == 0 else { throw Fault.unwritable(folder) }
    try FolderRemoval.remove(draft)
  }

  package func removeDrafts() throws(Fault) {
    for kind in ["", "-copy", "-old"] { _ = try freeDraftName(kind) }
  }

  private func freeDraftName(_ kind: String) throws(Fault) -> String {
    // Two installations of a game may write to a named folder at once.
    let owner: String? = isNodes ? networkID : installation
    let draft: String = "\(folder)/\(network)\(owner.map { "-" + $0 } ?? "")\(kind)\(BackupDraft.suffix)"
    try FolderRemoval.remove(draft)
    return draft
  }

  private func stem(for manifest: BackupManifest) -> String {
    let time = CalendarTime(manifest.at)
    return "\(network)-\(time.dateText)-\(time.clockText.replacing(":", with: ""))Z"
  }

  /// Whether `admit` could have given such a backup this name.
  func isName(_ name: some StringProtocol, for manifest: BackupManifest) -> Bool {
    let stem: String = stem(for: manifest)
    return name == stem || name.hasPrefix(stem + "-") && UInt8(name.dropFirst(stem.count + 1)) != nil
  }

  /// Backups share files as hard links, and a file frees its space only with its last link.
  private static func bytes(freedBy backups: ArraySlice<Backup>) -> UInt64 {
    let files: [stat] = backups.flatMap { backup in backup.manifest.files.map { "\(backup.folder)/\($0.name)" } }
      .compactMap { path in
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
      }
    return Dictionary(grouping: files, by: \.st_ino).values.filter { $0.count == $0[0].st_nlink }
      .reduce(0) { $0 + UInt64($1[0].st_size) }
  }
}

extension Backup {
  fileprivate var entry: BackupRetention.Entry {
    BackupRetention.Entry(folder: folder, at: manifest.at, isScheduled: manifest.origin?.kind != .extra)
  }
}

extension DiskSpace {
  /// What backups leave to the game: a tenth of the disk, up to 1 GiB.
  var reserve: UInt64 { min(total / 10, 1 << 30) }
}
