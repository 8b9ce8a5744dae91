import Configuration
import Control
import GameFiles
import Hashing
import Wire
import WorldData

/// What a receiver needs from its node.
protocol ReleaseReceiverNode: AnyObject {
  /// Returns false if no bridge is connected.
  func askBridge(_ message: FileMessage) -> Bool
  func releaseIsStored(_ release: Release)
  /// `done` runs once the tree has been read again.
  func releaseIsInstalled(_ release: Release, then done: @escaping () -> Void)
  func releaseFailed(_ fault: Fault)
}

/// Keeps this host's tree at the release of the newest world.
final class ReleaseReceiver {
  private enum State {
    case settled
    /// The pool has the fetch.
    case working
    case asking(ReleaseFetch, repeatAt: UInt64)
    case resting(until: UInt64)
  }

  private static let answerTime: UInt64 = Nanoseconds.seconds(5)
  /// Doubles after each failure, because an attempt may download and hash the program.
  private static let pauses: ClosedRange<UInt64> = Nanoseconds.seconds(2)...Nanoseconds.seconds(60)

  private unowned let node: any ReleaseReceiverNode
  private let supervisor: any DeployTarget
  private let loop: any ServiceLoop
  private let lane: any WorkLane
  private let installer: ReleaseInstaller
  /// Nobody edits the tree of a host that receives everything, so replaced files are not kept.
  private let keepsBackups: Bool
  private var state: State = .settled
  private var wanted: (world: UInt64, rules: Digest)?
  private var question: UInt32 = 0
  private var pause: UInt64 = ReleaseReceiver.pauses.lowerBound
  private var treeDiffers: Bool = true
  /// The release that was installed a second time because the tree differed.
  private var repaired: UInt64 = 0
  private(set) var installed: UInt64
  private(set) var progress: (fetched: Int, wanted: Int) = (0, 0)
  private(set) var problem: Fault?

  init(
    _ loop: any ServiceLoop, _ settings: Settings.Supervisor, store: ReleaseStore, supervisor: any DeployTarget,
    node: any ReleaseReceiverNode
  ) {
    self.supervisor = supervisor
    (self.loop, self.node, keepsBackups) = (loop, node, settings.receives != .everything)
    lane = loop.lane(atOnce: 1, waiting: 1)
    installer = ReleaseInstaller(
      store, root: settings.rathenaDirectory, interConfiguration: settings.interConfiguration,
      includesProgram: settings.receives == .everything)
    installed = store.installedVersion()
  }

  var isSettled: Bool { if case .settled = state { true } else { false } }

  /// Once a second, and when the newest world changes.
  ///
  /// - Parameter treeDiffers: the files of the tree are not known to be that world's.
  func follow(world: UInt64, rules: TreeListing, treeDiffers: Bool) {
    self.treeDiffers = treeDiffers
    if case .working = state { return }
    if wanted?.world != world {
      (wanted, problem, pause) = ((world, rules.digest), nil, ReleaseReceiver.pauses.lowerBound)
      return begin()
    }
    switch state {
    case .asking(let fetch, let time) where loop.now.monotonic >= time: ask(fetch, isRepeat: true)
    case .resting(let time) where loop.now.monotonic >= time: begin()
    case .settled where treeDiffers && repaired != world: begin(repairs: true)
    default: break
    }
  }

  func received(_ answer: FileMessage) {
    guard case .asking(let fetch, _) = state, answer.answeredQuestion == question else { return }
    // The operator has published this world by hand, and has brought the files too.
    if case .missing = answer, case .wantRelease = fetch.question(number: 0), !treeDiffers {
      (state, problem) = (.settled, nil)
      return
    }
    advance(fetch) { fetch throws(Fault) in try fetch.take(answer) }
  }

  private func begin(repairs: Bool = false) {
    guard let wanted else { return }
    if repairs { repaired = wanted.world }
    advance(ReleaseFetch(world: wanted.world, rules: wanted.rules, for: installer)) { fetch throws(Fault) in
      try fetch.resume()
    }
  }

  private func advance(_ fetch: ReleaseFetch, by step: @escaping @Sendable (inout ReleaseFetch) throws(Fault) -> Void) {
    let work: @Sendable () throws(Fault) -> ReleaseFetch = { () throws(Fault) -> ReleaseFetch in
      var fetch = fetch
      try step(&fetch)
      return fetch
    }
    state = .working
    lane.run({ Result(catching: work) }) { [weak self] result in
      guard let self, let fetch = value(of: result) else { return }
      progress = fetch.progress
      if let release = fetch.complete { install(release, isRepair: repaired == fetch.world) } else { ask(fetch) }
    }
  }

  /// A repeat keeps its number, so that a slow answer still counts.
  private func ask(_ fetch: ReleaseFetch, isRepeat: Bool = false) {
    if !isRepeat { question &+= 1 }
    state = .asking(fetch, repeatAt: loop.now.monotonic &+ ReleaseReceiver.answerTime)
    if !node.askBridge(fetch.question(number: question)) { state = .asking(fetch, repeatAt: 0) }
  }

  private func install(_ release: Release, isRepair: Bool) {
    progress = (0, 0)
    guard release.version != installed || isRepair else {
      (state, problem) = (.settled, nil)
      return
    }
    node.releaseIsStored(release)
    let work: @Sendable () throws(Fault) -> Void = { [installer, keepsBackups] () throws(Fault) in
      let backup = try installer.install(release, obstacle: ForeignProgram.obstacle)
      if let backup, !keepsBackups { try FolderRemoval.remove(backup) }
      try installer.store.prune()
    }
    state = .working
    let hasBegun: Bool = supervisor.replaceFiles(with: release.rules) {
      Result(catching: work)
    } then: { [weak self] result in
      guard let self, value(of: result) != nil else { return }
      (installed, problem) = (release.version, nil)
      node.releaseIsInstalled(release) { [weak self] in self?.state = .settled }
    }
    if !hasBegun { rest(after: Fault(.releaseRefused, ["reason": "the node is busy"])) }
  }

  /// Of work on the pool. `nil` if it has failed, or the loop closes.
  private func value<Value>(of result: Result<Value, Fault>?) -> Value? {
    if case .failure(let fault) = result { rest(after: fault) }
    return try? result?.get()
  }

  private func rest(after fault: Fault) {
    if fault != problem { node.releaseFailed(fault) }
    (problem, progress, state) = (fault, (0, 0), .resting(until: loop.now.monotonic &+ pause))
    pause = min(2 * pause, ReleaseReceiver.pauses.upperBound)
  }
}

extension FileMessage {
  fileprivate var answeredQuestion: UInt32? {
    switch self {
    case .release(let number, _, _), .pieces(let number, _), .missing(let number): number
    case .progress, .wantRelease, .wantPieces: nil
    }
  }
}
