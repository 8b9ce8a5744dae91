import ArgumentParser
import Backups
import Configuration
import Control
import HomeHost
import HostSetup
import KeyStore
import MapShard
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl home enable`: switches failover on, or changes its hosts or settings.
struct HomeEnabling: SetupPlan {
  private let options: OperatorOptions
  private let backupFolder: String?
  private let node: LocalNode
  private let console: Console
  private let peers: HomePeers
  private let home: HomeRecovery
  private let others: [Certificate]
  /// Hosts that have been home hosts until now.
  private let replaced: [Certificate]
  private let voters: VoterSetDescription?
  private let charter: HomeCharter
  /// Nil if this host is a home host already.
  private let conversion: HomeConversion?
  let steps: [String]

  init(_ hosts: [String], backup: String?, _ options: OperatorOptions, _ home: HomeRecovery, _ console: Console)
    throws(Fault)
  {
    let node = try home.node()
    let peers = HomePeers(node, console)
    (self.options, self.node, self.console, self.peers, self.home) = (options, node, console, peers, home)
    backupFolder = backup
    let (own, isFirst) = (try node.keyring.files.certificate(), !node.settings.home.isEnabled)
    let isSource = (try console.connect().ask(GameFilesRequest()) as GameFilesReply).isSource
    guard isSource || isFirst && node.settings.bridge.isEnabled else {
      throw HomePeers.blocked("this host is not home", notes: console.homeAdvice)
    }
    guard !home.servers.sharesLogin else {
      throw HomePeers.blocked("this game uses another game's login-server, which cannot move with it")
    }
    console.say("checking the hosts and the database ...")
    var obstacles = Obstacles()
    let others = hosts.compactMap { name in
      obstacles.check { () throws(Fault) in try HomeEnabling.find(name, peers) }
    }
    if Set(([own] + others).map(\.hostID)).count <= others.count {
      obstacles.add(HomePeers.blocked("name two different hosts besides this one"))
    }
    conversion = isFirst ? HomeConversion(node, home, console, &obstacles) : nil
    // InnoDB needs more room than MyISAM, and a clone exists beside the files that it replaces.
    let bytes = isFirst ? 6 * (conversion?.survey.bytes ?? 0) : try 2 * home.folder.databaseSize()
    HomeEnabling.checkMachines(others, space: bytes + (1 << 30), home.folder, peers, &obstacles)
    try obstacles.requireNone()
    self.others = others
    replaced = try peers.holders().map(\.certificate).filter { host in !others.contains { $0.hostID == host.hostID } }
    charter = try HomeEnabling.charter(for: [own] + others, conversion, home.folder, node.settings)
    voters = try peers.voterChange(to: ([own] + others).map(\.hostID.description))
    let names = others.map(\.name).joined(separator: " and ")
    var steps = isFirst ? ["Back the game up" + (backup.map { " to " + $0 } ?? "")] : []
    if voters != nil { steps.append("Make \(own.name), \(names) the voters") }
    steps += replaced.map { "Take the roles bridge and home from the host \($0.name)" }
    if try home.folder.charter()?.stamp != charter.stamp {
      steps +=
        conversion?.steps(others: names)
        ?? ["Restart the databases and rAthena's servers. Logins and saves wait for some seconds"]
      steps.append("Give \(names) the roles bridge and home. A node that gets new roles or settings restarts")
      steps.append("Copy rAthena's folder to them, with all its passwords, and again after each deploy")
    }
    self.steps = steps + ["Wait until \(names) can take over"]
  }

  // MARK: Checks

  static func find(_ name: String, _ peers: HomePeers) throws(Fault) -> Certificate {
    func search() throws(Fault) -> [(certificate: Certificate, isAlive: Bool)] {
      try peers.certificates().filter { [$0.certificate.name, $0.certificate.hostID.description].contains(name) }
    }
    var found = try search()
    guard !found.isEmpty else { throw Fault(.hostUnknown, ["name": name.printable(limit: 40)]) }
    // An interrupted command may have just given the host its roles, upon which its node restarts.
    if !found.contains(where: \.isAlive), found.contains(where: { $0.certificate.roles.contains(HomeCharter.roles) }) {
      _ = Polling.wait(upTo: .seconds(60), every: .milliseconds(500)) {
        (try? search())?.contains(where: \.isAlive) == true
      }
      found = try search()
    }
    let living = found.filter(\.isAlive).map(\.certificate)
    guard let host = living.first, living.count == 1, host.trustClass == 0 else {
      throw HomePeers.blocked("\(name.printable(limit: 40)) does not name one running host of class 0")
    }
    return host
  }

  private static func checkMachines(
    _ others: [Certificate], space: UInt64, _ folder: HomeFolder, _ peers: HomePeers,
    _ obstacles: inout Obstacles
  ) {
    let own = ReplicaServer.survey(dataFolder: folder.dataFolder)
    var surveys = [("this machine", own)]
    for host in others {
      obstacles.check { () throws(Fault) in surveys.append((host.name, try peers.survey(host.shown))) }
    }
    for (name, survey) in surveys {
      var problems = survey.problems.map { $0.printable(limit: 300) }
      if let series = DatabaseSeries(survey.mariadb ?? ""), let ours = DatabaseSeries(own.mariadb ?? ""), series < ours
      {
        problems.append("has MariaDB \(series), which cannot copy the database from this machine's \(ours)")
      }
      if survey.freeBytes < space { problems.append("needs \(Figures.bytes(space)) of free disk space") }
      for problem in problems { obstacles.add(HomePeers.blocked("\(name) \(problem)")) }
    }
  }

  /// An interrupted replacement has left its charter, which the other hosts may have adopted.
  private static func charter(
    for hosts: [Certificate], _ conversion: HomeConversion?, _ folder: HomeFolder, _ settings: Settings
  )
    throws(Fault) -> HomeCharter
  {
    let (running, offered) = try (conversion == nil ? folder.charter() : nil, folder.charter(isOffered: true))
    let fresh = try conversion?.newCharter()
    guard var charter = fresh ?? offered ?? running else {
      throw HomePeers.blocked("\(folder.charterFile) is missing")
    }
    let (ids, shared) = (Set(hosts.map(\.hostID)), HomeMembership.sharedSettings(settings))
    // Two new hosts could elect a database without the confirmed writes.
    guard ids.subtracting(running?.hostIDs ?? Array(ids)).count <= 1 else {
      throw HomePeers.blocked("replace one host at a time")
    }
    if Set(charter.hostIDs) != ids || charter.settings != shared {
      (charter.hosts, charter.settings, charter.stamp) = (hosts.map(\.shown), shared, .random(in: 1 ... .max >> 11))
    }
    return charter
  }

  // MARK: Steps

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    var signer: OperatorSigner? = try node.keyring.withOperator(
      options, of: node.keyring.files.network(), command: "home enable", console
    ) { $0 }
    return try apply(by: &signer)
  }

  /// Drops the key as soon as it can.
  func apply(by signer: inout OperatorSigner?) throws(Fault) -> (result: String, notes: [String]) {
    if conversion != nil { try backUp() }
    if let signer, let voters { try peers.changeVoters(to: voters, for: "home enable", by: signer) }
    var warnings: [String] = []
    if let conversion {
      warnings = try home.perform { () throws(Fault) in
        if let signer = signer.take() {
          for host in others {
            try peers.sign(host, asHome: true, at: console.now.seconds, by: signer, into: home.change.certificates)
          }
        }
        try conversion.apply(charter, others: others)
      }
    } else if let signer = signer.take() {
      try console.shareTree()
      try changeHosts(signer)
    }
    try peers.awaitHosts("waiting until the other hosts have the database and rAthena's folder ...") { reply in
      // Many trees have a web-server that nobody has configured. `status` reports it.
      guard let home = reply.home, reply.warnings.allSatisfy({ $0.isOne(of: [.webServerDown]) }) else { return false }
      return reply.isServing || home.primary?.id != node.service.status?.own.id
    }
    return ("\(charter.hosts.map(\.shown).joined(separator: ", ")) can be home", try notes() + warnings)
  }

  /// In a process of its own, because a backup keeps the lock of deploys.
  private func backUp() throws(Fault) {
    let words: [String] = ["backup", "run", "--quiet", "--no-input"] + (backupFolder.map { [$0] } ?? [])
    console.say("backing up ...")
    try Account.root.run { () throws(Fault) in
      try Subprocess([ProgramFolder.path + "/mesh-ctl"] + words + home.options, output: .standardError)
        .finish(within: .seconds(12 * 3_600))
    }
  }

  private func changeHosts(_ signer: OperatorSigner) throws(Fault) {
    try home.folder.store(charter, isOffered: true)
    for host in replaced { try peers.certify(host, asHome: false, by: signer) }
    for host in others { try peers.certify(host, asHome: true, by: signer) }
    let present = try home.folder.charter()?.hostIDs ?? []
    let first = others.first { !present.contains($0.hostID) } ?? others[0]
    try peers.awaitCharter(at: first.shown, stamp: charter.stamp)
    try home.performReplacement()
  }

  private func notes() throws(Fault) -> [String] {
    let settings = try console.setup().settings
    let game = try HomeGame(root: settings.servedTree, ports: settings.home.ports)
    let ports: [UInt16] = [game.login.port, game.charServer.port, settings.bridge.mapDoor?.port, game.web?.port]
      .compactMap { $0 }
    return [
      "Websites and tools: use the database at 127.0.0.1:\(settings.home.ports.sqlDoor), on any of the three hosts. "
        + "Your own account is in \(home.folder.adminOptionsFile).",
      "The node now starts login-server, char-server and web-server. Start none of them from a script of your own.",
      "On the other two hosts, open the TCP ports \(ports.map { "\($0)" }.joined(separator: ", ")) for players.",
      "Give players all three addresses: in clientinfo.xml, and with a new `mesh-ctl connect-config`.",
    ] + replaced.map { "If \($0.name) is lost for good:  mesh-ctl revoke \($0.hostID)" }
  }
}
