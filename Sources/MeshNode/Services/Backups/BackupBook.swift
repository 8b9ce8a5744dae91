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

  package struct Finding: Codable, Hashable, Sendable {
    /// Keeps a host's findings within an entry of the book.
    private static let limit: Int = 40

    package let path: String
    package let problem: String

    /// Sorted by path. Beyond the limit they are only counted.
    package static func list(_ found: [(path: String, problem: String)]) -> [Finding] {
      let all: [Finding] = found.sorted { $0.path < $1.path }.map {
        Finding(path: $0.path.printable(limit: 400), problem: $0.problem.printable(limit: 300))
      }
      guard all.count > limit, let last = all.last else { return all }
      return all.prefix(limit - 1) + [
        Finding(path: last.path, problem: "\(last.problem); \(all.count - limit) more are not listed")
      ]
    }
  }

  /// What a host has seen in its backups.
  package struct Findings: Codable, Hashable, Sendable {
    package let host: HostName
    /// The withdrawal of the operator key that it has carried out.
    package let withdrawal: UInt64?
    package var flaws: [Finding] = []
    package var withKey: [Finding] = []

    package init(host: HostName, withdrawal: UInt64?) { (self.host, self.withdrawal) = (host, withdrawal) }
  }

  /// Per host, the latest.
  private static let folderLimit: Int = 16
  private static let hour: Double = 3_600
  /// A day, a change of daylight saving time, and an hour for the backup itself.
  private static let longestGap: Double = 26 * hour
  private static let longestCopy: Double = 3 * hour

  package let results: Results
  /// Each host's last attempt to copy a daily backup, with that backup's time.
  package let copies: [BackupResult]
  package let findings: [Findings]
  private let plan: Plan?
  private let book: Book
  private let revoked: Set<String>

  /// - Parameter revoked: the ids of hosts whose backups are out of the mesh's reach.
  package init(_ book: Book, revoked: Set<String> = []) {
    (self.book, self.revoked) = (book, revoked)
    findings = book.values(under: BookKey.backupFindings).compactMap { JSONLine.decode(Findings.self, from: $0.value) }
    plan = book[BookKey.backupSchedule].flatMap { JSONLine.decode(Plan.self, from: $0) }
    results = book[BookKey.backupResults].flatMap { JSONLine.decode(Results.self, from: $0) } ?? Results()
    copies = book.values(under: BookKey.backupCopies).filter { !revoked.contains($0.name) }
      .compactMap { JSONLine.decode(BackupResult.self, from: $0.value) }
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

  package var flaws: [BackupFinding] {
    findings.filter { !revoked.contains($0.host.id) }.flatMap { found in
      found.flaws.map { BackupFinding(host: found.host, path: $0.path, problem: $0.problem) }
    }
  }

  /// Completes the sentence "the daily backup …".
  ///
  /// - Parameter canBeCopied: the mesh has another class 0 host.
  /// - Parameter hasJustStarted: home may be about to make up for a missed backup.
  package func problem(at now: Timestamp, canBeCopied: Bool, hasJustStarted: Bool = false) -> String? {
    scheduleProblem(at: now, canBeCopied: canBeCopied, hasJustStarted: hasJustStarted) ?? flaws.first?.text
  }

  private func scheduleProblem(at now: Timestamp, canBeCopied: Bool, hasJustStarted: Bool) -> String? {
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

/// The withdrawal of the operator key.
extension BackupBook {
  /// Identifies the withdrawal that is in force. One by release 0.5.0 does not count: that did not check its file, so a
  /// backup may have the only key.
  package var withdrawal: UInt64? {
    let stamp: UInt64? = book[BookKey.backupWithdrawal].flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
    return stamp == BackupBook.keyStamp(in: book) ? stamp : nil
  }

  package static func withdrawKey(in book: inout Book, at milliseconds: UInt64) {
    book.set(BookKey.operatorKey, to: [], at: milliseconds)
    book.set(BookKey.backupWithdrawal, to: Array("\(keyStamp(in: book) ?? 0)".utf8), at: milliseconds)
  }

  package func hasWithdrawnKey(at host: HostName) -> Bool {
    findings.contains { $0.host.id == host.id && $0.withdrawal == withdrawal }
  }

  /// Where the key may still be. Nil unless it is withdrawn.
  ///
  /// - Parameter members: the class 0 hosts. The book also knows earlier ones.
  package func keyCopies(among members: [HostName]) -> [BackupFinding]? {
    guard withdrawal != nil else { return nil }
    let hosts: [HostName] = members + findings.map(\.host) + BackupBook(book).copies.compactMap(\.host)
    return Dictionary(grouping: hosts, by: \.id).sorted { $0.key < $1.key }.flatMap { id, names -> [BackupFinding] in
      let host: HostName = names.first { $0.name != nil } ?? names[0]
      guard hasWithdrawnKey(at: host), let found = findings.first(where: { $0.host.id == id }) else {
        let problem: String =
          revoked.contains(id)
          ? "is revoked, so delete its keys and backups yourself"
          : "has not confirmed; it removes the key once it is up and has this release"
        return [BackupFinding(host: host, path: nil, problem: problem)]
      }
      return found.withKey.map { BackupFinding(host: host, path: $0.path, problem: $0.problem) }
    }
  }

  /// To which a host has written backups with the key.
  package func folders(of host: HostName) -> [String] {
    book[BookKey.backupFolders + host.id].flatMap { JSONLine.decode([String].self, from: $0) } ?? []
  }

  package func value(adding folder: String, toFoldersOf host: HostName) -> [UInt8] {
    JSONLine.encode(Array((folders(of: host).filter { $0 != folder } + [folder]).suffix(BackupBook.folderLimit)))
  }

  private static func keyStamp(in book: Book) -> UInt64? { book.entries(under: BookKey.operatorKey).first?.stamp }
}
