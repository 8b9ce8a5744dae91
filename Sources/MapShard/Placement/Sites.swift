package import Wire

/// Round trips in milliseconds, by the host at the other end.
package typealias RoundTrips = [HostID: UInt16]

/// The class 0 hosts of a mesh that spans regions, with the round trips between them. They are the landmarks by which
/// players are located. Volunteers are none, because they could feign any distance.
package struct Sites: Hashable, Sendable {
  package static let limit: Int = 32
  /// In milliseconds: what a player's line usually adds, and how much more it may add to still count for a site.
  private static let (usualLine, tolerance): (Int, Int) = (20, 60)

  /// By the host that has measured them.
  package var roundTrips: [HostID: RoundTrips]

  package init(_ roundTrips: [HostID: RoundTrips] = [:]) { self.roundTrips = roundTrips }

  /// The site beside which a player is. Nil for one who is far from all.
  ///
  /// - Parameter measured: the player's round trips to the sites whose doors it has used. Another site fits if it is as
  ///   far from those as the player is. A wrong guess ends when the player uses that site's door.
  package func site(ofPlayerWith measured: RoundTrips) -> HostID? {
    let misfits = roundTrips.keys.compactMap { site -> (misfit: Int, site: HostID)? in
      if let own = measured[site] { return (Int(own) - Sites.usualLine, site) }
      let errors = measured.compactMap { door, time in
        roundTrip(from: door, to: site).map { Int(time) - Sites.usualLine - $0 }
      }
      // A slow line is likelier than a route that is faster than the hosts' own.
      return errors.map { max($0, -$0 * 3 / 2) }.max().map { ($0, site) }
    }
    return misfits.filter { $0.misfit <= Sites.tolerance }.min(by: <)?.site
  }

  func roundTrip(from site: HostID, to host: HostID) -> Int? {
    site == host ? 0 : roundTrips[site]?[host].map(Int.init)
  }
}
