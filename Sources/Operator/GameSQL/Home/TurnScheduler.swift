import Wire

/// Runs the scripts of all shards one at a time, as a single map-server does.
///
/// A turn has the whole database for its first second. After that it keeps only the tables that it has named, so a locked
/// table or a dead host holds up only the scripts that need the same tables.
final class TurnScheduler {
  // In milliseconds.
  /// For a statement that blocks a game loop. Others wait without limit.
  private static let waitLimit: UInt64 = 28_000
  private static let exclusiveTime: UInt64 = 1_000
  private static let idleLimit: UInt64 = 3_000
  private static let turnLimit: UInt64 = 60_000
  private static let retryPause: UInt64 = 500
  /// No game loop waits longer for a script.
  private static let promotionLimit: UInt64 = 5_000
  private static let outdated: SQLOutcome = .unreachable(
    "a script that could not wait has changed what this script had read")

  private unowned let machine: any SQLMachine
  private let receipts: Receipts
  private let sweeper: ReceiptSweeper
  private var hasReportedReceipts: Bool = false
  /// In the order of their start.
  private var active: [Turn] = []
  /// In the order of arrival.
  private var queue: [Turn] = []
  /// The share of the host that was served last. A host that has been idle continues from here.
  private var currentShare: UInt64 = 0
  private var outage: (reason: String, retryAt: UInt64)?
  private var pausedUntil: UInt64 = 0
  private var promotedBy: UInt64 = 0

  init(_ machine: any SQLMachine, _ receipts: Receipts) {
    (self.machine, self.receipts, sweeper) = (machine, receipts, ReceiptSweeper(machine))
  }

  var isIdle: Bool { active.isEmpty && queue.isEmpty }

  func handle(_ message: ToHome, from host: TurnHost) {
    switch message {
    case .run(let request): return accept(request, from: host)
    case .release(let number): if let turn = host.turns[number] { end(turn) }
    case .close(let connection): host.sessions.close(connection: connection)
    }
    advance()
  }

  /// Turns that have begun go on, and so does whatever blocks a game loop.
  func pause(for milliseconds: UInt64) {
    pausedUntil = machine.now + milliseconds
    advance()
  }

  /// A new home's database refuses connections until it is the primary. Even game loops wait for that.
  func awaitPromotion() { promotedBy = machine.now + TurnScheduler.promotionLimit }

  private func outlastsOutage(_ request: HomeRequest) -> Bool { request.outlastsOutage || machine.now < promotedBy }

  private func isPaused(_ turn: Turn) -> Bool {
    machine.now < pausedUntil && turn.startedAt == nil && turn.pending?.request.blocks == false
  }

  func forget(_ host: TurnHost) {
    host.sessions.close(connection: nil)
    for turn in host.turns.values { end(turn) }
    advance()
  }

  /// Sends back the host's turns that have not begun, because the database is now elsewhere.
  func dismiss(_ host: TurnHost) {
    for turn in queue where turn.host === host { refuse(turn, .unreachable("home has moved")) }
  }

  func tick() {
    let now = machine.now
    sweeper.tick()
    for turn in active + queue {
      switch turn.state {
      case .waiting(let pending) where pending.request.blocks && now - pending.arrivedAt >= TurnScheduler.waitLimit:
        let busy: SQLOutcome = .unreachable("a table is locked, or other scripts keep the database busy")
        refuse(turn, outage.map { turn.host.outage($0.reason) } ?? busy)
      case .idle(let since):
        // A volunteer cannot keep its turn by sending more statements.
        let time = now - (turn.host.isTrusted ? since : turn.startedAt ?? since)
        guard time >= TurnScheduler.turnLimit || time >= TurnScheduler.idleLimit && mustYield(turn) else {
          break
        }
        turn.host.isSuspect = true
        end(turn, closesSessions: true)
      default: break
      }
    }
    advance()
  }

