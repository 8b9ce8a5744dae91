package import MapShard
package import RathenaBridge
import RathenaProtocol
package import Wire

/// What the serving bridge knows of the distances between sites and players' addresses.
package struct PlayerLocator {
  /// A measurement is one handshake, which a busy line may delay. It raises an earlier one by at most these milliseconds.
  private static let rise: Int = 5

  private var sites: Sites = Sites()
  private var players: NewestEntries<AddressAlias, RoundTrips> = NewestEntries(atLeast: 16_384)

  package init() {}

  /// - Parameter trusted: the class 0 hosts, at most `Sites.limit`. No other host's report counts.
  package mutating func note(_ report: SiteReport, from site: HostID, trusted: [HostID]) {
    guard trusted.contains(site) else { return }
    sites.roundTrips[site] = report.hosts
    sites.roundTrips = sites.roundTrips.filter { trusted.contains($0.key) }
    for (alias, time) in report.players.sorted(by: { $0.key.endpoint.ipv4 < $1.key.endpoint.ipv4 }) {
      var known = players[alias]?.filter { trusted.contains($0.key) } ?? [:]
      known[site] = min(time, UInt16(clamping: Int(known[site] ?? time) + PlayerLocator.rise))
      players.set(known, for: alias)
    }
  }

  package func whereabouts(of origins: [PlayerOrigin]) -> Whereabouts {
    var count = Whereabouts(sites: sites)
    for origin in origins {
      if let door = origin.fixedDoor {
        count.count(playerOf: origin.shard, at: sites.roundTrips[door] == nil ? nil : door)
      } else if let measured = players[origin.alias] {
        count.count(playerOf: origin.shard, at: sites.site(ofPlayerWith: measured))
      }
    }
    return count
  }
}
