import GameSQL
import Wire

/// Proxies of several hosts in virtual time, 40 ms apart. Host 0 is home at first.
final class Rig {
  struct Executed {
    let host: Int
    let session: Int
    let text: String
    let settings: [String]
  }

  private(set) var now: UInt64 = 1_000
  private(set) var hosts: [RigHost] = []
  private(set) var home: Int? = 0
  let hasFailover: Bool
  var chance: Chance
  var executed: [Executed] = []
  /// Statements that contain it wait.
  var locked: String?
  /// What home's node builds from each text of the volunteer that it accepts.
  var approved = ["SELECT n FROM counter": "SELECT rebuilt FROM counter"]
  var isApprovalLate = false
  var isDatabaseDown = false
  var loss = 0.0
  var counter = 0
  var sessions = 0
  /// The database's table of receipts.
  var receipts: [Ticket.Key: SQLOutcome] = [:]
  /// What the next statement that contains it ends with, after it has run without a receipt.
  var ending: (text: String, outcome: SQLOutcome)?
  private var events = DeadlineQueue<() -> Void>()

  /// Host 3 is a volunteer.
  init(seed: UInt64 = 1, hasFailover: Bool = false) {
    self.hasFailover = hasFailover
    chance = Chance(seed: seed)
    hosts = (0..<4).map { RigHost(self, number: $0) }
    for host in hosts { host.start() }
    run(100)
    executed = []
  }

  func after(_ span: UInt64, _ event: @escaping () -> Void) { events.insert(event, at: now + span) }

  func run(_ span: UInt64) {
    let end = now + span
    for host in hosts { host.settle() }
    while let (at, event) = events.popFirst(dueBy: end) {
      now = at
      event()
      for host in hosts { host.settle() }
    }
    now = end
  }

  /// The bridge changes first, and the database follows.
  func changeHome(to next: Int) {
    if let home { hosts[home].proxy?.obey(.isHome(false)) }
    (home, isDatabaseDown) = (nil, true)
    run(400)
    home = next
    hosts[next].proxy?.obey(.isHome(true))
    run(1_300)
    isDatabaseDown = false
  }

  func count(_ text: String) -> Int { executed.count { $0.text == text } }
}

final class RigSocket: SQLSocket {
  var heard: ([UInt8]) -> Void = { _ in }
  var isClosed = false

  func send(_ bytes: [UInt8]) { heard(bytes) }
  func hangUp() { isClosed = true }
}

/// Answers with the counter, which `UPDATE counter N` sets. Only `DELETE two rows` has no result.
private final class RigSession: SQLSession {
  private unowned let rig: Rig
  private let host: Int
  private let number: Int
  private var isInTransaction = false
  private var jobs: [(job: SQLJob, done: (SQLOutcome) -> Void)] = []

  init(_ rig: Rig, host: Int) {
    rig.sessions += 1
    (self.rig, self.host, number) = (rig, host, rig.sessions)
  }

  func run(_ job: SQLJob, done: @escaping (SQLOutcome) -> Void) {
    jobs.append((job, done))
    rig.after(1, work)
  }

  private func work() {
    let text = String(decoding: jobs[0].job.statement.bytes(characterSet: "latin1"), as: UTF8.self)
    if let locked = rig.locked, text.contains(locked) { return rig.after(100, work) }
    let (job, done) = jobs.removeFirst()
    if rig.isDatabaseDown, host == 0 || rig.hasFailover { return done(.unreachable("db.internal refuses")) }
    if let ticket = job.ticket, ticket.isRepeated || ticket.isWrite, let known = receipt(for: ticket) {
      return done(known)
    }
    let settings = job.settings.statements.map { String(decoding: $0, as: UTF8.self) }
    rig.executed.append(Rig.Executed(host: host, session: number, text: text, settings: settings))
    if text.hasPrefix("UPDATE counter "), let value = Int(text.dropFirst(15)) { rig.counter = value }
    if ["BEGIN", "COMMIT"].contains(text) { isInTransaction = text == "BEGIN" }
    var result = SQLResult()
    result.isInTransaction = isInTransaction
    if text.hasPrefix("INSERT") { (result.affectedRows, result.insertID) = (1, 7) }
    if text == "DELETE two rows" {
      result.affectedRows = 2
    } else {
      result.columns = [[110]]
      Array("\(rig.counter)".utf8).withUnsafeBytes { result.append($0) }
    }
    if let ending = rig.ending, text.contains(ending.text) {
      rig.ending = nil
      return done(ending.outcome)
    }
    if let ticket = job.ticket, ticket.isWrite {
      rig.receipts.merge(ticket.earlier) { old, _ in old }
      rig.receipts[ticket.key] = .done(result)
    }
    done(.done(result))
  }

