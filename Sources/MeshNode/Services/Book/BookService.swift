import Configuration
import Control
import KeyStore
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// Keeps this host's copy of the shared book, on disk and equal to those of the other class 0 hosts.
///
/// A volunteer's copy has only its own orders and secret, and the settings that `SharedSettingsService` gives it.
final class BookService: Service {
  private struct Outcome: Sendable {
    var changedFiles: [Book.Entry] = []
    var fault: Fault?
  }

  private struct Wait {
    let revision: UInt64
    /// Monotonic.
    let until: UInt64
    let done: (_ late: [HostID]) -> Void
  }

  /// For `whenShared`: within the five seconds for which a command waits by default.
  static let answerTime: Duration = .seconds(3)
  /// Seconds between two looks at the keys folder.
  private static let filePeriod: UInt64 = 5

  unowned let shell: any ServiceShell
  private(set) var book: Book
  /// After each change, whoever has made it.
  var changed: () -> Void = {}
  private let lane: any WorkLane
  private let files: BookFiles
  private var sync: BookSync = BookSync()
  /// The book with which the files last agreed.
  private var filed: Book
  private var isStored: Bool = true
  /// Another host's entries must wait for this, so that the newer of two files wins.
  private var hasReadFiles: Bool = false
  private var fault: Fault?
  private var waiting: [(Fault?) -> Void] = []
  /// The last revision whose write has ended.
  private var storedRevision: UInt64
  /// Each is sent when that revision is stored, because the other host counts on the disk.
  private var answers: [HostID: (message: BookMessage, revision: UInt64)] = [:]
  private var waits: [Wait] = []

  init(_ shell: any ServiceShell, _ book: Book) {
    (self.shell, self.book, filed) = (shell, book, book)
    storedRevision = book.revision
    let network: Network = shell.identity.network
    files = BookFiles(shell.settings.nodeFolder, network: network.id, operators: network.operators)
    lane = shell.loop.lane(atOnce: 1, waiting: 0)
  }

  /// The book as the files have it. Nil until they have been read.
  var filedBook: Book? { hasReadFiles && fault == nil ? filed : nil }

  func set(_ key: String, to value: [UInt8]) { change { $0.set(key, to: value, at: loop.now.wall / 1_000_000) } }

  func change(_ body: (inout Book) -> Void) {
    var next: Book = book
    body(&next)
    let isChanged: Bool = next.revision != book.revision
    book = next
    if isChanged {
      isStored = false
      if areFilesBehind { exchangeFiles() } else { store() }
      changed()
    }
    spread()
  }

  /// Calls back when the files have the changes so far.
  func whenFiled(_ done: @escaping (Fault?) -> Void) {
    waiting.append(done)
    exchangeFiles()
  }

  /// Calls back when this host and every linked class 0 host have stored the changes so far, so that no crash loses
  /// them. After `limit`, it names the hosts that have not.
  func whenShared(within limit: Duration, _ done: @escaping (_ late: [HostID]) -> Void) {
    guard !breaks(.answersBeforeStored) else { return done([]) }
    let until: UInt64 = loop.now.monotonic &+ UInt64(limit / .nanoseconds(1))
    waits.append(Wait(revision: book.revision, until: until, done: done))
    endWaits()
  }

  func start() { exchangeFiles() }

  func tick(_ count: UInt64) {
    if count % BookService.filePeriod == 0, isOperators || fault != nil || areFilesBehind { exchangeFiles() }
    if !breaks(.bookSpreadsOnlyOnChange) { spread() }
  }

  func follow(_ event: NodeEvent) {
    if case .channel(.linkDown(let host)) = event {
      sync.linkDown(host)
      answers[host] = nil
    }
    guard hasReadFiles, let (host, bytes) = event.message(about: .book),
      let message = bytes.withUnsafeBytes({ try? BookMessage($0) })
    else { return }
    var answer: BookMessage?
    change { answer = sync.receive(message, from: host, into: &$0) }
    if let answer { answers[host] = (answer, book.revision) }
    sendAnswers()
  }

  var warnings: [Warning] {
    let reason: String = "it would have more than \(Figures.bytes(UInt64(Book.sizeLimit)))"
    let overflow: Fault? = book.hasOverflowed ? Fault(.stateNotWritten, ["file": "the book", "reason": reason]) : nil
    return [fault, overflow].compactMap(\.self).map { Warning($0, subject: hostName(identity.host)) }
  }

  private var areFilesBehind: Bool {
    [BookKey.files, BookKey.settings].contains { book.entries(under: $0) != filed.entries(under: $0) }
  }

  private func spread() {
    defer { endWaits() }
    guard isOperators, !shell.isEnding else { return }
    for (host, message) in sync.due(book, among: shell.linkedHosts.filter(sharesBook), at: loop.now.monotonic) {
      send(message.bytes, about: .book, to: host)
    }
  }

  private func sendAnswers() {
    guard !shell.isEnding else { return }
    for (host, answer) in answers.sorted(by: { $0.key < $1.key }) where answer.revision <= storedRevision {
      answers[host] = nil
      send(answer.message.bytes, about: .book, to: host)
    }
  }

  private func endWaits() {
    while let index = waits.firstIndex(where: { loop.now.monotonic >= $0.until || hosts(lacking: $0.revision).isEmpty })
    {
      let wait: Wait = waits.remove(at: index)
      wait.done(hosts(lacking: wait.revision))
    }
  }

  private func hosts(lacking revision: UInt64) -> [HostID] {
    let others: [HostID] = shell.linkedHosts.filter { sharesBook($0) && sync.revision(takenBy: $0) < revision }
    return (storedRevision < revision ? [identity.host] : []) + others
  }

  /// The stored book is never ahead of the files. After a crash, an old file would otherwise look like a new one.
  private func store() {
    guard !isStored else { return }
    isStored = true
    let others: [Book.Entry] = book.entries(under: "").filter { !$0.key.hasPrefix(BookKey.files) }
    let revision: UInt64 = book.revision
    shell.store(book: Book(others + filed.entries(under: BookKey.files)).bytes) { [weak self] in
      guard let self else { return }
      storedRevision = max(storedRevision, revision)
      sendAnswers()
      endWaits()
    }
  }

  private func exchangeFiles() {
    let (book, earlier, served) = (book, filed, waiting.count)
    let work: @Sendable () -> Outcome = { [files, isOperators] in
      var outcome = Outcome()
      do throws(Fault) {
        _ = try files.writeSettings(of: book)
        if isOperators { outcome.changedFiles = try files.exchangeKeys(with: book, after: earlier) }
      } catch {
        outcome.fault = error
      }
      return outcome
    }
    lane.run(work) { [weak self] outcome in
      guard let self, let outcome else { return }
      (hasReadFiles, fault) = (true, outcome.fault)
      if fault == nil { adopt(outcome.changedFiles, of: book) }
      store()
      let done: [(Fault?) -> Void] = Array(waiting.prefix(served))
      waiting.removeFirst(served)
      for call in done { call(fault) }
      if !waiting.isEmpty || fault == nil && areFilesBehind { exchangeFiles() }
    }
  }

  private func adopt(_ changedFiles: [Book.Entry], of written: Book) {
    if filed.entries(under: BookKey.files) != written.entries(under: BookKey.files) { isStored = false }
    filed = written
    guard !changedFiles.isEmpty else { return }
    for file in changedFiles { filed.set(file.key, to: file.value, at: file.stamp) }
    change { book in for entry in filed.entries(under: BookKey.files) { book.merge(entry) } }
  }
}
