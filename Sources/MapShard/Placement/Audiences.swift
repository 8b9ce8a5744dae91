package import Wire

/// Where the players of each shard are at one moment.
package struct Whereabouts: Hashable, Sendable {
  package struct Players: Hashable, Sendable {
    package var bySite: [HostID: UInt16] = [:]
    /// Far from all sites.
    package var elsewhere: UInt16 = 0

    package init() {}
  }

  /// Between two counts.
  package static let period: UInt64 = Nanoseconds.seconds(60)

  package var sites: Sites
  package var shards: [ShardID: Players] = [:]

  package init(sites: Sites) { self.sites = sites }

  package mutating func count(playerOf shard: ShardID, at site: HostID?) {
    guard shards.count < PlacementView.shardsLimit || shards[shard] != nil else { return }
    if let site {
      shards[shard, default: Players()].bySite[site, default: 0] &+= 1
    } else {
      shards[shard, default: Players()].elsewhere &+= 1
    }
  }
}

/// Where the players of each shard have been lately, and what each site would therefore add to their ping.
package struct Audiences: Sendable {
  /// One player, in the unit of the averages.
  private static let player: Int = 1_024
  /// Each count has this part in an average, which gives a half-life of 30 minutes.
  private static let inertia: Int = 44
  /// Players who are assumed to gain nothing. Without them, chance alone moves a small shard four times a day.
  private static let ballast: Int = 8
  /// Outlasts a change of bridges.
  private static let life: UInt64 = 10 * Whereabouts.period

  /// By site, and under nil for those elsewhere.
  private var averages: [ShardID: [HostID?: Int]] = [:]
  private var pings: [ShardID: RoundTrips] = [:]
  private var countedAt: UInt64 = 0

  package init() {}

  /// For `PlacementShard.pings`.
  package func pings(of shard: ShardID, now: Now) -> RoundTrips {
    now.monotonic &- countedAt < Audiences.life ? pings[shard] ?? [:] : [:]
  }

  package mutating func note(_ count: Whereabouts, now: Now) {
    countedAt = now.monotonic
    // What has faded below half a count of one player is forgotten, so the tables hold only the last hours.
    averages = averages.compactMapValues { average in
      let faded = average.mapValues { $0 - ($0 + Audiences.inertia - 1) / Audiences.inertia }.filter { $0.value > 0 }
      return faded.values.reduce(0, +) < Audiences.player / Audiences.inertia / 2 ? nil : faded
    }
    for (shard, players) in count.shards where averages.count < PlacementView.shardsLimit || averages[shard] != nil {
      func add(_ number: UInt16, at site: HostID?) {
        averages[shard, default: [:]][site, default: 0] += Int(number) * Audiences.player / Audiences.inertia
      }
      for (site, number) in players.bySite where count.sites.roundTrips[site] != nil { add(number, at: site) }
      add(players.elsewhere, at: nil)
    }
    pings = averages.mapValues { Audiences.pings(of: $0, count.sites) }
  }

  /// The mean round trip from the players' sites, reduced where it is doubtful. Each player elsewhere may lose what
  /// another gains, and so cancels one.
  private static func pings(of average: [HostID?: Int], _ sites: Sites) -> RoundTrips {
    let located = sites.roundTrips.keys.compactMap { site in average[site].map { (site: site, players: $0) } }
    let (all, known) = (average.values.reduce(0, +), located.reduce(0) { $0 + $1.players })
    guard 2 * known > all else { return [:] }
    var pings = RoundTrips()
    for host in sites.roundTrips.keys {
      let costs = located.compactMap { site, players in sites.roundTrip(from: site, to: host).map { $0 * players } }
      guard costs.count == located.count else { continue }
      pings[host] = UInt16(
        clamping: costs.reduce(0, +) / known * (2 * known - all) / (all + Audiences.ballast * Audiences.player))
    }
    return pings
  }
}
