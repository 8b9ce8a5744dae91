import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import SharedBook
import Wire

/// Carries out `mesh-ctl stop` and `start`. The bridge warns the players and logs them out. Then every host ends its
/// map-servers.
final class MaintenanceService: Service {
  /// Seconds for the logouts. A shard that is down must not keep the others running.
  private static let patience: UInt64 = 60

  unowned let shell: Shell
  private let shared: BookService
  private let variables: VariableService
  /// The order, and the seconds that were left when the players last heard of it.
  private var announced: (order: Maintenance, left: UInt64)?
  /// These three count at the serving bridge.
  private var secondsClosed: UInt64 = 0
  private var isFinishing: Bool = false
  private var isFinished: Bool = false

  init(_ shell: Shell, shared: BookService, mapServers: MapServerService, variables: VariableService) {
    (self.shell, self.shared, self.variables) = (shell, shared, variables)
    mapServers.isStopped = { [unowned shared] in Maintenance(shared.book).isStopped }
  }

  private var order: Maintenance { Maintenance(shared.book) }
  private var milliseconds: UInt64 { loop.now.wall / 1_000_000 }
  private var sessions: Int? { shell.isActiveBridge ? shell.roles.multiplexer?.openSessions : nil }

  /// Also after each change of the book: the bridge must know of a start before it admits the first map-server.
  func tellBridge() {
    guard shell.rathena != nil, !shell.ending.hasBegun else { return }
    let order: Maintenance = order
    gather(.rathena(.maintenance(isClosed: order.isClosed(at: loop.now.wallSeconds), start: order.start)))
  }

  /// Before the first tick, a restarted bridge would take the number 0 for a new start.
  func start() { tellBridge() }

  func tick(_ count: UInt64) {
    tellBridge()
    guard !shell.ending.hasBegun else { return }
    let (order, now): (Maintenance, UInt64) = (order, loop.now.wallSeconds)
    guard order.isClosed(at: now), let sessions else {
      if isFinishing { variables.resume() }
      (secondsClosed, isFinishing, isFinished) = (0, false, false)
      return announce(order, at: now)
    }
    (secondsClosed, announced) = (secondsClosed + 1, nil)
    if !order.isStopped, secondsClosed > 1, sessions == 0 || secondsClosed > MaintenanceService.patience {
      shared.change { Maintenance.noteEmptied(in: &$0, at: milliseconds) }
    }
    guard order.isStopped, !isFinishing, shell.roles.multiplexer?.isServed == false, shell.roles.savesToWrite == 0
    else { return }
    isFinishing = true
    variables.finish { [unowned self] in isFinished = isFinishing }
  }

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
      try requireOperatorsHost()
      guard shell.rathena != nil else { throw Fault(.badRequest, ["reason": "this host has no game"]) }
      let delay: UInt64 = sessions == 0 ? 0 : request.seconds
      shared.change { Maintenance.stop(in: &$0, after: delay, message: request.message, at: milliseconds) }
    case is StartGameRequest:
      try requireOperatorsHost()
      shared.change { Maintenance.start(in: &$0, at: milliseconds) }
    case is MaintenanceRequest: break
    default: return nil
    }
    return .line(MaintenanceReply(state).line())
  }

  private var state: MaintenanceReply.State {
    guard order.closingTime != nil else { return .running }
    return !order.isClosed(at: loop.now.wallSeconds) ? .announced : isFinished ? .stopped : .stopping
  }

  var warnings: [Warning] { order.isClosed(at: loop.now.wallSeconds) ? [Warning(.gameStopped)] : [] }
}
