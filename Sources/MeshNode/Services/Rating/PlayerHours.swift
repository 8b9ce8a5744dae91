package import Control
package import Wire

/// Adds up the time that players spend on each host's map-servers, by day in UTC, while this process is the serving bridge.
///
/// It reports totals, not increments, under a name of its own. A repeated or late write therefore counts nothing twice.
package struct PlayerHours {
  private struct Key: Hashable {
    let host: HostID
    let day: UInt64
  }

  /// Yesterday's total is repeated for a day, in case the database's writer has restarted.
  private static let daysKept: UInt64 = 2
  /// After a longer pause this process stood still, or was not the bridge.
  private static let longestStep: UInt64 = Nanoseconds.seconds(15)

  private let run: String
  private var nanoseconds: [Key: UInt64] = [:]
  private var lastCount: UInt64?

  /// - Parameter run: differs for each start of each bridge.
  package init(run: UInt64) { self.run = HostID(rawValue: run).description }

  package mutating func count(_ players: [HostID: Int], now: Now) {
    let (step, day) = (lastCount.map { now.monotonic &- $0 } ?? 0, now.wallSeconds / 86_400)
    lastCount = now.monotonic
    nanoseconds = nanoseconds.filter { $0.key.day + PlayerHours.daysKept > day }
    guard step <= PlayerHours.longestStep else { return }
    for (host, count) in players { nanoseconds[Key(host: host, day: day), default: 0] += step * UInt64(count) }
  }

  /// - Parameter contributor: a host's account in the game; nil if its certificate is no longer known.
  package func lines(contributor: (HostID) -> UInt32?) -> [SummaryLine] {
    nanoseconds.sorted { ($0.key.day, $0.key.host) < ($1.key.day, $1.key.host) }.compactMap { key, total in
      contributor(key.host).map {
        .hours(
          SummaryLine.Hours(
            host: key.host.description, account: $0, day: Timestamp(seconds: key.day * 86_400), run: run,
            playerSeconds: total / Nanoseconds.seconds(1)))
      }
    }
  }
}
