import Control
package import Database
import Glibc

/// Takes what waits to the database, and goes on trying as long as there is something to hope for. Runs on a thread of its
/// own: a database may take its time, and whoever tells us things may not have to wait for it.
package final class SummaryWriter: Sendable {
  /// Of one transaction.
  static let batchLimit = 256
  /// Seconds. The first time comes after everything was told once, so that nothing is taken for gone that is not.
  static let firstTidy = 60.0
  static let tidyPeriod = 600.0

  package typealias Connect = @Sendable () throws(DatabaseFailure) -> any DatabaseConnection

  /// How important a line for people is, by the numbers of syslog(3).
  package enum Importance: Int, Sendable { case warning = 4, notice = 5 }

  private let lines: WaitingLines
  private let connect: Connect
  private let say: @Sendable (Importance, String) -> Void

  package init(
    _ lines: WaitingLines, connect: @escaping Connect, say: @escaping @Sendable (Importance, String) -> Void
  ) {
    self.lines = lines
    self.connect = connect
    self.say = say
  }

  /// What one run remembers from one connection to the next.
  private struct Progress {
    var backoff = Backoff()
    var news = DatabaseNews()
    var tidyAt = Moment.now.after(seconds: firstTidy)
    var unreadable: UInt64 = 0
    /// Measurements that had been dropped when the database was last written to.
    var dropped: UInt64 = 0
    var lacksHours: Bool = false
  }

  /// Until no more comes and everything is written (true), or the last try has failed.
  package func run() -> Bool {
    var progress = Progress()
    var isLastTry = false
    while !isLastTry {
      isLastTry = lines.hasEnded
      do throws(DatabaseFailure) {
        try write(&progress)
        return true
      } catch {
        let pause = progress.backoff.pause()
        if let text = progress.news.failed(error.description, retryAfter: pause, now: .now) { say(.warning, text) }
        lines.pause(until: Moment.now.after(seconds: pause))
      }
    }
    return false
  }

  private func write(_ progress: inout Progress) throws(DatabaseFailure) {
    let store = try SummaryStore(try connect())
    defer { store.close() }
    while true {
      let batch = lines.take(atMost: SummaryWriter.batchLimit, until: progress.tidyAt)
      if batch.isEmpty {
        if lines.hasEnded { return }
      } else {
        do throws(DatabaseFailure) {
          try store.write(batch, now: SummaryWriter.wall)
        } catch {
          lines.putBack(batch)
          throw error
        }
        written(&progress)
        if let failure = store.hoursFailure, !progress.lacksHours {
          say(.warning, "player-hours are not written to p2p_player_hours: \(failure.description)")
        }
        progress.lacksHours = store.hoursFailure != nil
      }
      guard Moment.now >= progress.tidyAt else { continue }
      // Set first: what cannot be tidied must not keep the rest from being written.
      progress.tidyAt = Moment.now.after(seconds: SummaryWriter.tidyPeriod)
      try store.tidy(now: SummaryWriter.wall)
    }
  }

  private func written(_ progress: inout Progress) {
    progress.backoff = Backoff()
    let counters = lines.counters
    if let text = progress.news.worked(dropped: counters.queue.droppedSamples - progress.dropped, now: .now) {
      say(.notice, text)
    }
    progress.dropped = counters.queue.droppedSamples
    if progress.unreadable == 0, counters.unreadable > 0 {
      say(.warning, "a line was not understood: mesh-node and mesh-summary are of different releases")
    }
    progress.unreadable = counters.unreadable
  }

  private static var wall: Timestamp {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Timestamp(nanoseconds: UInt64(max(0, time.tv_sec)) &* 1_000_000_000 &+ UInt64(max(0, time.tv_nsec)))
  }
}
