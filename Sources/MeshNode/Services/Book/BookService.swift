import Configuration
import Control
import EventLoop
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

  /// Seconds between two looks at the keys folder.
  private static let filePeriod: UInt64 = 5

  unowned let shell: Shell
  private(set) var book: Book
  /// After each change, whoever has made it.
  var changed: () -> Void = {}
  private let lane: Lane
  private let files: BookFiles
  private var sync: BookSync = BookSync()
  /// The book with which the files last agreed.
  private var filed: Book
  private var isStored: Bool = true
  /// Another host's entries must wait for this, so that the newer of two files wins.
  private var hasReadFiles: Bool = false
  private var fault: Fault?
  private var waiting: [(Fault?) -> Void] = []

  init(_ shell: Shell, _ book: Book) {
    (self.shell, self.book, filed) = (shell, book, book)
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

  func start() { exchangeFiles() }

  func tick(_ count: UInt64) {
    if count % BookService.filePeriod == 0, isOperators || fault != nil || areFilesBehind { exchangeFiles() }
    spread()
  }

  func follow(_ event: NodeEvent) {
    if case .channel(.linkDown(let host)) = event { sync.linkDown(host) }
    guard hasReadFiles, let (host, bytes) = event.message(about: .book),
      let message = bytes.withUnsafeBytes({ try? BookMessage($0) })
    else { return }
    var answer: BookMessage?
    change { answer = sync.receive(message, from: host, into: &$0) }
    if let answer { send(answer.bytes, about: .book, to: host) }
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
    guard isOperators, !shell.ending.hasBegun else { return }
    for (host, message) in sync.due(book, among: shell.linkedHosts.filter(sharesBook), at: loop.now.monotonic) {
      send(message.bytes, about: .book, to: host)
    }
  }

  /// The stored book is never ahead of the files. After a crash, an old file would otherwise look like a new one.
  private func store() {
    guard !isStored else { return }
    isStored = true
    let others: [Book.Entry] = book.entries(under: "").filter { !$0.key.hasPrefix(BookKey.files) }
    shell.disk.keep(Book(others + filed.entries(under: BookKey.files)).bytes, in: .book)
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
