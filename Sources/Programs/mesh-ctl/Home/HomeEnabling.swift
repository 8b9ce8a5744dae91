import ArgumentParser
import Backups
import Configuration
import Control
import Glibc
import HomeHost
import HostSetup
import KeyStore
import MapShard
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl home enable`. The other two hosts join first, with empty databases, so the game pauses only for the conversion.
struct HomeEnabling: SetupPlan {
  /// Without progress.
  private static let patience: Duration = .seconds(600)

  private let command: HomeEnableCommand
  private let node: LocalNode
  private let console: Console
  private let peers: HomePeers
  private let folder: HomeFolder
  private let others: [Certificate]
  /// Hosts that have been home hosts until now.
  private let replaced: [Certificate]
  private let voters: VoterSetDescription?
  private let charter: HomeCharter
  /// Nil if this host is a home host already.
  private let conversion: HomeConversion?
  let steps: [String]

  init(_ command: HomeEnableCommand, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.command, self.node, self.console, peers) = (command, node, console, HomePeers(node, console))
    folder = HomeFolder(dataFolder: try PrivateFile.whole(node.settings.node.dataDirectory))
    let own = try node.keyring.files.certificate()
    let isSource = (try console.connect().ask(.service(GameFilesRequest())) as GameFilesReply).isSource
    guard node.settings.hasOperatorTree, isSource || !node.settings.home.isEnabled && node.settings.bridge.isEnabled
    else {
      throw HomePeers.blocked("this host is not home")
    }
    let others = try HomeEnabling.find(command.hosts, besides: own, peers)
    self.others = others
    replaced = try peers.holders().map(\.certificate).filter { host in !others.contains { $0.hostID == host.hostID } }
    conversion = node.settings.home.isEnabled ? nil : try HomeConversion(node, console)
    charter = try HomeEnabling.charter(for: [own] + others, conversion, folder, node.settings)
    try HomeEnabling.checkMachines(others, bytes: conversion?.facts.bytes ?? 0, folder, peers)
    voters = try peers.voterChange(to: [own] + others)
    let names = others.map(\.name).joined(separator: " and ")
    let isNew = try folder.charter()?.stamp != charter.stamp || conversion != nil
    var steps = conversion == nil ? [] : ["Back the game up to \(command.backup ?? node.directory + "/backups")"]
    if voters != nil { steps.append("Make \(own.name), \(names) the voters") }
    steps += replaced.map { "Take the roles bridge and home from \($0.name)" }
    if isNew {
      steps.append("Give \(names) the roles bridge and home. A node that gets new roles or settings restarts")
      steps.append("Copy rAthena's folder to them, with all its passwords, and keep the copies current")
      steps +=
        conversion?.steps ?? ["Restart the databases and rAthena's servers. Logins and saves wait for some seconds"]
    }
    self.steps = steps + ["Wait until \(names) have cloned the database"]
  }

  // MARK: Checks

  private static func find(_ names: [String], besides own: Certificate, _ peers: HomePeers) throws(Fault)
    -> [Certificate]
  {
    let known = try peers.certificates()
    let hosts = try names.map { name throws(Fault) in
      let found = known.filter { $0.certificate.name == name || $0.certificate.hostID.description == name }
      guard !found.isEmpty else { throw Fault(.hostUnknown, ["name": name.printable(limit: 40)]) }
      let living = found.filter(\.isAlive).map(\.certificate)
      guard let host = living.first, living.count == 1, host.trustClass == 0 else {
        throw HomePeers.blocked("\(name.printable(limit: 40)) does not name one running host of class 0")
      }
      return host
    }
    guard Set(([own] + hosts).map(\.hostID)).count == 3 else {
      throw HomePeers.blocked("name two different hosts besides this one")
    }
    return hosts
  }

  private static func checkMachines(_ others: [Certificate], bytes: UInt64, _ folder: HomeFolder, _ peers: HomePeers)
    throws(Fault)
  {
    let own = ReplicaServer.survey(dataFolder: folder.dataFolder)
    // InnoDB needs more room than MyISAM, and a clone exists beside the files that it replaces.
    let needed = 6 * bytes + (1 << 30)
    var problems: [String] = []
    for (name, survey) in [("this machine", own)]
      + (try others.map { host throws(Fault) in (host.name, try peers.survey(host)) })
    {
      problems += survey.problems.map { "\(name) \($0.printable(limit: 300))" }
      if let series = survey.mariadb, let ours = own.mariadb, series != ours {
        problems.append("\(name) has MariaDB \(series.printable(limit: 20)) instead of \(ours)")
      }
      if survey.freeBytes < needed { problems.append("\(name) needs \(Figures.bytes(needed)) of free disk space") }
    }
    guard let first = problems.first else { return }
    throw Fault(.failoverBlocked, ["reason": first], evidence: Array(problems.dropFirst()))
  }

  /// An interrupted run has left its charter, which the other hosts may have adopted.
  private static func charter(
    for hosts: [Certificate], _ conversion: HomeConversion?, _ folder: HomeFolder, _ settings: Settings
  )
    throws(Fault) -> HomeCharter
  {
    let (running, offered) = try (conversion == nil ? folder.charter() : nil, folder.charter(isOffered: true))
    let fresh = try conversion?.newCharter()
    guard var charter = offered ?? running ?? fresh else {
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
    let (keyring, network) = (node.keyring, try node.keyring.files.network())
    var signer: OperatorSigner? = try keyring.withOperator(
      command.operatorOptions, of: network, command: "home enable", console
    ) { $0 }
    if conversion != nil { try backUp() }
    try folder.store(charter, isOffered: true)
    if let signer {
      if let voters { try peers.changeVoters(to: voters, by: signer) }
      for host in replaced { try peers.certify(host, asHome: false, by: signer) }
      for host in others { try peers.certify(host, asHome: true, by: signer) }
    }
    signer = nil
    // The present replica goes last, because home answers nobody without it.
    let present = try folder.charter()?.hostIDs ?? []
    for host in others.filter({ !present.contains($0.hostID) }) + others.filter({ present.contains($0.hostID) }) {
      try peers.awaitCharter(at: host, stamp: charter.stamp)
    }
    if let conversion {
      try conversion.apply(charter)
    } else {
      try peers.awaitCharter(at: keyring.files.certificate(), stamp: charter.stamp)
    }
    unlink(folder.offeredCharterFile)
    try awaitReplicas()
    return ("\(charter.hosts.map(\.shown).joined(separator: ", ")) can be home", try notes())
  }

  /// In a process of its own, because a backup keeps the lock of deploys.
  private func backUp() throws(Fault) {
    let options = console.options
    let values = [("dir", options.dir), ("config", options.config)] + options.settings.map { ("set", $0) }
    let words = ["backup", "run", command.backup ?? node.directory + "/backups", "--quiet", "--no-input"]
    console.say("backing up ...")
    try Subprocess(
      [ProgramFolder.path + "/mesh-ctl"] + words + values.compactMap { name, value in value.map { "--\(name)=\($0)" } },
      output: .standardError
    ).finish(within: .seconds(12 * 3_600))
  }

  private func awaitReplicas() throws(Fault) {
    var (shown, since) = ("", ContinuousClock.now)
    var reply: HomeReply?
    _ = Polling.wait(upTo: .seconds(24 * 3_600), every: .milliseconds(500)) {
      reply = try? console.homeStatus()
      let hosts = reply?.home?.hosts ?? []
      let state = hosts.map { host in
        "\(host.host.shown) \(host.role.rawValue)" + (host.clonedBytes.map { " (\(Figures.bytes($0)))" } ?? "")
          + (host.role == .replica && !host.canServe ? " (copying rAthena's folder)" : "")
      }.joined(separator: ", ")
      if state != shown, !state.isEmpty { console.say(state) }
      if state != shown { (shown, since) = (state, .now) }
      return isComplete(reply) || .now - since > HomeEnabling.patience
    }
    guard !isComplete(reply) else { return }
    throw Fault(
      .failoverBlocked, ["reason": "the three hosts are not ready yet"],
      evidence: reply?.warnings.map(\.sentence) ?? [],
      notes: ["The nodes keep trying. `mesh-ctl home status` on each host shows its problem."])
  }

  private func isComplete(_ reply: HomeReply?) -> Bool {
    guard let reply, let home = reply.home, reply.warnings.isEmpty else { return false }
    return reply.isServing || home.primary?.id != node.service.status?.own.id
  }

  private func notes() throws(Fault) -> [String] {
    let settings = try console.setup().settings
    let game = try HomeGame(root: settings.operatorTree, ports: settings.home.ports)
    let ports = [game.login.port, game.charPort] + (game.web.map { [$0.port] } ?? [])
    let isKeySaved =
      !node.keyring.files.hasOperatorKey || PrivateFile.exists(node.keyring.files.folder.operatorKeySaved)
    return [
      "Websites and tools: use the database at 127.0.0.1:\(settings.home.ports.sqlDoor), on any of the three hosts. "
        + "Your own account is in \(folder.adminOptionsFile).",
      "The node now starts login-server, char-server and web-server. Remove them from your boot scripts.",
      "On the other two hosts, open the TCP ports \(ports.map { "\($0)" }.joined(separator: ", ")) for players.",
      "Give players all three addresses: in clientinfo.xml, and with a new `mesh-ctl connect-config`.",
    ] + replaced.map { "If \($0.name) is lost for good:  mesh-ctl revoke \($0.hostID)" }
      + (isKeySaved
        ? [] : ["warning: the operator key is only on this machine; `mesh-ctl backup` to another disk saves it"])
  }
}