  private func accept(_ request: HomeRequest, from host: TurnHost) {
    func reject(_ outcome: SQLOutcome) { host.reply(FromHome(id: request.id, outcome)) }
    let turn = host.turns[request.turn] ?? Turn(request, of: host)
    if turn.isOpen {
      guard case .idle = turn.state else { return reject(.refused("the script's last statement is not finished")) }
    } else {
      guard !request.continues else { return reject(.unreachable("the script has lost its turn")) }
      // Waiting scripts must not shut out a game loop.
      let limit: Int = (host.isTrusted ? 8_192 : 512) + (request.blocks ? 64 : 0)
      guard host.turns.count < limit else { return reject(.crowded) }
      host.turns[turn.number] = turn
      host.share = max(host.share, currentShare)
      queue.append(turn)
    }
    turn.state = .waiting(Turn.Pending(request, of: host, at: machine.now))
    advance()
    guard turn.isOpen, turn.pending != nil, !request.blocks, !request.isDistant else { return }
    if outage != nil || isPaused(turn) || active.contains(where: { $0.isDistant || !isExclusive($0) }) {
      host.reply(FromHome(id: request.id, nil))
    }
  }

  private func advance() {
    for turn in active.reversed() where turn.pending != nil && isDeadlocked(turn) {
      refuse(turn, .unreachable("this script and a slow one need each other's tables"))
    }
    for turn in active where mayRun(turn) { run(turn) }
    func rank(_ turn: Turn) -> UInt64 {
      turn.host.isTrusted && turn.pending?.request.blocks == true ? 0 : turn.host.share + 1
    }
    while let turn = queue.filter({ !$0.host.isSuspect && !isPaused($0) && mayRun($0) })
      .min(by: { rank($0) < rank($1) })
    {
      queue.removeAll { $0 === turn }
      // A turn that is let in beside another does not prolong that one's second.
      turn.startedAt = active.first(where: isExclusive)?.startedAt ?? machine.now
      currentShare = max(currentShare, turn.host.share)
      active.append(turn)
      run(turn)
    }
  }

  private func isExclusive(_ turn: Turn) -> Bool { machine.now - (turn.startedAt ?? 0) < TurnScheduler.exclusiveTime }

  private func mustWait(_ turn: Turn, for other: Turn) -> Bool {
    guard let pending = turn.pending, turn !== other else { return false }
    // A blocked game loop cannot continue its other scripts.
    if pending.request.blocks, turn.sharesServer(with: other), turn.host.isTrusted || isExclusive(other) {
      guard case .running = other.state else { return false }
    }
    return turn.startedAt == nil && isExclusive(other) || pending.tables.contains(where: other.tables.contains)
  }

  private func mayRun(_ turn: Turn) -> Bool {
    guard let request = turn.pending?.request, !active.contains(where: { mustWait(turn, for: $0) }) else {
      return false
    }
    if outlastsOutage(request), machine.now < outage?.retryAt ?? 0 { return false }
    return turn.sessions.contains { $0.serves(request) } || turn.host.sessions.hasRoom
  }

  /// Scripts that can wait take a turn only from a volunteer. A volunteer's repetition does not, or two long turns would
  /// end each other forever.
  private func mustYield(_ turn: Turn) -> Bool {
    (active + queue).contains { other in
      guard let request = other.pending?.request, mustWait(other, for: turn) else { return false }
      let isRepeated: Bool = request.mark?.restoredTime ?? 0 != 0
      return request.blocks || !turn.host.isTrusted && (other.host.isTrusted || !isRepeated)
    }
  }

  private func isDeadlocked(_ turn: Turn) -> Bool {
    var (unseen, open) = (active, [turn])
    while let waiter = open.popLast() {
      if mustWait(waiter, for: turn) { return true }
      open += unseen.filter { mustWait(waiter, for: $0) }
      unseen.removeAll { mustWait(waiter, for: $0) }
    }
    return false
  }

  private func run(_ turn: Turn) {
    guard let pending = turn.pending else { preconditionFailure("only a waiting turn can run") }
    if let outcome = pending.claim.flatMap(receipts.redeem) { return answerAgain(pending, of: turn, with: outcome) }
    switch pending.isWrite ? turn.reads.takeDoubt() : nil {
    case .unknown: refuse(turn, TurnScheduler.outdated)
    case .overtaken(let read):
      execute(read.pending.request, in: turn) { [self] outcome in
        turn.state = .waiting(pending)
        guard turn.isOpen else { return end(turn) }
        guard read.isConfirmed(by: outcome) else { return refuse(turn, TurnScheduler.outdated) }
        turn.reads.note(read.pending, outcome)
      }
    case nil:
      turn.tables.formUnion(pending.tables)
      for other in active where pending.isWrite && other !== turn { other.reads.noteForeignWrite(to: pending.tables) }
      let ticket: Ticket? = turn.drafts.takeTicket(for: pending)
      if ticket?.isWrite == true { sweeper.noteReceipt(isLog: pending.request.isLog) }
      execute(pending.request, in: turn, ticket: ticket) { [self] ending in
        reportMissingReceipt(ending, of: pending.request.shard)
        var outcome: SQLOutcome = ending
        // Nobody knows whether the write has happened, so it must not be sent again.
        if case .lost = ending, ending != .homeLost, pending.isWrite, pending.request.mark?.needsReceipt == true {
          outcome = .broken
        }
        receipts.note(outcome, of: pending, in: turn)
        finish(pending, of: turn, outcome)
      }
    }
  }

