import Backups
import Configuration
import Control
import Database
import GameFiles
import HomeHost
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

/// Turns a single home into the first of three. All three have a copy of the database before the game pauses.
struct HomeConversion {
  let survey: DatabaseMove.Survey
  private let node: LocalNode
  private let console: Console
  private let home: HomeRecovery
  /// Home's map-servers become like those of the other hosts, because the database may be elsewhere from now on.
  private let mapTree: HostTree

  /// Nil only with an obstacle.
  init?(_ node: LocalNode, _ home: HomeRecovery, _ console: Console, _ obstacles: inout Obstacles) {
    HomeConversion.check(home, node, console, &obstacles)
    let survey = obstacles.check { () throws(Fault) in try home.move.survey() }
    for fault in survey?.obstacles ?? [] { obstacles.add(fault) }
    let shared = obstacles.check { () throws(Fault) in
      try node.conflicts(root: home.root).ofFailover(
        GameClaims(of: home.root, servers: home.servers.installed), moving: survey?.databases ?? [])
    }
    for fault in shared ?? [] { obstacles.add(fault) }
    let mapTree = obstacles.check { () throws(Fault) in
      try HostTree(
        root: ReceivedTree.root(inNodeFolder: node.directory), isReceived: true, settings: node.settings,
        newPassword: RathenaWriteCommand.newPassword())
    }
    guard let survey, let mapTree else { return nil }
    (self.node, self.home, self.console, self.survey, self.mapTree) = (node, home, console, survey, mapTree)
  }

  private static func check(_ home: HomeRecovery, _ node: LocalNode, _ console: Console, _ obstacles: inout Obstacles) {
    let (root, supervisor, again) = (home.root, node.settings.supervisor, ["Run `mesh-ctl setup --extension` first."])
    obstacles.check { () throws(Fault) in
      guard try CharServerSettings(of: root).managedPassword != nil, supervisor.interConfiguration.isEmpty,
        supervisor.databasePort == 0, Set(home.servers.installed).isSuperset(of: [.login, .char])
      else { throw HomePeers.blocked("this home was not made by `setup`, with all of rAthena's servers", notes: again) }
      guard try ExtensionCheck.isCurrent(in: root, extensionFolder: ExtensionSources.shippedFolder) else {
        throw HomePeers.blocked("the map-server lacks this release's extension", notes: again)
      }
    }
    obstacles.check { () throws(Fault) in
      let (network, world) = try (node.keyring.files.network(), console.newestWorld())
      guard try Publication(of: root, after: world, in: network, console).isDeployed else {
        throw HomePeers.blocked("\(root) has changes that are not deployed", notes: ["Run `mesh-ctl deploy` first."])
      }
    }
    obstacles.check { () throws(Fault) in
      guard let unit = try home.servers.services().first else { return }
      throw HomePeers.blocked(
        "systemd runs rAthena (\(unit.printable()))", notes: ["Disable that unit, and run `mesh-ctl rathena start`."])
    }
    obstacles.check { () throws(Fault) in
      guard let host = try HomePeers(node, console).holders().first?.certificate else { return }
      throw HomePeers.blocked("\(host.name) has the roles bridge and home", notes: ["Run `mesh-ctl home undo` first."])
    }
    let first = node.settings.home.ports.database
    for port in first..<first + UInt16(HomePorts.count) where Reachability.failure(host: "127.0.0.1", port: port) == nil
    {
      obstacles.add(
        HomePeers.blocked(
          "another program has the port \(port)", notes: ["Choose another range with --set home.first_port=PORT."]))
    }
  }

  func steps(others: String) -> [String] {
    survey.steps + [
      "Log in to that copy as each of rAthena's servers will, and compare rights, character set and SQL mode",
      "Let \(others) clone that copy. The game goes on until then",
      "Stop this node and rAthena's servers for some seconds. Players at this host's door are disconnected, and logins wait",
      "Close the moved tables in your own MariaDB server, and copy their last changes. "
        + "Websites get an error until you change their database port to \(node.settings.home.ports.sqlDoor)",
      "Point rAthena to the new server, in conf/import/inter_conf.txt",
      "Run this host's map-servers from \(mapTree.root) with a small private database, as the other hosts do, "
        + "so that they go on while another host is home",
      "Start the node, which runs login-server, char-server and web-server from now on",
    ]
  }

  func newCharter() throws(Fault) -> HomeCharter {
    let password = try (RathenaWriteCommand.newPassword() + RathenaWriteCommand.newPassword()).filter {
      $0.isLetter || $0.isNumber
    }
    let charServer = try CharServerSettings(of: home.root)
    return HomeCharter(
      database: .random(in: 1 ... .max >> 11), stamp: 0, hosts: [], password: password,
      linkPassword: charServer.managedPassword ?? "", charPort: node.settings.bridge.charDoor?.port ?? charServer.port,
      serverOptions: survey.serverOptions, runsEvents: survey.runsEvents)
  }

  /// Within `HomeRecovery.perform`.
  func apply(_ charter: HomeCharter, others: [Certificate]) throws(Fault) {
    let (own, peers) = (try node.keyring.files.certificate(), HomePeers(node, console))
    let server = ReplicaServer(home.folder, charter, ports: node.settings.home.ports, host: own.hostID)
    var configuration = node.configuration
    try mapTree.apply(to: &configuration)
    configuration.set("home.rathena_dir", text: home.root)
    try home.folder.store(charter)
    for host in others { try peers.offerCharter(to: host) }
    try home.move.copy(into: server) { console.say($0) }
    try peers.offerCharter(to: own)
    try peers.awaitHosts("cloning the copy to the other hosts ...") {
      $0.home?.hosts.count { $0.role == .replica } == 2
    }

    peers.awaitStandbys(before: own)
    let servers = home.servers.initiallyRunning + [.login, .char]
    try home.change.beginSwitch(servers: servers)
    try home.stopGame()
    try server.extendLastTerm { () throws(Fault) in
      console.say("closing your own database ...")
      try home.move.close(naming: server.ports.sqlDoor)
      try home.move.catchUp(into: server) { console.say($0) }
    }
    let promise = try home.folder.promise()
    try configuration.write()
    do throws(Fault) {
      try home.resumeGame()
    } catch {
      try home.change.beginSwitch(servers: servers)
      try home.stopGame()
      // Without a new term, the replicated database has no write that the operator's own lacks.
      if try home.folder.promise() == promise {
        try DatabaseMove.restoreTree(home.root)
        try node.configuration.write()
      }
      throw error
    }
  }
}
