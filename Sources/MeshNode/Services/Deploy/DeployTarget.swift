package import Control
package import GameFiles
package import Hashing
package import WorldData

/// What a deploy needs from this host's tree and its map-servers. See `TreeTracker` and `Supervisor`.
package protocol DeployTarget: AnyObject {
  var toldTree: WorldTree? { get }
  var usesDeployedTree: Bool { get }
  var isCheckingProgram: Bool { get }
  /// Map-servers that serve players with older files.
  var outdatedCount: Int { get }
  /// Why this host may run no map-server.
  var sandboxObstacle: String? { get }

  func mismatch(with world: World) -> TreeMismatch?
  func readTree(then done: @escaping () -> Void)
  func lookAtOwnFiles()
  func expect(_ plan: ReloadPlan)
  func replaceFiles<Value: Sendable>(
    with rules: Digest?, by change: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void
  ) -> Bool
  func changeTree(
    to rules: Digest?, _ change: @escaping @Sendable () -> DeployedTree.Outcome, then done: @escaping (Fault?) -> Void)
}

final class SupervisedTree: DeployTarget {
  private let supervisor: Supervisor

  init(_ supervisor: Supervisor) { self.supervisor = supervisor }

  var toldTree: WorldTree? { supervisor.files.toldTree }
  var usesDeployedTree: Bool { supervisor.files.usesDeployedTree }
  var isCheckingProgram: Bool { supervisor.files.isCheckingProgram }
  var outdatedCount: Int { supervisor.outdatedCount }
  var sandboxObstacle: String? { supervisor.missingSandbox?.sentence }

  func mismatch(with world: World) -> TreeMismatch? { supervisor.files.mismatch(with: world) }
  func readTree(then done: @escaping () -> Void) { supervisor.files.readTree(then: done) }
  func lookAtOwnFiles() { supervisor.files.lookAtOwnFiles() }
  func expect(_ plan: ReloadPlan) { supervisor.reloadPlan = plan }

  func replaceFiles<Value: Sendable>(
    with rules: Digest?, by change: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void
  ) -> Bool {
    supervisor.files.replaceFiles(with: rules, by: change, then: done)
  }

  func changeTree(
    to rules: Digest?, _ change: @escaping @Sendable () -> DeployedTree.Outcome, then done: @escaping (Fault?) -> Void
  ) {
    supervisor.files.changeTree(to: rules, change, then: done)
  }
}
