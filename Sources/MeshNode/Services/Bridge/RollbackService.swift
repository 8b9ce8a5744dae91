import Configuration
import Control
import EventLoop
import GameLogs
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// Notices that the database has gone back in time, and restarts the game from it with a `FreshStart`
/// (docs/design/home.md).
final class RollbackService: Service {
  private enum Phase {
    /// The database has not been read since the start or its last outage.
    case unverified
    case watching
    /// The game waits for the operator.
    case held(since: Timestamp)
    case restarting
  }

  /// Readings between two writes of the file.
  private static let filePeriod: Int = 5
  /// Failures in a row before a warning. A dump's lock causes some.
  private static let failureLimit: Int = 60

  unowned let shell: Shell
  private let bridge: BridgeService
  private let mapServers: MapServerService
  private let file: StampFile
  private let boot: String = ProcFile.text("/proc/sys/kernel/random/boot_id") ?? ""
  private let helper: LogHelper
  private var phase: Phase = .unverified { didSet { publishPhase() } }
  private var record: StampRecord?
  /// The next reading is accepted as it is.
  private var adoptsNext: Bool
  private var nextStamp: UInt64 = 0
  private var readings: Int = 0
  private var failures: Int = 0
  private var afterVerdict: (() -> Void)?

  init(_ shell: Shell, bridge: BridgeService, mapServers: MapServerService) {
    (self.shell, self.bridge, self.mapServers) = (shell, bridge, mapServers)
    file = StampFile(shell.loop, dataFolder: shell.settings.node.dataDirectory)
    helper = LogHelper(shell.loop, tree: shell.settings.supervisor.rathenaDirectory, inter: "", ["--stamp"])
    adoptsNext = shell.rathena?.duties.freshStart != nil
  }

  func start() {
    // With failover of home, nobody advances the stamp.
    guard shell.rathena?.homeRole == nil else { return file.remove() }
    record = file.read()
    if let problem = file.problem { reportUnwatched(problem) }
  }

  func tick(_ count: UInt64) {
    helper.tick()
    guard case .watching = phase else { return }
    publishPhase()
    guard !helper.isBusy else { return }
    if isStandby {
      // The serving bridge judges the database, or both would start the game again.
      if record.take() != nil { file.remove() }
      return
    }
    guard let stamp = record?.reading.stamp else { return ask(.read, then: judge) }
    // Without a char-server the game does not change, so a dump of that time is current.
    let next = max(nextStamp, shell.isCharServerLinked == true ? stamp + 1 : stamp)
    ask(.advance(from: stamp, to: next), then: judge)
  }

  func stop() {
    helper.stop()
    guard !isHeld, readings > 0, var last = record else { return }
    if case .watching = phase, failures == 0 { last.stoppedInBoot = boot } else { last.stoppedInBoot = "" }
    file.writeLast(last)
  }

  var warnings: [Warning] {
    guard case .held(let since) = phase else { return [] }
    return [Warning(Fault(.databaseRolledBack), subject: hostName(identity.host), since: since)]
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? RollbackRequest else { return nil }
    guard case .held = phase else { throw Fault(.noRollback) }
    if request.action == .accept { restartGame() } else { (adoptsNext, phase) = (true, .unverified) }
    return .line(bridge.bridgeReporter.status.line())
  }

  // MARK: For the database check

  var isHeld: Bool {
    switch phase {
    case .held, .restarting: true
    case .unverified, .watching: false
    }
  }

  /// The database may be replaced before its next successful check.
  func doubt() {
    guard !isHeld else { return }
    helper.stop()
    phase = .unverified
  }

  /// This host cannot reach the database, so nothing waits for a verdict.
  func skip() { if !isHeld { shell.rathena?.databaseAge = .current } }

  /// Calls `done` once `isHeld` is known.
  func verify(then done: @escaping () -> Void) {
    guard case .unverified = phase else { return done() }
    afterVerdict = done
    ask(.read, then: judge)
  }

  // MARK: Readings

