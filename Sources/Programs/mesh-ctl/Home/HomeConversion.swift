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

/// Turns a single home into the first of three. If that fails, the game goes on with the operator's own database.
struct HomeConversion {
  let facts: DatabaseMove.Facts
  private let node: LocalNode
  private let console: Console
  private let root: String
  private let move: DatabaseMove
  private let servers: GameServers
  /// Home's map-servers become like those of the other hosts, because the database may be elsewhere from now on.
  private let mapTree: HostTree

  init(_ node: LocalNode, _ console: Console) throws(Fault) {
    (self.node, self.console) = (node, console)
    root = try PrivateFile.whole(node.settings.supervisor.rathenaDirectory)
    servers = try GameServers(root: root)
    try HomeConversion.check(root, servers, node, console)
    move = try DatabaseMove(root: root)
    facts = try move.facts()
    mapTree = try HostTree(
      root: ReceivedTree.root(inNodeFolder: node.directory), isReceived: true, settings: node.settings,
      needsExtension: true, newPassword: RathenaWriteCommand.newPassword())
  }

  private static func check(_ root: String, _ servers: GameServers, _ node: LocalNode, _ console: Console) throws(Fault)
  {
    let again = ["Run `mesh-ctl setup --extension` first."]
    guard try CharServerSettings(of: root).managedPassword != nil, node.settings.supervisor.interConfiguration.isEmpty,
      node.settings.supervisor.databasePort == 0, Set(servers.installed).isSuperset(of: [.login, .char])
    else { throw HomePeers.blocked("this home was not made by `setup`, with all of rAthena's servers", notes: again) }
    guard try ExtensionBuild(root: root) == nil else {
      throw HomePeers.blocked("the map-server lacks this release's extension", notes: again)
    }
    let (network, world) = try (node.keyring.files.network(), console.newestWorld())
    guard try Publication(of: root, after: world, in: network, console).isDeployed else {
      throw HomePeers.blocked("\(root) has changes that are not deployed", notes: ["Run `mesh-ctl deploy` first."])
    }
    if let unit = try servers.services().first {
      throw HomePeers.blocked(
        "systemd runs rAthena (\(unit.printable()))", notes: ["Disable that unit, and run `mesh-ctl rathena start`."])
    }
    let first = node.settings.home.ports.database
    for port in first..<first + UInt16(HomePorts.count) where Reachability.failure(host: "127.0.0.1", port: port) == nil
    {
      throw HomePeers.blocked(
        "another program has the port \(port)", notes: ["Choose another range with --set home.first_port=PORT."])
    }
  }

  var steps: [String] {
    let (names, ports) = (move.databases.map(\.server.database).joined(separator: ", "), node.settings.home.ports)
    return [
      "Stop this node and rAthena's servers. Players at this host's door are disconnected, and logins wait until the end",
      "Copy \(names) (\(Figures.bytes(facts.bytes))) into a MariaDB server that the node runs, and convert "
        + "\(Plural.of(facts.converted, "table")) to InnoDB",
      "In your own MariaDB server, add \(DatabaseMove.oldSuffix) to the names of the account and character tables. "
        + "Websites stop working until you change their database port to \(ports.sqlDoor)",
      "Point rAthena to the new server, in conf/import/inter_conf.txt",
    ]
      + move.staying.map {
        "Leave \($0.server.database) on \($0.server.host), which all three hosts must be able to reach"
      }
      + mapTree.steps + ["Start the node, which runs login-server, char-server and web-server from now on"]
  }

  func newCharter() throws(Fault) -> HomeCharter {
    let password = try (RathenaWriteCommand.newPassword() + RathenaWriteCommand.newPassword()).filter {
      $0.isLetter || $0.isNumber
    }
    let charServer = try CharServerSettings(of: root)
    return HomeCharter(
      database: .random(in: 1 ... .max >> 11), stamp: 0, hosts: [], password: password,
      linkPassword: charServer.managedPassword ?? "", charPort: node.settings.bridge.charDoor?.port ?? charServer.port,
      serverOptions: facts.serverOptions, runsEvents: facts.runsEvents)
  }

  func apply(_ charter: HomeCharter) throws(Fault) {
    let (folder, ports) = (
      HomeFolder(dataFolder: try PrivateFile.whole(node.settings.node.dataDirectory)), node.settings.home.ports
    )
    let server = ReplicaServer(folder, charter, ports: ports, host: try node.keyring.files.certificate().hostID)
    console.say("stopping the node and rAthena's servers ...")
    try LocalNode.uninterrupted { () throws(Fault) in
      var configuration = node.configuration
      do throws(Fault) {
        try node.service.stop()
        for server in [GameServers.Server.web, .char, .login] { try servers.stop(server) }
        try move.copy(into: server) { console.say($0) }
        try mapTree.apply(to: &configuration)
        try folder.store(charter)
        try move.setRetired(true)
        try move.pointTree(root, to: ports.database)
        configuration.set("home.rathena_dir", text: root)
        try configuration.write()
      } catch {
        throw restored(after: error)
      }
      try node.start(with: configuration)
    }
  }

  private func restored(after failure: Fault) -> Fault {
    var fault = failure
    do throws(Fault) {
      try DatabaseMove.restoreTree(root)
      try move.setRetired(false)
      for server in servers.initiallyRunning where server != .map { try servers.start(server) }
      try node.start(with: node.configuration)
      fault.notes.append(
        "The game runs with your own database, as before. Repeat the command, or run `mesh-ctl home undo`.")
    } catch {
      fault.notes.append("Returning to your own database has failed too: \(error.sentence)")
    }
    return fault
  }
}
