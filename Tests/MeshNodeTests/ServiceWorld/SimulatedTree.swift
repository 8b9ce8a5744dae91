import Control
import GameFiles
import Hashing
import MeshNode
import RathenaTree
import WorldData

/// A host's real tree, without the map-servers that would run from it.
final class SimulatedTree: DeployTarget {
  private(set) var toldTree: WorldTree?
  private unowned let node: SimulatedNode
  private let lane: SimulatedLane

  init(_ node: SimulatedNode) {
    self.node = node
    lane = node.loop.lane(atOnce: 1, waiting: 8)
  }

  var usesDeployedTree: Bool { false }
  var isCheckingProgram: Bool { false }
  var outdatedCount: Int { 0 }
  var sandboxObstacle: String? { nil }

  static func read(_ root: String) -> WorldTree? {
    guard let rules = try? TreeFiles.rules(of: root) else { return nil }
    var tree = WorldTree(listing: rules, charStatusSize: 0)
    tree.rules = rules
    return tree
  }

  func mismatch(with world: World) -> TreeMismatch? { world.tree.flatMap { toldTree?.mismatches(with: $0).first } }
  func lookAtOwnFiles() {}
  func expect(_ plan: ReloadPlan) {}

  func readTree(then done: @escaping () -> Void) {
    let hasBegun = lane.run({ [root = node.machine.tree] in SimulatedTree.read(root) }) { [self] tree in
      if let tree = tree ?? nil, tree != toldTree {
        toldTree = tree
        node.services?.treeWasRead()
      }
      done()
    }
    if !hasBegun { done() }
  }

  func replaceFiles<Value: Sendable>(
    with rules: Digest?, by change: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void
  ) -> Bool {
    lane.run(change, then: done)
  }

  func changeTree(
    to rules: Digest?, _ change: @escaping @Sendable () -> DeployedTree.Outcome, then done: @escaping (Fault?) -> Void
  ) {
    preconditionFailure("all simulated hosts receive their files, as with failover of home")
  }
}
