import Control
import Database
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import KeyStore
import Wire

/// Keeps this host's MariaDB server running, and carries out the core's tasks in it. Any failed task restarts the server.
final class DatabaseRunner {
  /// In a fresh clone: the position of its rows.
  static let cloneMark: String = "cloned-at"
  private static let startLimit: Int = 3

  var report: (ReplicaInput) -> Void = { _ in }
  /// Everything that writes or flushes, so that nothing overtakes a seal.
  let control: SessionLane
  private let measuring: SessionLane
  private let around: Surroundings
  private var child: Child?
  private var isUp: Bool = false
  private var failedStarts: Int = 0
  /// While set, an ended server stays down and this is called instead.
  private var stopped: (() -> Void)?
  /// Rises with each change of the database's role. Answers from an earlier phase are dropped.
  private var phase: UInt64 = 0
  private var term: (number: UInt32, base: LogPosition)?
  private var hasServed: Bool = false
  private var recordedEvents: ScheduledEvents.State?
  /// The definition of the attachments' table when the mail escrow was last told to follow it.
  private var seenAttachments: String?

  init(_ around: Surroundings) {
    self.around = around
    (control, measuring) = (SessionLane(around, answerSeconds: 300), SessionLane(around, answerSeconds: 10))
  }

  // MARK: The process

  func start() {
    let folder = around.site.folder
    guard child == nil else { return }
    stopped = nil
    // The package may have been upgraded since the last start.
    around.ownFacts.mariadb = (try? ReplicaServer.series())?.description ?? ""
    guard folder.hasDatabase else { return report(.databaseMissing) }
    // A crash may have damaged the relay log, and nothing in it has been confirmed.
    let script = #"rm -f database/relay* database/master.info; exec "$@" >>database.log 2>&1"#
    var plan = ChildPlan("sh", ["-c", script, "sh"] + around.site.server.words(replicates: true))
    plan.directory = folder.path
    do throws(UVError) {
      child = try around.loop.spawn(plan) { [unowned self] _, exit in ended("MariaDB has ended (\(exit))") }
      awaitAnswer()
    } catch {
      ended("MariaDB cannot be started: \(error.message)")
    }
  }

  /// The server stays down until the next `start`.
  func stop(signal: Int32, then done: @escaping () -> Void) {
    (stopped, phase) = (done, phase + 1)
    guard let child else { return done() }
    try? child.kill(signal: signal)
  }

  private func awaitAnswer() {
    let (mark, phase) = (around.site.folder.path + "/database/" + DatabaseRunner.cloneMark, phase)
    control.run { session throws(DatabaseFailure) in
      guard PrivateFile.exists(mark) else { return }
      guard let bytes = try? Files.read(mark, atMost: 1 << 20),
        let position = LogPosition(String(decoding: bytes.prefix { $0 != 0x0a }, as: UTF8.self))
      else { throw DatabaseFailure("\(mark) has no position") }
      try session.adopt(clonedAt: position)
      guard unlink(mark) == 0, (try? Files.synchronizeDirectory(of: mark)) != nil else {
        throw DatabaseFailure("\(mark) cannot be removed")
      }
    } then: { [unowned self] result in
      guard phase == self.phase else { return }
      guard case .success = result else {
        return around.after(25) { [unowned self] in if phase == self.phase { awaitAnswer() } }
      }
      adaptToSeries()
    }
  }

  /// `mariadb-upgrade` also fails for one broken view, which must not keep the database from serving.
  private func adaptToSeries() {
    run { [folder = around.site.folder, series = around.ownFacts.series] session throws(DatabaseFailure) in
      try SeriesUpgrade.keepCollations(on: session.connection)
      return series.map { (try? SeriesUpgrade.upgradeTables(in: folder, to: $0)) != nil } ?? true
    } then: { [unowned self] (isUpgraded: Bool) in
      (isUp, failedStarts) = (true, 0)
      let problem: String = "mariadb-upgrade has failed; see \(around.site.folder.databaseLog), and restart the node"
      around.setProblem(of: "database", isUpgraded ? nil : problem)
      report(.databaseUp)
    }
  }

  private func ended(_ reason: String) {
    failedStarts = isUp ? 0 : failedStarts + 1
    (child, isUp, hasServed, term, phase) = (nil, false, false, nil, phase + 1)
    for lane in [control, measuring] { lane.disconnect() }
    if let stopped { return stopped() }
    around.setProblem(of: "database", "\(reason); see \(around.site.folder.databaseLog)")
    let isBroken = failedStarts >= DatabaseRunner.startLimit
    report(.databaseDown)
    if isBroken { report(.databaseBroken) }
    around.after(isBroken ? 60_000 : UInt64(failedStarts) * 1_000) { [unowned self, phase] in
      if phase == self.phase { start() }
    }
  }

