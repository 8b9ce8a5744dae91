package import Configuration
package import Control
package import EventLoop
package import GameFiles
import Glibc
import KeyStore
import RathenaTree
import WorldData

/// Decides what a map-server may reach, and starts it through `mesh-sandbox`. Its methods block, so they run on the pool.
package struct MapServerSandbox: Sendable {
  package enum Role {
    case alone
    case template(TemplatePlace)
    /// `report`: the file for the fork's process id.
    case fork(TemplatePlace, report: String)
  }

  /// The first Landlock version that restricts connections to Unix sockets.
  private static let unixSocketVersion: Int = 9
  /// Where distributions put MariaDB's socket. A rule for the folder survives a restart of the database.
  private static let databaseSockets: [String] = ["/run/mysqld", "/var/lib/mysql", "/tmp/mysql.sock"]

  private let settings: Settings.Supervisor
  private let isOperators: Bool
  private let launcher: String
  private let deployedFolder: String
  private let common: SandboxGrants
  private let databaseSocket: String?

  /// - Parameters:
  ///   - isOperators: this host has trust class 0.
  ///   - launcher: the path of `mesh-sandbox`; `nil`: beside this program.
  ///   - variable: looks up the node's environment.
  package init(
    _ settings: Settings, isOperators: Bool, launcher: String? = nil,
    variable: (String) -> String? = { name in Environment.variables[name] }
  ) {
    self.settings = settings.supervisor
    self.isOperators = isOperators
    self.launcher = launcher ?? ProgramFolder.path + "/mesh-sandbox"
    deployedFolder = DeployedTree.folder(in: settings.node.dataDirectory)
    common = SandboxGrants(secrets: settings.secretPaths, variable: variable)
    databaseSocket = variable("MYSQL_UNIX_PORT")
  }

  package var isRequired: Bool { settings.sandbox == .required }

  /// A volunteer runs somebody else's program, which could read the node's keys.
  func barsMapServers(_ status: SandboxStatus) -> Bool {
    if case .unavailable = status { !isOperators } else { false }
  }

  var hasLauncher: Bool { access(launcher, X_OK) == 0 }

  /// What a map-server would get if it started now.
  package func status() -> SandboxStatus {
    let root = (try? PrivateFile.whole(settings.rathenaDirectory)) ?? settings.rathenaDirectory
    return status(of: root, try? MapServerInputs(of: root, interConfiguration: settings.interConfiguration))
  }

  /// How to start the map-server of the tree `root`. Throws if the sandbox is required but incomplete, or
  /// missing on a volunteer's host.
  ///
  /// - Parameters:
  ///   - view: its working folder (`TreeView`).
  ///   - folder: holds its generated configuration.
  ///   - spool: takes its log files (`LogSpool`).
  package func plan(
    root: String, view: String, folder: String, spool: String, arguments: [String], role: Role = .alone
  ) throws(Fault) -> (plan: ChildPlan, status: SandboxStatus) {
    var plan = ChildPlan("\(view)/\(MapServerPlace.program)", arguments)
    plan.directory = view
    let inputs: MapServerInputs? =
      settings.sandbox == .off ? nil : try MapServerInputs(of: root, interConfiguration: settings.interConfiguration)
    let status = status(of: root, inputs)
    if status != .off, status != .customWrapper { plan.environment = common.environment }
    if isRequired, let remedy = status.remedy {
      throw Fault(
        .mapServerRefused, ["reason": "supervisor.sandbox is required, but \(status.sentence)"], notes: [remedy])
    }
    if barsMapServers(status) { throw Fault(.mapServerRefused, ["reason": status.sentence]) }
    var options: [String] =
      switch role {
      case .alone: []
      case .template(let place): ["--listen", place.socket]
      case .fork(let place, let report): ["--from", place.socket, "--report", report]
      }
    switch (status, inputs) {
    case (.active, let inputs?), (.socketsOpen, let inputs?):
      // Core dumps land in the view.
      options += ["--read", folder] + (view == root ? [] : ["--create", view, "--create", spool])
      options += grants(root, inputs)
      if case .template(let place) = role { options += grantsForForks(in: place, root) }
    default:
      guard !options.isEmpty else { return (plan, status) }
      options.insert("--unconfined", at: 0)
    }
    plan.arguments = options + ["--", plan.executable] + arguments
    plan.executable = launcher
    return (plan, status)
  }

  /// A fork can only narrow its template's sandbox. A trial reads the files of home's workspace.
  private func grantsForForks(in place: TemplatePlace, _ root: String) -> [String] {
    let workspace: String = (try? PrivateFile.whole(settings.rathenaDirectory)) ?? root
    let paths: [String] = workspace == root ? [] : TreeListing.roots.map { "\(workspace)/\($0)" }
    return ["--read", place.parent, "--create", place.parent] + common.options("--read", paths)
  }

  /// The probe is a child process because a service manager's system call filter kills the caller.
  private func status(of root: String, _ inputs: MapServerInputs?) -> SandboxStatus {
    guard settings.sandbox != .off else { return .off }
    // An upgrade must not stop the operator's own map-servers. On other hosts the script may be somebody else's.
    if isOperators, !isRequired, ProgramFiles.isCustomWrapper("\(root)/\(MapServerPlace.program)") {
      return .customWrapper
    }
    let probe = ShortCommand([launcher, "--probe"], environment: common.environment)
    let line = String(probe.output.prefix { $0 != "\n" })
    guard probe.succeeded, let version = Int(line) else { return .unavailable(reason: line.printable(limit: 200)) }
    return !sockets(for: inputs).isEmpty && version < MapServerSandbox.unixSocketVersion
      ? .socketsOpen(landlock: version) : .active(landlock: version)
  }

  private func sockets(for inputs: MapServerInputs?) -> [String] {
    let database = databaseSocket.map { [$0] } ?? MapServerSandbox.databaseSockets
    return settings.sandboxSockets + (inputs?.usesDatabaseSocket == true ? database : [])
  }

  private func grants(_ root: String, _ inputs: MapServerInputs) -> [String] {
    // This one file may lie among the keys, since the host's own settings name it.
    let inter = (try? PrivateFile.whole(settings.interConfiguration)).map { ["--read", $0] } ?? []
    // Home's copy lies among the node's data, and links to the rest of the workspace.
    var deployed: [String] = []
    if let folder = try? PrivateFile.whole(deployedFolder), root.hasPrefix(folder + "/") {
      let entries = (try? MapServerInputs.entries(of: String(root.dropFirst(folder.count)))) ?? []
      deployed = ["--read", folder] + common.options("--read", entries)
    }
    return deployed + inter
      + common.options(forRunning: "\(root)/\(MapServerPlace.program)", inputs, alsoReading: settings.sandboxReadable)
      + common.options("--write", [inputs.logFolder].compactMap(\.self) + settings.sandboxWritable)
      + common.options("--socket", sockets(for: inputs))
  }
}
