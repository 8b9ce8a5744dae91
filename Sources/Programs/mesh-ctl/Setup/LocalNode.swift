import Configuration
import Control
import Glibc
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel

/// This machine's node, as it was before `setup` or `join` changed anything.
struct LocalNode {
  let directory: String
  private(set) var settings: Settings
  let keyring: Keyring
  let service: NodeService
  private(set) var configuration: NodeConfigurationFile
  private let command: String
  private let console: Console

  init(command: String, startsNode: Bool = true, _ console: Console) throws(Fault) {
    (self.command, self.console) = (command, console)
    let setup = try console.setup()
    settings = setup.settings
    directory = try LocalNode.absolute(console.nodeDirectory)
    let named = [("--dir", console.options.dir), ("--config", console.options.config)]
    service = NodeService(
      directory: directory, socket: setup.folder.controlSocket,
      options: named.flatMap { option, value in value.map { [option, $0] } ?? [] })
    guard !startsNode || !service.isPackaged || Account.startedAsRoot else {
      throw Fault(
        .setupBlocked, ["reason": "the package's node needs root to be set up", "command": command],
        notes: ["Use sudo, or give --dir FOLDER for a node of your own user."])
    }
    keyring = try Keyring(console)
    var configuration = try NodeConfigurationFile(
      directory: directory, configuration: setup.configuration, isNamed: console.options.config != nil)
    configuration.keep(options: console.options.settings)
    self.configuration = configuration
  }

  static func absolute(_ path: String) throws(Fault) -> String {
    if let existing = try? PrivateFile.whole(path) { return existing }
    return path.hasPrefix("/") ? path : try PrivateFile.whole(".") + "/" + path
  }

  /// The given tree or the configured one, as an absolute path without links.
  func tree(_ given: String?) throws(Fault) -> String? {
    guard
      let path = given ?? (settings.supervisor.rathenaDirectory.isEmpty ? nil : settings.supervisor.rathenaDirectory)
    else { return nil }
    return try Account.root.run { () throws(Fault) in try PrivateFile.whole(path) }
  }

  func conflicts(root: String?) throws(Fault) -> GameConflicts {
    try GameConflicts(console.game, root: root, command: command)
  }

  /// This node with ports that no other game has. It gets others only if it is new, and nobody has chosen any.
  ///
  /// - Parameter earlier: the range in a backup.
  func withFreePorts(_ conflicts: GameConflicts, earlier: PortRange? = nil) throws(Fault) -> LocalNode {
    let (network, isGiven) = (settings.network, console.options.settings.contains { $0.contains("port_range") })
    let wanted = isGiven ? network.ports : earlier ?? network.ports
    let isChosen = isGiven || wanted != Settings().network.ports || network.advertised?.port != nil
    let isNew: Bool = !keyring.files.folder.hasStore && service.status == nil
    let ports = try conflicts.ports(wanted, mayChoose: !isChosen && isNew)
    if isNew, ServerPort.isTaken(ports.first, at: IPv4Range.number(network.listenAddress) ?? 0) {
      throw Fault(.portInUse, ["address": "TCP port \(ports.first)", "reason": "another program has it"])
    }
    var node = self
    node.settings.network.ports = ports
    if ports != network.ports { node.configuration.set("network.port_range", "\(ports.first)-\(ports.last)") }
    return node
  }

  /// The user that the node will run as. The package's node runs as the tree's owner.
  func account(for root: String?) throws(Fault) -> Account {
    guard service.isPackaged, let root else { return .current }
    return try Account.root.run { () throws(Fault) in try Account(ownerOf: root) }
  }

  func startStep(as account: Account) -> String {
    let ports = settings.network.ports
    let place = ports == Settings().network.ports ? "" : " on the ports from \(ports.first)"
    return
      (service.status == nil ? "Start the node" : "If its settings or the map-server have changed, restart the node")
      + "\(place) as the user \(account.name), \(service.method)"
      + (service.isPackaged && account.user == 0
        ? ". To avoid root, first give the tree to another user, such as \(SystemInstallation.user)" : "")
  }

  /// Stores the configuration and leaves the node running with it. Returns the settings.
  @discardableResult
  func start(with configuration: NodeConfigurationFile, alsoAfterChangesTo files: [String] = []) throws(Fault)
    -> Settings
  {
    try configuration.write()
    console.forgetSetup()
    let settings = try console.setup().settings
    try service.start(afterChangesTo: [configuration.path] + files)
    return settings
  }

  /// Asks the node until `obstacle` finds none.
  func wait<Answer: Reply>(
    for goal: String, upTo limit: Duration, _ request: any ServiceRequest, obstacle: (Answer) -> String?
  ) throws(Fault) {
    console.showIfSlow("waiting for \(goal)")
    var last: String? = "the node does not answer"
    let isMet = Polling.wait(upTo: limit, every: .milliseconds(200)) {
      if let answer: Answer = try? console.connect().ask(request) { last = obstacle(answer) }
      return last == nil
    }
    guard !isMet else { return }
    throw Fault(
      .setupFailed, ["reason": "gave up waiting for \(goal) after \(limit.shown)"],
      evidence: [(last ?? "").printable(limit: 400)],
      notes: ["The node's log: \(service.log)", "`mesh-ctl \(command)` can be repeated."])
  }

  var dashboardSteps: [String] {
    let port: UInt16 = NodeService.dashboardPort(beside: settings.network.ports.first)
    return service.usesSystemd ? ["Run the dashboard on 127.0.0.1:\(port), also at boot"] : []
  }

  /// Returns notes for the operator.
  func startDashboard() throws(Fault) -> [String] {
    guard service.usesSystemd else { return [] }
    try service.startDashboard(beside: settings.network.ports.first)
    return ["For a link to the dashboard:  mesh-ctl dashboard"]
  }

  var startNote: String { "The node runs \(service.method). Its log: \(service.log)" }

  /// Holds back Ctrl-C and a lost terminal during steps that must not stop halfway.
  static func uninterrupted(_ body: () throws(Fault) -> Void) throws(Fault) {
    var (held, before) = (sigset_t(), sigset_t())
    sigemptyset(&held)
    for signal in [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE] { sigaddset(&held, signal) }
    sigprocmask(SIG_BLOCK, &held, &before)
    defer { sigprocmask(SIG_SETMASK, &before, nil) }
    try body()
  }
}
