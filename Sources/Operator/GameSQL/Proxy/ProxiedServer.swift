/// The SQL of one map-server: where each statement goes, how long it may take, and what the node is told.
final class ProxiedServer {
  /// One of the map-server's connections.
  final class Channel {
    var origin: Routing.Origin
    fileprivate(set) var settings: SessionSettings
    let isLog: Bool
    let local: LocalSession
    fileprivate let number: UInt64
    /// It is a `ScriptConnection`, and not one of the MySQL connections of C++ code.
    fileprivate let isScriptConnection: Bool

    fileprivate init(
      _ origin: Routing.Origin, isLog: Bool, _ settings: SessionSettings, _ local: LocalSession, number: UInt64
    ) {
      (self.origin, self.isLog, self.settings, self.local, self.number) = (origin, isLog, settings, local, number)
      isScriptConnection = origin == .script
    }
  }

  struct Query {
    var statement: SQLStatement
    /// `nil` gives the statement a turn of its own.
    var turn: UInt64?
    var blocks: Bool = true
    var isLast: Bool = false
    /// For messages.
    var npc: String?
    var mark: RunMark?
  }

  // In milliseconds.
  private static let longPatience: UInt64 = 30_000
  private static let blockingPatience: UInt64 = 5_000
  /// For blocking statements after one has timed out, so that an outage does not freeze the game again and again.
  private static let outagePatience: UInt64 = 300
  private static let outageMemory: UInt64 = 10_000

  var user: ProxyUser
  private unowned let machine: any SQLMachine
  private let home: HomeClient
  private let routing: Routing
  private var channels: [Channel] = []
  /// Turns that home has begun.
  private var openTurns: Set<UInt64> = []
  private var blockedSince: UInt64?
  private var hasBlocked: Bool = false
  private var statements: UInt32 = 0
  private var timedOutAt: UInt64?
  private let hold: WriteHold = WriteHold()

  init(_ user: ProxyUser, _ machine: any SQLMachine, _ home: HomeClient, _ routing: Routing) {
    (self.user, self.machine, self.home, self.routing) = (user, machine, home, routing)
  }

  var isBlocked: Bool { blockedSince != nil }

  func open(_ origin: Routing.Origin, isLog: Bool, settings: SessionSettings) -> Channel {
    let local = LocalSession(machine, isLog: isLog) { [unowned machine, shard = user.shard] in
      machine.tell(.problem(shard, $0))
    }
    let channel = Channel(origin, isLog: isLog, settings, local, number: home.newNumber())
    channels.append(channel)
    return channel
  }

  /// rAthena gives all its connections the same code page.
  var stockSettings: SessionSettings { channels.first { $0.origin == .code }?.settings ?? user.settings }

  func close(_ channel: Channel) {
    channels.removeAll { $0 === channel }
    channel.local.close()
    home.close(connection: channel.number)
  }

  func newTurn() -> UInt64 { home.newNumber() }
  func isOpen(turn: UInt64) -> Bool { openTurns.contains(turn) }

  func release(turn: UInt64) {
    openTurns.remove(turn)
    home.release(turn: turn)
  }

  /// - Parameter hear: as for `HomeClient.run`.
  func run(_ query: Query, on channel: Channel, hear: @escaping (SQLOutcome?) -> Void) {
    let outline = StatementOutline(query.statement)
    let target = routing.target(of: outline, from: channel.origin, isHomeReachable: home.isReachable)
    guard routing.holdsWrites else { return run(query, outline, at: target, on: channel, hear) }
    let note: (TrialStatement.Kind) -> Void = { [self] in
      if target == .operators {
        machine.tell(.trial(TrialStatement($0, query.statement.bytes(characterSet: "binary"))))
      }
    }
    let session: WriteHold.Session = { [self] statement, setting, answer in
      var step = query
      (step.statement, step.mark) = (statement, nil)
      channel.settings.remember(setting)
      run(step, StatementOutline(statement), at: target, on: channel) { outcome in
        if let outcome { answer(outcome) } else { hear(nil) }
      }
    }
    let noteWrite: () -> Void = { note(channel.origin == .code ? .codeWrite : .scriptWrite) }
    hold.run(query.statement, outline, in: session, noteWrite: noteWrite) { outcome in
      if channel.origin == .code, case .done(let result) = outcome, result.isEmptyListOfMaps { note(.emptyMapQuery) }
      hear(outcome)
    }
  }

