import Backups
import Configuration
import Control
import Glibc
import HomeHost
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl home undo`. The other two hosts leave first, so that neither takes over while this one is stopped.
struct HomeUndoing: SetupPlan {
  private let options: OperatorOptions
  private let node: LocalNode
  private let console: Console
  private let peers: HomePeers
  private let folder: HomeFolder
  private let others: [(certificate: Certificate, isAlive: Bool)]
  let steps: [String]

  init(_ options: OperatorOptions, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.options, self.node, self.console, peers) = (options, node, console, HomePeers(node, console))
    folder = HomeFolder(dataFolder: try PrivateFile.whole(node.settings.node.dataDirectory))
    let (settings, isResuming) = (node.settings, PrivateFile.exists(HomeUndoing.mark(in: folder)))
    guard settings.hasOperatorTree, settings.operatorTree != HomeFolder.copiedTree(inNodeFolder: node.directory) else {
      throw HomePeers.blocked(
        "your own database server is not on this machine",
        notes: [
          "Run the command where you ran `home enable`. If that machine is lost, `backup` and `restore` make a single home."
        ])
    }
    if settings.home.isEnabled, !isResuming, try !console.homeStatus().isServing {
      throw HomePeers.blocked("this host is not home at present", notes: ["Use `mesh-ctl home move` first."])
    }
    if settings.home.isEnabled { try DatabaseMove.requireOwnServer(folder) }
    others = isResuming && node.service.status == nil ? [] : try peers.holders()
    let leaving = others.map { "Take the roles bridge and home from \($0.certificate.name), and restart its node" }
    steps =
      !settings.home.isEnabled
      ? leaving
      : ["Save and disconnect all players"] + leaving + [
        "Stop this node, and replace the game's tables in your own MariaDB server with the present ones",
        "Point rAthena to that server again, and start login-server, char-server, web-server and the node",
      ]
  }

  /// Exists from the moment at which this host's database is known to be the newest.
  private static func mark(in folder: HomeFolder) -> String { folder.path + "/undoing" }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    if !others.isEmpty { try dismissOthers() }
    if node.settings.home.isEnabled { try LocalNode.uninterrupted(switchBack) }
    for file in [folder.offeredCharterFile, folder.charterFile, HomeUndoing.mark(in: folder)] { unlink(file) }
    try node.wait(for: "the char-server", upTo: .seconds(120), .bridge(.status)) { (reply: BridgeReply) in
      reply.charServer?.linked == true ? nil : reply.verdict.sentence
    }
    return (
      "this machine is the only home again",
      [
        "Give your websites their earlier database port.",
        "At boot, run `mesh-ctl rathena start` and start web-server, but no map-server.",
        "The three hosts keep their copies of the database in data/home, and the other two that of rAthena in home-rathena. "
          + "You can delete them.",
      ]
    )
  }

  private func dismissOthers() throws(Fault) {
    try node.keyring.withOperator(options, of: node.keyring.files.network(), command: "home undo", console) {
      signer throws(Fault) in
      if node.settings.home.isEnabled, !PrivateFile.exists(HomeUndoing.mark(in: folder)) {
        try closeGame()
        try PrivateFile.replace(HomeUndoing.mark(in: folder), with: [])
      }
      for host in others { try peers.certify(host.certificate, asHome: false, by: signer) }
    }
    for host in others where host.isAlive { try peers.awaitCharter(at: host.certificate, stamp: nil) }
  }

  /// Shops stay in the list of players, so this waits until the list is steady.
  private func closeGame() throws(Fault) {
    let _: BridgeReply = try console.connect().ask(.bridge(.close))
    var counts: [Int?] = []
    _ = Polling.wait(upTo: .seconds(30), every: .milliseconds(300)) {
      counts.append((try? console.connect().ask(.bridge(.players(on: nil, after: 0)), for: PlayersReply.self))?.total)
      return counts.count >= 8 && Set(counts.suffix(8)).count == 1
    }
  }

  private func switchBack() throws(Fault) {
    let root = node.settings.operatorTree
    guard let charter = try folder.charter() else { throw HomePeers.blocked("\(folder.charterFile) is missing") }
    try PrivateFile.replace(HomeUndoing.mark(in: folder), with: [])
    console.say("stopping the node ...")
    try node.service.stop()
    close(folder.lock())
    let ports = node.settings.home.ports
    try DatabaseMove.restoreTree(root)
    try DatabaseMove(root: root).copyBack(
      from: ReplicaServer(folder, charter, ports: ports, host: node.keyring.files.certificate().hostID)
    ) { console.say($0) }
    var configuration = node.configuration
    for key in HomeCharter.firstHomeKeys { configuration.remove(key) }
    configuration.set("supervisor.rathena_dir", text: root)
    try configuration.write()
    let servers = try GameServers(root: root)
    for server in servers.installed where server != .map { try servers.start(server) }
    try node.start(with: configuration)
  }
}
