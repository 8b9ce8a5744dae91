import Configuration
import Control
import EventLoop
import HostReports
import Logging
import Messenger
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// Brings each host's console lines, events and crashes to the serving bridge, and answers `mesh-ctl console`.
final class ConsoleService: Service {
  unowned let shell: Shell
  private let witness: MapServerWitness
  private let crashes: CrashService
  private let messenger: MessengerService
  private var book: ConsoleBook = ConsoleBook(at: Timestamp(nanoseconds: SystemClock.wall))
  private var queue: UploadQueue = UploadQueue()
  private var isUploadingText: Bool = false
  private var gates: [HostID: UploadGate] = [:]
  private var nextEvent: UInt64 = 1
  private var alarms: ConsoleWarnings = ConsoleWarnings()
  private var logs: [ServerLog] = []
  private lazy var reading: Lane = loop.lane(atOnce: 1, waiting: 0)

  init(_ shell: Shell, witness: MapServerWitness, crashes: CrashService, messenger: MessengerService) {
    self.shell = shell
    (self.witness, self.crashes, self.messenger) = (witness, crashes, messenger)
    witness.crashed = { [unowned self] in report($0) }
    messenger.serve(calls: TextUpload.self) { [unowned self] upload, host, answer in answer(take(upload, of: host)) }
    messenger.serve(calls: CrashUpload.self) { [unowned self] upload, host, answer in answer(take(upload, of: host)) }
  }

  private var now: Timestamp { Timestamp(nanoseconds: SystemClock.wall) }
  private var isBridge: Bool { shell.isActiveBridge }
  /// The bridge takes requests only from a host with this role.
  private var uploads: Bool { identity.certificate.roles.contains(.host) && !isBridge }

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
      queue = UploadQueue()
    }
    nextEvent = log.nextSequence
    if !isUploadingText, let upload = queue.next() {
      isUploadingText = true
      send(upload) { [unowned self] in isUploadingText = false }
    }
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
    if uploads { send(CrashUpload(crash)) {} }
  }

  private func send(_ upload: some Call, then done: @escaping () -> Void) {
    messenger.call(upload) { [unowned self] result in
      done()
      guard case .failure(let failure) = result else { return }
      tell(
        Announcement(
          name: MessengerService.dropEvent, level: .warning, subject: identity.host,
          text: "a report has not reached the bridge: \(messenger.text(of: failure))"))
    }
  }

  /// This host gets its own uploads if it becomes the bridge while they wait. It has their content already.
  private func take(_ sent: TextUpload, of host: HostID) -> CallOutcome<Receipt> {
    guard host != identity.host else { return .answer(Receipt()) }
    let (name, trusted, time): (HostName, Bool, Timestamp) = (hostName(host), isTrusted(host), now)
    let upload: TextUpload = gates[host, default: UploadGate()].admit(sent, from: name, trusted: trusted, at: time)
    book.add(upload.lines, of: name)
    alarms.add(upload.lines, of: name, at: time)
    for event in upload.events { shell.output.events.append(event) }
    if !upload.events.isEmpty { shell.output.control?.eventHappened() }
    return .answer(Receipt())
  }

  private func take(_ sent: CrashUpload, of host: HostID) -> CallOutcome<Receipt> {
    guard host != identity.host else { return .answer(Receipt()) }
    let (trusted, time): (Bool, Timestamp) = (isTrusted(host), now)
    guard let crash = gates[host, default: UploadGate()].admit(sent, trusted: trusted, at: time) else {
      return .postponed
    }
    crashes.take(crash, of: host)
    return .answer(Receipt())
  }

  private func isTrusted(_ host: HostID) -> Bool { identity.roster.certificate(of: host)?.trustClass == 0 }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard var request = request as? ConsoleRequest else { return nil }
    if let name = request.shard, let names = activeWorld()?.names { request.shard = try names.find(name).name }
    return .line(ConsoleReply(at: now, coversAllHosts: messenger.hearsAllHosts, lines: book.lines(for: request)).line())
  }
}
