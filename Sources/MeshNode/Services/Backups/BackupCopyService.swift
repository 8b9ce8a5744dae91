import Backups
import Control
import EventLoop
import Gossip
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// Brings the last daily backup to two other class 0 hosts. Each of them fetches it, and notes the result in the book.
final class BackupCopyService: Service {
  private struct Fetch {
    let backup: Timestamp
    let source: HostID
    /// Of the operator key. A new one changes the backup while it is being fetched.
    let withdrawal: UInt64?
    /// Nil while the pool has it.
    var copy: BackupCopy?
    var silentSeconds: Int = 0
  }

  private static let keepers: Int = 2
  /// Seconds until a question is repeated, until the source is given up, and until a failed copy begins again.
  private static let (answerTime, patience, rest): (Int, Int, UInt64) = (5, 120, 900)

  unowned let shell: Shell
  private let shared: BookService
  private let (reading, writing): (Lane, Lane)
  private var fetch: Fetch?
  private var question: UInt32 = 0
  private var failure: (backup: Timestamp, retryAt: UInt64)?

  init(_ shell: Shell, shared: BookService) {
    (self.shell, self.shared) = (shell, shared)
    (reading, writing) = (shell.loop.lane(atOnce: 1, waiting: 8), shell.loop.lane(atOnce: 1, waiting: 1))
  }

  func tick(_ count: UInt64) {
    guard let current = fetch else { return count % 5 == 0 && isOperators ? beginIfWanted() : () }
    guard current.copy != nil else { return }
    fetch?.silentSeconds += 1
    if current.silentSeconds >= BackupCopyService.patience {
      end(nil, problem: "\(name(of: current.source)) does not answer")
    } else if (current.silentSeconds + 1) % BackupCopyService.answerTime == 0 {
      ask()
    }
  }

  func follow(_ event: NodeEvent) {
    guard let (host, bytes) = event.message(about: .backup) else { return }
    let isAwaited: Bool = host == fetch?.source && fetch?.copy != nil
    switch bytes.withUnsafeBytes({ try? BackupMessage($0) }) {
    case .want(let number, let backup, let offset, let file): serve(file, at: offset, of: backup, number, to: host)
    case .piece(question, let piece) where isAwaited:
      guard let copy = fetch?.copy else { return }
      work { () throws(Fault) in
        var copy: BackupCopy = copy
        try copy.take(piece)
        return copy
      }
    case .refused(question, let reason) where isAwaited: end(nil, problem: "\(name(of: host)) says: \(reason)")
    default: break
    }
  }

  private func serve(_ file: String, at offset: UInt64, of time: Timestamp, _ number: UInt32, to host: HostID) {
    guard let backup = BackupBook(shared.book).results.dailyBackup, backup.at == time, let folder = backup.path,
      backup.host?.id == identity.host.description
    else {
      return send(BackupMessage.refused(number: number, reason: "there is a newer one").bytes, about: .backup, to: host)
    }
    let read: @Sendable () -> BackupMessage = {
      do throws(Fault) {
        return .piece(number: number, try BackupCopy.piece(of: file, at: offset, in: folder))
      } catch {
        return .refused(number: number, reason: error.sentence)
      }
    }
    reading.run(read) { [weak self] answer in if let answer { self?.send(answer.bytes, about: .backup, to: host) } }
  }

  private func beginIfWanted() {
    let book = BackupBook(shared.book)
    guard let backup = book.results.dailyBackup, let source = backup.host.flatMap({ HostID($0.id) }),
      source != identity.host, memberState(of: source) == .alive, !book.hasCopy(at: hostName(identity.host)),
      failure?.backup != backup.at || loop.now.monotonic >= failure?.retryAt ?? 0
    else { return }
    // A host that has failed makes way for the next.
    func rank(_ host: HostID) -> (Int, HostID) {
      (book.hasCopy(at: hostName(host)) ? 0 : book.hasFailed(at: hostName(host)) ? 2 : 1, host)
    }
    let ahead: Int = memberViews.count {
      $0.status == .alive && $0.host != source && sharesBook($0.host) && rank($0.host) < rank(identity.host)
    }
    guard ahead < BackupCopyService.keepers else { return }
    fetch = Fetch(backup: backup.at, source: source, withdrawal: book.withdrawal)
    let (shelf, retention): (BackupShelf, BackupRetention) = (backupShelf, BackupRetention(book.schedule ?? .standard))
    work { () throws(Fault) in try BackupCopy(on: shelf, keeping: retention) }
  }

  private func work(_ step: @escaping @Sendable () throws(Fault) -> BackupCopy) {
    fetch?.copy = nil
    writing.run({ Result(catching: step) }) { [weak self] result in
      guard let self, let result else { return }
      switch result {
      case .failure(let fault): end(nil, problem: fault.sentence)
      case .success(let copy) where copy.result != nil: end(copy.result, problem: nil)
      case .success(let copy):
        fetch?.copy = copy
        fetch?.silentSeconds = 0
        question &+= 1
        ask()
      }
    }
  }

  private func ask() {
    guard let fetch, let copy = fetch.copy else { return }
    let message: BackupMessage = .want(number: question, backup: fetch.backup, offset: copy.offset, file: copy.file)
    send(message.bytes, about: .backup, to: fetch.source)
  }

  private func end(_ path: String?, problem: String?) {
    guard let fetch = fetch.take() else { return }
    let backup: Timestamp = fetch.backup
    if path == nil, fetch.withdrawal == BackupBook(shared.book).withdrawal {
      failure = (backup, loop.now.monotonic &+ Nanoseconds.seconds(BackupCopyService.rest))
    }
    var result = BackupResult(at: backup, path: path, problem: problem.map { "\(identity.name): \($0)" })
    result.host = hostName(identity.host)
    shared.set(BookKey.backupCopies + identity.host.description, to: JSONLine.encode(result))
  }
}
