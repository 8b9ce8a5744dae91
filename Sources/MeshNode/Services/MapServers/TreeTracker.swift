import Control
import EventLoop
import GameFiles
package import Hashing
import RathenaProtocol
import RathenaTree
import Wire
import WorldData

/// What a `TreeTracker` needs from whoever runs the map-servers.
protocol TreeTrackerClient: AnyObject {
  var runsMapServers: Bool { get }
  /// No process may go on reading the tree, until `filesHaveChanged`.
  func filesWillChange()
  func filesHaveChanged()
  /// The tree is another one than before.
  func treeWasRead(_ tree: WorldTree)
  func trackerDid(_ event: SupervisorEvent)
}

/// Reads and replaces this host's rAthena tree, compares it with the worlds, and says when map-servers are outdated.
package final class TreeTracker {
  weak var client: (any TreeTrackerClient)?
  let tree: MapServerTree
  /// Shared with the starts of map-servers.
  private let preparing: Lane
  /// Separate from `preparing`, so that no start waits for the compiler.
  private let measuring: Lane
  private let inspecting: Lane
  /// Of the active world.
  var wantedTree: WorldTree? { didSet { if wantedTree != oldValue { findDrift() } } }
  /// Of the world after it.
  var nextTree: WorldTree? { didSet { if nextTree != oldValue { findDrift() } } }
  /// Of what map-servers read at their start.
  private(set) var edition: UInt32 = 0
  /// Of this host's own files (`TreeFiles.ownCheck`).
  private var ownFiles: UInt64?
  private var looks: Int = 0
  /// Replacements of the game's files that `preparing` runs or has yet to run.
  private var fileChanges: Int = 0
  private(set) var toldTree: WorldTree? { didSet { findDrift() } }
  /// Why no map-server could be started from the tree as it was read last.
  private(set) var treeDrift: TreeMismatch?
  private var comparison: (world: UInt64, mismatch: TreeMismatch?)?

  init(_ tree: MapServerTree, on loop: Loop, preparing: Lane) {
    self.tree = tree
    self.preparing = preparing
    measuring = loop.lane(atOnce: 1, waiting: 1)
    inspecting = loop.lane(atOnce: 1, waiting: 0)
  }

  var isChanging: Bool { fileChanges > 0 }

  /// All running map-servers are outdated from now on.
  func beginEdition() { edition &+= 1 }

  /// Call this when all map-servers are about to be replaced. Their successors start with the current program and
  /// `conf/import`, so `lookAtOwnFiles` must not replace the successors for the same change.
  func adoptOwnFiles() {
    ownFiles = nil
    preparing.run({ [tree] in try? TreeFiles.ownCheck(of: tree.root) }) { [weak self] check in
      self?.ownFiles = check ?? nil
    }
  }

  func checkTreeAndBuild() {
    readTree()
    measureBuild()
  }

  /// Tells the client if the tree has changed.
  func readTree(then done: @escaping () -> Void = {}) {
    let hasBegun = preparing.run({ [tree] in _ = try? tree.read() }) { [weak self] _ in
      self?.tellTree()
      done()
    }
    if !hasBegun { done() }
  }

  /// Runs `change` on the pool, while no process reads the tree. Returns false, and calls nothing, if the lane is full.
  ///
  /// Map-servers and a template that still load are killed first, because the new files would replace them anyway.
  /// Starts share the lane, so they follow the change.
  ///
  /// - Parameter rules: what the tree will have. Nothing is killed if it has them already, or for `nil`.
  package func replaceFiles<Value: Sendable>(
    with rules: Digest?, by change: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void
  ) -> Bool {
    // Behind another change, the last reading does not say what this one finds.
    guard fileChanges > 0 || rules != nil && rules != tree.latest?.rules?.digest else {
      return preparing.run(change, then: done)
    }
    fileChanges += 1
    client?.filesWillChange()
    let hasBegun: Bool = preparing.run(change) { [weak self] value in
      self?.endFileChange()
      done(value)
    }
    if !hasBegun { endFileChange() }
    return hasBegun
  }

  private func endFileChange() {
    fileChanges -= 1
    if fileChanges == 0 { client?.filesHaveChanged() }
  }

  /// Changes home's deployed tree.
  func changeTree(
    to rules: Digest?, _ change: @escaping @Sendable () -> DeployedTree.Outcome, then done: @escaping (Fault?) -> Void
  ) {
    let work: @Sendable () -> (problem: Fault?, movedFiles: UInt64?) = { [tree] in
      let (before, outcome) = (tree.deployedRoot, change())
      tree.deployedRoot = outcome.root
      if before != nil || outcome.root != nil { _ = try? tree.read() }
      return (outcome.problem, before == outcome.root ? nil : try? TreeFiles.ownCheck(of: tree.root))
    }
    let hasBegun = replaceFiles(with: rules, by: work) { [weak self] result in
      guard let self, let result else { return }
      if let files = result.movedFiles {
        ownFiles = files
        if client?.runsMapServers == true { beginEdition() }
      }
      tellTree()
      done(result.problem)
    }
    if !hasBegun { done(Fault(.releaseRefused, ["reason": "the node is busy"])) }
  }

  var usesDeployedTree: Bool { tree.deployedRoot != nil }
  var isCheckingProgram: Bool { looks > 0 }

  /// The first difference between the tree, as it was read last, and a world.
  func mismatch(with world: World) -> TreeMismatch? {
    if comparison?.world != world.version {
      comparison = (world.version, world.tree.flatMap { toldTree?.mismatches(with: $0).first })
    }
    return comparison?.mismatch
  }

  private func findDrift() { treeDrift = toldTree?.mismatch(withActive: wantedTree, next: nextTree) }

  /// Of the program, which running map-servers may be older than. `nil` if unknown.
  var builtExtension: ExtensionState? { tree.builtExtension.latest }

  /// An unreadable program is reported when a map-server is started.
  func readBuiltExtension() {
    inspecting.run({ [tree] in _ = try? tree.builtExtension.read(in: tree.root) }) { _ in }
  }

  func measureBuild() {
    let isSuspect = (nextTree ?? wantedTree).flatMap { toldTree?.mismatches(with: $0).first }?.isOfBuild ?? false
    measuring.run({ [tree] in tree.build.measure(isSuspect: isSuspect) }) { [weak self] event in
      guard let self else { return }
      if let event = event ?? nil { client?.trackerDid(event) }
      tellTree()
    }
  }

  /// With others than before map-servers are replaced.
  package func lookAtOwnFiles() {
    let hasRules = wantedTree?.rules != nil
    let look: @Sendable () -> (check: UInt64?, files: WorldTree?, problem: String?) = { [tree] in
      let check = try? TreeFiles.ownCheck(of: tree.root)
      guard hasRules else { return (check, nil, nil) }
      do throws(Fault) {
        let reading = try tree.read()
        return (check, reading.files, nil)
      } catch {
        return (check, nil, error.sentence)
      }
    }
    looks += 1
    preparing.run(look) { [weak self] result in
      self?.looks -= 1
      guard let self, let found = result?.check else { return }
      // A replacement could not start, so stopping the running map-servers would take their maps down.
      let difference = result?.files?.mismatch(withActive: wantedTree, next: nextTree)
      if let obstacle = result?.problem ?? difference?.sentence {
        client?.trackerDid(.rulesDiffer(obstacle))
        return
      }
      if let ownFiles, ownFiles != found {
        beginEdition()
        client?.trackerDid(.otherFiles)
      }
      ownFiles = found
    }
  }

  func tellTree() {
    guard let latest = tree.latest, latest != toldTree else { return }
    // Map-servers may have been started from a build that was not measured yet.
    if latest.profile != toldTree?.profile, latest.mismatch(withActive: wantedTree, next: nextTree)?.isOfBuild == true,
      tree.build.wasStartedUnchecked
    {
      beginEdition()
    }
    (toldTree, comparison) = (latest, nil)
    client?.treeWasRead(latest)
  }
}
