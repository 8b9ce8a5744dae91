package import Control
package import SharedBook

/// The schedule and the results of backups, as the shared book has them.
package struct BackupBook: Sendable {
  /// These two have the fields of the file `backups.json` of releases up to 0.4.0.
  private struct Plan: Codable {
    var schedule: BackupSchedule?
    var scheduledAt: Timestamp?
  }

  package struct Results: Codable, Sendable {
    package var lastAttempt: BackupResult?
    package var lastBackup: BackupResult?
    /// The same two among the backups that follow the schedule.
    package var dailyAttempt: BackupResult?
    package var dailyBackup: BackupResult?
  }

  private static let hour: Double = 3_600
  /// A day, a change of daylight saving time, and an hour for the backup itself.
  private static let longestGap: Double = 26 * hour
  private static let longestCopy: Double = 3 * hour

  package let results: Results
  /// Each host's last attempt to copy a daily backup, with that backup's time.
  package let copies: [BackupResult]
  private let plan: Plan?

  package init(_ book: Book) {
    plan = book[BookKey.backupSchedule].flatMap { JSONLine.decode(Plan.self, from: $0) }
    results = book[BookKey.backupResults].flatMap { JSONLine.decode(Results.self, from: $0) } ?? Results()
    copies = book.values(under: BookKey.backupCopies).compactMap { JSONLine.decode(BackupResult.self, from: $0.value) }
  }

  /// Nil while it is switched off, and in a mesh without a game.
  package var schedule: BackupSchedule? { plan?.schedule }
  package var hasPlan: Bool { plan != nil }

  package static func value(of schedule: BackupSchedule?, at now: Timestamp) -> [UInt8] {
    JSONLine.encode(Plan(schedule: schedule, scheduledAt: now))
  }

  /// Loses against anything that is written later. Nil if the file is damaged.
  package static func entries(ofStored file: [UInt8], at now: Timestamp) -> [Book.Entry]? {
    guard let plan = JSONLine.decode(Plan.self, from: file), let results = JSONLine.decode(Results.self, from: file)
    else {
      return nil
    }
    let schedule: Book.Entry? = plan.scheduledAt.map {
      Book.Entry(key: BookKey.backupSchedule, stamp: $0.seconds, value: value(of: plan.schedule, at: now))
    }
    let last: Book.Entry? = results.lastAttempt.map {
      Book.Entry(key: BookKey.backupResults, stamp: $0.at.seconds, value: JSONLine.encode(results))
    }
    return [schedule, last].compactMap(\.self)
  }

  package func value(noting result: BackupResult, isDaily: Bool) -> [UInt8] {
    var next: Results = results
    (next.lastAttempt, next.lastBackup) = (result, result.path == nil ? next.lastBackup : result)
    if isDaily { (next.dailyAttempt, next.dailyBackup) = (result, result.path == nil ? next.dailyBackup : result) }
    return JSONLine.encode(next)
  }

  /// A missed backup is made up for, and a failed one is repeated every hour.
  ///
  /// - Parameter last: when the scheduled minute last began.
  package func isDue(since last: Timestamp, at now: Timestamp) -> Bool {
    guard let schedule, let scheduledAt = plan?.scheduledAt else { return false }
    // A time far in the future comes from a wrong clock, and must not stop the backups.
    func isWithin(_ margin: Double, before start: Timestamp, _ time: Timestamp?) -> Bool {
      time.map { start.seconds(since: $0) <= margin && $0.seconds(since: now) < BackupBook.hour } ?? false
    }
    // Whoever has just set a game up is still working on it.
    let rest: Double = schedule == .standard ? BackupBook.hour : 0
    let attempt: Timestamp? = results.dailyAttempt?.at
    return !isWithin(rest, before: last, scheduledAt) && !isWithin(0, before: last, results.dailyBackup?.at)
      && !(isWithin(0, before: last, attempt) && isWithin(BackupBook.hour, before: now, attempt))
  }

  package func hasCopy(at host: HostName) -> Bool {
    currentCopies.contains { $0.host?.id == host.id && $0.path != nil }
  }
  package func hasFailed(at host: HostName) -> Bool {
    currentCopies.contains { $0.host?.id == host.id && $0.path == nil }
  }
  private var currentCopies: [BackupResult] { copies.filter { $0.at == results.dailyBackup?.at } }

  /// Completes the sentence "the daily backup …". Nil without a schedule.
  ///
  /// - Parameter canBeCopied: the mesh has another class 0 host.
  /// - Parameter hasJustStarted: home may be about to make up for a missed backup.
  package func problem(at now: Timestamp, canBeCopied: Bool, hasJustStarted: Bool = false) -> String? {
    guard schedule != nil, let scheduledAt = plan?.scheduledAt else { return nil }
    if let attempt = results.dailyAttempt, attempt.at >= scheduledAt, let problem = attempt.problem {
      return attempt.path == nil ? "has failed: \(problem)" : problem
    }
    guard !hasJustStarted else { return nil }
    let gap: Double = now.seconds(since: max(scheduledAt, results.dailyBackup?.at ?? scheduledAt))
    guard gap <= BackupBook.longestGap else { return "has not run for \(Figures.coarse(gap))" }
    guard canBeCopied, let made = results.dailyBackup, now.seconds(since: made.at) > BackupBook.longestCopy,
      !currentCopies.contains(where: { $0.path != nil })
    else { return nil }
    return "has no copy on another host" + (currentCopies.first?.problem.map { ": " + $0 } ?? "")
  }
}
