import Configuration
import Control
import EventLoop
import GameSQL
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import SecureChannel
import Wire

/// Runs the SQL proxy, tells it about this host's map-servers, and carries its packets over the links.
final class SQLService: Service {
  private struct Trouble {
    let since: Timestamp
    var fault: Fault
    var lastSecond: UInt64 = 0
    var count: Int = 0
  }

  /// Seconds for which `status` shows a failed statement.
  private static let troubleMemory: UInt64 = 60
  /// Seconds. Only a proxy that has died or hangs takes so long.
  static let drainLimit: UInt64 = 14

  unowned let shell: Shell
  var becameReady: () -> Void = {}
  /// A map-server that waits for the database is silent, but does not hang.
  var sawWaiting: (MapServer) -> Void = { _ in }
  /// Statements per second in the operator's database, averaged over about a minute.
  private(set) var queryRates: [ShardID: Double] = [:]
  private let callSites: CallSiteService
  private var process: ProxyProcess?
  private var users: [MapServer: ProxyUser] = [:]
  private var owned: Set<ShardID> = []
  private var troubles: [ShardID: Trouble] = [:]
  private var second: UInt64 = 0
  /// At most a move and a stop.
  private var afterDrain: [() -> Void] = []
  private var drainDeadline: UInt64 = 0

  init(_ shell: Shell, callSites: CallSiteService) {
    self.shell = shell
    self.callSites = callSites
  }

  func start() {
    let (supervisor, isTrusted) = (settings.supervisor, identity.certificate.trustClass == 0)
    guard let rathena = shell.rathena, !settings.operatorTree.isEmpty else { return }
    var arguments = [
      "--rathena=\(supervisor.rathenaDirectory.isEmpty ? settings.servedTree : supervisor.rathenaDirectory)"
    ]
    if !supervisor.interConfiguration.isEmpty { arguments.append("--inter-config=\(supervisor.interConfiguration)") }
    // A mesh that was set up by hand may have no host with the role home.
    let isMainBridge = isTrusted && rathena.duties.bridge != nil && settings.bridge.logConfiguration.isEmpty
    if rathena.homeRole != nil {
      let ports = settings.home.ports
      arguments += [
        "--home", "--operator-tree=\(settings.servedTree)", "--replica-port=\(ports.database)",
        "--primary-port=\(ports.sqlDoor)",
      ]
    } else if rathena.hasOperatorDatabase || isMainBridge, supervisor.databasePort == 0 {
      arguments.append("--home")
    }
    if !isTrusted { arguments.append("--volunteer") }
    process = ProxyProcess(loop, arguments: arguments) { [unowned self] in hear($0) }
    keepProcess()
  }

