import Configuration
import Control
import EventLoop
import Glibc
import KeyStore
import Logging
import RathenaProtocol
import RathenaTree
import Synchronization
import SystemPackage

/// Keeps the MariaDB server of `supervisor.database_port` running. It has a thread of its own, because the server must
/// be ready before the node's loop starts map-servers, and must outlive the last of them.
final class PrivateDatabase: Sendable {
  private struct State {
    var hasTried: Bool = false
    var isStopping: Bool = false
    var hasStopped: Bool = false
    var fault: Fault?
    var profileFinding: Finding?
    /// Nil until home's is known.
    var zone: GameTimeZone?
    /// Of the running server.
    var startedZone: GameTimeZone?
    var needsRestart: Bool = false
    var isStarting: Bool = true
    /// Of the dump of game data that the running server has.
    var dump: TreeStamp?
  }

  /// Below the 90 s that systemd waits for a service.
  private static let startTime: Duration = .seconds(60)
  private static let stopTime: Duration = .seconds(20)
  private static let longestPause: Duration = .seconds(30)

  private let supervisor: Settings.Supervisor
  private let folder: DatabaseFolder
  private let log: Logger
  private let state: Mutex<State> = Mutex(State())

  /// Waits for the first attempt. After a failure the node still starts, as it also votes and holds replicas.
  init?(_ settings: Settings, log: Logger) throws(Fault) {
    supervisor = settings.supervisor
    guard supervisor.databasePort != 0, !supervisor.rathenaDirectory.isEmpty else { return nil }
    folder = DatabaseFolder(settings)
    self.log = log
    state.withLock { $0.zone = HomeFiles.load(from: settings.node.dataDirectory)?.timeZone }
    var thread = pthread_t()
    let result = pthread_create(
      &thread, nil,
      { argument in
        argument.map { Unmanaged<PrivateDatabase>.fromOpaque($0).takeRetainedValue() }?.supervise()
        return nil
      }, Unmanaged.passRetained(self).toOpaque())
    guard result == 0 else { throw Fault(.privateDatabaseDown, ["reason": "\(Errno(rawValue: result))"]) }
    pthread_detach(thread)
    _ = Polling.wait(upTo: PrivateDatabase.startTime) { state.withLock { $0.hasTried } }
  }

  func stop() {
    state.withLock { $0.isStopping = true }
    _ = Polling.wait(upTo: PrivateDatabase.stopTime) { state.withLock { $0.hasStopped } }
  }

  /// From a failure until the server answers again.
  var fault: Fault? { state.withLock { $0.fault } }

  /// While the server is down and an AppArmor profile explains that.
  var profileFinding: Finding? { state.withLock { $0.fault == nil ? nil : $0.profileFinding } }

  /// A server reads its zone only at its start, so one whose clock would differ is restarted.
  func use(_ zone: GameTimeZone) {
    state.withLock {
      $0.zone = zone
      guard $0.startedZone?.agrees(with: zone, from: UInt64(clamping: time(nil))) == false else { return }
      ($0.needsRestart, $0.isStarting) = (true, true)
    }
  }

  /// Until the server answers or fails, after each start and each new dump. A map-server could not start meanwhile.
  var isStarting: Bool { state.withLock { $0.isStarting || $0.dump?.isCurrent == false } }

  private var isStopping: Bool { state.withLock { $0.isStopping } }

  private func supervise() {
    // The schema comes with the first release, just before the program.
    func awaitsSchema() -> Bool {
      supervisor.receives == .everything && !PrivateFile.exists(supervisor.rathenaDirectory + "/map-server")
    }
    if awaitsSchema() {
      state.withLock { $0.hasTried = true }
      // This takes seconds, as the download does. The server's start repeats it after a failure, and reports that.
      try? folder.create()
    }
    while awaitsSchema(), !isStopping { usleep(200_000) }
    var pause: Duration = .seconds(1)
    while !isStopping {
      let start = ContinuousClock.now
      do throws(Fault) {
        try runServer()
        continue
      } catch {
        let profile = DatabaseProfile(blocking: folder.path)
        let fault = Fault(
          .privateDatabaseDown, ["reason": error.sentence + (profile.map { "; " + $0.sentence } ?? "")])
        let finding = profile.map { Finding(.sandbox, .fail, $0.sentence, evidence: [$0.advice]) }
        state.withLock { ($0.fault, $0.profileFinding, $0.startedZone, $0.isStarting) = (fault, finding, nil, false) }
        let evidence = (error.evidence + error.notes).joined(separator: "; ")
        log.error(
          "\(fault.sentence)", metadata: ["event": "database.down", "code": "\(fault.code)", "evidence": "\(evidence)"])
      }
      state.withLock { $0.hasTried = true }
      if ContinuousClock.now - start > PrivateDatabase.longestPause { pause = .seconds(1) }
      _ = Polling.wait(upTo: pause, every: .milliseconds(200)) { isStopping }
      pause = min(pause * 2, PrivateDatabase.longestPause)
    }
    state.withLock { $0.hasStopped = true }
  }

  /// A faulty dump does not stop the server, which running map-servers still need.
  private func loadDump() {
    let (file, start) = (supervisor.rathenaDirectory + "/" + StaticTableDump.path, TreeStamp.now)
    var fault: Fault?
    do throws(Fault) { try folder.load(dump: file) } catch {
      fault = Fault(.privateDatabaseDown, ["reason": "\(StaticTableDump.path) is not loaded: \(error.sentence)"])
    }
    let stamp = TreeStamp(of: [file], readSince: start)
    state.withLock { [fault] in ($0.dump, $0.fault) = (stamp, fault) }
  }

  /// Returns when the node stops or the time zone changes.
  private func runServer() throws(Fault) {
    let tables = try PrivateTables(
      of: supervisor.rathenaDirectory, interConfiguration: supervisor.interConfiguration, port: folder.port)
    guard let password = tables.password else {
      throw Fault(.setupFailed, ["reason": "the tree's map_server_port is not \(folder.port); repeat `mesh-ctl join`"])
    }
    let inherited = TimeZoneLookup.inherited
    let zone = state.withLock {
      ($0.startedZone, $0.needsRestart) = ($0.zone ?? inherited, false)
      return $0.zone
    }
    let server = try folder.startServer(in: zone)
    defer { server.stop(within: PrivateDatabase.stopTime) }
    func isOver() -> Bool { isStopping || server.status != nil }
    // Recovery after a crash can take minutes.
    guard Polling.wait(upTo: .seconds(600), every: .milliseconds(200), until: { isOver() || folder.isAnswering }) else {
      throw server.failure("does not answer")
    }
    if !isOver() {
      let text = try PrivateText(of: supervisor.rathenaDirectory, interConfiguration: supervisor.interConfiguration)
      try folder.provision(tables, text, password: password)
      log.notice("the private database is ready on 127.0.0.1:\(folder.port)", metadata: ["event": "database.ready"])
      state.withLock { ($0.hasTried, $0.fault, $0.isStarting) = (true, nil, $0.needsRestart) }
    }
    defer { state.withLock { $0.dump = nil } }
    while !isOver() {
      if state.withLock({ $0.needsRestart }) { return }
      if state.withLock({ $0.dump })?.isCurrent != true { loadDump() }
      usleep(250_000)
    }
    if !isStopping { throw Fault(.setupFailed, ["reason": "mariadbd has ended"], evidence: server.failure().evidence) }
  }
}