  /// Any host can own `@bridge` while this node stops or starts.
  private var isStandby: Bool {
    guard let owner = shell.roles.bridge, owner != identity.host, !shell.ending.hasBegun else { return false }
    return identity.roster.certificate(of: owner)?.roles.contains(.bridge) == true
  }

  private func publishPhase() {
    shell.rathena?.databaseAge =
      switch phase {
      case .unverified: .unknown
      // An operator stops the char-server to load a dump, which the next reading would show too late.
      case .watching: shell.isCharServerLinked == true || isStandby ? .current : .unknown
      case .held, .restarting: .rolledBack
      }
  }

  private func ask(_ request: StampRequest, then done: @escaping (StampAnswer) -> Void) {
    helper.ask(request.bytes) { result in
      switch result {
      case .success(let bytes): done((try? StampAnswer(bytes)) ?? StampAnswer(problem: "malformed answer"))
      case .failure(let failure): done(StampAnswer(problem: failure.reason))
      }
    }
  }

  private func judge(_ answer: StampAnswer) {
    defer { afterVerdict.take()?() }
    let problem: String? = answer.problem.isEmpty ? file.problem : answer.problem
    failures = problem == nil ? 0 : failures + 1
    if let problem, failures == RollbackService.failureLimit { reportUnwatched(problem) }
    phase = .watching
    guard let reading = answer.reading else {
      // The game runs meanwhile, so a rollback that shows later needs the operator.
      record?.stoppedInBoot = nil
      return
    }
    let known = record?.reading.stamp ?? (reading.stamp == 0 ? reading.time : 0)
    switch record?.verdict(on: reading, boot: boot) ?? .current {
    case .rolledBack where !adoptsNext: return hold()
    case .rolledBack:
      // If the newer database is put back, it must look too old for a crash.
      nextStamp = known + StampRecord.crashLoss + 10
      let isFresh = shell.roles.duties.freshStart != nil
      announce(.notice, "the game goes on with an older database, \(isFresh ? "without" : "and with") the mesh's state")
    case .stampChanged:
      announce(.warning, "the variable mesh_stamp of character 0 was changed or deleted; the game goes on as it was")
    case .current: break
    }
    let next = StampRecord(reading, after: record)
    (adoptsNext, nextStamp, record) = (false, max(nextStamp, known), next)
    if readings % RollbackService.filePeriod == 0, !shell.ending.hasBegun { file.write(next) }
    readings += 1
  }

  // MARK: A rollback

  private func hold() {
    phase = .held(since: Timestamp(nanoseconds: loop.now.wall))
    mapServers.killAll()
    // After a crash or during play, the mesh may have the only copy of saves, and a dump may still be loading.
    guard record?.stoppedInBoot == nil else { return restartGame() }
    announce(.error, Fault(.databaseRolledBack).sentence)
  }

  private func restartGame() {
    let held = phase
    phase = .restarting
    var shards: [String: Set<String>] = [:]
    if let world = activeWorld()?.world ?? shell.worlds.store.newestWhole?.world {
      for shard in world.shards { shards[shard.id.description] = Set(shard.maps.map { world.maps[$0].name.text }) }
    }
    ask(.resetTables(shards)) { [unowned self] answer in
      if !answer.problem.isEmpty {
        announce(.warning, "shops or `$` variables may differ from the dump: \(answer.problem.printable(limit: 300))")
      }
      do throws(Fault) {
        try PrivateFile.replace("\(settings.node.dataDirectory)/\(NodeFolder.freshStartFile)", with: [])
      } catch {
        phase = held
        return announce(.error, "the game cannot start from the older database: \(error.sentence)")
      }
      announce(.warning, "the database has gone back in time; the node restarts and discards the mesh's newer state")
      shell.restart()
    }
  }

  private func reportUnwatched(_ problem: String) {
    announce(.warning, "a restored dump may go unnoticed: \(problem.printable(limit: 300))")
  }

  private func announce(_ level: Logger.Level, _ text: String) {
    tell(Announcement(name: EventName(rawValue: "database.rollback"), level: level, subject: identity.host, text: text))
  }
}