  private func receipt(for ticket: Ticket) -> SQLOutcome? {
    rig.receipts.first { key, _ in
      key == ticket.key
        || ticket.trustsBothClasses && (key.source, key.statement) == (ticket.key.source, ticket.key.statement)
    }?.value
  }

  func close() {}
}

/// A proxy with one map-server, which has a MySQL connection and the extension.
final class RigHost: SQLMachine {
  final class Call {
    /// The value, or a text that starts with `error`, `refused`, `failed` (has not run) or `unknown` (may have run).
    var answer: String?
    var wasSlow = false
    fileprivate var then: (String) -> Void = { _ in }
  }

  var user = ProxyUser(number: 1, shard: ShardID(rawValue: 1), token: "secret") { didSet { proxy?.obey(.user(user)) } }
  var isCut = false
  /// Read by `start`.
  var hasRemoteDatabase = false
  var isProcessAsleep = true
  /// Whether each was complete.
  var drains: [Bool] = []
  private(set) var proxy: SQLProxy?
  private(set) var problems: [String] = []
  private(set) var blockedSeconds = 0
  private(set) var mysqlReplies: [[UInt8]] = []
  private unowned let rig: Rig
  private let number: Int
  /// Earlier proxies too, because their sessions still answer.
  private var proxies: [SQLProxy] = []
  private var handlers: [any SQLSocketHandler] = []
  private var calls: [Call] = []
  private var tickAt = UInt64.max

  init(_ rig: Rig, number: Int) {
    (self.rig, self.number) = (rig, number)
    (user.isLoading, user.hasOwnedShard) = (false, true)
  }

  func start() {
    let routing = Routing(ownTables: ["mapreg"], logTables: ["picklog"], isVolunteer: number == 3)
    let canBeHome = number < (rig.hasFailover ? 3 : 1)
    let proxy = SQLProxy(self, isHome: canBeHome) { [hasRemoteDatabase] _ in (routing, hasRemoteDatabase) }
    if rig.hasFailover, canBeHome { proxy.obey(.isHome(number == rig.home)) }
    self.proxy = proxy
    proxies.append(proxy)
    proxy.obey(.user(user))
    let (mysql, scripts) = (RigSocket(), RigSocket())
    mysql.heard = { [unowned self] in mysqlReplies.append($0) }
    scripts.heard = { [unowned self, generation = proxies.count] frame in
      rig.after(0) { if generation == self.proxies.count { self.hear(frame) } }
    }
    handlers = [proxy.acceptMySQL(mysql), proxy.acceptExtension(scripts)]
    // rAthena connects again only when it needs to.
    if proxies.count == 1 { send([UInt8](repeating: 0, count: 32) + "map-secret".utf8, to: 0) }
    send([1] + "secret".utf8, to: 1)
  }

  /// The old proxy's statements still reach the database.
  func restartProxy() {
    let open: [Call] = calls.filter { $0.answer == nil }
    start()
    for call in open {
      call.answer = "unknown: the proxy has ended"
      call.then("unknown: the proxy has ended")
    }
  }

  func settle() {
    guard let wanted = proxy?.settle(), wanted < tickAt else { return }
    tickAt = wanted
    rig.after(max(wanted, now) - now) { [unowned self] in
      guard tickAt == wanted else { return }
      tickAt = .max
      proxy?.tick()
    }
  }

