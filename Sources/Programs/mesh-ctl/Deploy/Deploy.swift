import ArgumentParser
import Configuration
import Control
import GameFiles
import KeyStore
import RathenaTree
import SecureChannel
import WorldData

/// `mesh-ctl deploy` at home: tries the edits in the tree, and publishes them.
struct Deploy {
  let session: DeploySession
  private var command: DeployCommand { session.command }
  private var console: Console { session.console }
  private var root: String { session.root }
  private var world: World { session.world }

  func run() throws(Fault) -> DeployReply {
    console.say("reading \(root) ...")
    try session.guarantees.checkSettings()
    try console.upgradeExtension(in: root, command.order)
    var records = try TreeRecords(of: root, memo: session.memo, console)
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
    let publication = try session.publication(from: records)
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
    let measured = try session.measureBuild(publication)
    try session.guarantees.check(publication, build: measured)
    let built = try session.build(
      publication, measured, catalogue: world.catalogue, oneShardCause: fields?.oneShardCause ?? oneShardCause)
    let changes = DeployChanges(publication, from: world, to: built.world, joins: built.joins)
    var reply = DeployReply(version: world.version)
    reply.changes = changes.lines
    guard !changes.lines.isEmpty else {
      isKept = true
      // Only home's servers read some files.
      if !command.order.dryRun { try console.shareTree() }
      return try session.finish(reply, "nothing to deploy; version \(world.version) is live")
    }
    if !command.order.dryRun { try session.keyring.requireOperatorKey(command.operatorOptions, of: session.network) }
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
      try console.requireExtensionByStart(of: root, in: session.network)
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
    let signer = try session.unlock()
    isKept = true
    try LocalNode.uninterrupted { () throws(Fault) in
      try session.publish(built, publication, signer, mayReload: mayReload, previous: nil)
    }
    (reply.applied, reply.version) = (true, built.world.version)
    if let count = try trial?.acceptErrors(), count > 0, let log = trial?.log {
      reply.notes.append("note: the map-server reports \(Plural.of(count, "older error")); see \(log)")
    } else if command.noTrial {
      Trial.forgetErrors(in: session.store)
    }
    return try session.finish(reply, "version \(reply.version) is live")
  }

  /// - Parameter publication: `nil` if the map-server must load everything.
  private func startTrial(_ records: TreeRecords, of publication: Publication?) throws(Fault) -> Trial? {
    guard !command.noTrial else { return nil }
    return try Trial(
      at: console.trialSite(root, in: session.network), observer: records.observer(),
      template: publication?.template(of: console.setup().settings))
  }
}
