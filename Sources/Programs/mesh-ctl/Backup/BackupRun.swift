import Backups
import Configuration
import Control
import GameFiles
import HomeHost
import KeyStore
import NodeRuntime
import RathenaTree
import SecureChannel
import WorldData

/// `mesh-ctl backup run` at home. It holds the lock of deploys until the process ends.
struct BackupRun {
  /// In the data folder: what only home has, and a restored home can use.
  private static let records: [String] = [
    "firewall", "build-cache", "audit.log*", "crashes.json", "drills.log*", "refused-saves.log*", StateFile.book.name,
  ]
  /// In the store of releases.
  private static let releases: [String] = ["*.release", "objects"]
  /// Seconds of locked tables from which on players notice them.
  private static let longLock: Double = 3

  private let console: Console
  private let setup: Setup
  private let keyring: Keyring
  private let network: Network
  private let store: ReleaseStore
  private let root: String

  static func isHome(_ console: Console) throws(Fault) -> Bool {
    let files: GameFilesReply = try console.connect().ask(GameFilesRequest())
    return try console.setup().settings.hasOperatorTree && files.isSource
  }

  init(_ console: Console) throws(Fault) {
    (self.console, setup) = (console, try console.setup())
    (root, keyring) = try (console.currentTree(), Keyring(console))
    network = try keyring.files.network()
    store = try console.releaseStore(of: network)
    try store.lock(or: .backupFailed)
  }

  /// Also returns what `status` should warn of, which completes the sentence "the backup …".
  func make(_ target: BackupTarget) throws(Fault) -> (reply: BackupReply, problem: String?) {
    let own = BackupShelf(try LocalNode.absolute("\(setup.folder.data)/\(NodeFolder.backups)"), of: network)
    let shelf: BackupShelf = own.moved(to: target.folder)
    var manifest = BackupManifest(
      network: network.name, host: try keyring.files.certificate().name, at: console.now, settings: explicitSettings)
    manifest.origin = BackupOrigin(installation: network.installation, kind: target.kind)
    let draft = try BackupDraft(manifest, on: shelf)
    if target.kind != .named { try shelf.makeRoom(for: manifest, keeping: target.retention ?? .byAge) }
    let made: (reply: BackupReply, problem: String?)
    do throws(Fault) {
      made = try write(draft, to: target)
    } catch {
      throw draft.explain(error)
    }
    // What the node's folder has from before the schedule moved, or from days without its disk, ages too.
    if target.kind == .scheduled, !shelf.isNodes {
      try own.expire(by: .byAge, after: Backup(at: made.reply.path), besides: shelf.managed)
    }
    return made
  }

  private func write(_ draft: BackupDraft, to target: BackupTarget) throws(Fault) -> (BackupReply, String?) {
    let manifest: BackupManifest = draft.manifest
    let sharesLogin = SharedLogin.isUsed(by: root)
    // The file is opened only if a database needs it. A schedule may name one that only the first home has.
    let clientOptions: String? = try target.clientOptions.map(LocalNode.absolute)
    let survey = try DatabaseSurvey(
      GameDatabase.all(of: root).filter { !sharesLogin || !$0.servesOnlyLogins },
      clientOptions: clientOptions, replica: manifest.hasFailover ? replica() : nil, into: draft)
    let (dumps, notes) = (survey.dumps, survey.notes)
    try addFiles(to: draft, in: target.folder)
    console.say("copying the database and the map state ...")
    let snapshot = try GameSnapshot(dumps, console)
    (draft.manifest.at, draft.manifest.shards) = (snapshot.at, snapshot.state.shards)
    draft.manifest.variables = snapshot.state.variables
    try draft.add(snapshot.mapState, as: .mapState)
    try draft.add(.entries(BackupRun.records, of: setup.folder.data), as: .records)
    console.say("copying the logs and compressing ...")
    for dump in dumps { try dump.finish(withLogRows: target.logs) }
    let backup = try draft.finish(keeping: target.retention)

    var reply = backup.reply
    (reply.holdSeconds, reply.lockSeconds, reply.notes) = (snapshot.state.holdSeconds, snapshot.lockSeconds, notes)
    if sharesLogin {
      reply.notes.append("note: the accounts are in the backups of the game that runs the login-server")
    }
    if !snapshot.isComplete, reply.problem == nil {
      reply.notes.append("note: a mail was under way at each attempt, so its content may be missing")
    }
    if let owners = snapshot.state.keptOwners {
      reply.notes.append(
        "warning: this backup lacks the kept saves of \(Plural.of(owners, "account")); see `mesh-ctl bridge saves`")
    }
    if snapshot.lockSeconds ?? 0 > BackupRun.longLock {
      reply.notes.append("note: logins waited for that lock, which InnoDB tables would not need")
    }
    let omitted: String? = draft.omissions.first.map {
      "lacks \(Plural.of(draft.omissions.count, "file")) that the node's user may not read, such as \($0)"
    }
    let flaws: [String] =
      [target.detour, omitted].compactMap(\.self) + dumps.flatMap(\.omissions).map { "lacks " + $0 }
    reply.notes += dumps.flatMap(\.warnings).map { "warning: " + $0 }
    reply.notes += flaws.map { "warning: this backup " + $0 }
    let problems: [String] = flaws + [reply.problem].compactMap(\.self)
    return (reply, problems.isEmpty ? nil : problems.joined(separator: ", and "))
  }

  private var explicitSettings: [String: String] {
    let set = zip(Schema.settings, setup.loaded.origins).filter {
      $1.isSomebody && !setup.settings.sharedPaths.contains($0.path)
    }
    return Dictionary(uniqueKeysWithValues: set.map { setting, _ in (setting.path, setting.text(in: setup.settings)) })
  }

  private func replica() throws(Fault) -> DatabaseSurvey.Replica {
    let folder = HomeFolder(dataFolder: try PrivateFile.whole(setup.folder.data))
    return (setup.settings.home.ports.database, folder.path + "/own.cnf")
  }

  /// What only a deploy or the operator changes.
  private func addFiles(to draft: BackupDraft, in parent: String) throws(Fault) {
    console.say("copying \(root) ...")
    let worlds: WorldReply = try console.connect().ask(WorldRequest())
    guard let version = worlds.versions.first?.version,
      let document = (try console.connect().ask(WorldDocumentRequest(version: version)) as WorldDocumentReply).bytes
    else { throw Fault(.backupFailed, ["reason": "there is no world"]) }
    try draft.add(document, as: .world)
    let others = [parent, console.nodeDirectory, setup.folder.data, setup.folder.keys]
    try draft.add(.tree(root, without: others.map(LocalNode.absolute)), as: .tree)
    try draft.add(.entries(BackupRun.releases, of: store.folder), as: .releases)
    guard keyring.files.hasOperatorKey else { return }
    try draft.add(keyring.files.withOperatorFile { [UInt8]($0) }, as: .operatorKey)
  }
}
