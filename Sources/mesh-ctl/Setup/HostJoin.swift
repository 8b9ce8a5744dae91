import Configuration
import Control
import Enrolment
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl join`. Local checks come before the token is used.
struct HostJoin: SetupPlan {
  private static let treeAdvice: String = "`mesh-ctl rathena copy-rules` copies home's scripts and settings."

  private let command: JoinCommand
  private let token: InvitationToken
  private let node: LocalNode
  private let console: Console
  private let name: String
  /// This host has used the token before.
  private let isEnrolled: Bool
  private let account: Account
  private let game: HostTree?
  let steps: [String]

  var needsConfirmation: Bool { game != nil }

  init(_ command: JoinCommand, _ token: InvitationToken, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.command, self.token, self.node, self.console) = (command, token, node, console)
    let files = node.keyring.files
    let certificate = files.hasNetwork ? try files.certificate() : nil
    if let certificate, certificate.network != token.network {
      let ours = "\(try files.network().name) (\(certificate.network))"
      throw Fault(.tokenForeign, ["theirs": "\(token.networkName) (\(token.network))", "ours": ours])
    }
    guard !files.hasIdentity || (try? files.identity().key.exchange) != token.inviterKey,
      !node.settings.bridge.isEnabled
    else { throw Fault(.setupBlocked, ["reason": "this is home; use the token on the new host", "command": "join"]) }
    let receipt = try PrivateFile.read(HostJoin.receipt(node), limit: 64) { String(decoding: $0, as: UTF8.self) }
    isEnrolled = certificate != nil && receipt == token.identifier
    guard isEnrolled || console.now.seconds < token.expiry else {
      throw Fault(.tokenExpired, ["time": "\(Timestamp(seconds: token.expiry))"])
    }
    name = command.name?.text ?? certificate?.name ?? ThisMachine.name
    let root = try node.tree(command.rathena)
    account = try node.account(for: root)
    let password = try RathenaWriteCommand.newPassword()
    let stored: WorldReply? = try? console.connect().ask(.world(.show))
    let world = try stored?.versions.first.map { newest throws(Fault) in try console.storedWorld(newest.version) }
    game = try account.run { () throws(Fault) in
      guard let root else { return nil }
      console.say("checking \(root) ...")
      // A node that already has the world could be given shards which this tree cannot serve.
      if let world, let difference = try console.difference(of: root, from: world) {
        throw Fault(
          .setupBlocked, ["reason": "the tree differs from home's", "command": "join"], at: root,
          evidence: [difference], notes: [HostJoin.treeAdvice])
      }
      return try HostTree(
        root: root, settings: node.settings, needsExtension: token.needsExtension, newPassword: password)
    }
    steps =
      (isEnrolled
        ? []
        : ["Join the network \(token.networkName) at \(token.endpoint) as \(name), with keys in \(node.directory)"])
      + (game?.steps ?? []) + [node.startStep(as: account)]
  }

  /// Holds the identifier of the token that this host has used.
  private static func receipt(_ node: LocalNode) -> String { node.keyring.files.folder.keys + "/invitation" }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    try node.service.assign(to: account)
    if !isEnrolled { try enrol() }
    var configuration = node.configuration
    configuration.set("network.profile", token.profile.rawValue)
    if let address = command.address { configuration.set("network.advertise", text: address.text) }
    try game?.apply(to: &configuration)
    console.say("starting the node ...")
    let changing = [HostJoin.receipt(node)] + (game?.startupFiles ?? [])
    let settings = try node.start(with: configuration, alsoAfterChangesTo: changing)
    try game?.verifyDatabase(settings, log: node.service.log)
    try node.wait(for: "the other hosts", upTo: .seconds(60), .status) { (reply: StatusReply) in
      reply.own.state == .member ? nil : "\(reply.verdict.sentence); `mesh-ctl doctor` finds blocked ports"
    }
    try waitForWorld(port: settings.network.ports.first)
    return try report(settings)
  }

  private func enrol() throws(Fault) {
    let keyring = node.keyring
    let identity = try keyring.identityOrNew()
    let request = try Keyring.told(.requestDamaged) { () throws(AdmissionError) in
      try AdmissionRequest.line(for: identity, name: name)
    }
    let welcome = try EnrolmentClient.redeem(
      token, request: request, identity: identity, arena: keyring.arena, entropy: keyring.entropy)
    _ = try AcceptCommand.accept(welcome, expecting: token.network, keyring, console)
    try PrivateFile.replace(HostJoin.receipt(node), with: Array(token.identifier.utf8))
  }

  /// Other hosts deliver the world over TCP, so its arrival also proves that they can reach this one.
  private func waitForWorld(port: UInt16) throws(Fault) {
    console.say("fetching the world ...")
    var version: UInt64 = 0
    do throws(Fault) {
      try node.wait(for: "the world", upTo: .seconds(45), .world(.show)) { (reply: WorldReply) in
        version = reply.versions.first?.version ?? 0
        return version == 0 ? "this host has joined, but no world has arrived" : nil
      }
    } catch {
      var fault = error
      fault.notes.insert(
        "Open or forward port \(port) to this machine, for TCP and UDP, unless home has no world yet.", at: 0)
      throw fault
    }
    if let game, let difference = try console.difference(of: game.root, from: console.storedWorld(version)) {
      throw Fault(
        .setupFailed, ["reason": "this host has joined, but serves no maps until its tree matches home's"],
        at: game.root, evidence: [difference], notes: [HostJoin.treeAdvice])
    }
    try node.wait(for: "the world's maps", upTo: .seconds(600), .world(.show)) { (reply: WorldReply) in
      guard let newest = reply.versions.first, reply.active ?? 0 < version else { return nil }
      return newest.waits ?? "\(newest.mapsHere) of \(newest.maps) maps have arrived"
    }
  }

  private func report(_ settings: Settings) throws(Fault) -> (result: String, notes: [String]) {
    let certificate = try node.keyring.files.certificate()
    let port = Int(settings.network.ports.first)
    var notes = [
      node.startNote,
      "Open these ports: \(port) UDP and TCP (hosts)\(certificate.roles.contains(.door) ? ", \(port + 1) TCP (players)" : "").",
    ]
    if game == nil {
      notes.append("This host holds replicas but runs no maps. For maps, repeat with --rathena FOLDER.")
    }
    if game?.hasHomesPasswords == true {
      notes.append("warning: the tree contains home's passwords; other people's hosts get `rathena copy-rules` instead")
    }
    if game != nil,
      let reply: DoctorReply = try? console.connect().ask(.doctor(checks: [DoctorCheck.hardware.rawValue]))
    {
      notes += reply.checks.filter { $0.status != .ok }.map {
        "warning \($0.code): \($0.sentence.printable(limit: 200))"
      }
    }
    let roles = certificate.roles.words.joined(separator: ", ")
    return ("\(certificate.name) has joined \(token.networkName) in class \(certificate.trustClass) (\(roles))", notes)
  }
}