  /// `mysql` then uses the log database.
  func connectToLogs() {
    guard let proxy else { return }
    let socket = RigSocket()
    socket.heard = { [unowned self] in mysqlReplies.append($0) }
    handlers[0] = proxy.acceptMySQL(socket)
    send([UInt8](repeating: 0, count: 32) + "log-secret".utf8, to: 0)
  }

  func mysql(_ text: String) {
    mysqlReplies = []
    send([3] + text.utf8, to: 0)
  }

  @discardableResult
  func query(
    _ text: String, turn: UInt32, blocks: Bool = false, isLast: Bool = false, mark: RunMark? = nil,
    then: @escaping (String) -> Void = { _ in }
  ) -> Call {
    let (call, flags): (Call, UInt8) = (Call(), (blocks ? 2 : 0) | (isLast ? 4 : 0) | (mark == nil ? 0 : 8))
    call.then = then
    let head = written(10) {
      $0.u8(2)
      $0.u32(UInt32(calls.count))
      $0.u32(turn)
      $0.u8(flags)
    }
    calls.append(call)
    send(head + (mark?.bytes ?? []) + Array("\u{3}Npc\(text)".utf8), to: 1)
    return call
  }

  func release(_ turn: UInt32) { send([3] + written(4) { $0.u32(turn) }, to: 1) }
  func crashMapServer() { for handler in handlers { handler.closed() } }

  private func send(_ body: [UInt8], to index: Int) {
    SizedFrames.framed(body).withUnsafeBytes(handlers[index].received)
  }

  private func hear(_ frame: [UInt8]) {
    let call = calls[Int(frame[5]) | Int(frame[6]) << 8]
    guard frame[4] != 4 else { return call.wasSlow = true }
    let answer: String =
      switch frame[4] {
      case 1: String(decoding: frame.dropFirst(21), as: UTF8.self)
      case 2: "error \(Int(frame[9]) | Int(frame[10]) << 8)"
      default:
        ["refused: ", "", "failed: ", "unknown: "][Int(frame[9])] + String(decoding: frame[10...], as: UTF8.self)
      }
    precondition(call.answer == nil)
    call.answer = answer
    call.then(answer)
  }

  var now: UInt64 { rig.now }
  func randomNumber() -> UInt64 { rig.chance.next() | 1 }
  func openSession(isLog: Bool) -> any SQLSession { RigSession(rig, host: number) }
  func isAsleep(_ process: Int32) -> Bool { isProcessAsleep }

  func tell(_ report: ProxyReport) {
    switch report {
    case .toBridge(let packet):
      guard let home = rig.home, home != number else { return }
      carry(.fromHost(HostID(rawValue: UInt64(number)), isTrusted: number != 3, packet), to: rig.hosts[home])
    case .toHost(let host, let bytes):
      guard let packet = try? StreamPacket(bytes) else { preconditionFailure("home has sent an invalid packet") }
      carry(.fromBridge(packet.bytes), to: rig.hosts[Int(host.rawValue)])
    case .check(let id, _, _, _, let text):
      let verdict: Result<SQLStatement, SQLRefusal> =
        rig.approved[String(decoding: text, as: UTF8.self)].map { .success(SQLStatement($0.utf8)) }
        ?? .failure(SQLRefusal("not approved", isPassing: rig.isApprovalLate))
      rig.after(0) { self.proxy?.obey(.verdict(id: id, verdict)) }
    case .settings(_, let settings): user.settings = settings
    case .drained(let isComplete): drains.append(isComplete)
    case .problem(_, let text): problems.append(text)
    case .activity(_, _, hasBlocked: true): blockedSeconds += 1
    default: break
    }
  }

  private func carry(_ order: ProxyOrder, to host: RigHost) {
    if !isCut, !host.isCut, rig.chance.unit() >= rig.loss { rig.after(20) { host.proxy?.obey(order) } }
  }
}
