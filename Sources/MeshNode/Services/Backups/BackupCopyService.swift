import Backups
import Control
import Gossip
import KeyStore
import Logging
import Messenger
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// Fetches backups from any class 0 host that has them. Two hosts copy the last daily backup, and note the result in the
/// book. Every host repairs the backups that `BackupCareService` has found damaged or gone.
final class BackupCopyService: Service {
  private struct Job {
    let folder: String
    /// The time in the book, if this is the copy of another host's last daily backup.
    let daily: Timestamp?
    /// Of the operator key. A new one changes the backup while it is being fetched.
    let withdrawal: UInt64?
    /// The first has sent the last piece.
    var sources: [HostID]
    var problems: [String] = []
  }

  /// A host that has come, was upgraded or has got a copy may have what was lacking.
  private struct Source: Hashable {
    let host: HostID
    let canAnswer: Bool
    let rank: Int
  }

  private static let keepers: Int = 2
  /// Seconds until a folder is fetched again. After a success, the findings must first catch up.
  private static let (restAfterSuccess, restAfterFailure): (UInt64, UInt64) = (15, 900)

  unowned let shell: any ServiceShell
  private let shared: BookService
  private let messenger: MessengerService
  private let (reading, writing): (any WorkLane, any WorkLane)
  private var isFetching: Bool = false
  /// By folder.
  private var restsUntil: [String: UInt64] = [:]
  /// A new one ends all rests.
  private var knownSources: Set<Source> = []

  init(_ shell: any ServiceShell, shared: BookService, messenger: MessengerService) {
    (self.shell, self.shared, self.messenger) = (shell, shared, messenger)
    (reading, writing) = (shell.loop.lane(atOnce: 1, waiting: 8), shell.loop.lane(atOnce: 1, waiting: 1))
    messenger.serve(fetches: BackupPiece.self) { [unowned self] in serve($0, then: $1) }
  }

  func tick(_ count: UInt64) {
    guard isOperators, !isFetching, count % 5 == 0 else { return }
    let book = BackupBook(shared.book)
    let others: [Source] = memberViews.filter { $0.status == .alive && $0.host != identity.host && sharesBook($0.host) }
      .map { Source(host: $0.host, canAnswer: messenger.canAnswer($0.host), rank: rank(of: $0.host, in: book)) }
      .sorted { ($0.rank, $0.host) < ($1.rank, $1.host) }
    let sources: [HostID] = others.map(\.host)
    restsUntil = knownSources.isSuperset(of: others) ? restsUntil.filter { $0.value > loop.now.monotonic } : [:]
    knownSources = Set(others)

    let daily: BackupResult? = book.results.dailyBackup.flatMap { isOwn($0) ? nil : $0 }
    let copy: String? = daily?.path.map { "\(backupShelf.folder)/\(PrivateFile.name(of: $0))" }
    let flaws: [BackupFinding] = breaks(.backupsAreNotRepaired) ? [] : book.flaws
    let flawed: [String] = flaws.filter { $0.host.id == identity.host.description }.compactMap(\.path)
    let wanted: [String] = [needsCopy(beside: others, in: book) ? copy : nil].compactMap(\.self) + flawed.reversed()
    guard !sources.isEmpty, let folder = wanted.first(where: { restsUntil[$0] == nil }) else { return }
    isFetching = true
    begin(Job(folder: folder, daily: folder == copy ? daily?.at : nil, withdrawal: book.withdrawal, sources: sources))
  }

  private func isOwn(_ backup: BackupResult) -> Bool { backup.host?.id == identity.host.description }

  /// Those that have the last daily backup come first. A host that has failed to copy it makes way for the next.
  private func rank(of host: HostID, in book: BackupBook) -> Int {
    if book.results.dailyBackup?.host?.id == host.description { return 0 }
    return book.hasCopy(at: hostName(host)) ? 1 : book.hasFailed(at: hostName(host)) ? 3 : 2
  }

