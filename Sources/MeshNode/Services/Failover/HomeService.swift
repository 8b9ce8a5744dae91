import Configuration
import Control
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import HostSetup
import KeyStore
import Logging
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire

/// On a home host: runs `mesh-home`, tells it who owns `@bridge`, carries its packets, and lets the bridge link only while
/// this host's database is the primary. While `home enable` copies the database, other hosts run it too; see `replicate`.
final class HomeService: Service {
  /// Seconds without a status, after which this host gives `@bridge` away, and after which it restarts `mesh-home`.
  private static let (handOverLimit, hangLimit): (Int, Int) = (5, 20)
  /// `mesh-home` gives its database a minute to stop.
  private static let stopLimit: Duration = .seconds(65)
  /// Seconds for which a move waits for players between doors. A client that has quit on its way counts for 30.
  private static let doorChangeLimit: Int = 5
  /// Seconds between two moves to an older MariaDB, in case something else keeps moving home back.
  private static let seriesMovePause: UInt64 = 600

  unowned let shell: Shell
  /// After a change of `RathenaHost.homeRole`.
  var roleChanged: (_ before: HomeRole) -> Void = { _ in }
  /// Nil unless this host takes part, or replicates.
  private(set) var charter: HomeCharter?
  private var process: FramedChild<HomeNote>?
  private var endingProcesses: [pid_t] = []
  private let hook: HomeHook
  private let sql: SQLService
  private var ownedEpoch: Epoch?
  private var leadsReplication: Bool = false
  /// The operator has moved home to this host.
  private var isChosenHome: Bool = false
  private var nextSeriesMove: UInt64 = 0
  private var areServersReady: Bool = false
  private var reported: HomeStatus?
  private var failure: String?
  private var waitingMove: (secondsLeft: Int, release: () -> Void)?
  private var (silentSeconds, lonelySeconds): (Int, Int) = (0, 0)

  init(_ shell: Shell, sql: SQLService) throws(Fault) {
    (self.shell, self.sql, hook) = (shell, sql, HomeHook(shell))
    guard takesPart else { return }
    let folder = HomeFolder(dataFolder: shell.settings.node.dataDirectory)
    charter = try folder.charter()
    guard charter != nil else {
      throw Fault(.failoverBlocked, ["reason": "home.rathena_dir is set, but \(folder.charterFile) is missing"])
    }
  }

  /// This host is home, and its bridge is linked to the char-server.
  var isServing: Bool { shell.rathena?.homeRole == .serving && shell.isCharServerLinked == true }
  var ownsBridge: Bool { ownedEpoch != nil }
  /// Nil unless this host takes part.
  var status: HomeStatus? { takesPart ? processStatus : nil }
  private var takesPart: Bool { shell.rathena?.homeRole != nil }
  private var isHome: Bool { takesPart && ownsBridge }
  private var isMoving: Bool { waitingMove != nil || sql.isDraining }

  private var processStatus: HomeStatus? {
    guard let charter else { return nil }
    let hosts = charter.hosts.map { HomeStatus.Host(host: $0, role: .waiting, canServe: false) }
    var status = reported ?? HomeStatus(hosts: hosts, term: 0, sqlPort: settings.home.ports.sqlDoor, problems: [])
    status.problems += failure.map { [$0] } ?? []
    return status
  }

  var warnings: [Warning] { status?.warnings(own: hostName(identity.host), lackingBridge: lackingBridge) ?? [] }

  func start() {
    process = FramedChild(loop, name: "mesh-home", sizeLimit: HomeOrder.sizeLimit) { try HomeNote($0) }
    process?.hear = { [unowned self] in hear($0) }
    process?.failed = { [unowned self] reason in
      if failure != reason { announce("failed", .error, reason) }
      (failure, reported, areServersReady) = (reason, nil, false)
      reviewRole()
    }
    guard takesPart else { return }
    gather(.rathena(.database(.unwritable)))
    gather(.command(.steward(.holdHomeMoves)))
    keepProcess()
  }

  func tick(_ count: UInt64) {
    guard let process, charter != nil, shell.ending.phase != .closing else { return }
    silentSeconds += 1
    if silentSeconds % HomeService.hangLimit == 0, process.isRunning { process.fail("mesh-home does not answer") }
    keepProcess()
    sendOwner()
    guard takesPart else { return }
    // A replaced host that returns has its roles for a while, but the others ignore it.
    let isAlone = shell.rathena?.homeRole == .takingOver && reported?.hosts.count { $0.role == .away } == 2
    lonelySeconds = isAlone ? lonelySeconds + 1 : 0
    if max(silentSeconds, lonelySeconds) >= HomeService.handOverLimit, let next = otherMembers.randomElement() {
      move(to: next, .mapServer)
    }
    if let move = waitingMove.take() {
      prepareMove(within: move.secondsLeft - 1, then: move.release)
    } else if shell.stewardship.heldHomeMove != nil, !isMoving {
      prepareMove { [unowned self] in gather(.command(.steward(.releaseHomeMove))) }
    }
    if shell.rathena?.homeRole == .serving, let status {
      hook.report(status)
      preferOlderSeries(status)
    }
  }