  private func run(
    _ query: Query, _ outline: StatementOutline, at target: Routing.Target, on channel: Channel,
    _ hear: @escaping (SQLOutcome?) -> Void
  ) {
    let start = machine.now
    if query.blocks { blockedSince = start }
    let patience = patience(for: query, on: channel)
    let finish: (SQLOutcome?) -> Void = { [self] outcome in
      guard let outcome else { return hear(nil) }
      if query.blocks { blockedSince = nil }
      switch outcome {
      case .done:
        if outline.kind == .setting { channel.settings.remember(query.statement.bytes(characterSet: "binary")) }
      case .error: break
      // The script waits and tries again, and the extension reports a long wait.
      case .unreachable where !query.blocks, .lost where !query.blocks: break
      case .unreachable, .lost, .refused:
        if query.blocks, machine.now - start >= patience.unsent ?? .max { timedOutAt = machine.now }
        report(outcome, of: outline, by: query.npc)
      }
      hear(outcome)
    }
    let reachesOperator = target == .operators || channel.isLog && outline.kind == .rows
    if reachesOperator, !user.hasOwnedShard, !channel.isScriptConnection, !outline.kind.isHarmless {
      // The shard's owner runs the same code. The extension keeps the writes of a standby's scripts back by itself.
      finish(.done(SQLResult()))
    } else if target == .host {
      if query.isLast, let turn = query.turn { release(turn: turn) }
      let job = SQLJob(query.statement, settings: channel.settings)
      channel.local.run(job, outline, patience: patience.total, done: finish)
    } else if routing.isVolunteer, query.statement.size > HostStreams.volunteerSizeLimit {
      finish(.refused("a volunteer's statement may have at most 64 KiB"))
    } else {
      sendHome(query, on: channel, patience, isRepeatable: outline.kind.isHarmless, finish)
    }
  }

  private func sendHome(
    _ query: Query, on channel: Channel, _ patience: HomeClient.Patience, isRepeatable: Bool,
    _ finish: @escaping (SQLOutcome?) -> Void
  ) {
    var request = HomeRequest(query.statement)
    (request.server, request.shard, request.connection) = (user.number, user.shard, channel.number)
    (request.isLog, request.settings, request.blocks) = (channel.isLog, channel.settings, query.blocks)
    (request.turn, request.mark) = (query.turn ?? newTurn(), query.mark)
    // The start-up scripts of a standby must not hold up the game.
    request.isLast = query.isLast || query.turn == nil || user.isLoading
    request.continues = openTurns.remove(request.turn) != nil
    request.outlastsOutage = !query.blocks || user.isLoading
    statements &+= 1
    hasBlocked = hasBlocked || query.blocks
    home.run(request, patience: patience) { [self] outcome in
      switch outcome {
      case .done, .error: if !request.isLast { openTurns.insert(request.turn) }
      // A map-server must not finish loading without its data.
      case .unreachable where user.isLoading, .lost where user.isLoading && isRepeatable:
        if query.blocks, channels.contains(where: { $0 === channel }) {
          return sendHome(query, on: channel, patience, isRepeatable: isRepeatable, finish)
        }
      default: break
      }
      finish(outcome)
    }
  }

  private func patience(for query: Query, on channel: Channel) -> HomeClient.Patience {
    let (long, short) = (ProxiedServer.longPatience, ProxiedServer.blockingPatience)
    if user.isLoading || !query.blocks { return HomeClient.Patience() }
    if let timedOutAt, machine.now - timedOutAt < ProxiedServer.outageMemory {
      return HomeClient.Patience(unsent: 0, total: ProxiedServer.outagePatience)
    }
    return HomeClient.Patience(unsent: short, total: channel.isScriptConnection ? short : long)
  }

  private func report(_ outcome: SQLOutcome, of outline: StatementOutline, by npc: String?) {
    let fate = if case .lost = outcome { "may or may not have run" } else { "did not run" }
    let author = npc.map { " by the script \($0)" } ?? ""
    machine.tell(.problem(user.shard, "\(outline.summary)\(author) \(fate): \(outcome.problem ?? "")"))
  }

  func tick() { for channel in channels { channel.local.tick() } }

  /// Once a second.
  func reportActivity() {
    let wait = blockedSince.map { machine.now - $0 } ?? 0
    if statements > 0 || wait > 0 {
      machine.tell(.activity(server: user.number, statements: statements, hasBlocked: hasBlocked || wait > 0))
    }
    (statements, hasBlocked) = (0, false)
    if stockSettings != user.settings { machine.tell(.settings(server: user.number, stockSettings)) }
    if user.isLoading, wait / 1_000 % 60 == 30 {
      let reason = home.isReachable ? "the database is down, or a table is locked" : HomeClient.noRoute
      machine.tell(.problem(user.shard, "a start-up query is waiting: \(reason)"))
    }
  }
}
