package import Control
import EventLoop
import Glibc
import KeyStore
import Logging
package import MapShard
package import NodeRuntime
package import Wire

/// The store of a host at the start of a life: its id, its files, and what they gave back.
package struct StoreStart {
  package let id: UInt64
  /// The file with the id was damaged; the log had it.
  package let hasFoundID: Bool
  let path: String
  let settings: LogSettings
  package let recovered: RecoveredLog

  /// The id of the data directory, kept before anything is written under it: drawn for a new one, because a voter that has
  /// lost its disk has to come back as another one; read from the log when only the file with it is damaged, because
  /// another id would make everything that is stored another's.
  ///
  /// - Throws: M028 for a folder that is a copy, before anything of the store is read.
  package init(
    dataFolder: String, host: HostID, state: SavedState, entropy: any Entropy,
    cards: [UInt64] = StorePlace.cardsOfThisMachine()
  ) throws(Fault) {
    path = dataFolder + "/" + StoreDisk.folderName
    let found = state.isStoreDamaged ? LogRecovery.storeID(StoreFolder(path)) : nil
    hasFoundID = found != nil
    // Who removes only the store has lost his disk all the same.
    let known = access(path, F_OK) != 0 && errno == ENOENT ? nil : state.store
    id = known ?? found ?? entropy.u64()
    if known == nil {
      // First: after a crash in between the new file would look like a copy.
      unlink(StateFolder.path(of: .place, in: dataFolder))
      try StoreStart.write(.store, StateBody.number(id), in: dataFolder, of: host)
    }
    try StoreStart.checkPlace(dataFolder, host, against: known == nil ? nil : state.place, cards: cards)
    let folder = StoreFolder(path)
    do throws(UVError) {
      if (try? Files.information(path)) == nil {
        try Files.makeDirectory(path)
        try Files.synchronizeDirectory(of: path)
      }
      // A folder that cannot be listed must not look like an empty store.
      _ = try Files.list(path)
      try folder.synchronize()
    } catch {
      throw Fault(.cannotWrite, ["file": path, "reason": error.message], at: path)
    }
    settings = LogSettings(store: id)
    recovered = LogRecovery.run(folder, settings: settings)
    // Counted as damage, it would cost a voter its seat for good.
    if let (file, error) = folder.obstacle { throw Fault.unreadable(file, error) }
  }

  private static func checkPlace(
    _ folder: String, _ host: HostID, against earlier: StorePlace?, cards: [UInt64]
  ) throws(Fault) {
    let place = try StorePlace.checked(folder, against: earlier, cards: cards)
    if place != earlier { try write(.place, place.bytes, in: folder, of: host) }
  }

  private static func write(_ file: StateFile, _ content: [UInt8], in folder: String, of host: HostID) throws(Fault) {
    try StateEnvelope.wrap(file, of: host, content).withUnsafeBytes { bytes in
      Result { () throws(Fault) in
        try PrivateFile.write(StateFolder.path(of: file, in: folder), bytes, replacing: .always)
      }
    }.get()
  }

  /// What was found wrong on the disk, for the log.
  func notices(_ name: (ShardID) -> String) -> [Announcement] {
    var faults = recovered.shards.faults
    if let stray = recovered.shards.strayLoss, !faults.contains(stray) { faults.append(stray) }
    var notices = faults.map { fault in
      let isStray = fault == recovered.shards.strayLoss
      let hurt = recovered.shards.shards.filter { $0.value.damage == fault }.keys.sorted()
      return Announcement(
        name: .nodeStateDamaged, level: .warning, health: .degraded,
        text: "\(path)/\(fault.file) is damaged at byte \(fault.offset) (\(fault.kind)); "
          + StoreStart.consequence(hurt.map(name), isStray: isStray),
        code: .fileDamaged)
    }
    if recovered.shards.registerDamaged {
      notices.append(
        Announcement(
          name: .nodeStateDamaged, level: .error, health: .degraded,
          text: "\(path) may have lost a part of the register: if this host is a voter, it does not vote any more",
          code: .fileDamaged))
    }
    if hasFoundID {
      notices.append(
        Announcement(
          name: .nodeStateDamaged, level: .warning, health: .degraded,
          text: "the file with the store's id was damaged; the log in \(path) names it, and it is written again",
          code: .fileDamaged))
    }
    return notices
  }

  /// What a fault at the start means: a copy that lacks something is filled up by others, the rest hurts nobody.
  package static func consequence(_ shards: [String], isStray: Bool) -> String {
    var words: [String] = []
    if !shards.isEmpty {
      words.append(
        "this host's replica of \(Plural.named(shards) { $0 }) lacks something, which comes again from other hosts that have it"
      )
    }
    if isStray {
      words.append("nobody can tell which other shards stood there, so none is recovered from this disk alone")
    }
    return words.isEmpty ? "nothing that counts is missing" : words.joined(separator: "; ")
  }
}