  func tick(_ count: UInt64) {
    second = count
    troubles = troubles.filter { count - $0.value.lastSecond < SQLService.troubleMemory }
    queryRates = queryRates.compactMapValues { $0 > 0.001 ? $0 * 59 / 60 : nil }
    keepProcess()
    if shell.rathena?.databaseAge == .rolledBack { process?.send(.pause(milliseconds: 3_000)) }
    if count >= drainDeadline { endDrain(isComplete: false) }
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.bridge(.request(.scriptSQL, let host, let packet))):
      guard let certificate = identity.roster.certificate(of: host), host != identity.host, process?.isBehind == false
      else { return }
      process?.send(.fromHost(host, isTrusted: certificate.trustClass == 0, packet))
    case .rathena(.reply(.scriptSQL, let packet)): process?.send(.fromBridge(packet))
    case .rathena(.bridge(.cut(_, .began))): process?.send(.pause(milliseconds: UInt32(CutLimits.host / 1_000_000)))
    case .rathena(.bridge(.cut(_, .ended))): process?.send(.pause(milliseconds: 0))
    default: break
    }
  }

  var warnings: [Warning] {
    let host = hostName(identity.host)
    return (processFault.map { [Warning($0, subject: host)] } ?? [])
      + troubles.sorted { $0.key < $1.key }.map { Warning($1.fault, subject: host, since: $1.since) }
  }

  func homeRoleChanged(from before: HomeRole) {
    if before == .replica || shell.rathena?.homeRole == .replica { sendHomeRole() }
  }

  func stop() { process.take()?.stop() }

  // MARK: Moves of home

  var isDraining: Bool { !afterDrain.isEmpty }

  /// Calls `move` when all hosts have finished their turns, and keep new ones for the next home.
  func drain(then move: @escaping () -> Void) {
    guard let process, process.failure == nil else { return move() }
    afterDrain.append(move)
    drainDeadline = second + SQLService.drainLimit
    process.send(.drain)
  }

  private func endDrain(isComplete: Bool) {
    guard isDraining else { return }
    if !isComplete {
      tell(
        Announcement(
          name: EventName(rawValue: "home.problem"), level: .warning, subject: identity.host,
          text: "home stops or moves although scripts may still use the database: "
            + "a query is slow, or a host does not answer"))
    }
    let moves = afterDrain
    afterDrain = []
    for move in moves { move() }
  }

  // MARK: Map-servers

  /// `nil` while the first process starts.
  var ports: Result<ProxyPorts, Fault>? { processFault.map { .failure($0) } ?? process?.ports.map { .success($0) } }

  /// Before the process starts.
  func admit(_ server: MapServer, token: String) {
    var user = ProxyUser(number: server.process.rawValue, shard: server.shard, token: token)
    user.hasOwnedShard = isOwner(server)
    users[server] = user
    process?.send(.user(user))
  }

  func started(_ server: MapServer, as processID: Int32) { change(server) { $0.process = processID } }
  func loaded(_ server: MapServer) { change(server) { $0.isLoading = false } }

  func own(_ shards: Set<ShardID>) {
    owned = shards
    for server in users.keys where isOwner(server) { change(server) { $0.hasOwnedShard = true } }
  }

  func dismiss(_ server: MapServer) {
    if let user = users.removeValue(forKey: server) { process?.send(.userEnded(user.number)) }
    own(owned)
  }

  /// A successor counts as a standby until its predecessor has ended.
  private func isOwner(_ server: MapServer) -> Bool {
    owned.contains(server.shard) && !users.keys.contains(where: server.succeeds)
  }

  private func change(_ server: MapServer, _ edit: (inout ProxyUser) -> Void) {
    guard var user = users[server] else { return }
    edit(&user)
    if users.updateValue(user, forKey: server) != user { process?.send(.user(user)) }
  }

  // MARK: The process

  private var processFault: Fault? { process?.failure.map { Fault(.sqlProxyDown, ["reason": $0]) } }

  private func keepProcess() {
    guard let process, process.startIfMissing() else { return }
    sendHomeRole()
    for user in users.values { process.send(.user(user)) }
  }

  private func sendHomeRole() { if let role = shell.rathena?.homeRole { process?.send(.isHome(role != .replica)) } }

  private func hear(_ report: ProxyReport) {
    switch report {
    case .listening: becameReady()
    case .toBridge(let packet): gather(.rathena(.request(topic: .scriptSQL, packet)))
    case .toHost(let host, let packet): gather(.rathena(.reply(topic: .scriptSQL, to: host, packet)))
    case .check(let id, let host, let shard, let isLog, let text):
      process?.send(.verdict(id: id, callSites.statement(for: text, isLog: isLog, from: host, shard: shard)))
    case .activity(let number, let statements, let hasBlocked):
      guard let (server, user) = users.first(where: { $0.value.number == number }) else { return }
      if !user.isLoading { queryRates[server.shard, default: 0] += Double(statements) / 60 }
      if hasBlocked { sawWaiting(server) }
    case .settings(let number, let settings):
      for server in users.keys where server.process.rawValue == number { change(server) { $0.settings = settings } }
    case .problem(let shard, let text): note(text, of: shard)
    case .trial: break
    case .drained(let isComplete): endDrain(isComplete: isComplete)
    }
  }

  /// The map-server's console has every failure. The node logs the first ten of a series, then the 16th, 32nd and so on.
  private func note(_ problem: String, of shard: ShardID) {
    let fault = Fault(.sqlFailed, ["shard": name(of: shard), "reason": problem.printable(limit: 400)])
    var trouble = troubles[shard] ?? Trouble(since: Timestamp(nanoseconds: loop.now.wall), fault: fault)
    (trouble.fault, trouble.lastSecond, trouble.count) = (fault, second, trouble.count + 1)
    troubles[shard] = trouble
    guard trouble.count <= 10 || trouble.count.nonzeroBitCount == 1 else { return }
    tell(
      Announcement(
        name: EventName(rawValue: "sql.failed"), level: .warning, subject: identity.host,
        text: fault.sentence + (trouble.count > 10 ? " (\(trouble.count) failures)" : ""), code: .sqlFailed))
  }
}
