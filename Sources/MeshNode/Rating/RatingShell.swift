import Control
import EventLoop
import Gossip
import MapShard
import NodeCore
import Wire

extension Shell {
  /// With each report to the steward. `stores` is true every few minutes.
  func keepRatings(stores: Bool) {
    let others = memberViews.filter { $0.host != identity.host }
    let sightings = others.map { view in
      let state: HostRecords.Sighting.State =
        switch view.status {
        case .alive: .alive
        case .suspect: .suspect
        case .dead: .dead
        case .left, .revoked: .departed
        }
      return HostRecords.Sighting(view.host, state, roundTrip: view.roundTrip.map { Double($0) / 1e9 }, loss: view.loss)
    }
    records.look(at: sightings, monotonic: loop.now.monotonic)
    // Only a voter can become the steward.
    if node.stewardship.voters.contains(identity.host) {
      command(.steward(.grades(ratings(of: others).mapValues { HostGrade(score: $0.score) })))
    }
    if stores { disk.keep(records.encoded, in: .hostRecords) }
  }

  /// Of the other hosts that are still members.
  func ratings(of views: [MemberView]) -> [HostID: HostRating] {
    let uptimes = attendance.uptimes
    var ratings: [HostID: HostRating] = [:]
    for view in views where view.host != identity.host && view.status != .revoked {
      ratings[view.host] = records.rating(
        of: view.host, uptime: uptimes[view.host] ?? 1_000,
        isQuarantined: node.stewardship.quarantined.contains(view.host))
    }
    return ratings
  }
}
