/// Brings this host's statements to the operator's database, and gives each an outcome. None is sent twice.
final class HomeClient {
  /// In milliseconds. `nil` is without limit.
  struct Patience {
    /// While home cannot be reached.
    var unsent: UInt64?
    var total: UInt64?
  }

  private enum Route { case bridge, direct }

  private struct Call {
    let request: HomeRequest
    let patience: Patience
    let startedAt: UInt64
    let hear: (SQLOutcome?) -> Void
    var route: Route?
  }

  static let noRoute: String = "no bridge with the operator's database answers; home may be down"

  /// The tree names a database on another machine. That counts as the operator's until a bridge offers its own.
  var hasRemoteDatabase: Bool = false
  /// This host's own database is the operator's, so it needs the bridge only to take turns with other hosts.
  var hasOperatorDatabase: Bool
  /// Of this host's own scheduler.
  var ownAdmission: Admission = .open
  private unowned let machine: any SQLMachine
  private let bridge: BridgeStream
  private let scheduler: TurnScheduler
  private let own: TurnHost
  private var calls: [UInt64: Call] = [:]
  private var unsent: [UInt64] = []
  private var turnRoutes: [UInt64: Route] = [:]
  /// The scheduler's answers wait here, because acting on them calls the scheduler.
  private var directAnswers: [FromHome] = []
  private var lastNumber: UInt64

  init(_ machine: any SQLMachine, _ bridge: BridgeStream, _ scheduler: TurnScheduler, hasOperatorDatabase: Bool) {
    (self.machine, self.bridge, self.scheduler) = (machine, bridge, scheduler)
    (self.hasOperatorDatabase, own) = (hasOperatorDatabase, TurnHost(machine, isTrusted: true))
    // A late answer for an earlier process must not match.
    lastNumber = machine.randomNumber() >> 1
    own.reply = { [unowned self] in directAnswers.append($0) }
    bridge.answered = { [unowned self] in deliver($0) }
    bridge.broke = { [unowned self] in
      for id in calls.keys.sorted() where calls[id]?.route == .bridge {
        deliver(FromHome(id: id, .homeLost))
      }
    }
  }

  var isIdle: Bool { calls.isEmpty }
  var isReachable: Bool { route != nil && admission != .closed }
  private var admission: Admission { route == .direct ? ownAdmission : bridge.admission }
  private var hasOpenTurn: Bool { !turnRoutes.isEmpty || calls.values.contains { $0.route != nil } }
  private var hasDirectRoute: Bool { hasOperatorDatabase || hasRemoteDatabase && !bridge.hasAnswered }
  private var route: Route? { bridge.isUp ? .bridge : hasDirectRoute ? .direct : nil }

  func copyReceipts(to share: @escaping (ReceiptCopy) -> Void) { own.copyReceipt = share }

  /// For a turn or a connection.
  func newNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }

  /// - Parameter hear: may get `nil` if the outcome will take a while, and then gets the outcome.
  func run(_ request: HomeRequest, patience: Patience, hear: @escaping (SQLOutcome?) -> Void) {
    var request = request
    request.id = newNumber()
    request.isDistant = route != .direct && bridge.isDistant
    calls[request.id] = Call(request: request, patience: patience, startedAt: machine.now, hear: hear)
    unsent.append(request.id)
    sendWaiting()
    if request.isDistant || calls[request.id]?.route == nil { hear(nil) }
  }

  /// Nothing more is heard of the turn's statement.
  func release(turn: UInt64) {
    if let id = calls.first(where: { $0.value.request.turn == turn })?.key { calls[id] = nil }
    if let route = turnRoutes.removeValue(forKey: turn) { send(.release(turn: turn), by: route) }
  }

  func close(connection: UInt64) {
    for route in [Route.bridge, .direct] { send(.close(connection: connection), by: route) }
  }

  /// After each event.
  func settle() {
    sendWaiting()
    while !directAnswers.isEmpty { deliver(directAnswers.removeFirst()) }
    if bridge.admission == .closed, !hasOpenTurn { bridge.confirmStop() }
  }

  func tick() {
    own.isSuspect = false
    if !hasDirectRoute { scheduler.dismiss(own) }
    let late = calls.filter { _, call in
      machine.now - call.startedAt >= (call.route == nil ? call.patience.unsent : call.patience.total) ?? .max
    }
    for (id, call) in late.sorted(by: { $0.key < $1.key }) {
      deliver(FromHome(id: id, call.route == nil ? .unreachable(HomeClient.noRoute) : .late))
    }
  }

  private func sendWaiting() {
    guard !unsent.isEmpty else { return }
    guard let best = route else { return unsent.removeAll { calls[$0] == nil } }
    let requests = unsent.compactMap { calls[$0]?.request }
    unsent = []
    for request in requests {
      guard isAdmitted(request) else {
        unsent.append(request.id)
        continue
      }
      let route = turnRoutes[request.turn] == .direct ? .direct : best
      calls[request.id]?.route = route
      // A last statement cannot be cancelled, so a final write lands even if its script has stopped waiting.
      turnRoutes[request.turn] = request.isLast ? nil : route
      send(.run(request), by: route)
    }
  }

  private func isAdmitted(_ request: HomeRequest) -> Bool {
    if admission == .open || turnRoutes[request.turn] != nil { return true }
    // A blocked game loop could not finish its open turns.
    return request.blocks && (admission == .blockingOnly || hasOpenTurn)
  }

  private func send(_ message: ToHome, by route: Route) {
    if route == .bridge { bridge.send(message) } else { scheduler.handle(message, from: own) }
  }

  private func deliver(_ answer: FromHome) {
    guard let call = calls[answer.id] else { return }
    if answer.outcome != nil { calls[answer.id] = nil }
    switch answer.outcome {
    case .unreachable, .lost, .refused: release(turn: call.request.turn)
    default: break
    }
    call.hear(answer.outcome)
  }
}
