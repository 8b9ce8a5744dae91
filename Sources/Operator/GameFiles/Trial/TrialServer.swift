package import Control
import GameSQL
import Glibc
import KeyStore
import RathenaProtocol
import RathenaTree

/// The tree that is on trial.
package struct TrialSite {
  let root: String
  /// Absolute, or empty for the tree's own.
  let interFile: String
  let hasFailover: Bool
  let timeZone: String
  /// For the map-servers' settings and output.
  let folder: String
  package let sandbox: TrialSandbox

  /// - Parameters:
  ///   - hasFailover: only the tree itself names the operator's database, and `interConfiguration` the host's own.
  ///   - timeZone: a value of `TZ`, or empty for this process's.
  ///   - writable, secrets: as for `TrialSandbox`.
  package init(
    root: String, interConfiguration: String, hasFailover: Bool, timeZone: String, store: ReleaseStore,
    writable: [String], secrets: [String]
  ) throws(Fault) {
    (self.root, self.hasFailover, self.timeZone) = (root, hasFailover, timeZone)
    interFile = interConfiguration.isEmpty ? "" : try PrivateFile.whole(interConfiguration)
    try store.create()
    folder = try PrivateFile.whole(store.folder)
    sandbox = try TrialSandbox(root: root, writable: writable, secrets: secrets, log: folder + "/sandbox.log")
  }
}

/// A map-server that reaches neither the game nor, with its writes, the database.
final class TrialServer {
  /// As long as `setup` waits for map-servers.
  private static let startTime: Duration = .seconds(600)
  static let outputLimit: Int = 64 << 20

  let log: String
  private let maps: ShardMaps?
  private let database: TrialDatabase
  private let run: TrialSandbox.Run
  private var charServer: TrialCharServer
  private let deadline: ContinuousClock.Instant = .now + startTime

  /// - Parameters:
  ///   - name: of its files.
  ///   - maps: `nil` for all.
  ///   - observer: supplies a working folder instead of the tree.
  init(_ name: String, at site: TrialSite, maps: ShardMaps? = nil, observer: OpenedFiles? = nil) throws(Fault) {
    let path = "\(site.folder)/\(name)"
    (log, self.maps) = (path + ".log", maps)
    unlink(log)
    charServer = try TrialCharServer()
    database = try TrialDatabase(site, log: log)
    let original = site.interFile.isEmpty ? "conf/inter_athena.conf" : site.interFile
    let access = try database.access()
    let inter = "import: \(original)\n" + access.interText
    let settings = [
      "import: conf/map_athena.conf", "bind_ip: 127.0.0.1", "map_ip: 127.0.0.1",
      "map_port: \(try PolledSocket.listen().port)", "char_ip: 127.0.0.1", "char_port: \(charServer.port)",
      "userid: trial", "passwd: trial", "use_grf: no", "console: off", "console_silent: 0", "console_msg_log: 0",
      "stdout_with_ansisequence: no", maps?.settings ?? "",
    ]
    try PrivateFile.replace(path + ".conf", with: Array(settings.joined(separator: "\n").utf8))
    try PrivateFile.replace(path + ".inter.conf", with: Array(inter.utf8))
    // Scripts use rAthena's own connection. On the extension's, their writes would wait for replicas.
    var variables = ["\(ExtensionState.variable)=\(ExtensionState.version)", ProxyAccess.withoutTLS]
    if maps != nil { variables.append("\(ExtensionState.otherShardsVariable)=1") }
    if !site.timeZone.isEmpty { variables.append("TZ=\(site.timeZone)") }
    let program = ["./map-server", "--map-config", path + ".conf", "--inter-config", path + ".inter.conf"]
    run = try site.sandbox.start(
      variables + program, in: observer?.view ?? site.root, ports: [charServer.port, access.mysqlPort],
      readable: [path + ".conf", path + ".inter.conf", site.interFile], ownFolder: observer?.folder.path, log: log)
  }

  var hasLoaded: Bool { charServer.isCalled }
  var hasExtension: Bool { charServer.hasExtension }
  var timeOnline: Duration? { charServer.onlineSince.map { .now - $0 } }
  var limits: [LimitReport] { charServer.limits }
  var statements: [TrialStatement] { database.statements }

  func errors() throws(Fault) -> [LoadError] {
    LoadError.all(in: try TreePath.content(log, in: ".", limit: TrialServer.outputLimit) ?? [])
  }

  /// Reads what has arrived. Throws if the map-server has ended, or takes too long.
  func serve() throws(Fault) {
    charServer.serve()
    try database.serve()
    if let status = run.process.status { throw failure("has ended with status \(status)") }
    if timeOnline == nil, .now > deadline { throw failure("has not started within \(TrialServer.startTime.shown)") }
  }

  private func failure(_ reason: String) -> Fault {
    let evidence = run.process.failure().evidence + (database.lastProblem.map { [$0.printable(limit: 240)] } ?? [])
    return Fault(.programFailed, ["program": "map-server", "reason": reason], at: log, evidence: evidence)
  }

  func admit() { charServer.admit(otherMaps: maps?.elsewhere ?? []) }

  func stop() { run.stop() }
}

extension Subprocess {
  func kill() {
    guard status == nil else { return }
    Glibc.kill(identifier, SIGKILL)
    _ = Polling.wait(upTo: .seconds(5), every: .milliseconds(5)) { status != nil }
  }
}
