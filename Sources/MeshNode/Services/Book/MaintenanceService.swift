import Control
import NodeCore
import NodeRuntime
import RathenaBridge
import SharedBook
import Wire

/// Carries out `mesh-ctl stop` and `start`. The bridge warns the players and logs them out. Then every host ends its
/// map-servers, and the bridge proves that the database has everything (`GameStop`).
///
/// Only the serving bridge answers the commands. Another host may be cut off, and its book out of date.
final class MaintenanceService: Service {
  /// Longer than a lease, so a bridge that has been cut off no longer serves when it answers.
  private static let sharingTime: Duration = .seconds(10)

  unowned let shell: any ServiceShell
  private let shared: BookService
  private let game: any StoppableGame
  /// The order, and the seconds that were left when the players last heard of it.
  private var announced: (order: Maintenance, left: UInt64)?
  /// The serving bridge has ended its writes to the `mapreg` table.
  private var isFinishing: Bool = false

  init(_ shell: any ServiceShell, shared: BookService, game: any StoppableGame) {
    self.shell = shell
    self.shared = shared
    self.game = game
  }

  /// No host runs a map-server.
  var isStopped: Bool { order.isStopped }

  private var order: Maintenance { Maintenance(shared.book) }
  private var milliseconds: UInt64 { loop.now.wall / 1_000_000 }
  private var phase: StopPhase? {
    order.isStopped ? .endingServers : order.isClosed(at: loop.now.wallSeconds) ? .loggingOut : nil
  }

  /// Also after each change of the book: the bridge must know of a start before it admits the first map-server.
  func tellBridge() {
    guard shell.hasGame, !shell.isEnding, isOperators || !breaks(.volunteersIgnoreStop) else { return }
    gather(.rathena(.maintenance(phase, start: order.start)))
  }

  /// Before the first tick, a restarted bridge would take the number 0 for a new start.
  func start() { tellBridge() }

  func tick(_ count: UInt64) {
    advance()
    guard !shell.isEnding else { return }
    if phase == nil { announce(order, at: loop.now.wallSeconds) } else { announced = nil }
  }

  private func advance() {
    tellBridge()
    guard !shell.isEnding else { return }
    guard let phase, shell.isActiveBridge else { return resumeVariables() }
    guard game.isServing, game.stopPhase == phase else { return }
    if phase == .loggingOut {
      if game.openSessions == 0 { shared.change { Maintenance.noteEmptied(in: &$0, at: milliseconds) } }
    } else if !isFinishing, order.isSaved || missing.isEmpty {
      isFinishing = true
      game.finishVariables { [unowned self] in
        guard isFinishing, order.isStopped, !order.isSaved else { return }
        guard missing.isEmpty else { return resumeVariables() }
        shared.change { Maintenance.noteSaved(in: &$0, at: milliseconds) }
      }
    }
  }

  private func resumeVariables() {
    guard isFinishing else { return }
    isFinishing = false
    if !breaks(.variablesStayFinished) { game.resumeVariables() }
  }

  private var missing: [MaintenanceReply.Missing] { breaks(.stopIgnoresSaves) ? [] : game.missing }

  /// At once, then every five minutes, every minute of the last five, and 30 and 10 seconds before the end.
  private func announce(_ order: Maintenance, at now: UInt64) {
    guard let time = order.closingTime, time > now, shell.isActiveBridge else {
      if order.closingTime == nil, announced.take() != nil {
        gather(.rathena(.announce("The maintenance is cancelled.")))
      }
      return
    }
    let left: UInt64 = time - now
    let step: UInt64 = left <= 10 ? 10 : left <= 30 ? 30 : left <= 300 ? 60 : 300
    guard announced.map({ $0.order != order || $0.left > (left + step - 1) / step * step }) ?? true else { return }
    announced = (order, left)
    let span: String = left < 55 ? Plural.of(Int(left), "second") : Plural.of(Int(left + 30) / 60, "minute")
    gather(.rathena(.announce("The server stops for maintenance in \(span). \(order.message)")))
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case let request as StopGameRequest:
      try requireServingBridge()
      if breaks(.repeatedOrderIsIgnored), phase != nil { break }
      let delay: UInt64 = game.openSessions == 0 ? 0 : request.seconds
      shared.change { Maintenance.stop(in: &$0, after: delay, message: request.message, at: milliseconds) }
    case is StartGameRequest:
      try requireServingBridge()
      if breaks(.repeatedOrderIsIgnored), order.closingTime == nil { break }
      shared.change { Maintenance.start(in: &$0, at: milliseconds) }
    case is MaintenanceRequest:
      try requireServingBridge()
      // `stop` asks several times a second, and each step would otherwise wait for a tick.
      advance()
      return .line(reply.line())
    default: return nil
    }
    // The next bridge must know of the order. A host that is only slow does not hold it up for good.
    shared.whenShared(within: MaintenanceService.sharingTime) { [unowned self] _ in
      connection.send(takesOrders ? reply.line() : Fault(.bridgeSilent).line())
    }
    return .later
  }

  private var takesOrders: Bool { game.isServing || breaks(.anyHostTakesOrders) }

  private func requireServingBridge() throws(Fault) {
    try requireOperatorsHost()
    guard shell.hasGame else { throw Fault(.badRequest, ["reason": "this host has no game"]) }
    guard takesOrders else { throw Fault(.bridgeSilent) }
  }

  /// A bridge that has just taken over may have missed a start, so the book alone proves no stop.
  private var reply: MaintenanceReply {
    guard phase != nil else { return MaintenanceReply(order.closingTime == nil ? .running : .announced) }
    let missing: [MaintenanceReply.Missing] = breaks(.anyHostTakesOrders) && order.isSaved ? [] : self.missing
    return order.isSaved && missing.isEmpty ? MaintenanceReply(.stopped) : MaintenanceReply(.stopping, missing: missing)
  }

  var warnings: [Warning] { order.isClosed(at: loop.now.wallSeconds) ? [Warning(.gameStopped)] : [] }
}
