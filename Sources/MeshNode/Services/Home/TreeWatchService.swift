import Configuration
import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaProtocol
import RathenaTree

/// Warns at home as soon as an edit or an update of the tree would break the next start of its servers.
final class TreeWatchService: Service {
  /// In ticks.
  private static let period: UInt64 = 3

  unowned let shell: Shell
  private let lane: Lane
  private var watch: TreeWatch?

  init(_ shell: Shell) {
    self.shell = shell
    lane = shell.loop.lane(atOnce: 1, waiting: 0)
  }

  var subnets: [SubnetLine] { watch?.subnets ?? [] }

  var warnings: [Warning] {
    (watch?.failures ?? []).map {
      Warning(.treeBroken, ["problem": $0.sentence, "fix": $0.fix ?? $0.recheck], subject: hostName(identity.host))
    }
  }

  func start() {
    guard shell.rathena?.duties.bridge != nil, settings.hasOperatorTree else { return }
    watch = TreeWatch(of: settings.operatorTree, settings)
    refresh()
  }

  func tick(_ count: UInt64) { if count.isMultiple(of: TreeWatchService.period) { refresh() } }

  private func refresh() {
    guard let watch, !shell.ending.hasBegun else { return }
    lane.run({ watch.refreshed() }) { [weak self] result in if let result { self?.watch = result } }
  }
}