  func follow(_ event: NodeEvent) {
    guard process != nil else { return }
    switch event {
    case .shard(.acting(.bridge, let epoch)): own(epoch)
    case .shard(.lost(.bridge, _, _)), .shard(.held(.bridge, _, .released)): own(nil)
    case .channel(.linkDown(let host)): send(.linkDown(host))
    case .rathena(.fromHome(let host, let bytes)) where bytes.first == HomeTopic.packet.rawValue:
      send(.packet(from: host, Array(bytes.dropFirst())))
    default: break
    }
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case is HomeStatusRequest: break
    case let request as HomeMoveRequest: try beginMove(to: shell.host(named: request.name))
    case is HomeRestartRequest:
      try requireHome()
      send(.restartServers)
    default: return nil
    }
    let now = Timestamp(nanoseconds: loop.now.wall)
    return .line(HomeReply(at: now, home: processStatus, isServing: isServing, warnings: warnings).line())
  }

  func stop() {
    endingProcesses = process.take()?.close() ?? []
    hook.stop()
  }

  /// After the loop's end. Blocks until MariaDB has stopped, which systemd would kill when the node exits.
  func awaitEnd() {
    let hasEnded = Polling.wait(upTo: HomeService.stopLimit, every: .milliseconds(20)) {
      endingProcesses.allSatisfy { waitpid($0, nil, WNOHANG) != 0 }
    }
    if !hasEnded { shell.output.log.error("mesh-home has not stopped in time", metadata: ["event": "home.failed"]) }
  }

  /// Goes on with other hosts, whose charter is on disk. The database restarts, so scripts finish their SQL first.
  func adopt(_ charter: HomeCharter) {
    guard isHome else { return restartProcess(with: charter) }
    if !sql.isDraining { sql.drain { [unowned self] in restartProcess(with: charter) } }
  }

  /// On a host that takes no part yet: replicates the database of this charter, which is on disk. The game is not affected.
  ///
  /// - Parameter charter: nil stops the database cleanly.
  /// - Parameter leads: this host's database is the primary while it owns `@bridge`.
  func replicate(_ charter: HomeCharter?, leads: Bool) {
    guard !takesPart else { return }
    leadsReplication = leads
    if charter?.stamp == self.charter?.stamp { sendOwner() } else { restartProcess(with: charter) }
  }

  private func restartProcess(with charter: HomeCharter?) {
    (self.charter, reported, failure, areServersReady, silentSeconds) = (charter, nil, nil, false, 0)
    process?.stop()
    reviewRole()
    keepProcess()
    sendOwner()
  }

  /// Calls `release` when `@bridge` can go to another host without cutting off a script's SQL or a pending transfer.
  func prepareMove(within seconds: Int = HomeService.doorChangeLimit, then release: @escaping () -> Void) {
    // Also without a successor: the other hosts then keep their scripts until this node is back.
    guard ownsBridge else { return release() }
    gather(.rathena(.homeMoves(within: Nanoseconds.seconds(SQLService.drainLimit + 2))))
    // The drain comes last, because it holds up the game. A node that stops has waited for its players already.
    guard seconds > 0, !shell.ending.hasBegun, shell.roles.pendingTransfers > 0 else {
      return sql.drain(then: release)
    }
    waitingMove = (seconds, release)
  }

  // MARK: The role

  /// The other home hosts that could take `@bridge` now.
  private var otherMembers: [HostID] {
    let members = shell.shards.newestRecord(of: .bridge)?.members.map(\.host) ?? []
    return (charter?.hostIDs ?? []).filter {
      $0 != identity.host && members.contains($0) && memberState(of: $0) == .alive
    }
  }

  /// Empty except at home, because another host's record of `@bridge` may be outdated.
  private var lackingBridge: [HostName] {
    guard isHome, let status else { return [] }
    let holders: [HostID] = otherMembers + [identity.host]
    return status.hosts.map(\.host).filter { candidate in !holders.contains { $0 == HostID(candidate.id) } }
  }

  private func own(_ epoch: Epoch?) {
    ownedEpoch = epoch
    if epoch != nil, let reason = shell.shards.newestRecord(of: .bridge)?.reason, reason != .renew {
      isChosenHome = reason == .order || reason == .pin
    }
    sendOwner()
    reviewRole()
  }

  private func sendOwner() {
    var door: String? {
      settings.bridge.charDoor.flatMap { $0.isEverywhere ? ThisMachine.outgoingAddress()?.addressText : $0.host }
    }
    let own = shell.ownAddress
    let address = own.isIPv4 && own.reach != .unusable ? own.addressText : door ?? ""
    send(.owner(epoch: takesPart || leadsReplication ? ownedEpoch?.rawValue : nil, address: address))
  }

  private func reviewRole() {
    let role: HomeRole = ownedEpoch == nil ? .replica : areServersReady ? .serving : .takingOver
    guard let rathena = shell.rathena, let before = rathena.homeRole, role != before else { return }
    rathena.homeRole = role
    gather(.rathena(.database(role == .serving ? .unknown : .unwritable)))
    if role == .serving { announce("serving", .notice, "this host is home") }
    roleChanged(before)
  }

  private func requireHome() throws(Fault) {
    guard !isHome else { return }
    let reason =
      !takesPart
      ? "this host takes no part in a failover"
      : "run this command at home, which is \(status?.primary?.shown ?? "nobody just now")"
    throw Fault(.failoverBlocked, ["reason": reason])
  }

  private func beginMove(to host: HostID) throws(Fault) {
    try requireHome()
    guard host != identity.host else { return }
    guard let status, let entry = status.hosts.first(where: { HostID($0.host.id) == host }), entry.role == .replica
    else {
      throw Fault(.failoverBlocked, ["reason": "\(name(of: host)) has no current secondary database"])
    }
    if let obstacle = obstacle(of: entry, in: status) {
      throw Fault(.failoverBlocked, ["reason": "\(name(of: host)) \(obstacle)"])
    }
    guard !isMoving else { throw Fault(.failoverBlocked, ["reason": "home is already moving"]) }
    prepareMove { [unowned self] in move(to: host, .order) }
  }

  /// The stamp is read anew, because a move may follow a deploy at once.
  private func obstacle(of entry: HomeStatus.Host, in status: HomeStatus) -> String? {
    let own: UInt64 = HomeFolder(dataFolder: settings.node.dataDirectory).treeStamp
    return status.obstacle(of: entry, lackingBridge: lackingBridge)
      ?? (entry.treeStamp ?? own < own ? "does not have the files of the last deploy yet" : nil)
  }

  /// Every candidate can copy the database from the oldest MariaDB. A home that the operator has chosen stays, unless a
  /// candidate is waiting for such a copy.
  private func preferOlderSeries(_ status: HomeStatus) {
    let older: [HomeStatus.Host] = status.olderHosts
    guard !isChosenHome || older.contains(where: { $0.role == .waiting }), !isMoving, !shell.ending.hasBegun,
      loop.now.monotonic >= nextSeriesMove,
      let next = older.first(where: { $0.role == .replica && obstacle(of: $0, in: status) == nil }),
      let host = HostID(next.host.id)
    else { return }
    nextSeriesMove = loop.now.monotonic + Nanoseconds.seconds(HomeService.seriesMovePause)
    announce("database", .notice, "home moves to \(next.host.shown), which has an older MariaDB")
    prepareMove { [unowned self] in move(to: host, .mapServer) }
  }

  private func move(to host: HostID, _ reason: ChangeReason) {
    if isHome { gather(.command(.shards(.move(.bridge, to: host, reason: reason, plan: 0, request: 0)))) }
  }

  // MARK: The process

  private func keepProcess() {
    guard let process, let charter, !process.isRunning else { return }
    let (node, folder) = (settings.node, HomeFolder(dataFolder: settings.node.dataDirectory))
    var zone: [String] = []
    do throws(Fault) {
      if let stored = HomeFiles.load(from: node.dataDirectory) {
        zone = [try HomeFiles.variable(for: stored.timeZone, in: folder.path)]
      }
    } catch {
      return process.fail(error.sentence)
    }
    process.startIndependent(
      "/usr/bin/env",
      zone + [
        ProgramFolder.path + "/mesh-home", "--host=\(identity.host)", "--dir=\(shell.options.nodeDirectory)",
        "--data=\(node.dataDirectory)", "--keys=\(node.keysDirectory)",
        "--first-port=\(takesPart ? settings.home.firstPort : charter.firstPort)",
        takesPart ? "--rathena=\(settings.home.rathenaDirectory)" : "--database-only",
      ])
  }

  private func send(_ order: HomeOrder) { process?.send(order.bytes) }

  private func hear(_ note: HomeNote) {
    switch note {
    case .packet(let host, let bytes): send(bytes, about: .packet, to: host)
    case .serving(let isReady):
      areServersReady = isReady
      reviewRole()
    case .storedMail(let list):
      gather(.rathena(.storedMail(list.map { MailStamp(sender: $0.sender, receiver: $0.receiver, time: $0.time) })))
    case .handOver(let host): if otherMembers.contains(host) { move(to: host, .mapServer) }
    case .status(let json): (reported, failure, silentSeconds) = (JSONLine.decode(HomeStatus.self, from: json), nil, 0)
    case .event(let isProblem, let text):
      announce(isProblem ? "problem" : "database", isProblem ? .warning : .notice, text)
    }
  }

  private func announce(_ name: String, _ level: Logger.Level, _ text: String) {
    tell(
      Announcement(
        name: EventName(rawValue: "home." + name), level: level, subject: identity.host,
        text: text.printable(limit: 600)))
  }
}
