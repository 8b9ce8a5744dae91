import Control
import GameFiles
import Hashing
import Wire
import WorldData

/// Keeps home's `DeployedTree` at the newest world. On a host without releases, it only finds that there is none.
final class DeployedTreeKeeper {
  private static let retryPause: UInt64 = Nanoseconds.seconds(60)

  /// Told the world whose files are in place now.
  var finished: (UInt64) -> Void = { _ in }
  private let tree: DeployedTree
  private let supervisor: any DeployTarget
  private var last: (world: UInt64, at: UInt64)?
  private var changes: Int = 0
  private(set) var problem: Fault?

  init(_ tree: DeployedTree, supervisor: any DeployTarget) { (self.tree, self.supervisor) = (tree, supervisor) }

  var isBusy: Bool { changes > 0 }

  /// Map-servers that are asked for after this call start with that world's files.
  func follow(_ world: World, rereadsSettings: Bool, now: UInt64) {
    let isDue = last.map { problem != nil && !isBusy && now &- $0.at >= DeployedTreeKeeper.retryPause } ?? true
    guard rereadsSettings || isDue || last?.world != world.version else { return }
    let (version, rules, build) = (world.version, world.tree?.rules?.digest, world.tree?.profile?.summary ?? "")
    let rereads = rereadsSettings || last == nil || problem != nil
    (last, changes) = ((version, now), changes + 1)
    supervisor.changeTree(to: rules) { [tree] in
      tree.follow(
        world: version, rules: rules, build: build, rereadsSettings: rereads, obstacle: ForeignProgram.obstacle)
    } then: { [weak self] fault in
      guard let self else { return }
      (problem, changes) = (fault, changes - 1)
      finished(version)
    }
  }
}
