import Control
import EventLoop
import Gossip
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Watches how reliable the other hosts are, and rates them for the steward and for `members`.
final class RatingService: Service {
  /// The records are written at every so many reports to the steward.
  private static let storePeriod: UInt64 = 120

  unowned let shell: Shell
  private var attendance: Attendance
  private var records: HostRecords

  init(_ shell: Shell, attendance: Attendance, records: HostRecords) {
    self.shell = shell
    (self.attendance, self.records) = (attendance, records)
  }

  func tick(_ count: UInt64) {
    guard count % StewardReporter.period == 0 else { return }
    attendance.look(at: memberViews.map { (host: $0.host, isThere: $0.status.isLive) }, monotonic: loop.now.monotonic)
    command(.steward(.uptimes(attendance.uptimes)))
    rate()
    guard count / StewardReporter.period % RatingService.storePeriod == 0 else { return }
    shell.disk.keep(attendance.encoded, in: .attendance)
    shell.disk.keep(records.encoded, in: .hostRecords)
  }

  func follow(_ event: NodeEvent) {
    guard case .channel(.violation(let host, let violation, _)) = event else { return }
    records.noteViolation(of: host, points: violation.points)
  }

  private func rate() {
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
    if shell.stewardship.voters.contains(identity.host) {
      command(.steward(.grades(ratings(of: others).mapValues { HostGrade(score: $0.score) })))
    }
  }

  /// Of the other hosts that are still members.
  func ratings(of views: [MemberView]) -> [HostID: HostRating] {
    let uptimes = attendance.uptimes
    var ratings: [HostID: HostRating] = [:]
    for view in views where view.host != identity.host && view.status != .revoked {
      ratings[view.host] = records.rating(
        of: view.host, uptime: uptimes[view.host] ?? 1_000,
        isQuarantined: shell.stewardship.quarantined.contains(view.host))
    }
    return ratings
  }
}
