import Configuration
import Control
import GameFiles
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import WorldData

/// Gives the mesh a world that matches home's tree.
struct HomeWorld {
  /// Twice what a usual game needs.
  private static let trialAndAnalysisBytes: UInt64 = 1_500_000_000

  let root: String
  /// `--shards`; `nil` keeps the layout, or chooses the first one.
  let shards: String?
  /// The world of a backup. A node without a world continues it, with itself as the voter.
  let predecessor: World?
  let rehearses: Bool
  /// Why the game cannot have several shards, if that is known beforehand.
  let oneShardCause: String?
  let node: LocalNode
  let console: Console

  /// Does nothing if the active world still fits.
  func publish(of network: Network, signer: () throws(Fault) -> OperatorSigner) throws(Fault) {
    let stored: WorldReply = try console.connect().ask(WorldRequest())
    let newest = try stored.versions.first.map { newest throws(Fault) in try console.storedWorld(newest.version) }
    var before = newest ?? predecessor
    if newest == nil { before?.voters = WorldVoter(stored.voter).map { [$0] } ?? [] }
    let saved = AnalysisFolder(path: try console.releaseStore(of: network).folder)
    let memo: FileMemo = saved.loadMemo()
    var records = try TreeRecords(of: root, isRestored: predecessor != nil, memo: memo, console)
    try records.dumpTables()
    // Later worlds keep the files of the first, and `deploy` observes the map-server again.
    var trial: Trial? = before == nil ? try startFirstTrial(&records, network) : nil
    let publication = try Publication(of: root, records: records, after: before, in: network, memo: memo, console)
    if let newest, shards == nil, publication.isDeployed, oneShardCause == nil || newest.shards.count == 1,
      try fits(newest)
    {
      return
    }
    saved.save(memo)
    console.say("building the world ...")
    // Plain rAthena, as after `--undo`, has nothing of the mesh to lose.
    let running: World? = node.settings.bridge.isEnabled && predecessor == nil ? newest : nil
    let measured = try running.map { world throws(Fault) in
      try publication.measureBuild(of: root, after: world, memo: memo)
    }
    let usual: Int = try ThisMachine.measured.shardCount(of: root, node.settings)
    let rule: String = shards ?? "auto \(predecessor?.shards.count ?? usual)"
    var built = try build(rule, after: before, measured: measured, oneShardCause: oneShardCause, network)
    if let running, let measured {
      try GameGuarantees(of: running, root: root, store: publication.store, accepting: [], console)
        .check(publication, build: measured)
    }
    if let trial { try awaitLoading(of: trial, records) }
    // `startFirstTrial` has started the map-server of a first world.
    if before != nil, publication.hasNewProgram { try console.requireExtensionByStart(of: root, in: network) }
    var cause: String?
    if rehearses, publication.needsRehearsal(of: built.world, after: before) {
      let reference: Trial = if let trial { trial } else { try Trial(at: console.trialSite(root, in: network)) }
      cause = try rehearse(built.world, against: reference, mayChoose: shards == nil && before == nil)
    }
    trial = nil
    if let cause { built = try build(rule, after: before, measured: measured, oneShardCause: cause, network) }
    for line in built.joins { console.say("note: " + line) }
    if let running { try console.passOnState(of: running, to: &built.world) }
    if let predecessor { built.world.joins = built.world.joins(after: predecessor) }
    if shards != nil, let report = built.report {
      console.say(ScriptReportScreen.text(report, isComplete: console.options.verbose, for: .setup))
    } else {
      for line in built.report.map(ScriptReportScreen.largestShard) ?? [] { console.say(line) }
      let lines = built.report?.skipped.map { "\($0.file):\($0.line): \($0.subjects.joined(separator: " "))" }
      console.say(lines ?? [], as: "warning", limit: 5)
    }
    console.sayRestrictions(of: built.world)
    publication.warnOfWithheldFiles()
    let path = "\(node.directory)/\(network.name)-\(built.world.version).world"
    // The program is the backup's, so its profile holds on a machine that has no compiler to measure it.
    if built.world.tree?.profile == nil { built.world.tree?.profile = predecessor?.tree?.profile }
    // A rollback then undoes the last real deploy.
    let previous = predecessor == nil ? nil : publication.deployed?.previous
    let key = try signer()
    console.say("publishing the world ...")
    let document = try publication.sign(
      built.world, objects: built.objects, with: key, previous: previous, to: path)
    _ = try WorldPublishCommand.publish(path, with: document, console)
  }

