package import Control
import Glibc
import KeyStore
import RathenaTree

/// The rAthena servers that run from a tree, apart from the mesh's own map-servers.
package struct GameServers {
  package enum Server: String, CaseIterable {
    case login = "login-server"
    case char = "char-server"
    case map = "map-server"
    case web = "web-server"

    func port(in root: String) throws(Fault) -> ServerPort? {
      try ServerPort(String(rawValue.prefix { $0 != "-" }), of: root)
    }
  }

  package let sharesLogin: Bool
  private let root: String
  /// Nil: the servers run detached.
  private let units: ServerUnits?
  /// The arguments that each server had when this value was made, for its restart.
  private var arguments: [Server: [String]] = [:]
  /// Likewise, its `LD_PRELOAD`.
  private var preloads: [Server: String] = [:]

  /// - Parameters:
  ///   - root: an absolute path without links.
  ///   - sharesLogin: true even if the tree is not marked yet.
  package init(root: String, sharesLogin: Bool = false, units: ServerUnits? = nil) throws(Fault) {
    (self.root, self.units, self.sharesLogin) = (root, units, sharesLogin || SharedLogin.isUsed(by: root))
    for server in Server.allCases {
      guard let process = try processes(of: server).first else { continue }
      arguments[server] = process.arguments
      // Another user's process must not choose code that the tree's owner runs.
      guard try [0, Account(ownerOf: root).user].contains(process.user) else { continue }
      preloads[server] = try Account.root.run { process.environment["LD_PRELOAD"] }
    }
  }

  /// The servers that were running when this value was made.
  package var initiallyRunning: [Server] { Server.allCases.filter { arguments[$0] != nil } }
  /// The servers that are built, and belong to this game.
  package var installed: [Server] {
    Server.allCases.filter { PrivateFile.exists("\(root)/\($0.rawValue)") && !($0 == .login && sharesLogin) }
  }

  /// For plans.
  package var names: String { (sharesLogin ? "" : "login-server, ") + "char-server and web-server" }
  package var restartedNames: String { sharesLogin ? "the char-server" : "login-server and char-server" }

  /// Refuses if a login-server or char-server that is still to be started would share its port with another program.
  package func requireFreePorts(command: String) throws(Fault) {
    for server in [Server.login, .char] where installed.contains(server) && !initiallyRunning.contains(server) {
      guard let port = try server.port(in: root), port.isTaken else { continue }
      throw Fault(
        .setupBlocked,
        ["reason": "another program has the \(server.rawValue)'s port \(port.number)", "command": command],
        notes: ["`ss -lntp 'sport = :\(port.number)'` shows which.", port.advice])
    }
  }

  package func isRunning(_ server: Server) throws(Fault) -> Bool { try !processes(of: server).isEmpty }

  /// Whether the server has been running since before its program was built.
  package func isOutdated(_ server: Server) throws(Fault) -> Bool {
    try processes(of: server).contains { $0.isOlder(thanAnyOf: ["\(root)/\(server.rawValue)"]) }
  }

  /// Nil unless the server is running.
  func environment(of server: Server) throws(Fault) -> [String: String]? {
    guard let process = try processes(of: server).first else { return nil }
    return try Account.root.run { process.environment }
  }

  /// The systemd units that would compete with this type for the servers.
  package func services() throws(Fault) -> [String] {
    try [Server.login, .char, .map].map(processes).joined().compactMap(\.service)
      .filter { !$0.hasPrefix(ServerUnits.prefix) }
  }

  private func processes(of server: Server) throws(Fault) -> [RunningProcess] {
    try Account.root.run {
      RunningProcess.all().filter { process in
        process.name == server.rawValue && process.directory == root && process.isRunning
          && !process.arguments.contains { $0.contains("/map-servers/") }
      }
    }
  }

  /// Stops a server unless it has started after the last change to `files`, which are relative to the tree.
  package func stop(_ server: Server, ifOlderThan files: [String]? = nil) throws(Fault) {
    for process in try processes(of: server) {
      if let files, !process.isOlder(thanAnyOf: files.map { "\(root)/\($0)" }) { continue }
      try server == .web ? process.stop(within: ServerStop.patience) : stopping(server, process).run()
      unlink(processFile(of: server))
    }
    if try !isRunning(server) { units?.cancel(server) }
  }

  /// Refuses if a stop of the map-server would lose its players' last saves.
  func requireSafeStop() throws(Fault) {
    for process in try processes(of: .map) { try stopping(.map, process).check() }
  }

  private func stopping(_ server: Server, _ process: RunningProcess) throws(Fault) -> ServerStop {
    let settings = try CharServerSettings(of: root)
    let receivers: [Server: (server: Server, port: UInt16)] = [
      .map: (.char, settings.port), .char: (.login, settings.loginPort),
    ]
    return ServerStop(process: process, server: server, receiver: receivers[server])
  }

  /// Starts a server as the tree's owner, unless it is running. Returns once a char-server accepts connections.
  ///
  /// - Parameter isPlain: for rAthena without the mesh.
  package func start(_ server: Server, isPlain: Bool = false) throws(Fault) {
    guard try !isRunning(server) else { return }
    let units: ServerUnits? = isPlain ? nil : units
    let child: Subprocess? = try SQLErrorLibrary.withSetting(
      isWanted: !isPlain && [.login, .char].contains(server), isInherited: units == nil,
      keeping: preloads[server] ?? Environment.variables["LD_PRELOAD"] ?? ""
    ) { setting throws(Fault) in try launch(server, with: setting, through: units) }
    // While the process is still `env`, the next start would miss it. Two login-servers share the port and refuse logins.
    var process: RunningProcess? = child.map { RunningProcess(identifier: $0.identifier) }
    _ = Polling.wait(upTo: .seconds(10), every: .milliseconds(5)) {
      process = process ?? (try? processes(of: server).first)
      return process?.name == server.rawValue || child?.status != nil
    }
    if let process {
      // `athena-start` finds its servers by this file.
      try Account(ownerOf: root).run { () throws(Fault) in
        try TreeWriter.write(Array("\(process.identifier)\n".utf8), to: processFile(of: server), mode: 0o644)
      }
    }
    guard server == .char else { return }
    let address = try ServerConfiguration("conf/char_athena.conf", of: root, dialect: .char)["bind_ip"]?.value
    let port = try CharServerSettings(of: root).port
    let hasAnswered = Polling.wait(upTo: .seconds(120), every: .milliseconds(250)) {
      process?.isRunning != true || Reachability.failure(host: address ?? "127.0.0.1", port: port) == nil
    }
    guard hasAnswered, process?.isRunning == true else {
      let reason = child?.status.map { "has ended with status \($0)" } ?? "does not listen"
      throw Fault(
        .programFailed, ["program": server.rawValue, "reason": reason], at: log(of: server),
        evidence: child?.failure().evidence ?? [])
    }
  }

  /// Nil for a unit's process.
  private func launch(_ server: Server, with setting: String, through units: ServerUnits?) throws(Fault) -> Subprocess?
  {
    try Account(ownerOf: root).run { () throws(Fault) in
      try PrivateFile.makeFolder(root + "/log")
      let words: [String] = ["/usr/bin/env", setting, "./" + server.rawValue] + (arguments[server] ?? [])
      guard let units else { return try Subprocess(words, in: root, output: .log(log(of: server)), isDetached: true) }
      try units.start(server, words, in: root, log: log(of: server))
      return nil
    }
  }

  private func log(of server: Server) -> String { "\(root)/log/\(server.rawValue).log" }
  private func processFile(of server: Server) -> String { "\(root)/.\(server.rawValue).pid" }
}
