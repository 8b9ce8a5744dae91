import Control
import MeshNode
import SharedBook
import Testing

@Suite struct BackupBookTests {
  private var shared = Book()
  private var book: BackupBook { BackupBook(shared) }
  private let other = HostName(id: "2", name: "host2")

  private func hour(_ count: Double) -> Timestamp { Timestamp(seconds: 1_800_000_000 + UInt64(3_600 * count)) }
  private func problem(at count: Double) -> String? { book.problem(at: hour(count), canBeCopied: false) }

  private mutating func schedule(_ schedule: BackupSchedule?, at count: Double) {
    shared.set(BookKey.backupSchedule, to: BackupBook.value(of: schedule, at: hour(count)), at: 1)
  }

  private mutating func note(_ count: Double, _ path: String?, _ problem: String? = nil, isDaily: Bool = true) {
    let result = BackupResult(at: hour(count), path: path, problem: problem)
    shared.set(BookKey.backupResults, to: book.value(noting: result, isDaily: isDaily), at: 1)
  }

  @Test mutating func onlyTheDailyBackupWarnsAndOnlyACompleteOneEndsTheWarning() {
    note(0, nil, "an earlier mistake")
    #expect(problem(at: 100) == nil)
    schedule(.standard, at: 1)
    note(2, nil, "a mistyped folder", isDaily: false)
    #expect(problem(at: 26) == nil && problem(at: 28)?.hasPrefix("has not run") == true)
    #expect(book.problem(at: hour(28), canBeCopied: false, hasJustStarted: true) == nil)
    note(30, nil, "the disk is full")
    #expect(problem(at: 30) == "has failed: the disk is full")
    note(31, "/b/1", "lacks a shard")
    #expect(problem(at: 31) == "lacks a shard")
    note(32, "/b/2")
    #expect(problem(at: 57) == nil && problem(at: 59) != nil)
    schedule(nil, at: 60)
    #expect(problem(at: 900) == nil && !book.isDue(since: hour(72), at: hour(72)))
  }

  @Test mutating func aMissedBackupIsMadeUpForAndAFailedOneIsRepeated() {
    schedule(.standard, at: 23.5)
    #expect(!book.isDue(since: hour(24), at: hour(24)), "the game has just been set up")
    #expect(book.isDue(since: hour(48), at: hour(48)) && book.isDue(since: hour(48), at: hour(60)))
    note(48, nil, "the disk is full")
    #expect(!book.isDue(since: hour(48), at: hour(48.9)) && book.isDue(since: hour(48), at: hour(49.1)))
    note(49.2, "/b/1")
    #expect(!book.isDue(since: hour(48), at: hour(71)) && book.isDue(since: hour(72), at: hour(72)))
    note(9_600, "/b/2")
    #expect(book.isDue(since: hour(96), at: hour(96)), "the clock was wrong")
  }

  @Test mutating func aBackupWithoutACopyWarnsIfThereIsAHostForOne() {
    schedule(.standard, at: 0)
    note(1, "/b/1")
    func copy(of count: Double, _ path: String?) -> [UInt8] {
      var result = BackupResult(at: hour(count), path: path, problem: path == nil ? "no room" : nil)
      result.host = other
      return JSONLine.encode(result)
    }
    shared.set(BookKey.backupCopies + "2", to: copy(of: 0, "/c/0"), at: 1)
    #expect(problem(at: 5) == nil && book.problem(at: hour(2), canBeCopied: true) == nil)
    #expect(book.problem(at: hour(5), canBeCopied: true) == "has no copy on another host")
    shared.set(BookKey.backupCopies + "2", to: copy(of: 1, nil), at: 1)
    #expect(
      book.problem(at: hour(5), canBeCopied: true) == "has no copy on another host: no room"
        && book.hasFailed(at: other))
    shared.set(BookKey.backupCopies + "2", to: copy(of: 1, "/c/1"), at: 1)
    #expect(book.problem(at: hour(5), canBeCopied: true) == nil && book.hasCopy(at: other))
  }

  private mutating func report(withdrawal: UInt64? = nil, flaws: [String] = [], withKey: [String] = []) {
    var findings = BackupBook.Findings(host: other, withdrawal: withdrawal)
    findings.flaws = BackupBook.Finding.list(flaws.map { ($0, "is gone") })
    findings.withKey = BackupBook.Finding.list(withKey.map { ($0, "stays") })
    shared.set(BookKey.backupFindings + other.id, to: JSONLine.encode(findings), at: 1)
  }

  @Test mutating func aLostBackupWarnsUnlessItsHostIsRevoked() {
    report(flaws: ["/c/1"])
    #expect(problem(at: 1) == "host2:/c/1 is gone" && BackupBook(shared, revoked: [other.id]).flaws == [])
    report(flaws: (0..<5_000).map { "/c/\($0)" })
    #expect(book.flaws.count == 40 && book.flaws.last?.problem.contains("4960 more") == true)
  }

  @Test mutating func onlyACheckedWithdrawalConcernsTheBackups() {
    let away = HostName(id: "3", name: "host3")
    func copies() -> [String]? { book.keyCopies(among: [away])?.map { $0.path ?? $0.host.shown } }
    report()
    shared.set(BookKey.operatorKey, to: [], at: 5)
    #expect(book.withdrawal == nil && copies() == nil, "release 0.5.0 has withdrawn it")
    BackupBook.withdrawKey(in: &shared, at: 5)
    #expect(copies() == ["host2", "host3"])
    report(withdrawal: book.withdrawal, withKey: ["/mine"])
    #expect(copies() == ["/mine", "host3"])
    shared.set(BookKey.operatorKey, to: [1], at: 5)
    #expect(book.withdrawal == nil, "the key is back")
    BackupBook.withdrawKey(in: &shared, at: 5)
    #expect(copies() == ["host2", "host3"])
  }

  @Test func theFileOfAnEarlierReleaseIsTakenOver() throws {
    let file = """
      {"schedule":{"minute":60,"folder":"/b","keep":3,"logs":false},"scheduled_at":"2026-01-01T00:00:00.000Z",
       "last_attempt":{"at":"2026-02-01T01:00:00.000Z","path":"/b/1"},"last_backup":{"at":"2026-02-01T01:00:00.000Z","path":"/b/1"}}
      """
    let book = BackupBook(Book(try #require(BackupBook.entries(ofStored: Array(file.utf8), at: hour(0)))))
    #expect(book.schedule == BackupSchedule(minute: 60, folder: "/b", keep: 3, logs: false, options: nil))
    #expect(book.results.lastBackup?.path == "/b/1" && book.problem(at: hour(1), canBeCopied: true) == nil)
    #expect(BackupBook.entries(ofStored: Array("{}".utf8), at: hour(0)) == [])
  }
}
