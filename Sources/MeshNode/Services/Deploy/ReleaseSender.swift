import Control
package import GameFiles
package import Wire

/// Reads releases from the store, answers other hosts' questions about them, and keeps their progress reports.
package final class ReleaseSender {
  /// Hosts repeat an unchanged report this often, and the bridge forgets one after three periods.
  private static let reportPeriod: UInt64 = Nanoseconds.seconds(5)
  /// Each host has one question at a time, and repeats a dropped one.
  private static let waitingQuestions: Int = 256

  private let store: ReleaseStore
  private let source: ReleaseSource
  private let lane: any WorkLane
  private let mayOwnShards: (HostID) -> Bool
  private var reports: [HostID: (progress: FileProgress, at: UInt64)] = [:]
  private var sent: (progress: FileProgress, at: UInt64)?

  /// - Parameter mayOwnShards: other hosts get no answer, and their reports do not count.
  package init(_ loop: any ServiceLoop, _ store: ReleaseStore, mayOwnShards: @escaping (HostID) -> Bool) {
    (self.store, source, self.mayOwnShards) = (store, ReleaseSource(store), mayOwnShards)
    lane = loop.lane(atOnce: 1, waiting: ReleaseSender.waitingQuestions)
  }

  /// Returns false if the disk is too busy.
  func load(_ version: UInt64, then done: @escaping (Result<Release, Fault>) -> Void) -> Bool {
    let read: @Sendable () throws(Fault) -> Release = { [store] () throws(Fault) in
      guard let signed = try store.release(version) else {
        throw Fault(.releaseRefused, ["reason": "there is no release \(version)"], at: store.folder)
      }
      return signed.release
    }
    return lane.run({ Result(catching: read) }) { if let result = $0 { done(result) } }
  }

  /// At the serving bridge.
  package func received(_ message: FileMessage, from host: HostID, now: UInt64, reply: @escaping (FileMessage) -> Void)
  {
    guard mayOwnShards(host) else { return }
    if case .progress(let progress) = message {
      reports[host] = (progress, now)
    } else {
      lane.run({ [source] in source.answer(message) }) { if let answer = $0 ?? nil { reply(answer) } }
    }
  }

  package func currentReports(now: UInt64) -> [HostID: FileProgress] {
    reports = reports.filter { mayOwnShards($0.key) && now &- $0.value.at < 3 * ReleaseSender.reportPeriod }
    return reports.mapValues(\.progress)
  }

  /// - Parameter send: returns whether the report has left.
  func report(_ progress: FileProgress, now: UInt64, send: (FileMessage) -> Bool) {
    if let sent, sent.progress == progress, now &- sent.at < ReleaseSender.reportPeriod { return }
    if send(.progress(progress)) { sent = (progress, now) }
  }
}