  private func needsCopy(beside others: [Source], in book: BackupBook) -> Bool {
    let own: Int = rank(of: identity.host, in: book)
    let ahead: Int = others.count { $0.rank > 0 && ($0.rank, $0.host) < (own, identity.host) }
    return own > 1 && others.contains { $0.rank <= 1 } && ahead < BackupCopyService.keepers
  }

  private func serve(_ piece: BackupPiece, then answer: @escaping (CallOutcome<[UInt8]>) -> Void) {
    let book = BackupBook(shared.book)
    let daily: String? = book.results.dailyBackup.flatMap { isOwn($0) ? $0.path : nil }
    let named: [String] = [book.schedule?.folder ?? ""].filter { !$0.isEmpty }
    let read: @Sendable () -> CallOutcome<[UInt8]> = { [backupShelf] in
      do throws(Fault) {
        return .answer(try piece.read(from: [backupShelf] + named.map(backupShelf.moved), daily: daily))
      } catch {
        return .refusal(error.sentence)
      }
    }
    if !reading.run(read, then: { answer($0 ?? .postponed) }) { answer(.postponed) }
  }

  private func begin(_ job: Job) {
    let schedule: BackupSchedule = BackupBook(shared.book).schedule ?? .standard
    let retention: BackupRetention? = job.daily == nil ? nil : BackupRetention(schedule)
    let start: @Sendable () throws(Fault) -> BackupCopy = { [folder = job.folder, backupShelf] () throws(Fault) in
      try BackupCopy(to: folder, beside: backupShelf, keeping: retention)
    }
    writing.run({ Result(catching: start) }) { [weak self] result in
      switch result {
      case .success(let copy): self?.advance(job, copy)
      case .failure(let fault): self?.end(job, problem: fault.sentence)
      case nil: break
      }
    }
  }

  private func advance(_ job: Job, _ copy: BackupCopy) {
    guard let piece = copy.wanted else { return end(job, problem: nil) }
    messenger.fetch(piece, from: job.sources) { [unowned self] result in
      switch result {
      case .success(let response): take(response, for: job, into: copy)
      case .failure(let failure):
        writing.run({ copy.discard() }) { _ in }
        end(job, problem: messenger.text(of: failure))
      }
    }
  }

  private func take(_ response: CallResponse, for job: Job, into copy: BackupCopy) {
    let step: @Sendable () throws(Fault) -> BackupCopy = { () throws(Fault) in
      var copy: BackupCopy = copy
      try copy.take(response.bytes)
      return copy
    }
    writing.run({ Result(catching: step) }) { [weak self] result in
      guard let self, let result else { return }
      var job: Job = job
      job.sources.removeAll { $0 == response.host }
      switch result {
      case .success(let copy):
        job.sources.insert(response.host, at: 0)
        advance(job, copy)
      case .failure(let fault):
        // That host's file may be damaged too, so the others are tried without it.
        let problem: String = "from \(name(of: response.host)): \(fault.sentence)"
        guard !job.sources.isEmpty else { return end(job, problem: problem) }
        job.problems.append(problem)
        begin(job)
      }
    }
  }

  private func end(_ job: Job, problem last: String?) {
    isFetching = false
    let problem: String? = last.map { (job.problems + [$0]).joined(separator: "; ").printable(limit: 1_000) }
    if problem == nil || job.withdrawal == BackupBook(shared.book).withdrawal {
      let rest: UInt64 = problem == nil ? BackupCopyService.restAfterSuccess : BackupCopyService.restAfterFailure
      restsUntil[job.folder] = loop.now.monotonic &+ Nanoseconds.seconds(rest)
    }
    guard let daily = job.daily else {
      guard let problem else { return announceBackup("repaired", .notice, "repaired the backup \(job.folder)") }
      return announceBackup("damaged", .warning, "no host could repair the backup \(job.folder): \(problem)")
    }
    var result = BackupResult(
      at: daily, path: problem == nil ? job.folder : nil, problem: problem.map { "\(identity.name): \($0)" })
    result.host = hostName(identity.host)
    shared.set(BookKey.backupCopies + identity.host.description, to: JSONLine.encode(result))
  }
}