  // MARK: Tasks

  /// Ends the present role at once. The returned function seals the database.
  func prepareSeal() -> () -> Void {
    (phase, term) = (phase + 1, nil)
    return { [unowned self, phase] in
      guard phase == self.phase else { return }
      run({ [hasServed] session throws(DatabaseFailure) in try session.seal(hasServed: hasServed) }) { [unowned self] in
        report(.sealed($0))
      }
      hasServed = false
    }
  }

  func follow(term: UInt32) {
    phase += 1
    run({ session throws(DatabaseFailure) in try session.follow() }) { [unowned self] in watch(after: nil, in: term) }
  }

  func promote(term number: UInt32, from log: SealedLog) {
    (phase, hasServed, recordedEvents, seenAttachments) = (phase + 1, true, nil, nil)
    run { [site = around.site] session throws(DatabaseFailure) in
      let base = try session.promote(term: number, from: log)
      return (base, site.isDatabaseOnly ? [] : try session.events.resume(runsAtFirst: site.server.charter.runsEvents))
    } then: { [unowned self] (base: LogPosition, problems: [String]) in
      for problem in problems { around.tell(.event(isProblem: true, problem)) }
      term = (number, base)
      report(.promoted(base: base))
    }
  }

  /// A change of an event is recorded first, so that the gate confirms the two together.
  /// The mail escrow follows an `ALTER TABLE` first too, so no player can see an item that the escrow cannot hold.
  func measure(_ game: HomeGame?) {
    guard let term else { return }
    run(on: measuring) { [isDatabaseOnly = around.site.isDatabaseOnly] session throws(DatabaseFailure) in
      let end: UInt64 = try session.end(of: term.number, base: term.base)
      let events: ScheduledEvents.State? = isDatabaseOnly ? nil : session.events.state()
      let attachments: String? = game.flatMap { GameTables($0, on: session.connection).definitionOfAttachments() }
      return (end, events, attachments)
    } then: { [unowned self] (end: UInt64, events: ScheduledEvents.State?, attachments: String?) in
      if let game, let attachments, attachments != seenAttachments {
        seenAttachments = attachments
        return followAttachments(of: game)
      }
      guard let events, events != recordedEvents else { return report(.measured(end)) }
      recordedEvents = events
      run { session throws(DatabaseFailure) in
        try session.events.record(events)
        return try session.end(of: term.number, base: term.base)
      } then: { [unowned self] in
        report(.measured($0))
      }
    }
  }

  /// Continues the measurement even after a failure, because the shell tries again every minute.
  private func followAttachments(of game: HomeGame) {
    control.run { session throws(DatabaseFailure) in
      try GameTables(game, on: session.connection).followAttachments()
    } then: { [unowned self, phase] result in
      guard phase == self.phase else { return }
      if case .failure(let failure) = result {
        around.tell(.event(isProblem: true, "the mail escrow cannot be updated yet: \(failure.description)"))
      }
      measure(game)
    }
  }

  func flush(upTo sequence: UInt64) {
    guard let term else { return }
    run({ session throws(DatabaseFailure) in try session.record(sequence, in: term.number) }) { [unowned self] in
      report(.flushed(sequence))
    }
  }

  private func watch(after known: LogPosition?, in term: UInt32) {
    run { session throws(DatabaseFailure) in
      let position = try session.awaitWrites(after: known, in: term)
      return (position, position == known ? try session.replicationFailure() : nil)
    } then: { [unowned self, phase] (position: LogPosition, failure: (isDiverged: Bool, reason: String)?) in
      if let failure {
        around.tell(.event(isProblem: true, "replication has stopped: \(failure.reason)"))
        return report(.replicationStopped(isDiverged: failure.isDiverged))
      }
      if position != known { report(.applied(position)) }
      if phase == self.phase { watch(after: position, in: term) }
    }
  }

  private func run<Value: Sendable>(
    on lane: SessionLane? = nil, _ job: @escaping @Sendable (ReplicaSession) throws(DatabaseFailure) -> Value,
    then done: @escaping (Value) -> Void
  ) {
    (lane ?? control).run(job) { [unowned self, phase] result in
      guard phase == self.phase else { return }
      switch result {
      case .success(let value): done(value)
      case .failure(let failure):
        around.tell(.event(isProblem: true, "restarting MariaDB: \(failure.description)"))
        self.phase += 1
        try? child?.kill(signal: SIGKILL)
      }
    }
  }
}
