import ArgumentParser
import Configuration
import Control
import EventLoop
import GameFiles
import Glibc
import KeyStore
import RathenaTree
import SecureChannel
import WorldData

/// `mesh-ctl deploy` at home. It holds a lock until the process ends.
struct Deploy {
  private let command: DeployCommand
  private let console: Console
  private let keyring: Keyring
  private let network: Network
  private let store: ReleaseStore
  private let memo: FileMemo
  let root: String
  private let inter: String
  /// The newest one.
  let world: World
  private let guarantees: GameGuarantees
  private let earlyUnlock: SideThread<OperatorSigner, Fault>?
  /// The operator key, if the caller has unlocked it.
  private let signer: OperatorSigner?

  /// Nil for a dry run that ends at the update of the tree, without which its changes would mislead.
  init?(_ command: DeployCommand, signer: OperatorSigner? = nil, _ console: Console) throws(Fault) {
    (self.command, self.signer, self.console) = (command, signer, console)
    let settings = try console.setup().settings
    Interruption.report("nothing was deployed, and the game is unchanged", console)
    guard try console.repairServers(command.order, command: "deploy") else { return nil }
    try console.bringHome(command.order, command: "deploy")
    let files: GameFilesReply = try console.connect().ask(GameFilesRequest())
    guard files.isSource, settings.hasOperatorTree else {
      throw Fault(.deployBlocked, ["reason": "this host is not home"], notes: console.homeAdvice)
    }
    (root, inter) = (try PrivateFile.whole(settings.operatorTree), settings.supervisor.interConfiguration)
    keyring = try Keyring(console)
    network = try keyring.files.network()
    store = try console.releaseStore(of: network)
    try store.lock()
    guard try console.updateTree(command.order, command: "deploy") else { return nil }
    // The node drops a slow reader, so the unlocking must not compete with this long reply.
    world = try console.newestWorld()
    guarantees = try GameGuarantees(of: world, root: root, store: store, accepting: command.accept, console)
    MemoryShortage.volunteer()
    earlyUnlock = try Deploy.unlockEarly(command, of: network, console)
    // The unlocking, the analysis and the trial would need so much together.
    if MemoryShortage.leavesLess(than: 800_000_000) { _ = try earlyUnlock?.value() }
    memo = AnalysisFolder(path: store.folder).loadMemo()
  }

  /// In place of a deploy that has not begun.
  static func showUnchanged(_ console: Console) throws(Fault) -> Control.ExitCode {
    var reply = DeployReply(version: try console.newestWorld().version)
    reply.result = "nothing was changed"
    console.show(reply, text: reply.text, plain: reply.text, verdict: reply.result + "\n")
    return .ok
  }

  func run() throws(Fault) -> DeployReply {
    console.say("reading \(root) ...")
    try guarantees.checkSettings()
    try console.upgradeExtension(in: root, command.order)
    var records = try TreeRecords(of: root, memo: memo, console)
    var isKept = false
    // Otherwise home's tree would differ from the world.
    defer { if !isKept { records.restore() } }
    try records.dumpTables()
    return try deploy(&records, isKept: &isKept, after: nil)
  }

  /// - Parameter passed: a trial that has shown more files of the game, or the need for one shard.
  private func deploy(
    _ records: inout TreeRecords, isKept: inout Bool, after passed: Trial?, oneShardCause: String? = nil
  ) throws(Fault) -> DeployReply {
    let publication = try Publication(of: root, records: records, after: world, in: network, memo: memo, console)
    let mayChangeFields: Bool =
      publication.hasNewProgram || publication.ruleChanges.contains { $0.path == CarriedFields.path }
    let fields: ForkFields? = mayChangeFields ? try ForkFields(root: root) : nil
    if let fields, !fields.isBuilt(in: root) {
      guard try !console.rebuild(for: fields, in: root, command.order) else {
        return try deploy(&records, isKept: &isKept, after: nil)
      }
      var reply = DeployReply(version: world.version)
      reply.result = "nothing was changed"
      return reply
    }
    // The map-server loads while the world is built.
    var trial = passed != nil || publication.isDeployed ? passed : try startTrial(records, of: publication)
    let measured = try measureBuild(publication)
    try guarantees.check(publication, build: measured)
    let built = try build(
      publication, measured, catalogue: world.catalogue, oneShardCause: fields?.oneShardCause ?? oneShardCause)
    let changes = DeployChanges(publication, from: world, to: built.world, joins: built.joins)
    var reply = DeployReply(version: world.version)
    reply.changes = changes.lines
    guard !changes.lines.isEmpty else {
      isKept = true
      // Only home's servers read some files.
      if !command.order.dryRun { try console.shareTree() }
      return try finish(reply, "nothing to deploy; version \(world.version) is live")
    }
    if !command.order.dryRun { try keyring.requireOperatorKey(command.operatorOptions, of: network) }
    if !console.options.json { console.say(changes.text) }
    console.sayRestrictions(of: built.world)
    publication.warnOfWithheldFiles()
    if passed == nil { fields?.report.forEach(console.say) }
    if trial == nil, changes.hasOtherMaps { trial = try startTrial(records, of: nil) }
    if let trial, passed == nil {
      console.say("loading it in a trial ...")
      try trial.check(changed: Set(publication.ruleChanges.map(\.path))) {
        console.say("the forked map-server has failed, so trying it with a whole start ...")
      }
      console.say(try trial.measure(), as: "warning", limit: 3)
      let rehearsal: Rehearsal? =
        publication.needsRehearsal(of: built.world, after: world) ? console.rehearse(built.world, against: trial) : nil
      if let refusal = rehearsal?.refusal { throw refusal }
      if try records.add(opened: trial.end()) || rehearsal?.difference != nil {
        return try deploy(&records, isKept: &isKept, after: trial, oneShardCause: rehearsal?.difference)
      }
    } else if command.noTrial, publication.hasNewProgram {
      try console.requireExtensionByStart(of: root, in: network)
    }
    let (cost, mayReload) = try DeployForecast(publication, from: world, to: built.world)
      .cost(forcesReplacement: command.replace, console)
    reply.cost = cost
    let result = cost.text + (trial == nil ? "" : "The trial has found no new errors. ")
    guard try command.order.confirm("\(result)This deploys version \(built.world.version).", command: "deploy", console)
    else {
      reply.result = "nothing was changed"
      return reply
    }
    let signer = try unlock()
    isKept = true
    try LocalNode.uninterrupted { () throws(Fault) in
      try publish(built, publication, signer, mayReload: mayReload, previous: nil)
    }
    (reply.applied, reply.version) = (true, built.world.version)
    if let count = try trial?.acceptErrors(), count > 0, let log = trial?.log {
      reply.notes.append("note: the map-server reports \(Plural.of(count, "older error")); see \(log)")
    } else if command.noTrial {
      Trial.forgetErrors(in: store)
    }
    return try finish(reply, "version \(reply.version) is live")
  }

