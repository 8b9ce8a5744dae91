import Configuration
import Control
import Enrolment
import EventLoop
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire
import WorldData

/// `mesh-ctl setup`. Everything slow happens while plain rAthena still runs; only `switchOver` touches the game.
struct HomeSetup: SetupPlan {
  /// `SetupCommand` explains the properties.
  struct Wishes {
    let root: String?
    let order: OrderOptions
    let operatorOptions: OperatorOptions
    var address: String?
    var updatesExtension: Bool = false
    var shards: String?
    var network: String = ""
    var name: String = ""
    var noRestart: Bool = false
    var noTrial: Bool = false
    var sharesLogin: Bool = false
    /// For `restore`: the world that the first one continues, and the key that is unlocked already.
    var predecessor: (world: World, signer: OperatorSigner)?
  }

  /// Map-servers load two at a time, for some ten seconds each.
  private static let loadingTime: Duration = .seconds(600)

  private let wishes: Wishes
  private let node: LocalNode
  private let console: Console
  private let account: Account
  private let tree: HomeTree
  private let addresses: HomeAddresses
  private let timeZone: HomeTimeZone
  private let password: (text: String, file: String)
  private let edits: HomeTree.Edits
  private let chores: DatabaseChores
  private let fields: ForkFields
  private let extensionBuild: ExtensionBuild?
  let steps: [String]

  init(_ wishes: Wishes, _ present: LocalNode, _ console: Console) throws(Fault) {
    (self.wishes, self.console) = (wishes, console)
    guard let root = try present.tree(wishes.root) else {
      throw Fault(.setupBlocked, ["reason": "the folder of rAthena is missing", "command": "setup"])
    }
    let conflicts = try present.conflicts(root: root)
    let node = try present.withFreePorts(conflicts)
    self.node = node
    let (files, settings) = (node.keyring.files, node.settings)
    let hasNetwork = files.hasNetwork
    if hasNetwork, try !files.certificate().roles.contains(.bridge) {
      throw Fault(.setupBlocked, ["reason": "this host has joined another machine's mesh", "command": "setup"])
    }
    try node.keyring.refuseCopy()
    let configured = settings.bridge.passwordFile
    let file = try LocalNode.absolute(configured.isEmpty ? files.folder.keys + "/char-link" : configured)
    let stored = try RathenaWriteCommand.knownPassword(file)
    account = try node.account(for: root)

    let folderOwner = Account.current
    account.adopt()
    defer { folderOwner.adopt() }
    tree = try HomeTree(
      root: root, managesServers: !wishes.noRestart, units: wishes.noRestart ? nil : node.service.serverUnits,
      sharesLogin: wishes.sharesLogin)
    addresses = try HomeAddresses(given: wishes.address, root: root, settings: settings)
    timeZone = try HomeTimeZone(settings, servers: tree.servers)
    let fresh = try RathenaWriteCommand.newPassword()
    password = (stored ?? tree.charServer.managedPassword ?? fresh, file)
    console.say("checking \(root) ...")
    let claims = try GameClaims(of: root, servers: tree.servers.installed)
    try Obstacles(conflicts.ofNode(in: node.directory, settings, claims) + conflicts.ofDatabases(claims)).requireNone()
    if tree.servers.sharesLogin { try conflicts.requireSharable(claims) }
    try tree.check(password: password.text)
    chores = try DatabaseChores(tree, node, dumps: !tree.usesMesh && wishes.predecessor == nil, console)
    edits = try tree.edits(addresses, password: password.text, passwordFile: file)
    fields = try console.askAboutFields(of: root, wishes.order)
    fields.report.forEach(console.say)
    // A restored map-server has served this game already, and is rebuilt once it runs again.
    let hasFields: Bool = wishes.predecessor != nil || fields.isBuilt(in: root)
    let needsBuild: Bool = try BuiltProgram(root + "/map-server").flaw != nil || wishes.updatesExtension || !hasFields
    extensionBuild =
      needsBuild ? try ExtensionBuild(root: root)?.checked(command: "setup", wishes.order, console) : nil
    if wishes.updatesExtension, ExtensionSources.hasWrapper(in: root) {
      console.say("note: a build would replace the script `map-server`, so update the extension yourself:")
      console.say("  " + RequiredExtension(root: root).remedy)
    }
    if !hasFields, extensionBuild == nil { throw RequiredExtension(root: root).refusal(ForkFields.unbuiltReason) }

    var steps: [String] = []
    if !hasNetwork {
      steps.append(
        "Create the mesh \(wishes.network) and a passphrase-protected operator key in \(node.directory)")
    }
    steps += chores.steps
    steps += extensionBuild.map { [$0.step] } ?? []
    steps += ThisMachine.measured.lowered(settings.hostRequirements).map {
      "Set \($0) to \($1), so that a volunteer's machine like this one gets maps"
    }
    steps.append(node.startStep(as: account))
    let count: Int = try ThisMachine.measured.shardCount(of: root, settings)
    steps.append(
      fields.oneShardCause.map { "Put all maps into one shard, because \($0)" }
        ?? HomeSetup.worldStep(wishes.shards, count: count, isFirst: !tree.usesMesh))
    steps += edits.steps
    if !tree.usesMesh { steps.append("Give the server account in the login database the new password") }
    if !tree.usesMesh { steps.append("Move the @autotrade shops to the tables of their shards") }
    if !wishes.noRestart {
      steps.append(
        edits.steps.isEmpty
          ? "Start \(tree.servers.names) where they are not running"
          : "Stop the map-server, and restart \(tree.servers.restartedNames). This disconnects all players once")
    }
    if let entries = tree.bootEntries {
      steps += try entries.steps(toBeOn: false) + ["Start \(tree.servers.names) at boot"]
    }
    steps += node.dashboardSteps
    steps += conflicts.loginSteps(claims, isShared: tree.servers.sharesLogin)
    steps.append(timeZone.step)
    let door = addresses.charDoor.isEverywhere ? "all addresses" : addresses.charDoor.host
    steps.append("Serve players at \(addresses.charAddress), through the char door on \(door)")
    if let name = addresses.loopbackName {
      steps.append("Use \(addresses.name) for \(name), which means loopback on this machine")
    }
    steps += addresses.proxy.map { ["Send players to home's map door through the proxy at \($0.text)"] } ?? []
    self.steps = steps
  }

