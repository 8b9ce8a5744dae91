package struct BackupSchedule: Codable, Hashable, Sendable {
  package static let keepRange: ClosedRange<Int> = 1...10_000
  /// What a game has until its operator sets another one.
  package static let standard: BackupSchedule = BackupSchedule(
    minute: 270, folder: "", keep: 7, logs: true, options: nil)

  /// Of the day, by home's clock.
  package let minute: Int
  /// Empty: in each home's data folder.
  package private(set) var folder: String
  /// The folder was on a disk of its own when it was chosen.
  package var mounted: Bool?
  /// For how many days a backup stays.
  package let keep: Int
  /// The operator has chosen `keep`, so no weekly backups stay besides.
  package var isKeepChosen: Bool?
  /// Whether backups have the rows of log tables.
  package let logs: Bool
  /// A MariaDB option file with another account.
  package let options: String?

  package init(minute: Int, folder: String, keep: Int, logs: Bool, options: String?) {
    (self.minute, self.folder, self.keep) = (minute, folder, keep)
    (self.logs, self.options) = (logs, options)
  }

  /// Nil if backups are kept by age. A schedule of release 0.5.0 shows a choice only by its number.
  package var days: Int? { isKeepChosen == true || keep != BackupSchedule.standard.keep ? keep : nil }

  package func resolved(in standardFolder: String) -> BackupSchedule {
    var schedule: BackupSchedule = self
    if folder.isEmpty { schedule.folder = standardFolder }
    return schedule
  }
}

package struct BackupResult: Codable, Hashable, Sendable {
  package let at: Timestamp
  /// `nil` if no backup was made.
  package let path: String?
  /// Why there is no backup, or what it lacks.
  package let problem: String?
  /// On which the path is.
  package var host: HostName?

  package init(at: Timestamp, path: String?, problem: String?) {
    (self.at, self.path, self.problem) = (at, path, problem?.printable(limit: 600))
  }
}

/// Something about a host's backups that the operator should know.
package struct BackupFinding: Codable, Hashable, Sendable {
  package let host: HostName
  /// `nil` if it concerns the whole host.
  package let path: String?
  /// Completes a sentence that begins with the path or the host.
  package let problem: String

  package init(host: HostName, path: String?, problem: String) {
    (self.host, self.path, self.problem) = (host, path, problem)
  }

  package var text: String { host.shown + (path.map { ":" + $0 } ?? "") + " " + problem }
}

/// `mesh-ctl backup status`, `backup schedule` and `backup withdraw-key`
package struct BackupStatusReply: Reply, Hashable {
  package static let schemaName: String = "mesh.backup-status/1"
  package var schema: String = BackupStatusReply.schemaName
  package var schedule: BackupSchedule?
  package var lastAttempt: BackupResult?
  package var lastBackup: BackupResult?
  /// Each other host's last attempt to copy a daily backup, with that backup's time.
  package var copies: [BackupResult]?
  /// Backups that are damaged or gone.
  package var flaws: [BackupFinding]?
  package var hasOperatorKey: Bool?
  /// After `withdraw-key`: where the key may still be.
  package var keyCopies: [BackupFinding]?
  /// A host that is up has not yet removed the key from its backups.
  package var isWithdrawing: Bool?

  package init() {}

  package var text: String {
    func place(_ result: BackupResult) -> String {
      "\(result.at)  "
        + (result.path.map { path in result.host.map { "\($0.shown):\(path)" } ?? path } ?? result.problem ?? "")
    }
    func kept(_ schedule: BackupSchedule) -> String {
      schedule.days.map { Plural.of($0, "day") } ?? "a week of days and a month of weeks"
    }
    var lines = [
      "last backup  " + (lastBackup.map(place) ?? "none"),
      schedule.map { "daily        at \(DrillScreen.time($0.minute)) to \($0.folder), keeping \(kept($0))" }
        ?? "daily        off",
    ]
    lines += (copies ?? []).map { ($0.path == nil ? "copy failed  " : "copy         ") + place($0) }
    if copies == [], schedule != nil {
      lines.append("copy         none yet; other class 0 hosts soon fetch each backup from that folder")
    }
    if let attempt = lastAttempt, let problem = attempt.problem {
      lines.append("problem      \(attempt.at)  \(problem)")
    }
    lines += (flaws ?? []).map { "problem      " + $0.text }
    if hasOperatorKey == false { lines.append("operator key is not on this host, so backups made here lack it") }
    lines += (keyCopies ?? []).map { "key remains  " + $0.text }
    return lines.map { $0.printable() + "\n" }.joined()
  }
}

