import Configuration
import Control
import GameLogs
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire

/// At the serving bridge, tells hosts the definitions of the operator's tables.
final class TablePublisher: Service {
  /// In ticks.
  private static let (period, silenceLimit): (UInt64, UInt64) = (5, 30)

  unowned let shell: Shell
  private var helper: TableHelper?
  /// An encoded `TableReport`, or empty.
  private var published: [UInt8] = []
  private var hosts: [HostID: (heardAt: UInt64, problem: String)] = [:]
  private var second: UInt64 = 0

  init(_ shell: Shell) { self.shell = shell }

  func start() {
    guard let rathena = shell.rathena, rathena.duties.bridge != nil else { return }
    let (tree, file) = (settings.servedTree, settings.bridge.logConfiguration)
    let isHome = rathena.hasOperatorDatabase || identity.certificate.trustClass == 0 && file.isEmpty
    // A private database is only a copy.
    let usesTree = !tree.isEmpty && (rathena.homeRole != nil || isHome && settings.supervisor.databasePort == 0)
    guard usesTree || !file.isEmpty else { return }
    helper = TableHelper(LogHelper(loop, tree: tree, inter: usesTree ? "" : file, ["--read-tables"]))
  }

  func tick(_ count: UInt64) {
    guard let helper else { return }
    second = count
    hosts = hosts.filter { count - $0.value.heardAt < TablePublisher.silenceLimit }
    guard shell.isActiveBridge, shell.rathena?.isDatabaseWritable == true else {
      published = []
      return helper.reset()
    }
    guard helper.tick() else { return }
    helper.ask([]) { [unowned self] report in
      var definitions = TableReport()
      definitions.tables = report.tables
      if !report.tables.isEmpty { published = definitions.bytes }
      return TablePublisher.period
    }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.bridge(.request(.tables, let host, let bytes))) = event, !published.isEmpty,
      mayOwnShards(host), hosts[host]?.heardAt != second, let request = try? TableRequest(bytes)
    else { return }
    hosts[host] = (second, request.problem)
    if !request.has(published) { gather(.rathena(.reply(topic: .tables, to: host, published))) }
  }

  /// Another host's command is not shown here, because that host may lie.
  var warnings: [Warning] {
    var problems = hosts.filter { $0.key != identity.host }.mapValues(\.problem)
    problems[identity.host] = helper?.trouble?.problem
    return problems.filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }.map { host, problem in
      tableWarning(problem, of: host, command: host == identity.host ? "" : "mesh-ctl status")
    }
  }

  func stop() { helper.take()?.reset() }
}
