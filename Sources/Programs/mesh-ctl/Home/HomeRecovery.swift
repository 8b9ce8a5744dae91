import Backups
import Configuration
import Control
import Glibc
import HomeHost
import HostSetup
import KeyStore

/// Ends a `HomeChange`: makes the database, rAthena and the other hosts agree with the node's configuration.
///
/// Success, failure, a killed command and a power loss all end here, so each step can be repeated.
struct HomeRecovery {
  let folder: HomeFolder
  let change: HomeChange
  let root: String
  let move: DatabaseMove
  let servers: GameServers
  /// As words for another `mesh-ctl`.
  let options: [String]
  /// The running servers then had the arguments of `mesh-home`, and not the operator's.
  private let hadFailover: Bool
  private let units: ServerUnits?
  private let command: String
  private let console: Console
  /// The node has called, and waits for the end of the switch.
  private let isNodeStarting: Bool

  init(command: String, clientOptions: String?, isNodeStarting: Bool = false, _ console: Console) throws(Fault) {
    (self.command, self.console, self.isNodeStarting) = (command, console, isNodeStarting)
    let settings = try LocalNode(command: command, startsNode: !isNodeStarting, console).settings
    guard settings.hasOperatorTree else {
      throw HomePeers.blocked("this host is not home", notes: console.homeAdvice)
    }
    folder = HomeFolder(dataFolder: try PrivateFile.whole(settings.node.dataDirectory))
    (change, root) = (HomeChange(folder), try PrivateFile.whole(settings.operatorTree))
    let file = try Account.root.run { () throws(Fault) in try clientOptions.map(PrivateFile.whole) }
    move = try DatabaseMove(root: root, folder: folder, clientOptions: file)
    units = isNodeStarting ? nil : ServerUnits(ifEnabledFor: console.game)
    (servers, hadFailover) = (try GameServers(root: root, units: units), settings.home.isEnabled)
    let global = console.options
    options =
      NodeSetup.options(directory: global.dir, configuration: global.config, global.settings)
      + (file.map { ["--client-options=" + $0] } ?? [])
  }

  /// With the configuration that is on disk now.
  func node() throws(Fault) -> LocalNode {
    console.forgetSetup()
    return try LocalNode(command: command, startsNode: !isNodeStarting, console)
  }

  /// Keeps the lock until this process ends.
  func awaitLock(isSilent: Bool = false) throws(Fault) {
    var attempts = 0
    while try change.lock() == nil {
      attempts += 1
      if attempts == 10, !isSilent { console.say("waiting for another change of home ...") }
      usleep(100_000)
    }
  }

  /// A second process waits during the change, and ends it if this one is killed.
  private func begin() throws(Fault) {
    _ = try Account.root.run { () throws(Fault) in
      try Subprocess(
        [ProgramFolder.path + "/mesh-ctl", "home", "recover", "--caller=command"] + options, output: .standardError,
        isDetached: true)
    }
    try change.begin()
  }

  /// Gives the offered charter to all three hosts.
  func performReplacement() throws(Fault) {
    try begin()
    _ = try finish()
  }

  /// Runs the steps that switch failover on or off, and ends the change.
  func perform(_ steps: () throws(Fault) -> Void) throws(Fault) -> [String] {
    unlink(folder.offeredCharterFile)
    try begin()
    do throws(Fault) {
      try steps()
    } catch var fault {
      do throws(Fault) {
        fault.notes += try finish() + ["The game runs with \(layout()). You can repeat the command."]
      } catch {
        fault.notes.append("The game may be down: \(error.sentence). Then run `mesh-ctl home recover`.")
      }
      throw fault
    }
    return try finish()
  }

  func layout() throws(Fault) -> String {
    try node().settings.home.isEnabled ? "the replicated database" : "a single home and your own database"
  }

  func stopGame() throws(Fault) {
    console.say("stopping the node and rAthena's servers ...")
    try node().service.finishStop(dataFolder: folder.dataFolder)
    close(folder.lock())
    try stopServers()
  }

  private func stopServers() throws(Fault) {
    for server in [GameServers.Server.web, .char, .login] { try servers.stop(server) }
  }

  func resumeGame() throws(Fault) {
    guard change.isPending else { return }
    let node = try node()
    if change.isSwitching {
      console.say("starting the game with \(try layout()) ...")
      if !isNodeStarting { try node.service.finishStop(dataFolder: folder.dataFolder) }
      if node.settings.home.isEnabled {
        try stopServers()
        try move.pointTree(to: node.settings.home.ports.database)
      } else {
        // At boot, the operator's server may still be starting.
        if !Polling.wait(upTo: .seconds(60), every: .seconds(1), until: { (try? move.reopen()) != nil }) {
          try move.reopen()
        }
        let servers = hadFailover ? try GameServers(root: root, units: units) : servers
        for server in try change.servers() { try servers.start(server) }
      }
      try change.endSwitch()
    }
    guard !isNodeStarting else { return }
    do throws(Fault) {
      try node.service.start(afterChangesTo: [])
    } catch {
      // The killed command may have started a node that did not answer yet.
      guard Polling.wait(upTo: .seconds(20), until: { node.service.status != nil }) else { throw error }
    }
  }

  /// Returns notes for the operator, once players can log in.
  func finish() throws(Fault) -> [String] {
    guard change.isPending else { return [] }
    try resumeGame()
    let node = try node()
    let peers: HomePeers = HomePeers(node, console)
    if let charter = try folder.charter(isOffered: true) {
      let outcome = Result { () throws(Fault) in try peers.spread(charter) }
      // Also after a failure, because the operator may have to name another host.
      try change.end()
      try outcome.get()
      unlink(folder.offeredCharterFile)
      return []
    }
    let hasFailover = node.settings.home.isEnabled
    // Without the charter, the node stops its copy of the database, and the other hosts stop theirs.
    if !hasFailover { unlink(folder.charterFile) }
    var notes: [String] = []
    console.say("tidying your own database ...")
    do throws(Fault) {
      try hasFailover ? move.retire() : move.cleanUp()
    } catch {
      let rest = hasFailover ? "may still show old rows to websites" : "keeps helper tables of the copy"
      notes = ["warning: your own database \(rest): \(error.sentence)"] + error.evidence
    }
    console.say("waiting for the char-server ...")
    if hasFailover {
      // The other nodes restart after the game is back, unless the game needs their roles.
      try awaitCharServer(at: node, unless: peers.staysWithoutPrimary)
      try peers.admit(with: change.certificates)
    }
    try awaitCharServer(at: node)
    if !hasFailover { close(folder.lock()) }
    try change.end()
    return notes
  }

  private func awaitCharServer(at node: LocalNode, unless isFutile: () -> Bool = { false }) throws(Fault) {
    try node.wait(for: "the char-server", upTo: .seconds(600), BridgeStatusRequest()) { (reply: BridgeReply) in
      reply.charServer?.linked == true || isHomeElsewhere(node) || isFutile() ? nil : reply.verdict.sentence
    }
  }

  private func isHomeElsewhere(_ node: LocalNode) -> Bool {
    (try? console.homeStatus().home?.primary).map { $0.id != node.service.status?.own.id } ?? false
  }
}
