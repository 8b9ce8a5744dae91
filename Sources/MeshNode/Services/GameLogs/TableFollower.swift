import Configuration
import Control
import GameLogs
import NodeCore
import NodeRuntime
import RathenaProtocol
import Wire
import WorldData

/// Keeps the tables of this host's map-servers like the operator's.
final class TableFollower: Service {
  /// In ticks. A failing change may copy a large table each time.
  private static let (period, retryPause, troublePause): (UInt64, UInt64, UInt64) = (2, 5, 30)

  unowned let shell: Shell
  private let mapServers: MapServerService
  private var helper: TableHelper?
  /// The bridge's encoded `TableReport`, or empty.
  private var wanted: [UInt8] = []
  private var nextRequest: UInt64 = 0
  private var hasTried: Bool = false

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  private var isPrivate: Bool { settings.supervisor.databasePort != 0 }

  func start() {
    guard shell.rathena?.duties.runsMapServers == true else { return }
    let (tree, inter) = (settings.supervisor.rathenaDirectory, settings.supervisor.interConfiguration)
    helper = TableHelper(LogHelper(loop, tree: tree, inter: inter, ["--write-tables"] + (isPrivate ? ["--adapt"] : [])))
    mapServers.awaitsTables = { [unowned self] in isPrivate && !wanted.isEmpty && !hasTried }
  }

  func tick(_ count: UInt64) {
    guard let helper else { return }
    if count >= nextRequest, shell.canSendRequest {
      nextRequest = count + TableFollower.period
      let request = TableRequest(having: wanted, problem: helper.trouble?.problem ?? "")
      gather(.rathena(.request(topic: .tables, request.bytes)))
    }
    guard helper.tick(), !wanted.isEmpty, mapServers.hasTreeAndDatabase else { return }
    helper.ask(wanted) { [unowned self, unowned helper] report in
      hasTried = true
      if report != TableReport() {
        return helper.trouble == nil ? TableFollower.retryPause : TableFollower.troublePause
      }
      helper.reset()
      return .max
    }
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.reply(.tables, let bytes)) where bytes != wanted && (try? TableReport(bytes)) != nil:
      wanted = bytes
      helper?.reset()
    // Its settings may name other tables.
    case .world(.activated): helper?.reset()
    default: break
    }
  }

  var warnings: [Warning] {
    helper?.trouble.map { [tableWarning($0.problem, of: identity.host, command: $0.command)] } ?? []
  }

  func stop() { helper.take()?.reset() }
}
