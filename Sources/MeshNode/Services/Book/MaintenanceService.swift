import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import SharedBook
import Wire

/// Carries out `mesh-ctl stop` and `start`. The bridge warns the players and logs them out. Then every host ends its
/// map-servers, and the bridge proves that the database has everything (`GameStop`).
final class MaintenanceService: Service {
  unowned let shell: Shell
  private let shared: BookService
  private let variables: VariableService
  private let firewall: FirewallService
  /// The order, and the seconds that were left when the players last heard of it.
  private var announced: (order: Maintenance, left: UInt64)?
  /// The serving bridge has ended its writes to the `mapreg` table.
  private var isFinishing: Bool = false

  init(
    _ shell: Shell, shared: BookService, mapServers: MapServerService, variables: VariableService,
    firewall: FirewallService
  ) {
    (self.shell, self.shared, self.variables, self.firewall) = (shell, shared, variables, firewall)
    mapServers.isStopped = { [unowned shared] in Maintenance(shared.book).isStopped }
  }

  private var order: Maintenance { Maintenance(shared.book) }
  private var milliseconds: UInt64 { loop.now.wall / 1_000_000 }
  private var phase: StopPhase? {
    order.isStopped ? .endingServers : order.isClosed(at: loop.now.wallSeconds) ? .loggingOut : nil
  }

  /// Nil unless this host is the serving bridge. One that waits for its lease knows nothing for sure.
  private var bridge: Multiplexer? {
    shell.isActiveBridge && shell.roles.bridgePausedSince == nil ? shell.roles.multiplexer : nil
  }

  /// Also after each change of the book: the bridge must know of a start before it admits the first map-server.
  func tellBridge() {
    guard shell.rathena != nil, !shell.ending.hasBegun else { return }
    gather(.rathena(.maintenance(phase, start: order.start)))
  }

  /// Before the first tick, a restarted bridge would take the number 0 for a new start.
  func start() { tellBridge() }

  func tick(_ count: UInt64) {
    advance()
    guard !shell.ending.hasBegun else { return }
    if phase == nil { announce(order, at: loop.now.wallSeconds) } else { announced = nil }
  }

  private func advance() {
    tellBridge()
    guard !shell.ending.hasBegun else { return }
    guard let phase, shell.isActiveBridge else { return resumeVariables() }
    guard bridge?.stopPhase == phase else { return }
    if phase == .loggingOut {
      if bridge?.openSessions == 0 { shared.change { Maintenance.noteEmptied(in: &$0, at: milliseconds) } }
    } else if !isFinishing, order.isSaved || missing.isEmpty {
      isFinishing = true
      variables.finish { [unowned self] in
        guard isFinishing, order.isStopped, !order.isSaved else { return }
        guard missing.isEmpty else { return resumeVariables() }
        shared.change { Maintenance.noteSaved(in: &$0, at: milliseconds) }
      }
    }
  }

  private func resumeVariables() {
    guard isFinishing else { return }
    isFinishing = false
    variables.resume()
  }

  /// Empty only when the database has everything.
  private var missing: [MaintenanceReply.Missing] {
    guard let bridge else { return [MaintenanceReply.Missing("no bridge is serving")] }
    let report = StopReport(bridge: bridge, hostName: { self.name(of: $0) }, shardName: { self.name(of: $0) })
    return report.missing(heldByFirewall: firewall.heldPlayers, lacksVariables: variables.isTableBehind)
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
      let delay: UInt64 = bridge?.openSessions == 0 ? 0 : request.seconds
      shared.change { Maintenance.stop(in: &$0, after: delay, message: request.message, at: milliseconds) }
    case is StartGameRequest:
      try requireOperatorsHost()
      shared.change { Maintenance.start(in: &$0, at: milliseconds) }
    // `stop` asks several times a second, and each step would otherwise wait for a tick.
    case is MaintenanceRequest: advance()
    default: return nil
    }
    return .line(reply.line())
  }

  private var reply: MaintenanceReply {
    guard phase != nil else { return MaintenanceReply(order.closingTime == nil ? .running : .announced) }
    return order.isSaved ? MaintenanceReply(.stopped) : MaintenanceReply(.stopping, missing: missing)
  }

  var warnings: [Warning] { order.isClosed(at: loop.now.wallSeconds) ? [Warning(.gameStopped)] : [] }
}
