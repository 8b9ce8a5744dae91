import Backups
import Configuration
import Control
import GameFiles
import Glibc
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire
import WorldData

/// `mesh-ctl restore`: puts a backup's files and databases in place, and then runs `setup` on them.
///
/// The network keeps its name and operator key, so players' `mesh-connect.conf` stays valid. It gets a new secret, so no
/// earlier host can bring newer state into the restored game.
struct HomeRestore: SetupPlan {
  /// How far an interrupted run has come. A repeated one must not load the databases over what others have written since.
  private enum Stage: String {
    case unpacking, loading, opening, starting
  }

  private let command: RestoreCommand
  private let node: LocalNode
  private let console: Console
  private let backup: Backup
  private let world: World
  private let root: String
  private let account: Account
  private let databases: [DatabaseLoad]
  private let settings: RestoredSettings
  private let logins: RestoredLogins
  private let stage: Stage?
  /// Nil keeps that of the earlier home.
  private let address: String?
  /// What is left to the operator.
  private let advice: [String]
  private let omissions: [String]
  let steps: [String]

  init(_ command: RestoreCommand, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.command, self.console) = (command, console)
    let backup = try Account.root.run { () throws(Fault) in try Backup(at: PrivateFile.whole(command.backup)) }
    let manifest = backup.manifest
    root = try Account.root.run { () throws(Fault) in try LocalNode.absolute(command.root) }
    stage = try HomeRestore.stage(of: backup, into: root, node)
    var obstacles = Obstacles()
    if stage == nil {
      obstacles.check { () throws(Fault) in try HomeRestore.requireNoNetwork(node) }
      obstacles.check { [root] () throws(Fault) in try HomeRestore.requireEmpty(root) }
    }
    if !backup.has(.operatorKey), command.operatorOptions.operatorKey == nil {
      let note: String =
        "Give --operator-key FILE, with your copy of the key, or the file operator-key of another backup."
      obstacles.add(Fault(.restoreBlocked, ["reason": "the backup has no operator key"], notes: [note]))
    }
    console.say("checking \(backup.folder) ...")
    let checked = obstacles.check { () throws(Fault) in try HomeRestore.verifiedWorld(of: backup) }
    if checked == nil { try obstacles.requireNone() }
    guard let checked else { preconditionFailure("a damaged backup is an obstacle") }
    (self.backup, world) = (backup, checked)
    settings = RestoredSettings(manifest, besides: node.settings)
    let conflicts = try node.conflicts(root: root)
    let (servers, claims) = try HomeRestore.preview(
      of: backup, at: command.address?.text ?? settings.address, conflicts, node, isNew: stage == nil, &obstacles)
    // An interrupted run may have chosen ports already.
    let earlier = node.settings.network.ports == Settings().network.ports ? settings.ports : nil
    self.node = obstacles.check { () throws(Fault) in try node.withFreePorts(conflicts, earlier: earlier) } ?? node
    logins = RestoredLogins(claims, conflicts, isShared: servers.sharesLogin, isKeepingWanted: command.keepAccounts)
    databases = HomeRestore.loads(of: backup, command, logins, at: stage, &obstacles)
    let wanted = command.address?.text ?? settings.address ?? node.settings.network.advertised?.host
    if let wanted, Reachability.isLoopbackName(wanted) {
      // The tree's char_ip is no substitute, because it is the earlier home's.
      address = ThisMachine.outgoingAddress().flatMap { $0.reach == .global ? $0.addressText : nil }
      if address == nil { obstacles.add(Fault(.restoreBlocked, ["reason": HomeAddresses.refusal(of: wanted)])) }
    } else {
      address = command.address?.text
    }
    try obstacles.requireNone()
    account = try node.account(for: PrivateFile.exists(root) ? root : nil)
    advice = databases.flatMap(\.advice).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }

    let accounts = Set(databases.flatMap(\.accountNames)).sorted().map(\.description).joined(separator: ", ")
    let preparations = [
      "Unpack rAthena as of \(manifest.at) into \(root)",
      "Create and load \(manifest.databases.map { "the database " + $0.name }.joined(separator: " and "))"
        + (accounts.isEmpty ? "" : ", with the accounts \(accounts)"),
      "Make this machine the home of \(manifest.network) in \(node.directory), with the name \(manifest.host). "
        + "The earlier hosts cannot reach it",
    ]
    let start = [
      self.node.startStep(as: account),
      "Start \(servers.names)",
      "Serve players at " + (address ?? "\(wanted ?? "rAthena's char_ip"), as before (see --address)"),
      "Rebuild the map-server if its extension is outdated. The game runs meanwhile, unless that is too old for the node",
    ]
    omissions = databases.flatMap(\.omissions).map { "the backup lacks " + $0 }
    steps =
      (stage == .starting ? [] : preparations + logins.steps) + start + advice.map { "Left to you: " + $0 }
      + omissions.map { "Note: " + $0 }
  }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    let signer = try unlock()
    try node.service.assign(to: account)
    var notes = settings.warnings + (advice + omissions).map { "warning: " + $0 }
    switch stage {
    case nil, .unpacking:
      try unpack()
      try syncFiles()
      try note(.loading)
      fallthrough
    case .loading:
      console.say("loading the database ...")
      for database in databases { notes += try database.loadTables().map { "warning: " + $0 } }
      try syncDatabases()
      try note(.opening)
      fallthrough
    case .opening:
      notes += try openDatabases().map { "warning: " + $0 }
      notes += logins.reconcile()
      console.say("restoring the mesh and the deployed files ...")
      notes += try foundNetwork(signer)
      try replaceAddress()
      for database in databases { try database.startEvents() }
      try syncDatabases()
      try syncFiles()
      try note(.starting)
    case .starting: break
    }
    console.forgetSetup()
    var wishes = HomeSetup.Wishes(root: root, order: command.order, operatorOptions: command.operatorOptions)
    (wishes.address, wishes.predecessor) = (address, (predecessor, signer))
    let (result, setupNotes) = try HomeSetup(wishes, LocalNode(command: "restore", console), console).apply()
    unlink(HomeRestore.progressFile(node))
    notes += backup.reply.problem.map { ["warning: the backup \($0); those maps begin as after a restart"] } ?? []
    notes.append("On each earlier host, stop the node if it runs, and rename the node's folder before it joins again.")
    if !node.keyring.files.hasOperatorKey, let key = command.operatorOptions.operatorKey {
      let words: [String] = [account.name, key, node.keyring.files.folder.operatorKey].map { Quoting.shell($0) }
      let install: String = "\(Account.startedAsRoot ? "sudo " : "")install -m 600 -o \(words.joined(separator: " "))"
      notes.append("Deploys, invitations and backups need the operator key. To keep it on this host:  \(install)")
    }
    if backup.manifest.hasFailover {
      notes.append("This is a single home. Repeat `mesh-ctl home enable` when hosts have joined.")
    }
    let renewal = RestoredProgram(root: root, console: console)
    return (result, renewal.renew(with: signer, command.operatorOptions, after: setupNotes + notes))
  }

  // MARK: Checks

  private static func progressFile(_ node: LocalNode) -> String { node.directory + "/restore-progress" }

  private static func identity(of backup: Backup, into root: String) -> String {
    "\(backup.manifest.network) of \(backup.manifest.at) into \(root)\n"
  }

  private static func stage(of backup: Backup, into root: String, _ node: LocalNode) throws(Fault) -> Stage? {
    let path = progressFile(node)
    guard let text = try PrivateFile.read(path, limit: 8 << 10, { String(decoding: $0, as: UTF8.self) }) else {
      return nil
    }
    guard let stage = Stage(rawValue: String(text.trimmingPrefix(identity(of: backup, into: root)))) else {
      throw Fault(
        .restoreBlocked, ["reason": "another restore was interrupted here"], at: path,
        evidence: [text.prefix { $0 != "\n" }.description.printable(limit: 300)],
        notes: ["Repeat that one, or remove the node's folder, its tree and its databases."])
    }
    return stage
  }

  private static func verifiedWorld(of backup: Backup) throws(Fault) -> World {
    try Account.root.run { () throws(Fault) in try backup.verify() }
    guard let document = try? SignedWorld(backup.content(of: .world)) else {
      throw Fault(.backupUnusable, ["folder": backup.folder, "reason": "this release cannot read its world"])
    }
    return document.world
  }

  /// Checks the backup's rAthena against this machine and its other games, in a temporary folder.
  private static func preview(
    of backup: Backup, at address: String?, _ conflicts: GameConflicts, _ node: LocalNode, isNew: Bool,
    _ obstacles: inout Obstacles
  ) throws(Fault) -> (GameServers, GameClaims) {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    // The pattern must match something, but the largest program need not be written.
    let selection = ["--wildcards", "--no-wildcards-match-slash", "--exclude=./map-server", "./conf", "./*-server"]
    try Archive.unpack(.tree, of: backup, into: scratch.path, log: scratch.path + "/log", selection: selection)
    if backup.manifest.hasFailover { try DatabaseMove.restoreTree(scratch.path) }
    let servers = try GameServers(root: scratch.path)
    let claims = try GameClaims(of: scratch.path, servers: servers.installed + [.map])
    guard isNew else { return (servers, claims) }
    for fault in conflicts.ofNode(in: node.directory, node.settings, claims) + conflicts.ofDatabases(claims) {
      var fault = fault
      fault.notes = ["A backup keeps its settings. Change those of the other game, or use another machine."]
      obstacles.add(fault)
    }
    obstacles.check { () throws(Fault) in try HomeAddresses(given: address, root: scratch.path, settings: node.settings)
    }
    obstacles.check { () throws(Fault) in try servers.requireFreePorts(command: "restore") }
    if servers.sharesLogin { obstacles.check { () throws(Fault) in try conflicts.requireSharable(claims) } }
    return (servers, claims)
  }

  private static func loads(
    of backup: Backup, _ command: RestoreCommand, _ logins: RestoredLogins, at stage: Stage?,
    _ obstacles: inout Obstacles
  ) -> [DatabaseLoad] {
    let loads = backup.manifest.databases.compactMap { entry in
      obstacles.check { () throws(Fault) in
        let options = try Account.root.run { () throws(Fault) in try command.clientOptions.map(PrivateFile.whole) }
        return try DatabaseLoad(entry, of: backup, clientOptions: options, keeping: logins.keptTables(of: entry))
      }
    }
    for load in loads {
      if stage == nil || stage == .unpacking { obstacles.check(load.requireEmpty) }
      obstacles.check(load.requireTimeZones)
    }
    return loads
  }

  private static func requireNoNetwork(_ node: LocalNode) throws(Fault) {
    let files = node.keyring.files
    guard !files.hasNetwork, !files.hasOperatorKey, !files.folder.hasStore else {
      throw Fault(
        .restoreBlocked, ["reason": "\(node.directory) belongs to a mesh"],
        notes: [
          "Stop its node and move the folder away, or give --dir with a new folder. A further game needs --game NAME."
        ])
    }
  }

  private static func requireEmpty(_ root: String) throws(Fault) {
    let names = try Account.root.run { () throws(Fault) in
      PrivateFile.exists(root) ? try FolderWalk.names(in: root) : []
    }
    guard names.allSatisfy({ $0 == "lost+found" }) else {
      throw Fault(.restoreBlocked, ["reason": "\(root) is not empty"], at: root)
    }
  }

  /// Comes first, so that a wrong passphrase changes nothing.
  private func unlock() throws(Fault) -> OperatorSigner {
    let (keyring, options) = (node.keyring, command.operatorOptions)
    let path = options.operatorKey ?? backup.path(of: .operatorKey)
    let sealed = try Account.root.run { () throws(Fault) in try WorldFile.content(path, limit: OperatorFile.size) }
    let signer = try Passphrase.with(file: options.passphraseFile, isNew: false, command: "restore", console) {
      passphrase throws(Fault) in
      try sealed.withUnsafeBytes { file in
        Result { () throws(Fault) in
          try Keyring.told(path) { () throws(OperatorFileError) in
            try OperatorFile.open(file, passphrase: passphrase, arena: keyring.arena)
          }
        }
      }.get()
    }
    guard Network.id(founder: signer.key, name: backup.manifest.network) == world.network else {
      throw Fault(.wrongOperator, ["file": path, "network": backup.manifest.network], at: path)
    }
    return signer
  }

  // MARK: Steps

  private func note(_ stage: Stage) throws(Fault) {
    try PrivateFile.makeFolder(node.directory)
    let text = HomeRestore.identity(of: backup, into: root) + stage.rawValue
    try PrivateFile.replace(HomeRestore.progressFile(node), with: Array(text.utf8))
  }

  /// Neither `tar` nor MyISAM waits for the disk, and a repeated run trusts the stage.
  private func syncFiles() throws(Fault) {
    let folders: [String] = [root, node.directory, node.keyring.files.folder.data]
    try DurableFiles.sync(folders.map(LocalNode.absolute))
  }

  private func syncDatabases() throws(Fault) { for database in databases { try database.flush() } }

  private func unpack() throws(Fault) {
    try note(.unpacking)
    console.say("unpacking into \(root) ...")
    try Account.root.run { () throws(Fault) in
      guard !PrivateFile.exists(root) else { return }
      try PrivateFile.makeFolder(root)
      guard chown(root, account.user, account.group) == 0 else { throw Fault.unwritable(root) }
    }
    let data = node.keyring.files.folder.data
    let store = ReleaseStore.folder(in: data)
    for (part, folder) in [(BackupPart.tree, root), (.records, data), (.releases, store)] {
      try PrivateFile.makeFolder(folder)
      try Archive.unpack(part, of: backup, into: folder, log: node.directory + "/restore.log")
    }
    if backup.manifest.hasFailover { try DatabaseMove.restoreTree(root) }
    for database in databases { try database.requireUnused(by: GameDatabase.all(of: root)) }
  }

  /// Returns a sentence for each object that is broken.
  private func openDatabases() throws(Fault) -> [String] {
    console.say("creating the database's triggers, accounts and views ...")
    let broken: [String] = try DatabaseLoad.open(databases, for: GameDatabase.all(of: root))
    if backup.manifest.hasFailover { try DatabaseMove.removeTraces(root: root) }
    // Home's tables of these shards list shops that may have closed long ago.
    let outdated = backup.manifest.shards.filter { $0.state != .saved && !$0.wasAtHome }.map(\.id)
    let transfer = try ShopTransfer(of: root)
    do throws(ShopTransfer.Failure) {
      if !outdated.isEmpty { try transfer.close(in: outdated) }
    } catch {
      throw Fault(.restoreBlocked, ["reason": "outdated shops cannot be closed: \(error.sentence)"])
    }
    return broken
  }

  /// Returns notes for the operator.
  private func foundNetwork(_ signer: OperatorSigner) throws(Fault) -> [String] {
    let (files, manifest) = (node.keyring.files, backup.manifest)
    var configuration = node.configuration
    settings.apply(to: &configuration)
    configuration.keep(options: console.options.settings)
    try configuration.write()
    console.forgetSetup()
    let configured = try console.setup().settings
    try PrivateFile.makeFolder(files.folder.keys)
    if backup.has(.operatorKey), !files.hasOperatorKey { try files.saveOperatorFile(backup.content(of: .operatorKey)) }
    if !files.hasNetwork {
      let address = try HomeAddresses(given: address, root: root, settings: configured).mesh
      let founding = Founding(network: manifest.network, host: manifest.host, address: address, days: nil)
      _ = try founding.make(with: (signer, nil), node.keyring, console)
    }
    try RestoredBook.adopt(in: files.folder.data, by: files.certificate().hostID)
    try PrivateFile.replace("\(files.folder.data)/\(NodeFolder.freshStartFile)", with: backup.content(of: .mapState))
    let store = try console.releaseStore(of: files.network())
    guard let deployed = store.release(of: world) else { return [] }
    let installer = ReleaseInstaller(
      store, root: root, interConfiguration: configured.supervisor.interConfiguration, includesProgram: true)
    return try installer.restore(deployed).map { ["Edits that were not deployed are in \($0)."] } ?? []
  }

  /// `setup` would take the earlier home's address for that of a proxy.
  private func replaceAddress() throws(Fault) {
    guard let address, try console.setup().settings.bridge.proxy == nil else { return }
    var wishes = ImportPlan.Wishes()
    (wishes.charAddress, wishes.mapAddress) = (address, address)
    try ImportPlan(wishes, root: root).write()
  }

  /// Players' clients refuse a world that is older than one that they have seen, so the version passes every deploy that
  /// can have followed the backup.
  private var predecessor: World {
    var world = world
    world.version += 10 + UInt64(max(0, console.now.seconds(since: backup.manifest.at)) / 60)
    return world
  }
}
