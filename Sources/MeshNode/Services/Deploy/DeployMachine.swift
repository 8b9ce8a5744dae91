/// Decides what a host does about its tree while a deploy passes through the mesh (docs/design/home.md).
package struct DeployMachine {
  /// The tree, as it was read last, beside the newest world.
  package enum Tree {
    case unread, matching, otherBuild, otherFiles
  }

  package enum Input {
    /// The newest complete world has game rules. `hasAllFiles`: the program and the private database's tables are there.
    case compared(world: UInt64, Tree, hasAllFiles: Bool)
    /// The files of this release are in the tree. `onlyScripts`: running map-servers can reload them.
    case installed(release: UInt64, onlyScripts: Bool)
    case active(world: UInt64)
    /// The host may run no map-server, and misses the releases meanwhile.
    case excluded
  }

  package enum Action: Equatable {
    /// Bring the tree to the newest world's release.
    case fetch(treeDiffers: Bool)
    /// The host can serve maps from now on.
    case announceReady
    /// The operator may have brought the files by hand.
    case readTree
    /// Replace the map-servers whose program or own files have changed.
    case checkProgram
  }

  private enum Phase {
    /// The bridge sends the files, and the first ones are not complete yet.
    case awaitingFiles
    /// The bridge sends the files. A later difference does not lead back, but an exclusion does.
    case receiving
    /// The operator brings the files. The tree was last read again for that world.
    case manual(readFor: UInt64)
  }

  private var phase: Phase
  /// A release whose program counts once its world is active.
  private var uncheckedRelease: UInt64?

  /// - Parameter isComplete: an earlier process has received everything that map-servers need.
  package init(receivesFiles: Bool, isComplete: Bool) {
    phase = !receivesFiles ? .manual(readFor: 0) : isComplete ? .receiving : .awaitingFiles
  }

  package var isTreeReady: Bool { if case .awaitingFiles = phase { false } else { true } }

  package mutating func handle(_ input: Input) -> [Action] {
    switch (input, phase) {
    case (.compared(_, .matching, hasAllFiles: true), .awaitingFiles):
      phase = .receiving
      return [.fetch(treeDiffers: false), .announceReady]
    case (.compared(_, let tree, _), .awaitingFiles), (.compared(_, let tree, _), .receiving):
      return [.fetch(treeDiffers: tree == .unread || tree == .otherFiles)]
    case (.compared(let world, let tree, _), .manual(let read)):
      guard tree == .otherBuild || tree == .otherFiles, world != read else { return [] }
      phase = .manual(readFor: world)
      return [.readTree]
    case (.installed(let release, let onlyScripts), _):
      if !onlyScripts { uncheckedRelease = release }
      return []
    case (.excluded, _):
      if case .receiving = phase { phase = .awaitingFiles }
      return []
    case (.active(let world), _):
      guard let release = uncheckedRelease, world >= release else { return [] }
      uncheckedRelease = nil
      return [.checkProgram]
    }
  }
}
