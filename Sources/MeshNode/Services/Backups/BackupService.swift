import Backups
import Configuration
import Control
import EventLoop
import Gossip
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import SharedBook
import Wire

/// At home, starts `mesh-ctl backup` every day. On every class 0 host, reports how backups have ended.
final class BackupService: Service {
  /// Seconds for which a new home lets the game start before it makes up for a missed backup.
  private static let settling: UInt64 = 600

  unowned let shell: any ServiceShell
  private let shared: BookService
  private let maker: any BackupMaker
  /// Monotonic.
  private let startedAt: UInt64
  private var secondsAsHome: UInt64 = 0
  /// For the end of the backup.
  private var waiting: [ControlConnection] = []

  init(_ shell: any ServiceShell, shared: BookService, maker: any BackupMaker) {
    self.shell = shell
    self.shared = shared
    self.maker = maker
    startedAt = shell.loop.now.monotonic
  }

  private var book: BackupBook {
    let names: [String] = [BookKey.backupCopies, BookKey.backupFindings].flatMap(shared.book.values).map(\.name)
    return BackupBook(shared.book, revoked: Set(names.filter { HostID($0).map(identity.roster.isRevoked) == true }))
  }
  private var now: Timestamp { Timestamp(nanoseconds: loop.now.wall) }
  private var isHome: Bool { maker.isHome }

  func start() {
    let path: String = settings.node.dataDirectory + "/backups.json"
    guard PrivateFile.exists(path) else { return }
    guard let file = try? Files.read(path, atMost: 1 << 20), let entries = BackupBook.entries(ofStored: file, at: now)
    else {
      return announceBackup(
        "failed", .error, "\(path) cannot be read; check `mesh-ctl backup status`, and delete the file")
    }
    shared.change { book in
      for entry in entries where book.entries(under: entry.key).allSatisfy({ $0.stamp < entry.stamp }) {
        book.merge(entry)
      }
    }
  }

  func tick(_ count: UInt64) {
    secondsAsHome = isHome ? secondsAsHome + 1 : 0
    guard isHome, !maker.isRunning, count % 5 == 0 else { return }
    let book: BackupBook = book
    guard book.hasPlan else {
      let entry = Book.Entry(key: BookKey.backupSchedule, stamp: 0, value: BackupBook.value(of: .standard, at: now))
      return shared.change { $0.merge(entry) }
    }
    // The map state can be saved only while map-servers run.
    guard let schedule = book.schedule, !Maintenance(shared.book).isClosed(at: now.seconds) else { return }
    let late = UInt64((Int(DrillClock.localMinute) - schedule.minute + 1_440) % 1_440) * 60 + now.seconds % 60
    if secondsAsHome >= min(late, BackupService.settling),
      book.isDue(since: Timestamp(seconds: now.seconds - late), at: now)
    {
      run(isExtra: false)
    }
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case let request as BackupScheduleRequest:
      try requireOperatorsHost()
      shared.set(BookKey.backupSchedule, to: BackupBook.value(of: request.schedule, at: now))
      return answerWhenShared(connection)
    case let request as BackupResultRequest:
      note(request.result, isDaily: request.daily == true)
      return answerWhenShared(connection)
    case is WithdrawKeyRequest:
      try requireOperatorsHost()
      shared.change { BackupBook.withdrawKey(in: &$0, at: loop.now.wall / 1_000_000) }
      shared.whenFiled { [unowned self] in connection.send($0?.line() ?? reply.line()) }
      return .later
    case is BackupNowRequest:
      guard isHome else { throw Fault(.backupFailed, ["reason": "home cannot be reached from this host"]) }
      if !maker.isRunning { run(isExtra: true) }
      guard maker.isRunning else { break }
      waiting = waiting.filter(\.isOpen) + [connection]
      return .later
    case is BackupStatusRequest: break
    default: return nil
    }
    return .line(reply.line())
  }

  private func answerWhenShared(_ connection: ControlConnection) -> ControlAnswer {
    shared.whenShared(within: BookService.answerTime) { [unowned self] _ in connection.send(reply.line()) }
    return .later
  }

  private var reply: BackupStatusReply {
    let book: BackupBook = book
    var reply = BackupStatusReply()
    reply.schedule = (book.hasPlan || !isHome ? book.schedule : .standard)?.resolved(in: settings.backupFolder)
    (reply.lastAttempt, reply.lastBackup) = (book.results.lastAttempt, book.results.lastBackup)
    (reply.copies, reply.flaws) = (book.copies, book.flaws)
    let members: [HostID] =
      [identity.host] + identity.roster.hosts.filter { identity.roster.certificate(of: $0)?.trustClass == 0 }
    reply.keyCopies = book.keyCopies(among: members.map(hostName))
    reply.isWithdrawing = book.withdrawal.map { _ in
      members.contains {
        ($0 == identity.host || memberState(of: $0) == .alive) && !book.hasWithdrawnKey(at: hostName($0))
      }
    }
    reply.hasOperatorKey = PrivateFile.exists(settings.nodeFolder.operatorKey)
    return reply
  }

  var warnings: [Warning] {
    let book: BackupBook = book
    let canBeCopied: Bool = memberViews.contains {
      $0.host.description != book.results.dailyBackup?.host?.id && sharesBook($0.host) && $0.status != .revoked
    }
    let uptime: UInt64 = loop.now.monotonic &- startedAt
    let problem: String? = book.problem(
      at: now, canBeCopied: canBeCopied, hasJustStarted: uptime < Nanoseconds.seconds(2 * BackupService.settling))
    return problem.map { [Warning(.dailyBackupFailed, ["problem": $0])] } ?? []
  }

  func stop() { maker.stop() }

  private func run(isExtra: Bool) {
    let earlier: BackupResult? = book.results.dailyAttempt
    maker.run(isExtra: isExtra) { [weak self] problem in
      guard let self else { return }
      // Normally the command has told its result itself.
      if book.results.dailyAttempt == earlier {
        note(BackupResult(at: now, path: nil, problem: problem), isDaily: true)
      }
      while let connection = waiting.popLast() { connection.send(reply.line()) }
    }
  }

  private func note(_ result: BackupResult, isDaily: Bool) {
    var result: BackupResult = result
    result.host = hostName(identity.host)
    shared.set(BookKey.backupResults, to: book.value(noting: result, isDaily: isDaily))
    if let path = result.path, let host = result.host, PrivateFile.exists(settings.nodeFolder.operatorKey) {
      shared.set(
        BookKey.backupFolders + host.id, to: book.value(adding: PrivateFile.folder(of: path), toFoldersOf: host))
    }
    switch (result.path, result.problem) {
    case (let path?, nil): announceBackup("made", .notice, "made the backup \(path)")
    case (let path?, let problem?): announceBackup("incomplete", .warning, "the backup \(path) \(problem)")
    case (nil, let problem): announceBackup("failed", .warning, "a backup has failed: \(problem ?? "no reason")")
    }
  }
}

extension Service {
  var backupShelf: BackupShelf { BackupShelf(settings.backupFolder, of: identity.network) }

  func announceBackup(_ name: String, _ level: Logger.Level, _ text: String) {
    tell(
      Announcement(
        name: EventName(rawValue: "backup." + name), level: level, subject: identity.host,
        text: text.printable(limit: 1_000)))
  }
}

extension Settings {
  var backupFolder: String {
    ((try? PrivateFile.whole(node.dataDirectory)) ?? node.dataDirectory) + "/" + NodeFolder.backups
  }
}
