import Control
import EventLoop
import Glibc
import RathenaTree
import Synchronization
import WorldData

/// The profile of this host's map-server program. It follows the program: editing sources without rebuilding does not
/// change it.
final class HostBuild: Sendable {
  /// Nanoseconds between measurements of an unchanged program that does not match the world.
  private static let retryInterval: UInt64 = 60_000_000_000

  private struct State {
    var profile: BuildProfile?
    /// Of the program and the override file at the last measurement.
    var stamp: [Int]?
    var measuredAt: UInt64 = 0
    var sentence: String = ""
    var isStale: Bool = false
    /// Of the last program that was started before it was measured.
    var uncheckedStamp: [Int]?
    var isCancelled: Bool = false
  }

  private let root: String
  /// A program that came from home was measured there.
  private let hasSources: Bool
  private let probe: BuildProbe
  private let state: Mutex<State> = Mutex(State())

  init(root: String, cacheFolder: String, hasSources: Bool) {
    self.hasSources = hasSources
    self.root = root
    probe = BuildProbe(root: root, cacheFolder: cacheFolder)
  }

  var latest: BuildProfile? { state.withLock { $0.profile } }

  /// Whether the measured program was started before its measurement.
  var wasStartedUnchecked: Bool { state.withLock { $0.uncheckedStamp == $0.stamp } }

  /// For a start, on the pool; `nil` until the present program has been measured.
  func profileForStart() -> BuildProfile? {
    let stamp = stamp()
    return state.withLock {
      if $0.stamp == stamp { return $0.profile }
      $0.uncheckedStamp = stamp
      return nil
    }
  }

  func cancel() { state.withLock { $0.isCancelled = true } }

  /// Runs on the pool. Returns an event when the result is new.
  ///
  /// - Parameter isSuspect: the last profile does not match the world, so the operator may be repairing the tree.
  func measure(isSuspect: Bool) -> SupervisorEvent? {
    let (stamp, before) = (stamp(), state.withLock { $0 })
    let isRetryDue = isSuspect && SystemClock.monotonic &- before.measuredAt >= HostBuild.retryInterval
    let isBuilt = access("\(root)/map-server", F_OK) == 0
    guard stamp != before.stamp || isRetryDue, isBuilt, hasSources, !before.isCancelled else { return nil }
    let result = Result { () throws(Fault) in try probe.measure { self.state.withLock { $0.isCancelled } } }
    let report = try? result.get()
    let sentence: String =
      switch result {
      case .success(let report):
        ([report.profile?.summary].compactMap(\.self) + report.problems.flatMap { [$0.sentence] + $0.details.prefix(1) })
          .joined(separator: "; ")
      case .failure(let fault): "not measured: \(fault.sentence)"
      }
    return state.withLock {
      $0.measuredAt = SystemClock.monotonic
      let isStale = report?.isMapServerStale ?? true
      guard !$0.isCancelled, stamp != $0.stamp || !isStale || $0.isStale else { return nil }
      ($0.profile, $0.stamp, $0.isStale, $0.sentence) = (report.map(\.profile) ?? $0.profile, stamp, isStale, sentence)
      let hasProblems = report?.problems.contains { $0.severity > .note } ?? true
      return sentence == before.sentence ? nil : .buildMeasured(sentence, hasProblems: hasProblems)
    }
  }

  private func stamp() -> [Int] {
    ["map-server", LengthOverrides.path].flatMap { name -> [Int] in
      var status = stat()
      return stat("\(root)/\(name)", &status) == 0
        ? [status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec] : [0]
    }
  }
}
