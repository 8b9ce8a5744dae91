package import Control

/// What a node remembers of backups.
package struct BackupBook: Codable, Sendable {
  /// A day, a change of daylight saving time, and an hour for the backup itself.
  private static let longestGap: Double = 26 * 3_600

  package private(set) var schedule: BackupSchedule?
  package private(set) var lastAttempt: BackupResult?
  package private(set) var lastBackup: BackupResult?
  private var scheduledAt: Timestamp?

  package init() {}

  package mutating func set(_ schedule: BackupSchedule?, at now: Timestamp) {
    (self.schedule, scheduledAt) = (schedule, now)
  }

  package mutating func note(_ result: BackupResult) {
    lastAttempt = result
    if result.path != nil { lastBackup = result }
  }

  /// Completes the sentence "the daily backup …". Nil without a schedule.
  package func problem(at now: Timestamp) -> String? {
    guard schedule != nil, let scheduledAt else { return nil }
    if let attempt = lastAttempt, attempt.at >= scheduledAt, let problem = attempt.problem {
      return attempt.path == nil ? "has failed: \(problem)" : problem
    }
    let gap = now.seconds(since: max(scheduledAt, lastBackup?.at ?? scheduledAt))
    return gap > BackupBook.longestGap ? "has not run for \(Figures.coarse(gap))" : nil
  }
}