  func rollBack() throws(Fault) -> DeployReply {
    guard let deployed = store.release(of: world), let target = try store.release(deployed.previous)?.release else {
      throw Fault(.deployBlocked, ["reason": "there is no earlier deploy to return to"])
    }
    var reply = DeployReply(version: world.version)
    let (before, after) = (Set(deployed.files), Set(target.files))
    let paths = Set(before.symmetricDifference(after).map(\.path)).sorted()
    reply.changes = paths.map { "restore " + $0.printable(limit: 255) }
    console.say("reading \(root) ...")
    // The node keeps fewer worlds than releases, so the catalogue comes from the file of that deploy.
    let hasFile = PrivateFile.exists(try worldPath(target.version))
    let earlier: World? = hasFile ? try WorldFile(worldPath(target.version)).world : nil
    let catalogue = (earlier ?? world).catalogue
    if !hasFile { console.say("note: the client files and the support contact stay as they are") }
    try guarantees.checkSettings()
    try guarantees.checkRollback(to: target, profile: earlier?.tree?.profile)
    reply.changes += DeployChanges.lines(from: world.catalogue, to: catalogue)
    let draft = try Publication(of: root, after: world, in: network, memo: memo, console).draft
    let obstacle = draft.reloadObstacle(paths, since: deployed, to: target, store)
    let (cost, mayReload) = try DeployForecast(paths: paths, changesGame: !paths.isEmpty, obstacle: obstacle)
      .cost(forcesReplacement: command.replace, console)
    reply.cost = cost
    let plan =
      DeployChanges.shortened(reply.changes)
      + ["\(cost.text)This restores version \(target.version), in \(root) and on all hosts."]
    guard try command.order.confirm(plan.joined(separator: "\n"), command: "deploy", console) else {
      reply.result = "nothing was changed"
      return reply
    }
    let signer = try unlock()
    console.say("restoring the files ...")
    try LocalNode.uninterrupted { () throws(Fault) in
      reply.notes = try restore(target)
      let (publication, built): (Publication, BuiltWorld)
      do throws(Fault) {
        publication = try Publication(of: root, after: world, in: network, memo: memo, console)
        var measured = try measureBuild(publication)
        // The sources are not restored.
        if publication.hasNewProgram, let profile = earlier?.tree?.profile {
          measured = measured.completed(by: profile).describing(profile)
        }
        built = try build(publication, measured, catalogue: catalogue)
      } catch {
        var fault: Fault = error
        let state: String = (try? restore(deployed)) == nil ? "`mesh-ctl deploy --discard` restores" : "\(root) has"
        fault.notes += ["The game is unchanged, and \(state) its files."] + reply.notes
        throw fault
      }
      built.joins.forEach(console.say)
      console.sayRestrictions(of: built.world)
      try publish(built, publication, signer, mayReload: mayReload, previous: target.previous)
      (reply.applied, reply.version) = (true, built.world.version)
    }
    Trial.forgetErrors(in: store)
    return try finish(reply, "the files of version \(target.version) are live again, as version \(reply.version)")
  }