/// A shard in a backup.
package struct SavedShard: Codable, Hashable, Sendable {
  package enum State: String, Codable, CaseIterable, Sendable {
    case saved
    /// In a backup of a release up to 0.4.0: its map-server had no extension.
    case none
    /// Its map-server or host did not take part.
    case missing
  }

  package let id: String
  package let name: String
  package var state: State
  package var records: Int = 0
  /// Only then do home's tables have the shard's current shops.
  package var wasAtHome: Bool = false

  package init(id: String, name: String, state: State) { (self.id, self.name, self.state) = (id, name, state) }
}

/// The database is still.
package struct CutReply: Reply, Hashable {
  package static let schemaName: String = "mesh.backup-cut/1"
  package var schema: String = CutReply.schemaName
  package var cut: UInt64
  /// False if a shard is missing or a mail is under way, so that a later cut may be better.
  package var isComplete: Bool

  package init(cut: UInt64, isComplete: Bool) { (self.cut, self.isComplete) = (cut, isComplete) }
}

package struct CutStateReply: Reply, Hashable {
  package static let schemaName: String = "mesh.backup-cut-state/1"
  package var schema: String = CutStateReply.schemaName
  /// The map state, in the node's data folder. The caller removes the file. `nil` unless the state was wanted.
  package var file: String?
  package var shards: [SavedShard] = []
  package var variables: Int = 0
  /// How many accounts and guilds have saves that the database lacks. `nil` if none has.
  package var keptOwners: Int?
  /// How long saves have waited.
  package var holdSeconds: Double

  package init(holdSeconds: Double) { self.holdSeconds = holdSeconds }
}

/// `mesh-ctl backup run` and `backup verify`
package struct BackupReply: Reply, Hashable {
  package static let schemaName: String = "mesh.backup/1"
  package var schema: String = BackupReply.schemaName
  package var path: String
  /// The moment that the backup shows.
  package var at: Timestamp
  package var bytes: UInt64
  package var databases: [String]
  package var shards: [SavedShard]
  package var variables: Int
  package var hasOperatorKey: Bool
  /// How long saves and crossings have waited for the cut. `nil` for `verify`.
  package var holdSeconds: Double?
  /// How long tables were locked. `nil` if none was.
  package var lockSeconds: Double?
  package var notes: [String] = []

  package init(
    path: String, at: Timestamp, bytes: UInt64, databases: [String], shards: [SavedShard], variables: Int,
    hasOperatorKey: Bool
  ) {
    (self.path, self.at, self.bytes, self.databases) = (path, at, bytes, databases)
    (self.shards, self.variables, self.hasOperatorKey) = (shards, variables, hasOperatorKey)
  }

  /// `nil` for a complete backup.
  package var problem: String? {
    let names = shards.filter { $0.state == .missing }.map(\.name)
    guard !names.isEmpty else { return nil }
    return "lacks the map state of " + names.prefix(8).joined(separator: ", ") + (names.count > 8 ? " and others" : "")
  }

  package var verdict: String {
    let key: String = hasOperatorKey ? "" : "; has no operator key"
    return "\(path): \(problem ?? "complete")\(key)".printable() + "\n"
  }

  package var text: String {
    let records = Plural.of(shards.map(\.records).reduce(0, +), "record")
    var lines = [
      "taken      \(at), \(Figures.bytes(bytes))", "databases  " + databases.joined(separator: ", "),
      "map state  \(records) of \(Plural.of(shards.count { $0.state == .saved }, "shard")), "
        + Plural.of(variables, "shared variable"),
    ]
    if let holdSeconds {
      let lock = lockSeconds.map { ", and tables were locked for \(Figures.short($0))" } ?? ""
      lines.append("pause      saves waited \(Figures.short(holdSeconds))\(lock)")
    }
    if !hasOperatorKey {
      lines.append("warning: to restore this backup, you need the operator key and `--operator-key FILE`")
    }
    return verdict + (lines + notes).map { "  \($0.printable())\n" }.joined()
  }
}
