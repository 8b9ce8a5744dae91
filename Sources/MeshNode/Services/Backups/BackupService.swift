import Configuration
import Control
import EventLoop
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import Wire

/// Starts `mesh-ctl backup` every day, remembers how backups have ended, and warns of an operator key without one.
final class BackupService: Service {
  unowned let shell: Shell
  private let file: BookFile<BackupBook>
  private var book: BackupBook = BackupBook()
  private var clock: DrillClock = DrillClock()
  private var child: Child?

  init(_ shell: Shell) {
    self.shell = shell
    file = BookFile(shell.loop, path: shell.settings.node.dataDirectory + "/backups.json", unwritten: .stateNotWritten)
  }

  private var now: Timestamp { Timestamp(nanoseconds: loop.now.wall) }
  private var isHome: Bool {
    shell.rathena?.duties.bridge != nil && !settings.operatorTree.isEmpty && shell.rathena?.homeRole != .replica
  }

  private var isOperatorKeySaved: Bool? {
    let folder = settings.nodeFolder
    return PrivateFile.exists(folder.operatorKey) ? PrivateFile.exists(folder.operatorKeySaved) : nil
  }

  /// Completes the sentence "the operator key …".
  private var operatorKeyProblem: String? {
    if let isOperatorKeySaved { return isOperatorKeySaved ? nil : "has no backup" }
    // A single home lacks the key only if the operator keeps it elsewhere.
    guard isHome, settings.home.isEnabled, !PrivateFile.exists(settings.nodeFolder.operatorKeySaved) else { return nil }
    return "is not on this home, so new backups lack it"
  }

  func start() {
    do throws(Fault) {
      book = try file.load() ?? book
    } catch {
      announce("failed", .error, "the backup schedule is lost; set it again: \(error.sentence)")
    }
  }

  func tick(_ count: UInt64) {
    file.flush()
    guard clock.isDue(book.schedule.map { UInt16($0.minute) }, at: DrillClock.localMinute),
      let schedule = book.schedule,
      isHome, child == nil
    else { return }
    run(schedule)
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case let request as BackupScheduleRequest:
      guard isHome || request.schedule == nil else {
        let view = BridgeView(host: hostName(identity.host), role: .none, bridge: shell.roles.bridge.map(hostName))
        throw Fault(.backupFailed, ["reason": "this host is not home"], notes: view.homeAdvice(nil))
      }
      book.set(request.schedule, at: now)
      file.store(book)
    case let request as BackupResultRequest: note(request.result)
    case is BackupStatusRequest: break
    default: return nil
    }
    var reply = BackupStatusReply()
    (reply.schedule, reply.lastAttempt, reply.lastBackup) = (book.schedule, book.lastAttempt, book.lastBackup)
    reply.isOperatorKeySaved = isOperatorKeySaved
    return .line(reply.line())
  }

  var warnings: [Warning] {
    guard isHome || shell.rathena?.homeRole != nil else { return [] }
    let faults: [Fault?] = [
      operatorKeyProblem.map { Fault(.operatorKeyUnsaved, ["problem": $0]) },
      (isHome ? book.problem(at: now) : nil).map { Fault(.dailyBackupFailed, ["problem": $0]) }, file.fault,
    ]
    return faults.compactMap(\.self).map { Warning($0, subject: hostName(identity.host)) }
  }

  /// A replica's schedule is a copy of the earlier home's.
  func homeRoleChanged(from before: HomeRole) { if before == .replica { start() } }

  func stop() { child.take()?.close() }

  private func run(_ schedule: BackupSchedule) {
    let options = shell.options
    let values: [(String, String?)] =
      [
        ("dir", options.folder), ("config", options.configuration), ("keep", "\(schedule.keep)"),
        ("client-options", schedule.options),
      ] + options.assignments.map { ("set", $0) }
    let words = values.compactMap { name, value in value.map { "--\(name)=\($0)" } }
    var plan = ChildPlan(
      ProgramFolder.path + "/mesh-ctl",
      ["backup", "run", schedule.folder, "--quiet", "--no-input"] + words + (schedule.logs ? [] : ["--no-logs"]))
    plan.output = .null
    let earlier = book.lastAttempt
    do throws(UVError) {
      child = try loop.spawn(plan) { [weak self] _, exit in
        guard let self else { return }
        child = nil
        // Normally the command has told its result itself.
        guard book.lastAttempt == earlier else { return }
        note(BackupResult(at: now, path: nil, problem: "mesh-ctl has ended (\(exit)); see the node's log"))
      }
    } catch {
      note(BackupResult(at: now, path: nil, problem: "cannot start \(plan.executable): \(error.message)"))
    }
  }

  private func note(_ result: BackupResult) {
    book.note(result)
    file.store(book)
    switch (result.path, result.problem) {
    case (let path?, nil): announce("made", .notice, "made the backup \(path)")
    case (let path?, let problem?): announce("incomplete", .warning, "the backup \(path) \(problem)")
    case (nil, let problem): announce("failed", .warning, "a backup has failed: \(problem ?? "no reason")")
    }
  }

  private func announce(_ name: String, _ level: Logger.Level, _ text: String) {
    tell(
      Announcement(
        name: EventName(rawValue: "backup." + name), level: level, subject: identity.host,
        text: text.printable(limit: 1_000)))
  }
}
