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

  init(_ command: JoinCommand, _ token: InvitationToken, _ present: LocalNode, _ console: Console) throws(Fault) {
    let own = try present.tree(command.rathena)
    let conflicts = try present.conflicts(root: own)
    let node = try present.withFreePorts(conflicts)
    (self.command, self.token, self.node, self.console) = (command, token, node, console)
    let files = node.keyring.files
    let certificate = files.hasNetwork ? try files.certificate() : nil
    if let certificate, certificate.network != token.network {
      let ours = "\(try files.network().name) (\(certificate.network))"
      throw Fault(
        .tokenForeign, ["theirs": "\(token.networkName) (\(token.network))", "ours": ours],
        notes: ["To host a further game on this machine, add --game NAME."])
    }
    guard !files.hasIdentity || (try? files.identity().key.exchange) != token.inviterKey,
      !node.settings.bridge.isEnabled
    else {
      throw Fault(.setupBlocked, ["reason": "this is home; use the invitation on the new host", "command": "join"])
    }
    try node.keyring.refuseCopy()
    let receipt = try PrivateFile.read(HostJoin.receipt(node), limit: 64) { String(decoding: $0, as: UTF8.self) }
    isEnrolled = certificate != nil && receipt == token.identifier
    guard isEnrolled || console.now.seconds < token.expiry else {
      throw Fault(.tokenExpired, ["time": "\(Timestamp(seconds: token.expiry))"])
    }
    name = command.name?.text ?? certificate?.name ?? ThisMachine.name
    try Obstacles(conflicts.ofFolders(directory: node.directory, node.settings)).requireNone()
    let received = ReceivedTree.root(inNodeFolder: node.directory)
    let root = command.noMaps ? nil : own ?? received
    account = try node.account(for: own)
    let password = try RathenaWriteCommand.newPassword()
    game = try account.run { () throws(Fault) in
      guard let root else { return nil }
      console.say("checking \(root) ...")
      return try HostTree(
        root: root, isReceived: root == received, settings: node.settings, newPassword: password)
    }
    steps =
      (isEnrolled
        ? []
        : ["Join the mesh \(token.networkName) at \(token.endpoint) as \(name), with keys in \(node.directory)"])
      + (game?.steps ?? []) + [node.startStep(as: account)]
  }

  /// Holds the identifier of the token that this host has used.
  private static func receipt(_ node: LocalNode) -> String { node.keyring.files.folder.keys + "/invitation" }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    // The new keys need a folder. One that exists keeps its owner and its node until the token is accepted.
    if !PrivateFile.exists(node.directory) { try node.service.assign(to: account) }
    if !isEnrolled { try enrol() }
    try node.service.assign(to: account)
    var configuration = node.configuration
    configuration.set("network.profile", token.profile.rawValue)
    if let address = command.address { configuration.set("network.advertise", text: address.text) }
    if game == nil { configuration.removeGame() }
    try game?.apply(to: &configuration)
    console.say("starting the node ...")
    let changing = [HostJoin.receipt(node)] + (game?.startupFiles ?? [])
    let settings = try node.start(with: configuration, alsoAfterChangesTo: changing)
    try node.wait(for: "the other hosts", upTo: .seconds(60), StatusRequest()) { (reply: StatusReply) in
      reply.own.state == .member ? nil : "\(reply.verdict.sentence); `mesh-ctl doctor` finds blocked ports"
    }
    let version = try waitForWorld()
    if let game, try node.keyring.files.certificate().roles.contains(.host), try exclusion() == nil {
      try FirstDownload(console: console).wait { version throws(Fault) in
        game.isReceived ? true : try console.difference(of: game.root, from: console.storedWorld(version)) != nil
      }
      if try exclusion() == nil { try game.verifyDatabase(settings, log: node.service.log) }
    }
    try waitForActivation(of: version)
    let (result, notes) = try report(settings)
    // A volunteer's node knows too little of the game.
    return (result, try notes + (node.keyring.files.certificate().trustClass == 0 ? node.startDashboard() : []))
  }

  private func enrol() throws(Fault) {
    let keyring = node.keyring
    let identity = try keyring.identityOrNew()
    let request = try Keyring.told(.requestDamaged) { () throws(AdmissionError) in
      try AdmissionRequest.line(for: identity, name: name)
    }
    let welcome = try EnrolmentClient.redeem(
      token, request: request, isMember: node.service.status?.own.state == .member, identity: identity,
      arena: keyring.arena, entropy: keyring.entropy)
    _ = try AcceptCommand.accept(welcome, expecting: token.network, keyring, console)
    try PrivateFile.replace(HostJoin.receipt(node), with: Array(token.identifier.utf8))
  }

  /// Why the node fetches none of the game's files.
  private func exclusion() throws(Fault) -> String? {
    let reply: GameFilesReply = try console.connect().ask(GameFilesRequest())
    return reply.hosts.first?.exclusion
  }

  /// Returns the version.
  private func waitForWorld() throws(Fault) -> UInt64 {
    console.say("fetching the world ...")
    var version: UInt64 = 0
    try node.wait(for: "the world", upTo: .seconds(90), WorldRequest()) { (reply: WorldReply) in
      version = reply.versions.first?.version ?? 0
      return version == 0
        ? "this host has joined, but no world has arrived; `mesh-ctl doctor` finds blocked ports" : nil
    }
    return version
  }

  private func waitForActivation(of version: UInt64) throws(Fault) {
    if let game, try exclusion() == nil,
      let difference = try console.difference(of: game.root, from: console.storedWorld(version))
    {
      throw Fault(
        .setupFailed, ["reason": "this host has joined, but serves no maps until its tree matches home's"],
        at: game.root, evidence: [difference], notes: [HostJoin.treeAdvice])
    }
    try node.wait(for: "the world's maps", upTo: .seconds(600), WorldRequest()) { (reply: WorldReply) in
      guard let newest = reply.versions.first, reply.active ?? 0 < version else { return nil }
      return newest.waits ?? "\(newest.mapsHere) of \(newest.maps) maps have arrived"
    }
  }

  private func report(_ settings: Settings) throws(Fault) -> (result: String, notes: [String]) {
    let certificate = try node.keyring.files.certificate()
    let port = Int(settings.network.ports.first)
    let isDoor: Bool = certificate.roles.contains(.door)
    var notes = [node.startNote]
    // Any other volunteer opens its connections itself, and is reached through a relay.
    if isDoor || certificate.trustClass == 0 {
      notes.append("Open these ports: \(port) UDP and TCP (hosts)\(isDoor ? ", \(port + 1) TCP (players)" : "").")
    }
    if game == nil {
      notes.append("This host holds replicas but runs no maps. For maps, repeat without --no-maps.")
    } else if let reason = try exclusion() {
      notes.append("This host holds replicas but runs no maps: \(reason.printable(limit: 300)).")
    }
    if game?.hasHomesPasswords == true {
      notes.append("warning: the tree contains home's passwords; other people's hosts get `rathena copy-rules` instead")
    }
    if game != nil,
      let reply: DoctorReply = try? console.connect().ask(DoctorRequest(checks: [DoctorCheck.hardware.rawValue]))
    {
      notes += reply.checks.filter { $0.status != .ok }.map {
        "warning \($0.code): \($0.sentence.printable(limit: 200))"
      }
    }
    let roles = certificate.roles.words.joined(separator: ", ")
    return ("\(certificate.name) has joined \(token.networkName) in class \(certificate.trustClass) (\(roles))", notes)
  }
}