  func discard() throws(Fault) -> DeployReply {
    console.say("reading \(root) ...")
    let publication = try Publication(of: root, after: world, in: network, memo: memo, console)
    guard let deployed = publication.deployed else {
      throw Fault(.deployBlocked, ["reason": "version \(world.version) was published without its files"])
    }
    var reply = DeployReply(version: world.version)
    let changes = DeployChanges(publication, from: world, to: world)
    (reply.changes, reply.result) = (changes.lines, "nothing was changed")
    guard !publication.isDeployed,
      try command.order.confirm("\(changes.text)\nThis undoes these changes in \(root).", command: "deploy", console)
    else { return reply }
    try LocalNode.uninterrupted { () throws(Fault) in reply.notes = try restore(deployed) }
    (reply.applied, reply.result) = (true, "\(root) has the files of version \(deployed.version) again")
    return reply
  }

  // MARK: Steps

  private func measureBuild(_ publication: Publication) throws(Fault) -> BuildReport {
    console.say("checking the build and the maps ...")
    let trustsSources = command.accept.contains(ErrorCode.buildConflict.rawValue)
    return try publication.measureBuild(of: root, after: world, trustsSources: trustsSources, memo: memo)
  }

  /// - Parameter catalogue: the one to which the command's options apply.
  private func build(
    _ publication: Publication, _ measured: BuildReport, catalogue: ClientCatalogue?, oneShardCause: String? = nil
  ) throws(Fault)
    -> BuiltWorld
  {
    var builder = WorldRecipe(
      rathena: root, shards: .automatic(shards: world.shards.count), catalogueOptions: command.catalogueOptions,
      approvedSQL: command.approvals.approveSql, revokedSQL: command.approvals.revokeSql, analysisFolder: store.folder)
    builder.measuredBuild = measured
    builder.memo = memo
    builder.oneShardCause = oneShardCause
    builder.export = publication.export
    defer { AnalysisFolder(path: store.folder).save(memo) }
    var before = world
    before.catalogue = catalogue
    var built = try builder.build(after: before, network, keyring, console)
    try console.passOnState(of: world, to: &built.world)
    return built
  }

  private func worldPath(_ version: UInt64) throws(Fault) -> String { try console.worldPath(version, of: network) }

  /// - Parameter publication: `nil` if the map-server must load everything.
  private func startTrial(_ records: TreeRecords, of publication: Publication?) throws(Fault) -> Trial? {
    guard !command.noTrial else { return nil }
    return try Trial(
      at: console.trialSite(root, in: network), observer: records.observer(),
      template: publication?.template(of: console.setup().settings))
  }

  /// Unlocking takes about a second. It can begin at once if the passphrase is in a file and the deploy is confirmed.
  private static func unlockEarly(_ command: DeployCommand, of network: Network, _ console: Console) throws(Fault)
    -> SideThread<OperatorSigner, Fault>?
  {
    let options = command.operatorOptions
    guard command.order.yes, !command.order.dryRun, !command.discard, options.passphraseFile != nil else { return nil }
    let keyring = try Keyring(console)
    return SideThread { () throws(Fault) in
      try keyring.withOperator(options, of: network, command: "deploy", console) { $0 }
    }
  }

  private func unlock() throws(Fault) -> OperatorSigner {
    Interruption.stopReporting()
    if let signer { return signer }
    if let earlyUnlock { return try earlyUnlock.value() }
    ProcessHeap.release()
    return try keyring.withOperator(command.operatorOptions, of: network, command: "deploy", console) { $0 }
  }

  private func restore(_ release: Release) throws(Fault) -> [String] {
    let installer = ReleaseInstaller(store, root: root, interConfiguration: inter, includesProgram: true)
    return try installer.restore(release).map { ["The replaced files are kept in \($0)."] } ?? []
  }

  private func publish(
    _ built: BuiltWorld, _ publication: Publication, _ signer: OperatorSigner, mayReload: Bool, previous: UInt64?
  ) throws(Fault) {
    console.say("publishing ...")
    let version = built.world.version
    let path = try worldPath(version)
    let document = try publication.sign(
      built.world, objects: built.objects, with: signer, previous: previous, mayReload: mayReload, to: path
    )
    let _: GameFilesReply = try console.connect().ask(LoadFilesRequest(version: version))
    _ = try WorldPublishCommand.publish(path, with: document, console)
    Interruption.report("version \(version) is published, and the hosts continue by themselves", console)
    for old in store.versions().dropFirst(ReleaseStore.releasesKept) { unlink(try worldPath(old)) }
    try store.prune()
    try console.shareTree()
  }

  private func finish(_ reply: DeployReply, _ success: String) throws(Fault) -> DeployReply {
    var reply = reply
    guard !command.noWait, !command.order.dryRun else {
      reply.result = reply.applied ? "version \(reply.version) is published" : "nothing to deploy"
      return reply
    }
    let release = reply.applied ? reply.version : store.release(of: world)?.version ?? 0
    console.say("waiting for the hosts ...")
    let outcome = try RollOut(world: reply.version, release: release, console: console).wait()
    reply.result = "\(success) on \(Plural.of(outcome.hosts, "host"))"
    reply.notes += outcome.notes
    return reply
  }
}
