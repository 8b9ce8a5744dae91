import Wire

/// The latest pulses at a bridge, and the bridge's latest report at other hosts.
struct HealthExchange {
  /// Two messages may be late.
  private static let life: UInt64 = Nanoseconds.seconds(3)
  /// One message is missing. A tick follows before the report ends.
  private static let lateness: UInt64 = Nanoseconds.milliseconds(1500)

  var meter: PulseMeter = PulseMeter()
  var troubles: HostTroubles = HostTroubles()
  /// See `Node.watchBridge`.
  var secondsWithoutBridge: Int = 0
  private var pulses: [HostID: (pulse: HostPulse, at: UInt64)] = [:]
  private var report: (health: GameHealth, at: UInt64)?
  private(set) var reporter: HostID?

  var hasHeardBridge: Bool { report != nil }

  mutating func note(_ pulse: HostPulse, from host: HostID, now: Now) { pulses[host] = (pulse, now.monotonic) }
  mutating func note(_ health: GameHealth, from host: HostID, now: Now) {
    (report, reporter) = ((health, now.monotonic), host)
  }
  mutating func forgetOldPulses(now: Now) { pulses = pulses.filter { isRecent($0.value.at, now) } }

  func recentPulses(now: Now) -> [HostID: HostPulse] {
    pulses.compactMapValues { isRecent($0.at, now) ? $0.pulse : nil }
  }
  func recentReport(now: Now) -> GameHealth? { report.flatMap { isRecent($0.at, now) ? $0.health : nil } }
  func isReportLate(now: Now) -> Bool { report.map { now.monotonic >= $0.at &+ HealthExchange.lateness } ?? false }

  private func isRecent(_ time: UInt64, _ now: Now) -> Bool { now.monotonic < time &+ HealthExchange.life }
}
