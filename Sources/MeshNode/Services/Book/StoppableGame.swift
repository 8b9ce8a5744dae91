package import Control
import NodeCore
import NodeRuntime
package import RathenaBridge

/// What `MaintenanceService` needs from the game on this host.
package protocol StoppableGame: AnyObject {
  /// This host is the serving bridge, and has its lease. One that waits for the lease knows nothing for sure.
  var isServing: Bool { get }
  /// These three mean something only while `isServing`.
  var stopPhase: StopPhase? { get }
  var openSessions: Int { get }
  /// Empty only when the database has everything.
  var missing: [MaintenanceReply.Missing] { get }

  /// Writes the last `$` variables to the table `mapreg`, and then no more until `resumeVariables`.
  func finishVariables(then done: @escaping () -> Void)
  func resumeVariables()
}

/// The game as this node's bridge knows it.
final class BridgedGame: StoppableGame {
  private unowned let shell: Shell
  private let variables: VariableService
  private let firewall: FirewallService

  init(_ shell: Shell, variables: VariableService, firewall: FirewallService) {
    self.shell = shell
    self.variables = variables
    self.firewall = firewall
  }

  private var bridge: Multiplexer? { isServing ? shell.roles.multiplexer : nil }

  var isServing: Bool { shell.isActiveBridge && shell.roles.bridgePausedSince == nil }
  var stopPhase: StopPhase? { bridge?.stopPhase }
  var openSessions: Int { bridge?.openSessions ?? 0 }

  var missing: [MaintenanceReply.Missing] {
    guard let bridge else { return [MaintenanceReply.Missing("no bridge is serving")] }
    let report = StopReport(
      bridge: bridge, hostName: { self.shell.name(of: $0) }, shardName: { self.shell.name(of: $0) })
    return report.missing(heldByFirewall: firewall.heldPlayers, lacksVariables: variables.isTableBehind)
  }

  func finishVariables(then done: @escaping () -> Void) { variables.finish(then: done) }
  func resumeVariables() { variables.resume() }
}
