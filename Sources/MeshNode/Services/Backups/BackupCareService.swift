import Backups
import Configuration
import Control
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// On every class 0 host, looks for lost and damaged backups, and takes a withdrawn operator key out of them. What it
/// finds goes into the book, where `BackupCopyService` learns what to repair.
final class BackupCareService: Service {
  /// Seconds between two looks, and between two readings of an unchanged file.
  private static let (period, rereading): (UInt64, UInt64) = (5, 86_400)
  /// Bytes that one look reads. A node that stops waits for them.
  private static let budget: Int = 64 << 20

  unowned let shell: any ServiceShell
  private let shared: BookService
  private let lane: any WorkLane
  private let inspection: BackupInspection = BackupInspection()
  private let sweep: OperatorKeySweep
  private var lastRereading: UInt64 = 0
  /// It counts as lost until it has been fetched again.
  private var lostCopy: BackupResult?

  init(_ shell: any ServiceShell, shared: BookService) {
    (self.shell, self.shared, lane) = (shell, shared, shell.loop.lane(atOnce: 1, waiting: 0))
    sweep = OperatorKeySweep(operators: shell.identity.network.operators, host: shell.identity.name)
  }

  private var host: HostName { hostName(identity.host) }

  func tick(_ count: UInt64) {
    guard isOperators, lane.running == 0, count % BackupCareService.period == 0 else { return }
    let readsAgain: Bool = count - lastRereading >= BackupCareService.rereading
    if readsAgain { lastRereading = count }
    look(readsAgain: readsAgain)
  }

  private func look(readsAgain: Bool) {
    let book = BackupBook(shared.book)
    let daily: BackupResult? = book.results.dailyBackup
    let copy: BackupResult? = book.copies.first { $0.host?.id == host.id && $0.path != nil }
    if copy != nil || lostCopy?.at != daily?.at { lostCopy = nil }
    let expected: [String] = [daily?.host?.id == host.id ? daily : nil, copy, lostCopy].compactMap { $0?.path }
    let scheduled: [String] = [book.schedule?.folder ?? ""].filter { !$0.isEmpty }
    let earlier: [String] = book.folders(of: host)
    // The key file goes first.
    let withdrawal: UInt64? = PrivateFile.exists(settings.nodeFolder.operatorKey) ? nil : book.withdrawal
    let work: @Sendable () -> BackupBook.Findings = { [inspection, sweep, host, backupShelf, name = identity.name] in
      func shelves(_ named: [String]) -> [BackupShelf] {
        [backupShelf] + Set(named).map(backupShelf.moved).filter { !$0.isNodes }
      }
      var findings = BackupBook.Findings(host: host, withdrawal: withdrawal)
      if let withdrawal {
        findings.withKey = sweep.run(withdrawal, on: shelves(scheduled + earlier), expecting: earlier)
      }
      if readsAgain { inspection.readAgain() }
      let backups: [Backup] = shelves(scheduled).flatMap { $0.managed(by: name) }
      let flaws: [String: String] = inspection.look(at: backups, budget: BackupCareService.budget)
      let lost: [String] = Set(expected).sorted().filter { (try? Backup(at: $0)) == nil }
      findings.flaws = BackupBook.Finding.list(
        flaws.map { ($0.key, "is damaged: " + $0.value) } + lost.map { ($0, "is gone") })
      return findings
    }
    lane.run(work) { [weak self] findings in
      guard let self, let findings, !breaks(.flawsAreNotNoted) else { return }
      publish(findings, about: copy)
    }
  }

  private func publish(_ findings: BackupBook.Findings, about copy: BackupResult?) {
    let book = BackupBook(shared.book)
    var findings: BackupBook.Findings = findings
    if let copy, book.copies.contains(copy), let flaw = findings.flaws.first(where: { $0.path == copy.path }) {
      let key: String = BookKey.backupCopies + host.id
      if copy.at == book.results.dailyBackup?.at {
        // `BackupCopyService` then fetches it again.
        var failed = BackupResult(at: copy.at, path: nil, problem: "\(identity.name): \(flaw.path) \(flaw.problem)")
        (failed.host, lostCopy) = (host, copy)
        shared.set(key, to: JSONLine.encode(failed))
      } else {
        // The copy of an earlier backup may have expired.
        findings.flaws.removeAll { $0 == flaw }
        shared.set(key, to: [])
      }
    }
    let known: BackupBook.Findings? = book.findings.first { $0.host.id == host.id }
    guard findings != known else { return }
    for flaw in findings.flaws where known?.flaws.contains(flaw) != true {
      announceBackup("damaged", .warning, "the backup \(flaw.path) \(flaw.problem)")
    }
    shared.set(BookKey.backupFindings + host.id, to: JSONLine.encode(findings))
  }
}
