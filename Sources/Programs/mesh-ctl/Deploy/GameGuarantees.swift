import Configuration
import Control
import GameFiles
import HostSetup
import RathenaTree
import WorldData

/// Refuses files that would take away something on which the running game relies.
struct GameGuarantees {
  /// The refusals that the operator can overrule.
  static let codes: [String] = [ErrorCode.buildConflict, .settingsLost].map(\.rawValue)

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
    if let flaw = try BuiltProgram(root + "/map-server").flaw {
      faults.append(RequiredExtension(root: root).refusal("the new map-server " + flaw))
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

  /// - Parameter profile: of the target's program.
  func checkRollback(to target: Release, profile: BuildProfile?) throws(Fault) {
    guard let program = program(of: target), program != deployedProgram else { return }
    var faults: [Fault] = []
    let name = "the map-server of version \(target.version)"
    if let flaw = try BuiltProgram(program).flaw {
      faults.append(
        Fault(
          .extensionLost, ["reason": "\(name) \(flaw)"], notes: ["Undo your edits in the tree instead, and deploy it."])
      )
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

  private func refuse(_ faults: [Fault?]) throws(Fault) {
    try Obstacles(faults.compactMap(\.self).filter { !accepted.contains($0.code) }).requireNone()
  }

  private func program(of release: Release) -> String? {
    release[ReleasePath.program].flatMap { store.has($0) ? store.path(of: $0.address) : nil }
  }

  private var deployedProgram: String? { store.release(of: world).flatMap(program) }
}
