import Configuration
import Control
import GameFiles
import HostSetup
import RathenaTree
import WorldData

/// Refuses files that would take away something on which the running game relies.
struct GameGuarantees {
  /// The refusals that the operator can overrule.
  static let codes: [String] = [ErrorCode.extensionLost, .buildConflict, .settingsLost].map(\.rawValue)

  private let root: String
  private let world: World
  private let store: ReleaseStore
  private let accepted: [String]
  private let settings: Settings
  private let console: Console

  /// - Parameter world: the running one.
  init(of world: World, root: String, store: ReleaseStore, accepting accepted: [String], _ console: Console)
    throws(Fault)
  {
    (self.world, self.root, self.store, self.accepted, self.console) = (world, root, store, accepted, console)
    settings = try console.setup().settings
  }

  /// Everything that the tree's files show.
  func check(_ publication: Publication, build: BuildReport) throws(Fault) {
    var faults: [Fault?] = []
    if publication.hasNewProgram, let flaw = try flaw(of: root + "/map-server"), try usesExtension() {
      faults.append(extensionLost("the new map-server " + flaw))
    }
    if mayBeRebuilt(publication), let before = world.tree?.profile, let after = build.profile {
      let isOld = try GameServers(root: root).isOutdated(.char)
      faults.append(try BuildChange(from: before, to: after).conflict(build, in: root, runsOldCharServer: isOld))
    }
    try refuse(faults)
  }

  func checkSettings() throws(Fault) {
    let lost = LostSettings(of: root, settings)
    console.say(lost.warnings, as: "warning", limit: 8)
    guard let deployed = DeployedTree.root(in: settings.node.dataDirectory, workspace: root) else { return }
    try refuse([lost.refusal(comparedWith: deployed)])
  }

  /// - Parameter trial: has loaded.
  func check(_ trial: Trial, of publication: Publication) throws(Fault) {
    guard trial.hasExtension == false, mayBeRebuilt(publication), !mayDropExtension, try usesExtension() else { return }
    try refuse([extensionLost("it does not start in the new map-server")])
  }

  /// For a command without a trial. A wrapper hides its program, and a program that has lost only one of the hooks
  /// contains the extension without starting it. In these cases only a start shows the truth.
  func checkByStartIfInDoubt(_ publication: Publication, at site: () throws(Fault) -> TrialSite) throws(Fault) {
    guard publication.hasNewProgram, !mayDropExtension, try usesExtension(),
      (try? ExtensionCheck.isCurrent(in: root, extensionFolder: ExtensionSources.shippedFolder)) != true
    else { return }
    console.say("starting the map-server to see whether it has the extension ...")
    do throws(Fault) {
      let trial = try Trial(at: site())
      if let failure = trial.load() { throw failure }
      try check(trial, of: publication)
    } catch {
      guard error.code != ErrorCode.extensionLost.rawValue else { throw error }
      console.say("warning: it does not start in a trial, so look for the extension in `mesh-ctl status` afterwards")
    }
  }

  /// - Parameter profile: of the target's program.
  func checkRollback(to target: Release, profile: BuildProfile?) throws(Fault) {
    guard let program = program(of: target), program != deployedProgram else { return }
    var faults: [Fault] = []
    let name = "the map-server of version \(target.version)"
    if let flaw = try flaw(of: program), try usesExtension() {
      faults.append(extensionLost("\(name) \(flaw)", repair: "Undo your edits in the tree instead, and deploy it."))
    }
    if let before = world.tree?.profile, let profile,
      case let shared = BuildChange(from: before, to: profile).sharedWithCharServer, !shared.isEmpty
    {
      faults.append(
        Fault(
          .buildConflict, ["reason": name + " needs the char-server of that time"], evidence: Array(shared.prefix(8)),
          notes: ["Restore the earlier sources instead, rebuild all servers, and deploy."]))
    }
    try refuse(faults)
  }

  private func mayBeRebuilt(_ publication: Publication) -> Bool {
    publication.hasNewProgram || ExtensionSources.hasWrapper(in: root)
  }

  private var mayDropExtension: Bool { accepts(ErrorCode.extensionLost.rawValue) }

  private func accepts(_ code: String) -> Bool {
    accepted.contains(code) && !(code == ErrorCode.extensionLost.rawValue && settings.home.isEnabled)
  }

  private func refuse(_ faults: [Fault?]) throws(Fault) {
    try Obstacles(faults.compactMap(\.self).filter { !accepts($0.code) }).requireNone()
  }

  private func program(of release: Release) -> String? {
    release[ReleasePath.program].flatMap { store.has($0) ? store.path(of: $0.address) : nil }
  }

  private var deployedProgram: String? { store.release(of: world).flatMap(program) }

  /// Why a program cannot have a working extension.
  private func flaw(of program: String) throws(Fault) -> String? {
    guard !ExtensionSources.isWrapper(program) else { return nil }
    guard let version = try ExtensionSources.builtVersion(of: program) else { return "was built without it" }
    return version == ExtensionSources.protocolVersion ? nil : "has version \(version) of it, which the node cannot use"
  }

  private func usesExtension() throws(Fault) -> Bool {
    if let program = deployedProgram, !ExtensionSources.isWrapper(program) { return try flaw(of: program) == nil }
    // Only the extension tells whether there is a war.
    let game: DeployCostReply = try console.connect().ask(.service(DeployCostRequest()))
    return game.isAtWar != nil
  }

  private func extensionLost(_ reason: String, repair: String? = nil) -> Fault {
    let install = "mesh-ctl rathena write \(Quoting.shell(root)) --extension"
    // A build would replace a wrapper.
    let rebuild = ExtensionSources.hasWrapper(in: root) ? ", and rebuild" : " && (\(RebuildCommand.text(for: root)))"
    let shards = world.shards.count > 1 ? ", and the \(world.shards.count) shards would become separate games" : ""
    return Fault(
      .extensionLost, ["reason": reason],
      notes: [
        "Every move or failover would reset monsters, ground items and instances\(shards).",
        repair ?? "To fix it:  " + install + rebuild,
        settings.home.isEnabled
          ? "To give up the extension, first run:  mesh-ctl home undo"
          : "To give up the extension, add `--accept \(ErrorCode.extensionLost.rawValue)` to `mesh-ctl deploy`.",
      ])
  }
}
