import Configuration
import Control
import GameFiles
import Glibc
import Hashing
import KeyStore
import RathenaTree
import SecureChannel
import SystemPackage
import WorldData

/// Home's tree as it was read once, compared with the newest world, and the way to publish it.
struct Publication {
  let export: RuleExport
  let draft: ReleaseDraft
  /// The release of the newest world; `nil` if that was published by hand.
  let deployed: Release?
  let ruleChanges: [TreeListing.Difference]
  let programChanges: [String]
  let store: ReleaseStore
  private let console: Console

  /// - Parameter records: have read this tree already.
  init(
    of root: String, records: TreeRecords? = nil, after world: World?, in network: Network, memo: FileMemo = .unused,
    _ console: Console
  ) throws(Fault) {
    self.console = console
    store = try console.releaseStore(of: network)
    deployed = world.flatMap(store.release(of:))
    if let records {
      export = try records.export()
    } else {
      let inter: String = try console.setup().settings.supervisor.interConfiguration
      export = try RuleExport(of: root, interConfiguration: inter, memo: memo)
    }
    draft = try ReleaseDraft(export, of: root, after: deployed, in: store, memo: memo)
    ruleChanges = world?.tree?.rules.map { [draft] in draft.rules.differences(from: $0, limit: .max) } ?? []
    programChanges = deployed.map(draft.programChanges) ?? []
  }

  var isDeployed: Bool { deployed != nil && ruleChanges.isEmpty && programChanges.isEmpty }

  /// Also if the running one is unknown.
  var hasNewProgram: Bool { deployed == nil || programChanges.contains(ReleasePath.program) }

  /// A measurement describes the sources. After an update without a rebuild, or after a rollback, the deployed program
  /// comes from others.
  ///
  /// - Parameter trustsSources: the operator says that it does not.
  func measureBuild(of root: String, after world: World, trustsSources: Bool = false, memo: FileMemo) throws(Fault)
    -> BuildReport
  {
    let known: BuildProfile? = hasNewProgram ? nil : world.tree?.profile
    let report = try BuildProbe(root: root).measure(memo: memo).completed(by: known)
    guard let known, let measured = report.profile, !trustsSources, !ExtensionSources.hasWrapper(in: root) else {
      return report
    }
    // The operator corrects lengths without a rebuild.
    var withoutLengths: BuildProfile = measured
    withoutLengths.hasLinkLengths = false
    let isOtherBuild = !BuildChange(from: known, to: withoutLengths).sharedWithCharServer.isEmpty
    return report.isMapServerStale || isOtherBuild || known.isRenewal != measured.isRenewal
      ? report.describing(known) : report
  }

  func warnOfWithheldFiles() {
    let lines = draft.withheld.map {
      "\($0) cannot be distributed, and hosts without it serve no maps; move it into conf, db or npc"
    }
    console.say(lines, as: "warning", limit: 20)
  }

  /// Stores the files with their signed list, and the signed world. Nothing takes effect before that is published.
  ///
  /// - Parameter previous: the release that a later rollback restores, if it is not the deployed one.
  func sign(
    _ world: World, objects: [MapObject], with signer: OperatorSigner, previous: UInt64? = nil,
    mayReload: Bool = false, to path: String
  ) throws(Fault) -> SignedWorld {
    guard world.tree?.rules == draft.rules else {
      throw Fault(.deployBlocked, ["reason": "the tree was edited while it was read; repeat the command"])
    }
    let document: SignedWorld
    do throws(World.Flaw) {
      document = try signer.sign(world)
    } catch {
      throw Fault(.worldInput, ["reason": error.cause])
    }
    guard let bundle = WorldBundle(document, objects: objects) else {
      preconditionFailure("a builder gives the object of every map")
    }
    var release = try draft.store(
      in: store, network: world.network, version: world.version, after: deployed, changes: ruleChanges)
    if !mayReload { (release.base, release.reloads) = (release.rules, []) }
    release.previous = previous ?? release.previous
    try store.add(SignedRelease(release, keyID: signer.key.id) { signer.sign(domain: SignedRelease.domain, $0) })
    try WorldFile.write(bundle.bytes, to: path)
    return document
  }
}

extension Console {
  func newestWorld() throws(Fault) -> World {
    let worlds: WorldReply = try connect().ask(WorldRequest())
    guard let newest = worlds.versions.first else { throw Fault(.deployBlocked, ["reason": "there is no world"]) }
    return try storedWorld(newest.version)
  }

  /// Where `setup` and `deploy` keep the file of a world.
  func worldPath(_ version: UInt64, of network: Network) throws(Fault) -> String {
    "\(try LocalNode.absolute(nodeDirectory))/\(network.name)-\(version).world"
  }

  func releaseStore(of network: Network) throws(Fault) -> ReleaseStore {
    let keys = network.operators
    return ReleaseStore(dataFolder: try setup().settings.node.dataDirectory, network: network.id) {
      id, signature, body in
      keys.contains { $0.id == id && $0.verify(signature, domain: SignedRelease.domain, body) }
    }
  }
}

extension ReleaseStore {
  /// Until the process ends, no other command makes the next world.
  func lock(or code: ErrorCode = .deployBlocked) throws(Fault) {
    try create()
    let lock: FileDescriptor
    do { lock = try .open(folder, .readOnly, options: .closeOnExec) } catch { throw .unreadable(folder, error) }
    guard flock(lock.rawValue, LOCK_EX | LOCK_NB) == 0 else {
      throw Fault(code, ["reason": "another deploy or a backup is running"])
    }
  }

  func release(of world: World) -> Release? {
    world.tree?.rules.flatMap { release(forWorld: world.version, rules: $0.digest)?.release }
  }
}
