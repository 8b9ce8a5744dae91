extension ServiceContract {
  /// Backups of the whole game.
  static let backups: ServiceContract = ServiceContract(
    requests: [
      BeginCutRequest.self, EndCutRequest.self, BackupStatusRequest.self, BackupScheduleRequest.self,
      BackupResultRequest.self, WithdrawKeyRequest.self, BackupNowRequest.self,
    ],
    replies: [
      ReplySchema(BackupReply.self, "backup run", "backup verify"),
      ReplySchema(BackupStatusReply.self, "backup status", "backup schedule", "backup withdraw-key"),
      ReplySchema(CutReply.self), ReplySchema(CutStateReply.self),
    ],
    errors: [.backupFailed, .backupUnusable, .restoreBlocked, .dailyBackupFailed])
}

/// Holds saves until `EndCutRequest`, for a few seconds at most. Answered by `CutReply` once the database is still.
package struct BeginCutRequest: ServiceRequest {
  package static let verb: String = "backup.begin-cut"
  package static let changesSomething: Bool = true

  package init() {}
}

/// Lets saves go on. Answered by `CutStateReply`.
package struct EndCutRequest: ServiceRequest {
  package static let verb: String = "backup.end-cut"
  package static let changesSomething: Bool = true

  package let cut: UInt64
  /// The node then collects the map state of the cut.
  package let collects: Bool

  package init(cut: UInt64, collects: Bool) { (self.cut, self.collects) = (cut, collects) }
}

/// Answered by `BackupStatusReply`.
package struct BackupStatusRequest: ServiceRequest {
  package static let verb: String = "backup.status"

  package init() {}
}

/// Answered by `BackupStatusReply`.
package struct BackupScheduleRequest: ServiceRequest {
  package static let verb: String = "backup.schedule"
  package static let changesSomething: Bool = true

  /// `nil` ends the daily backup.
  package let schedule: BackupSchedule?

  package init(_ schedule: BackupSchedule?) { self.schedule = schedule }

  package var target: String? { schedule?.folder }

  package func validate() throws(Fault) {
    guard let schedule else { return }
    let paths = (schedule.folder.isEmpty ? [] : [schedule.folder]) + (schedule.options.map { [$0] } ?? [])
    guard (0..<1_440).contains(schedule.minute), BackupSchedule.keepRange.contains(schedule.keep),
      paths.allSatisfy({ $0.hasPrefix("/") && $0.utf8.count < 4_096 && !$0.utf8.contains(0) })
    else { throw Fault(.badRequest, ["reason": "a schedule needs a minute of a day, a count and absolute paths"]) }
  }
}

/// Tells the node how a backup has ended. Answered by `BackupStatusReply`.
package struct BackupResultRequest: ServiceRequest {
  package static let verb: String = "backup.result"
  package static let changesSomething: Bool = true

  package let result: BackupResult
  /// The backup has followed the schedule.
  package let daily: Bool?

  package init(_ result: BackupResult, daily: Bool) { (self.result, self.daily) = (result, daily) }

  package var target: String? { result.path }
}

/// Makes the daily backup now. Answered by `BackupStatusReply` when it has ended.
package struct BackupNowRequest: ServiceRequest {
  package static let verb: String = "backup.now"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package init() {}
}

/// Deletes the operator key on all hosts, and in their backups. Answered by `BackupStatusReply`.
package struct WithdrawKeyRequest: ServiceRequest {
  package static let verb: String = "backup.withdraw-key"
  package static let changesSomething: Bool = true

  package init() {}
}

extension ErrorCode {
  package static let backupFailed: ErrorCode = ErrorCode(
    "M430", "backup failed", "no backup was made: {reason}", help: "mesh-ctl backup run --help",
    """
    A backup is made at home, while home is the serving bridge. It needs the programs `tar` and `gzip`, \
    and room in its folder. The game and earlier backups are unchanged. \
    If rAthena's database account may not lock or read every table, name another account with `--client-options`.
    """)

  package static let backupUnusable: ErrorCode = ErrorCode(
    "M431", "backup unusable", "{folder} is not a usable backup: {reason}", help: "mesh-ctl backup verify --help",
    exit: .badInput,
    """
    A backup is a folder with the file `manifest.json`, which lists the size and checksum of its other files. Copy the \
    whole folder again, or use an earlier backup. A backup of a later release needs that release.
    """)

  package static let restoreBlocked: ErrorCode = ErrorCode(
    "M432", "cannot restore", "the game cannot be restored here: {reason}", help: "mesh-ctl restore --help",
    exit: .refused,
    """
    `mesh-ctl restore` never overwrites anything. It needs a node folder that belongs to no mesh, an empty folder for \
    rAthena, and a running database server on which the game's databases are missing or empty. Remove the cause and \
    repeat the command.
    """)

  package static let dailyBackupFailed: ErrorCode = ErrorCode(
    "M434", "daily backup failed", "the daily backup {problem}", help: "mesh-ctl backup status", severity: .notice,
    """
    Home repeats a failed daily backup every hour, and makes up for a missed one. If the schedule's folder is missing \
    or its disk is not mounted, the backup goes to the node's data folder. Remove the cause, and run `mesh-ctl backup`. \
    The warning ends with the next complete backup, or when another class 0 host has a copy. Each class 0 host also \
    reads its backups every day. It fetches a lost copy again, and repairs a damaged file if another backup has it \
    intact. Otherwise delete the damaged backup, and check the disk.
    """)
}
