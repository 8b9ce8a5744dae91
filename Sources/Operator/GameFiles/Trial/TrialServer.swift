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
  let usesTemplate: Bool
  /// For the map-servers' settings and output.
  let folder: String
  package let sandbox: TrialSandbox

  /// - Parameters:
  ///   - hasFailover: only the tree itself names the operator's database, and `interConfiguration` the host's own.
  ///   - timeZone: a value of `TZ`, or empty for this process's.
  ///   - readable, writable, secrets: as for `TrialSandbox`.
  package init(
    root: String, interConfiguration: String, hasFailover: Bool, timeZone: String, usesTemplate: Bool,
    store: ReleaseStore, readable: [String], writable: [String], secrets: [String]
  ) throws(Fault) {
    (self.root, self.hasFailover, self.timeZone, self.usesTemplate) = (root, hasFailover, timeZone, usesTemplate)
    interFile = interConfiguration.isEmpty ? "" : try PrivateFile.whole(interConfiguration)
    try store.create()
    folder = try PrivateFile.whole(store.folder)
    sandbox = try TrialSandbox(
      root: root, interFile: interFile, readable: readable, writable: writable, secrets: secrets,
      log: folder + "/sandbox.log")
  }
}

/// A map-server that reaches neither the game nor, with its writes, the database.
final class TrialServer {
  /// As long as `setup` waits for map-servers.
  private static let startTime: Duration = .seconds(600)
  private static let systemFolders: [String] = ["/usr", "/lib", "/lib64", "/etc", "/dev", "/sys"]
  static let outputLimit: Int = 64 << 20

  let log: String
  private let site: TrialSite
  private let maps: ShardMaps?
  private let database: TrialDatabase
  private let ports: [UInt16]
  private let files: (map: String, inter: String)
  private var charServer: TrialCharServer
  private var run: TrialSandbox.Run?
  private var deadline: ContinuousClock.Instant = .now

  /// Prepares a start.
  ///
  /// - Parameters:
  ///   - name: of its files.
  ///   - maps: `nil` for all.
  ///   - folder: for its settings, instead of the site's.
  init(_ name: String, at site: TrialSite, maps: ShardMaps? = nil, folder: String? = nil) throws(Fault) {
    let path = "\(folder ?? site.folder)/\(name)"
    (log, self.site, self.maps, files) = (
      "\(site.folder)/\(name).log", site, maps, (path + ".conf", path + ".inter.conf")
    )
    unlink(log)
    charServer = try TrialCharServer()
    database = try TrialDatabase(site, log: log)
    let original = site.interFile.isEmpty ? "conf/inter_athena.conf" : site.interFile
    let access = try database.access()
    ports = [charServer.port, access.mysqlPort]
    let inter = "import: \(original)\n" + access.interText
    let settings = [
      "import: conf/map_athena.conf", "bind_ip: 127.0.0.1", "map_ip: 127.0.0.1",
      "map_port: \(try PolledSocket.listen().port)", "char_ip: 127.0.0.1", "char_port: \(charServer.port)",
      "userid: trial", "passwd: trial", "use_grf: no", "console: off", "console_silent: 0", "console_msg_log: 0",
      "stdout_with_ansisequence: no", maps?.settings ?? "",
    ]
    try PrivateFile.replace(files.map, with: Array(settings.joined(separator: "\n").utf8))
    try PrivateFile.replace(files.inter, with: Array(inter.utf8))
  }

  /// - Parameter observer: supplies a working folder instead of the tree.
  func start(observer: OpenedFiles? = nil) throws(Fault) {
    begin(
      try site.sandbox.start(
        variables(hasOtherShards: maps != nil) + program, ports: ports,
        readable: [files.map, files.inter, site.interFile], observer: observer, socket: nil, log: log))
  }

  /// Starts as the template of these servers, and returns its socket.
  func startAsTemplate(of forks: [TrialServer]) throws(Fault) -> String {
    let (socket, all) = (site.folder + "/trial-socket", [self] + forks)
    unlink(socket)
    begin(
      try site.sandbox.start(
        variables(hasOtherShards: true) + ["\(TemplatePlace.variable)=/dev/null"] + program,
        ports: all.flatMap(\.ports), readable: all.flatMap { [$0.files.map, $0.files.inter] } + [site.interFile],
        observer: nil, socket: socket, log: log))
    return socket
  }

  /// - Parameter reloads: the databases in which the node's template differs from the tree. `nil` for a template of
  ///   `startAsTemplate`.
  func fork(from socket: String, reloads: [String]?) throws(Fault) {
    var all: [String] = variables(hasOtherShards: maps != nil)
    if let reloads, !reloads.isEmpty { all.append("ATHENA_MESH_RELOAD=" + reloads.joined(separator: " ")) }
    let readable: [String] = TrialServer.systemFolders + [site.root, files.map, files.inter, site.interFile]
    begin(
      try site.sandbox.fork(
        program, from: socket, variables: all, readable: reloads == nil ? nil : readable, log: log))
  }

  private func begin(_ new: TrialSandbox.Run) { (run, deadline) = (new, .now + TrialServer.startTime) }

  private var program: [String] { ["./map-server", "--map-config", files.map, "--inter-config", files.inter] }

  /// Scripts use rAthena's own connection. On the extension's, their writes would wait for replicas.
  private func variables(hasOtherShards: Bool) -> [String] {
    ["\(ExtensionState.variable)=\(ExtensionState.version)", ProxyAccess.withoutTLS]
      + (hasOtherShards ? ["\(ExtensionState.otherShardsVariable)=1"] : [])
      + (site.timeZone.isEmpty ? [] : ["TZ=\(site.timeZone)"])
  }

  var hasNoFork: Bool { run?.process.status == TrialSandbox.noFork }
  var hasLoaded: Bool { charServer.isCalled }
  var timeOnline: Duration? { charServer.onlineSince.map { .now - $0 } }
  var limits: [LimitReport] { charServer.limits }
  var statements: [TrialStatement] { database.statements }

  func errors() throws(Fault) -> [LoadError] {
    LoadError.all(in: try TreePath.content(log, in: ".", limit: TrialServer.outputLimit) ?? [])
  }

  /// Reads what has arrived. Throws if the map-server has ended, takes too long, or logs in without the extension.
  func serve() throws(Fault) {
    charServer.serve()
    if charServer.isRefused {
      throw RequiredExtension(root: site.root).refusal("the map-server starts without the extension")
    }
    try database.serve()
    if let status = run?.process.status { throw failure("has ended with status \(status)") }
    if timeOnline == nil, .now > deadline { throw failure("has not started within \(TrialServer.startTime.shown)") }
  }

  private func failure(_ reason: String) -> Fault {
    let evidence =
      (run?.process.failure().evidence ?? []) + (database.lastProblem.map { [$0.printable(limit: 240)] } ?? [])
    return Fault(.programFailed, ["program": "map-server", "reason": reason], at: log, evidence: evidence)
  }

  func admit() { charServer.admit(otherMaps: maps?.elsewhere ?? []) }

  func stop() { run?.stop() }
}

extension Subprocess {
  func kill() {
    guard status == nil else { return }
    Glibc.kill(identifier, SIGKILL)
    _ = Polling.wait(upTo: .seconds(5), every: .milliseconds(5)) { status != nil }
  }
}
