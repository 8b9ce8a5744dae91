package import Wire

/// The keys of the book. Those that end with a slash are prefixes.
package enum BookKey {
  /// Followed by a shard's id. The value is a host's id, as text.
  package static let pins: String = "pin/"
  /// Followed by a host's id.
  package static let drains: String = "drain/"
  /// The minute of the daily drill, as text.
  package static let drill: String = "drill"
  /// Followed by the id of a host whose file `orders` has been taken over.
  package static let imports: String = "imported/"
  /// Followed by the id of a host whose player-hours have been taken over from its SQLite file.
  package static let importedHours: String = "imported/hours/"
  /// Player-hours that the game's database may lack, as JSON.
  package static let hours: String = "hours/"
  /// Followed by a setting's path. The value is in the configuration's syntax.
  package static let settings: String = "setting/"
  /// Followed by a path in the keys folder.
  package static let files: String = "file/"
  package static let operatorKey: String = files + "operator"
  /// Followed by the name of a secret that encrypts the shards.
  package static let shardSecrets: String = files + "shard-secrets/"
  /// Followed by the id of a host. The value is the name of a secret that it has stored.
  package static let shardSecretHolders: String = "sealing/stored/"
  /// A secret's name.
  package static let shardSecretInUse: String = "sealing/in-use"
  /// Followed by the id of a shard that has only sealed values.
  package static let sealedShards: String = "sealing/shard/"
  /// See `Book.aliasSecret`.
  package static let aliasSecret: String = "alias-secret"
  /// See `Maintenance`.
  package static let maintenance: String = "maintenance/"
  /// These three are JSON. The last is followed by the id of the host that has the copy.
  package static let backupSchedule: String = "backup/schedule"
  package static let backupResults: String = "backup/results"
  package static let backupCopies: String = "backup/copy/"
  /// These two are JSON, and followed by a host's id: what it has found in its backups, and where it has written some.
  package static let backupFindings: String = "backup/findings/"
  package static let backupFolders: String = "backup/folders/"
  /// The stamp, as text, of a deletion of the operator key that also concerns the backups.
  package static let backupWithdrawal: String = "backup/withdrawal"
}

extension Book {
  /// For a game that is restored on a new home. The rest concerns hosts and disks that it does not have.
  package func restored(from oldHome: HostID, on newHome: HostID) -> Book {
    let kept: [String] = [
      BookKey.pins, BookKey.drill, BookKey.settings, BookKey.backupSchedule, BookKey.hours, BookKey.aliasSecret,
    ]
    let (old, new): ([UInt8], [UInt8]) = (Array(oldHome.description.utf8), Array(newHome.description.utf8))
    return Book(
      kept.flatMap(entries(under:)).map { Entry(key: $0.key, stamp: $0.stamp, value: $0.value == old ? new : $0.value) }
    )
  }
}
