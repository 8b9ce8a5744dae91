import Configuration
import Control
import EventLoop
import HostReports
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// Brings each host's console lines, events and crashes to the serving bridge, and answers `mesh-ctl console`.
final class ConsoleService: Service {
  unowned let shell: Shell
  private let witness: MapServerWitness
  private let crashes: CrashService
  private var book: ConsoleBook = ConsoleBook(at: Timestamp(nanoseconds: SystemClock.wall))
  private var queue: UploadQueue = UploadQueue(at: Timestamp(nanoseconds: SystemClock.wall))
  private var gates: [HostID: UploadGate] = [:]
  private var nextEvent: UInt64 = 1
  private var alarms: ConsoleWarnings = ConsoleWarnings()
  private var logs: [ServerLog] = []
  private lazy var reading: Lane = loop.lane(atOnce: 1, waiting: 0)

  init(_ shell: Shell, witness: MapServerWitness, crashes: CrashService) {
    self.shell = shell
    (self.witness, self.crashes) = (witness, crashes)
    witness.crashed = { [unowned self] in report($0) }
  }

  private var now: Timestamp { Timestamp(nanoseconds: SystemClock.wall) }
  private var isBridge: Bool { shell.isActiveBridge }
  /// The bridge takes requests only from a host with this role.
  private var uploads: Bool { identity.certificate.roles.contains(.host) && !isBridge }
  private var canSend: Bool {
    uploads && shell.ending.phase != .closing && shell.roles.bridge != identity.host && shell.canSendRequest
  }

  var warnings: [Warning] { alarms.warnings }

  func start() {
    guard settings.hasOperatorTree else { return }
    logs = ["login-server", "char-server", "web-server"].map { ServerLog(of: $0, in: settings.operatorTree) }
  }

  func tick(_ count: UInt64) {
    guard shell.rathena != nil else { return }
    let (lines, log) = (witness.takeLines(), shell.output.events)
    book.add(lines, of: hostName(identity.host))
    alarms.add(lines, of: hostName(identity.host), at: now)
    if isBridge, !logs.isEmpty, !shell.ending.hasBegun { readLogs() }
    if uploads {
      queue.add(lines)
      queue.add(log.events(from: nextEvent, limit: EventLog.capacity).events)
    } else {
      queue = UploadQueue(at: now)
    }
    nextEvent = log.nextSequence
    if canSend { queue.tick().forEach(send) }
    for host in Array(gates.keys) { gates[host]?.tick(count) }
  }

  private func readLogs() {
    reading.run({ [logs, now] in logs.map { $0.advanced(at: now) } }) { [weak self] advanced in
      guard let self, let advanced else { return }
      logs = advanced
      for log in logs {
        alarms.add(log.errors, of: hostName(identity.host), server: (log.server, log.command), at: now)
      }
    }
  }

  /// The report leaves before the news that the map-server is gone, which starts the failover.
  private func report(_ crash: CrashReport) {
    crashes.take(crash, of: identity.host)
    if uploads { queue.add(crash) }
    if canSend { queue.nextCrash().map(send) }
  }

  private func send(_ upload: Upload) { gather(.rathena(.request(topic: .console, upload.bytes))) }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.reply(.console, let receipt)):
      queue.acknowledge(receipt)
      if canSend { queue.nextCrash().map(send) }
    case .rathena(.bridge(.request(.console, let host, let bytes))): receive(bytes, from: host)
    default: break
    }
  }

  private func receive(_ bytes: [UInt8], from host: HostID) {
    let (name, trusted, time) = (hostName(host), identity.roster.certificate(of: host)?.trustClass == 0, now)
    guard let upload = gates[host, default: UploadGate()].admit(bytes, from: name, trusted: trusted, at: time) else {
      return
    }
    book.add(upload.lines, of: name)
    alarms.add(upload.lines, of: name, at: time)
    for event in upload.events { shell.output.events.append(event) }
    if !upload.events.isEmpty { shell.output.control?.eventHappened() }
    if let crash = upload.crash { crashes.take(crash, of: host) }
    gather(.rathena(.reply(topic: .console, to: host, upload.receipt)))
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard var request = request as? ConsoleRequest else { return nil }
    if let name = request.shard, let names = activeWorld()?.names { request.shard = try names.find(name).name }
    return .line(ConsoleReply(at: now, coversAllHosts: isBridge, lines: book.lines(for: request)).line())
  }
}