  private static func worldStep(_ shards: String?, count: Int, isFirst: Bool) -> String {
    if let shards { return "Group the maps into the shards `\(shards)`" }
    guard isFirst else { return "Deploy the tree if it has changed" }
    return count == 1
      ? "Put all maps into one shard"
      : "Group the maps into up to \(count) shards, which the extension joins into one game"
  }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    let hasRunBefore = node.keyring.files.hasNetwork
    var signer: OperatorSigner? = try prepare()
    let network = try node.keyring.files.network()
    if let extensionBuild {
      console.say("building the extension (log: \(extensionBuild.log)) ...")
      try extensionBuild.run()
    }
    var configuration = node.configuration
    if addresses.name != node.settings.network.advertised?.host {
      let port = node.settings.network.advertised?.port.map { ":\($0)" } ?? ""
      configuration.set("network.advertise", text: addresses.name + port)
    }
    for (key, value) in ThisMachine.measured.lowered(node.settings.hostRequirements) { configuration.set(key, value) }
    if !tree.usesMesh { configuration.removeGame() }
    console.say("starting the node and reading the game's files ...")
    try BuildProbe(root: tree.root).measureForNode(dataFolder: node.settings.node.dataDirectory)
    try node.start(with: configuration, alsoAfterChangesTo: [tree.root + "/map-server"])
    let world = HomeWorld(
      root: tree.root, shards: wishes.shards, predecessor: wishes.predecessor?.world, rehearses: !wishes.noTrial,
      oneShardCause: fields.oneShardCause, node: node, console: console)
    try world.publish(of: network) { () throws(Fault) in
      if let signer { return signer }
      return try unlock()
    }
    signer = nil
    // The map-servers need the memory of the analysis.
    ProcessHeap.release()
    let own = node.service.status?.own.id
    // Without them no map would be served. This happens after `--undo` on all hosts.
    try node.wait(for: "a majority of the voters", upTo: .seconds(30), VotersRequest()) { (reply: VotersReply) in
      // Only a voter hears from the others, so elsewhere `unknown` means alive.
      let isVoter = reply.voters.contains { $0.host.id == own }
      let away = isVoter ? reply.voters.filter { $0.state != .voting } : reply.missing
      let names = away.map(\.host.shown).joined(separator: ", ")
      return 2 * away.count < reply.voters.count
        ? nil : "missing: \(names); start their nodes, or see `mesh-ctl voters set --rebuild`"
    }
    let dumpNote: String? = chores.dump(console)
    let shopNote = try switchOver(configuration, startsFresh: hasRunBefore && !tree.usesMesh)
    let dashboardNotes: [String] = try node.startDashboard()
    let (result, notes) = try report()
    return (result, notes + dashboardNotes + [dumpNote, shopNote].compactMap(\.self))
  }

  /// Gives the node its rights, folder and network. The passphrase comes first, so that a wrong one changes nothing.
  /// Returns the operator key, unless a repeated command may not need it.
  private func prepare() throws(Fault) -> OperatorSigner? {
    let (keyring, options) = (node.keyring, wishes.operatorOptions)
    let isNew: Bool = !keyring.files.hasNetwork
    // The passphrase file may belong to the tree's owner.
    let key: Founding.Key? = try account.run { () throws(Fault) in
      isNew ? try Founding.key(passphraseFile: options.passphraseFile, command: "setup", keyring, console) : nil
    }
    var signer: OperatorSigner? = key?.signer ?? wishes.predecessor?.signer
    let isAtHand: Bool = options.passphraseFile != nil && (options.operatorKey != nil || keyring.files.hasOperatorKey)
    if signer == nil, account == .current, isAtHand || wishes.shards != nil || extensionBuild != nil {
      signer = try unlock()
    }
    try chores.grant()
    try node.service.assign(to: account)
    let founding = Founding(network: wishes.network, host: wishes.name, address: addresses.mesh, days: nil)
    if let key { _ = try founding.make(with: key, keyring, console) }
    return signer
  }

  private func unlock() throws(Fault) -> OperatorSigner {
    let keyring: Keyring = node.keyring
    return try keyring.withOperator(wishes.operatorOptions, of: keyring.files.network(), command: "setup", console) {
      $0
    }
  }

  /// If the first switch to the mesh fails, plain rAthena is restored. Returns a note about the shops.
  ///
  /// `startsFresh`: the mesh may remember a game from before plain rAthena's last run.
  private func switchOver(_ withoutGame: NodeConfigurationFile, startsFresh: Bool) throws(Fault) -> String? {
    let shards = try HomeShards(root: tree.root, node, console)
    var shops: Int?
    var configuration = withoutGame
    configuration.set("supervisor.rathena_dir", text: tree.root)
    configuration.set("bridge.enable", "yes")
    configuration.set("bridge.char_server", addresses.charServer.text)
    configuration.set("bridge.char_door", "\(addresses.charDoor.host):\(addresses.charDoor.port)")
    if let door = addresses.mapDoor { configuration.set("bridge.map_door", text: door.text) }
    if let proxy = addresses.proxy { configuration.set("bridge.proxy", text: proxy.text) }
    configuration.set("bridge.time_zone", text: timeZone.name)
    configuration.set("bridge.userid", text: try ServerAccount(of: tree.root).user)
    configuration.set("bridge.passwd_file", text: password.file)
    if !PrivateFile.exists(password.file) { try RathenaWriteCommand.keep(password.text, in: password.file) }
    let pinned = startsFresh && !wishes.noRestart ? shards.pin() : []
    console.say("switching to the mesh ...")
    do throws(Fault) {
      try LocalNode.uninterrupted { () throws(Fault) in
        // First, so that `--undo` finds the tree whatever happens next.
        try configuration.write()
        if startsFresh {
          try PrivateFile.replace("\(node.keyring.files.folder.data)/\(NodeFolder.freshStartFile)", with: [])
        }
        // The operator may have edited the files since the plan.
        let current = try tree.edits(addresses, password: password.text, passwordFile: password.file)
        try tree.apply(current, running: tree.servers.installed.filter { $0 != .map })
        if tree.bootEntries != nil { try node.service.startServersAtBoot() }
        if !tree.usesMesh { shops = shards.takeShops() }
        try node.start(with: configuration)
      }
      guard !wishes.noRestart else { return nil }
      try waitForMaps()
      waitForLogins()
      if tree.bootEntries != nil { try node.service.serverUnits?.activateCommonUnit() }
      defer { shards.restorePins(pinned) }
      return shards.waitForShops(shops ?? 0)
    } catch {
      shards.restorePins(pinned)
      guard !tree.usesMesh else { throw error }
      console.say("the switch has failed; restoring plain rAthena ...")
      var fault = error
      do throws(Fault) {
        try LocalNode.uninterrupted { () throws(Fault) in
          try SetupRemoval.restore(tree, running: tree.servers.initiallyRunning, node, withoutGame) {
            if shops != nil, let note = shards.returnShops(of: shards.ids) { fault.notes.append(note) }
          }
        }
        fault.notes.append("Plain rAthena is restored, with the servers that were running.")
      } catch {
        fault.notes.append("Restoring plain rAthena has failed too: \(error.sentence). Run `mesh-ctl setup --undo`.")
      }
      throw fault
    }
  }

  private func waitForMaps() throws(Fault) {
    console.say("waiting for the map-servers to load ...")
    try node.wait(for: "the map-servers", upTo: HomeSetup.loadingTime, BridgeStatusRequest()) { (reply: BridgeReply) in
      let served = reply.servers.filter { $0.state == .serving }.map(\.maps).reduce(0, +)
      if let maps = reply.maps, served >= max(1, maps.world - maps.leftOut), reply.charServer?.linked == true {
        return nil
      }
      let waiting = reply.servers.first { $0.state == .missing || $0.state == .starting }
      return reply.verdict.sentence + (waiting?.why.map { ": " + $0 } ?? "")
    }
  }

  /// The char-server calls the login-server every ten seconds. That server may be on another machine, so this only warns.
  private func waitForLogins() {
    let codes = [ErrorCode.charServerDown, .loginServerDown, .shardDown].map(\.rawValue)
    do throws(Fault) {
      try node.wait(for: "the login-server", upTo: .seconds(15), StatusRequest()) { (reply: StatusReply) in
        reply.warnings.first { codes.contains($0.code) }?.sentence
      }
    } catch {
      console.say("warning: " + error.evidence.joined())
    }
  }

  private func report() throws(Fault) -> (result: String, notes: [String]) {
    let settings = try console.setup().settings
    let (mesh, door) = (Int(addresses.mesh.port), settings.network.doorPort)
    var notes = [
      node.startNote,
      "Open these ports besides rAthena's own: \(mesh) UDP and TCP (hosts), \(door == 0 ? mesh + 1 : door) TCP (players), "
        + "\(mesh + Int(EnrolmentListener.portOffset)) TCP (invitations).",
      wishes.noRestart
        ? "Now, and at boot, start \(tree.servers.names), but no map-server. "
          + "Give \(tree.servers.restartedNames) LD_PRELOAD=\(Quoting.shell(SQLErrorLibrary.path))"
        : node.service.bootAdvice,
      "The game is backed up daily, and further hosts of yours copy that:  mesh-ctl backup status",
    ]
    if try tree.servers.isRunning(.map) {
      notes.append("warning: something has restarted the plain map-server; stop both, as the mesh runs its own")
    }
    if let door = addresses.mapDoor, !wishes.noRestart,
      !Polling.wait(upTo: .seconds(5), until: { Reachability.failure(host: door.host, port: door.port) == nil })
    {
      notes.append("warning: the map port \(door.port) does not answer, so websites show the game as offline")
    }
    notes += [timeZone.warning].compactMap(\.self)
    let warnings = tree.warnings(settings)
    notes += warnings + (warnings.isEmpty ? [] : ["For remedies:  mesh-ctl rathena check \(Quoting.shell(tree.root))"])
    notes.append("To add two machines of your own:  mesh-ctl invite --class 0 --hosts 2")
    let state = wishes.noRestart ? "is set up for the mesh" : "runs on the mesh, and players can log in"
    return ("rAthena \(state) at \(addresses.charAddress)", notes)
  }
}
