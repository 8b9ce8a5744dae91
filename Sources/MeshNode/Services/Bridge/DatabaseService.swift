import Configuration
import Control
import EventLoop
import GameLogs
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire

/// Checks the char-server's database whenever the bridge asks, through a `mesh-logs` process.
///
/// A failed check counts as an outage only if this host has reached the same database before. Otherwise the settings may be
/// valid only for the char-server, for example in a container.
final class DatabaseService: Service {
  /// Seconds between two attempts to reach a database for the first time.
  private static let searchPeriod: UInt64 = 30

  unowned let shell: Shell
  private let rollback: RollbackService
  /// Only on a bridge with the operator's tree. With failover of home, `mesh-home` holds the answers instead.
  private var helper: LogHelper?
  /// Of the last database that has passed a check. The file keeps it for a node that starts during an outage.
  private var knownAddress: String?
  private let addressFile: String
  private let disk: Lane
  /// Nil before the first check.
  private var state: DatabaseState?
  private var outage: (fault: Fault, since: Timestamp)?
  private var unchecked: Fault?

  init(_ shell: Shell, rollback: RollbackService) throws(Fault) {
    (self.shell, self.rollback) = (shell, rollback)
    addressFile = shell.settings.node.dataDirectory + "/checked-database"
    disk = shell.loop.lane(waiting: 4)
    let tree = shell.settings.supervisor.rathenaDirectory
    guard let rathena = shell.rathena, rathena.duties.bridge != nil, rathena.hasOperatorDatabase, !tree.isEmpty,
      rathena.homeRole == nil
    else {
      return
    }
    helper = LogHelper(
      shell.loop, program: ProgramFolder.path + "/mesh-logs", arguments: ["--rathena=\(tree)", "--check-writes"])
    knownAddress = try PrivateFile.read(addressFile, limit: 8 << 10) { String(decoding: $0, as: UTF8.self) }
  }

  /// Closes the gate before the link to the char-server is up.
  func start() {
    guard knownAddress != nil else { return }
    rollback.doubt()
    gather(.rathena(.storedMail(nil)))
    gather(.rathena(.database(.writable)))
  }

  func tick(_ count: UInt64) {
    guard let helper else { return }
    helper.tick()
    if state != .unknown || count % DatabaseService.searchPeriod == 0 { gather(.rathena(.checkDatabase)) }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.bridge(.databaseCheck)) = event else { return }
    guard knownAddress != nil, shell.isCharServerLinked == false else { return check() }
    // The gate holds the char-server's welcome until this check, so the last read comes after the previous link's end.
    helper?.ask(WriteCheck.mailRequest) { [unowned self] result in
      let mail = (try? result.get()).flatMap(WriteCheck.mail)
      gather(.rathena(.storedMail(mail?.map { MailStamp(sender: $0, receiver: $1, time: $2) })))
      check()
    }
  }

  private func check() {
    helper?.ask(WriteCheck.checkRequest) { [unowned self] result in
      switch result {
      case .success(let bytes): judge(WriteCheck.Answer(bytes))
      case .failure(let failure): judge(WriteCheck.Answer(address: "", problem: failure.reason))
      }
    }
  }

  var warnings: [Warning] {
    outage.map { [Warning($0.fault, subject: hostName(identity.host), since: $0.since)] }
      ?? unchecked.map { [Warning($0)] } ?? []
  }

  func stop() { helper.take()?.stop() }

  private func judge(_ answer: WriteCheck.Answer) {
    guard let problem = answer.problem?.printable(limit: 300) else {
      if knownAddress != answer.address { remember(answer.address) }
      outage = nil
      return rollback.verify { [unowned self] in
        if state != nil, state != .writable, !rollback.isHeld {
          announce("writable", .notice, "the char-server's database accepts writes")
        }
        report(.writable)
      }
    }
    guard knownAddress != nil, answer.address.isEmpty || answer.address == knownAddress else {
      if state != .unknown {
        announce("unchecked", .warning, "the bridge cannot check that the char-server writes its saves: \(problem)")
      }
      let notice = Fault(.databaseUnchecked, ["reason": problem, "folder": settings.supervisor.rathenaDirectory])
      unchecked = problem == WriteCheck.noDatabase ? nil : notice
      rollback.skip()
      return report(.unknown)
    }
    let fault = Fault(.databaseUnwritable, ["reason": problem])
    if outage == nil { announce("unwritable", .error, fault.sentence, health: .unhealthy) }
    outage = (fault, outage?.since ?? Timestamp(nanoseconds: loop.now.wall))
    rollback.doubt()
    report(.unwritable)
  }

  private func report(_ found: DatabaseState) {
    let result: DatabaseState = rollback.isHeld ? .unwritable : found
    state = result
    if result != .unwritable { outage = nil }
    if result != .unknown { unchecked = nil }
    gather(.rathena(.database(result)))
  }

  private func remember(_ address: String) {
    knownAddress = address
    let file = addressFile
    disk.run({ (try? PrivateFile.replace(file, with: Array(address.utf8))) != nil }) { [weak self] isWritten in
      guard isWritten != true else { return }
      self?.announce(
        "unchecked", .warning, "\(file) cannot be written; do not restart this node while the database is down")
    }
  }

  private func announce(_ name: String, _ level: Logger.Level, _ text: String, health: Health = .ok) {
    tell(
      Announcement(
        name: EventName(rawValue: "database." + name), level: level, health: health, subject: identity.host, text: text)
    )
  }
}