  /// The new session gets what the statement has left in the old one: a read's variables and locks, or a write's id.
  private func answerAgain(_ pending: Turn.Pending, of turn: Turn, with outcome: SQLOutcome) {
    var request = pending.request
    if pending.isWrite { request.statement = outcome.echo }
    turn.tables.formUnion(pending.tables)
    execute(request, in: turn) { [self] _ in finish(pending, of: turn, outcome) }
  }

  /// Once, because it lasts until the operator acts.
  private func reportMissingReceipt(_ outcome: SQLOutcome, of shard: ShardID) {
    guard !hasReportedReceipts, case .done(let result) = outcome, let problem = result.receiptProblem else { return }
    hasReportedReceipts = true
    machine.tell(
      .problem(shard, "a write could run twice if home fails, because \(Ticket.table) is unusable: \(problem)"))
  }

  private func execute(
    _ request: HomeRequest, in turn: Turn, ticket: Ticket? = nil, then handle: @escaping (SQLOutcome) -> Void
  ) {
    let known = turn.sessions.first { $0.serves(request) }
    let entry = known ?? turn.host.sessions.take(for: request)
    if known == nil { turn.sessions.append(entry) }
    turn.state = .running
    let statement: SQLStatement = entry.rowCount.take().map(request.statement.withRowCount) ?? request.statement
    entry.session.run(SQLJob(statement, settings: request.settings, continues: known != nil, ticket: ticket)) {
      [self] in
      handle($0)
      advance()
    }
  }

  private func finish(_ pending: Turn.Pending, of turn: Turn, _ outcome: SQLOutcome) {
    let request = pending.request
    turn.state = .idle(since: machine.now)
    switch outcome {
    case .done, .error:
      outage = nil
      if pending.isWrite, pending.claim != nil {
        turn.sessions.first { $0.serves(request) }?.rowCount = outcome.rowCount
      }
      if request.isLast || !turn.isOpen { end(turn) } else { turn.reads.note(pending, outcome) }
    case .lost, .refused: end(turn, closesSessions: true)
    case .unreachable(let reason):
      outage = (reason, machine.now + TurnScheduler.retryPause)
      let triesAgain = turn.isOpen && outlastsOutage(request) && !request.continues
      end(turn)
      guard triesAgain else { return turn.host.reply(FromHome(id: request.id, turn.host.outage(reason))) }
      let again = Turn(request, of: turn.host)
      again.state = .waiting(pending)
      turn.host.turns[again.number] = again
      queue.insert(again, at: 0)
      return turn.host.reply(FromHome(id: request.id, nil))
    }
    turn.host.reply(FromHome(id: request.id, outcome))
  }

  private func refuse(_ turn: Turn, _ outcome: SQLOutcome) {
    guard let request = turn.pending?.request else { preconditionFailure("only a waiting turn can be refused") }
    end(turn, closesSessions: true)
    turn.host.reply(FromHome(id: request.id, outcome))
  }

  /// A running statement keeps its tables until it has finished.
  private func end(_ turn: Turn, closesSessions: Bool = false) {
    if turn.isOpen { turn.host.turns[turn.number] = nil }
    if case .running = turn.state { return }
    guard let start = turn.startedAt else { return queue.removeAll { $0 === turn } }
    active.removeAll { $0 === turn }
    turn.host.share += 1 + min(machine.now - start, TurnScheduler.idleLimit)
    for entry in turn.sessions { turn.host.sessions.giveBack(entry, closes: closesSessions) }
  }
}