  /// Returns why the world needs one shard. With `mayChoose`, a failed or inconclusive rehearsal is a reason too.
  private func rehearse(_ world: World, against reference: Trial, mayChoose: Bool) throws(Fault) -> String? {
    let rehearsal = console.rehearse(world, against: reference)
    if let refusal = rehearsal.refusal {
      guard mayChoose else { throw refusal }
      console.say([refusal.sentence] + refusal.evidence, as: "note", limit: 10)
    } else if rehearsal.isConclusive || !mayChoose {
      return rehearsal.difference
    }
    return "one shard is always safe; see `mesh-ctl explain \(ErrorCode.rehearsalFailed.rawValue)`"
  }

  /// Returns a map-server that loads while the world is built, and then serves the rehearsal. One that may show more
  /// files of the game, or that would leave the analysis too little memory, ends before that.
  private func startFirstTrial(_ records: inout TreeRecords, _ network: Network) throws(Fault) -> Trial? {
    let observer: OpenedFiles? = try records.observer()
    guard observer != nil || rehearses else {
      try console.requireExtensionByStart(of: root, in: network)
      return nil
    }
    let hasRoom: Bool = !MemoryShortage.leavesLess(than: HomeWorld.trialAndAnalysisBytes)
    let trial = try Trial(at: console.trialSite(root, in: network), observer: observer)
    if observer == nil, hasRoom { return trial }
    try awaitLoading(of: trial, records)
    _ = try records.add(opened: trial.end())
    return nil
  }

  private func awaitLoading(of trial: Trial, _ records: TreeRecords) throws(Fault) {
    console.say("trying the game on a map-server ...")
    if let failure = try trial.load() { records.warnUnobserved(failure) }
    if rehearses { console.say(try trial.measure(), as: "warning", limit: 3) }
  }

  private func fits(_ world: World) throws(Fault) -> Bool {
    guard world.tree != nil, world.catalogue != nil, world.notBefore <= console.now.seconds else { return false }
    return try console.difference(of: root, from: world) == nil
  }

  private func build(
    _ rule: String, after before: World?, measured: BuildReport?, oneShardCause: String?, _ network: Network
  )
    throws(Fault) -> BuiltWorld
  {
    guard let argument = ShardRuleArgument(argument: rule) else { preconditionFailure("the shard rule was validated") }
    var recipe = WorldRecipe(rathena: root, shards: argument.rule, regroup: shards != nil)
    recipe.measuredBuild = measured
    recipe.oneShardCause = oneShardCause
    recipe.analysisFolder = try console.releaseStore(of: network).folder
    if before == nil {
      // Home alone; `invite` adds voters when their hosts are there.
      let own: WorldReply = try console.connect().ask(WorldRequest())
      recipe.voters = WorldVoter(own.voter).map { [$0] } ?? []
    }
    return try recipe.build(after: before, network, node.keyring, console)
  }
}

extension Console {
  /// The first way in which a tree differs from a world's.
  func difference(of root: String, from world: World) throws(Fault) -> String? {
    guard let wanted = world.tree else { return nil }
    var tree = try WorldTree(reading: root, interConfiguration: setup().settings.supervisor.interConfiguration)
    tree.profile = try BuildProbe(root: root).measure().profile
    return tree.mismatches(with: wanted).first?.sentence
  }
}
