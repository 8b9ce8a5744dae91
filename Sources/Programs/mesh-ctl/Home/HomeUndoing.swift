import Backups
import Configuration
import Control
import HomeHost
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl home undo`. The other two hosts lose their roles first, so that neither takes over while this one is stopped.
/// They go on replicating until then.
struct HomeUndoing: SetupPlan {
  private let options: OperatorOptions
  private let node: LocalNode
  private let console: Console
  private let peers: HomePeers
  private let home: HomeRecovery
  private let others: [(certificate: Certificate, isAlive: Bool)]
  /// Nil if failover is off at this host.
  private let server: ReplicaServer?
  let steps: [String]

  init(_ options: OperatorOptions, _ order: OrderOptions, _ home: HomeRecovery, _ console: Console) throws(Fault) {
    let node = try home.node()
    let peers = HomePeers(node, console)
    (self.options, self.node, self.console, self.peers, self.home) = (options, node, console, peers, home)
    guard node.settings.operatorTree != HomeFolder.copiedTree(inNodeFolder: node.directory) else {
      throw HomePeers.blocked(
        "your own database server is not on this machine",
        notes: [
          "Run the command where you ran `home enable`. If that machine is lost, `backup` and `restore` make a single home."
        ])
    }
    let others = try peers.holders()
    self.others = others
    let leaving = others.map {
      "Take the roles bridge and home from the host \($0.certificate.name), and restart its node"
    }
    guard node.settings.home.isEnabled, let charter = try home.folder.charter() else {
      (server, steps) = (nil, leaving)
      return
    }
    let server = ReplicaServer(
      home.folder, charter, ports: node.settings.home.ports, host: try node.keyring.files.certificate().hostID)
    try console.bringHome(order, command: "home undo")
    console.say("checking the hosts and the databases ...")
    var obstacles = Obstacles()
    obstacles.check { () throws(Fault) in try HomeUndoing.requirePrimary(node, console) }
    for (host, isAlive) in others where isAlive {
      obstacles.check { () throws(Fault) in _ = try peers.survey(host.shown) }
    }
    let survey = obstacles.check { () throws(Fault) in try home.move.surveyReturn(from: server) }
    for fault in survey?.obstacles ?? [] { obstacles.add(fault) }
    try obstacles.requireNone()
    self.server = server
    steps =
      leaving + ["Save and disconnect all players, and stop this node"] + (survey?.steps ?? [])
      + ["Point rAthena to your own server again, and start login-server, char-server, web-server and the node"]
  }

  /// Only the primary is sure to have every confirmed write.
  private static func requirePrimary(_ node: LocalNode, _ console: Console) throws(Fault) {
    guard try console.homeStatus().home?.primary?.id != node.keyring.files.certificate().hostID.description else {
      return
    }
    throw HomePeers.blocked("this host is not home at present", notes: console.homeAdvice)
  }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    let warnings = try home.perform { () throws(Fault) in
      if !others.isEmpty { try dismissOthers() }
      if let server { try switchBack(from: server) }
    }
    return (
      "this machine is the only home again",
      [
        "Give your websites their earlier database port.",
        node.service.bootAdvice,
        "The three hosts keep their copies of the database in data/home, and the other two that of rAthena in home-rathena. "
          + "You can delete them.",
      ] + warnings
    )
  }

  private func dismissOthers() throws(Fault) {
    try node.keyring.withOperator(options, of: node.keyring.files.network(), command: "home undo", console) {
      signer throws(Fault) in
      for (host, isAlive) in others {
        if server != nil, isAlive { try peers.awaitReplication(before: host) }
        if isAlive { peers.awaitStandbys(before: host) }
        let start = max(console.now.seconds, host.notBefore + 1)
        try peers.sign(host, asHome: true, at: start + 1, by: signer, into: home.change.certificates)
        try peers.send(peers.sign(host, asHome: false, at: start, by: signer))
        if isAlive { try peers.awaitCharter(at: host.shown, stamp: nil) }
      }
    }
  }

  /// Shops stay in the list of players, so this waits until the list is steady.
  private func closeGame() throws(Fault) {
    console.say("saving all players ...")
    let _: BridgeReply = try console.connect().ask(CloseGameRequest())
    var counts: [Int?] = []
    _ = Polling.wait(upTo: .seconds(30), every: .milliseconds(300)) {
      counts.append((try? console.connect().ask(PlayersRequest(), for: PlayersReply.self))?.total)
      return counts.count >= 8 && Set(counts.suffix(8)).count == 1
    }
  }

  /// A new link puts kept attachments back into their mails until the bridge has marked them, and marks do nothing
  /// without failover. A cut proves that the char-server has handled them, and a closed game hands out no others.
  private func awaitMailMarks() throws(Fault) {
    let isConfirmed: Bool = Polling.wait(upTo: .seconds(60), every: .seconds(1)) {
      guard let client = try? console.connect(timeout: OpenCut.timeout) else { return false }
      return (try? OpenCut(on: client).end()) != nil
    }
    guard isConfirmed else {
      throw HomePeers.blocked(
        "the char-server has not confirmed the last saves", notes: ["See `mesh-ctl bridge status`."])
    }
  }

  private func switchBack(from server: ReplicaServer) throws(Fault) {
    try peers.awaitReplication(before: node.keyring.files.certificate())
    try HomeUndoing.requirePrimary(node, console)
    // No node starts from here on, so the closed game cannot open again.
    try home.change.beginSwitch(servers: home.servers.installed)
    try closeGame()
    // The cut has little time for a slow database, and reports what is still missing.
    _ = console.awaitLastSaves(patience: .seconds(15))
    try awaitMailMarks()
    try home.stopGame()
    try home.move.copyBack(from: server) { console.say($0) }
    try DatabaseMove.restoreTree(home.root)
    var configuration = node.configuration
    for key in HomeCharter.firstHomeKeys { configuration.remove(key) }
    configuration.set("supervisor.rathena_dir", text: home.root)
    try configuration.write()
  }
}
