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

/// What a deploy and a rollback share: home's tree, its releases, and the steps that publish a world.
/// It holds a lock until the process ends.
struct DeploySession {
  let command: DeployCommand
  let console: Console
  let keyring: Keyring
  let network: Network
  let store: ReleaseStore
  let memo: FileMemo
  let root: String
  let inter: String
  /// The newest one.
  let world: World
  let guarantees: GameGuarantees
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
    earlyUnlock = try DeploySession.unlockEarly(command, of: network, console)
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

  // MARK: Steps

  /// - Parameter records: have read the tree already.
  func publication(from records: TreeRecords? = nil) throws(Fault) -> Publication {
    try Publication(of: root, records: records, after: world, in: network, memo: memo, console)
  }

  func measureBuild(_ publication: Publication) throws(Fault) -> BuildReport {
    console.say("checking the build and the maps ...")
    let trustsSources = command.accept.contains(ErrorCode.buildConflict.rawValue)
    return try publication.measureBuild(of: root, after: world, trustsSources: trustsSources, memo: memo)
  }

  /// - Parameter catalogue: the one to which the command's options apply.
  func build(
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

  func worldPath(_ version: UInt64) throws(Fault) -> String { try console.worldPath(version, of: network) }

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

  func unlock() throws(Fault) -> OperatorSigner {
    Interruption.stopReporting()
    if let signer { return signer }
    if let earlyUnlock { return try earlyUnlock.value() }
    ProcessHeap.release()
    return try keyring.withOperator(command.operatorOptions, of: network, command: "deploy", console) { $0 }
  }

  func publish(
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

  func finish(_ reply: DeployReply, _ success: String) throws(Fault) -> DeployReply {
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
