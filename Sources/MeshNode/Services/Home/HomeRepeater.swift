package import Wire

/// Decides when the serving bridge repeats home's settings to a host.
///
/// Nothing is acknowledged, because a door may not send requests. A host ignores the
/// bridge until it knows which one serves, so the first repeats come quickly.
package struct HomeRepeater {
  private static let pauses: ClosedRange<UInt64> = Nanoseconds.milliseconds(500)...Nanoseconds.seconds(60)

  private var hosts: [HostID: (at: UInt64, pause: UInt64)] = [:]

  package init() {}

  /// The settings have changed.
  package mutating func restart() { hosts = [:] }

  package mutating func due(among linked: [HostID], at now: UInt64) -> [HostID] {
    let known = hosts
    hosts = [:]
    return linked.filter { host in
      let (at, pause) = known[host] ?? (now, HomeRepeater.pauses.lowerBound)
      hosts[host] = now < at ? (at, pause) : (now &+ pause, min(2 * pause, HomeRepeater.pauses.upperBound))
      return now >= at
    }
  }
}
