import Control
import EventLoop
import Gossip
import MapShard
import Messenger
import NodeCore
import NodeRuntime
import SecureChannel
import Summary
import Wire

struct HostStanding: Codable {
  let rating: HostRating?
  let hours: HostHours?
}

/// Watches how reliable the other hosts are, because this host may come to rate them. The serving bridge tells its
/// ratings and the hours, so that all screens and the steward have the same.
final class RatingService: Service {
  typealias Verdicts = (observer: HostID, standings: [HostID: HostStanding])

  private struct Ratings: Publication {
    static let subject: MessageSubject = .ratings
    static let route: Route = .fromBridge
    static let sizeLimit: Int = MessengerCore.bodyLimit

    let standings: [HostID: HostStanding]
    /// They stay while no bridge serves.
    var life: Duration { .seconds(86_400) }
  }

  /// Of the hosts in one message, each of which takes up to 500 bytes.
  private static let hostLimit: Int = 500
  /// The records are written at every so many reports to the steward.
  private static let storePeriod: UInt64 = 120

  unowned let shell: Shell
  private let hours: HoursService
  private let messenger: MessengerService
  private var attendance: Attendance
  private var records: HostRecords

  init(_ shell: Shell, messenger: MessengerService, hours: HoursService, attendance: Attendance, records: HostRecords) {
    (self.shell, self.messenger, self.hours) = (shell, messenger, hours)
    (self.attendance, self.records) = (attendance, records)
    messenger.subscribe(to: Ratings.self)
  }

  var told: Verdicts? {
    let latest: Published<Ratings>? = messenger.latest(Ratings.self).first { $0.host == shell.roles.bridge ?? $0.host }
    return latest.map { ($0.host, $0.value.standings) }
  }
  var current: Verdicts { told ?? (identity.host, measured) }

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
    if shell.isActiveBridge { publish() }
    // Only a voter can become the steward.
    if shell.stewardship.voters.contains(identity.host) {
      command(.steward(.grades(current.standings.compactMapValues { $0.rating.map { HostGrade(score: $0.score) } })))
    }
  }

  private func publish() {
    let standings: [HostID: HostStanding] = measured
    let all: [HostID: HostStanding] = Dictionary(
      uniqueKeysWithValues: standings.sorted { $0.key < $1.key }.prefix(RatingService.hostLimit).map { ($0, $1) })
    messenger.publish(
      (shell.linkedHosts + [identity.host]).map { host in
        let isTrusted: Bool = identity.roster.certificate(of: host)?.trustClass == 0
        return (Ratings(standings: isTrusted ? all : standings.filter { $0.key == host }), [Destination.host(host)])
      })
  }

  /// Of the hosts that are still members. This host does not rate itself.
  private var measured: [HostID: HostStanding] {
    let (uptimes, quarantined) = (attendance.uptimes, shell.stewardship.quarantined)
    var standings: [HostID: HostStanding] = [:]
    for host in memberViews.filter({ $0.status != .revoked }).map(\.host) {
      let rating = records.rating(of: host, uptime: uptimes[host] ?? 1_000, isQuarantined: quarantined.contains(host))
      let account: UInt32? = identity.roster.certificate(of: host)?.contributor
      standings[host] = HostStanding(
        rating: host == identity.host ? nil : rating,
        hours: account.flatMap { hours.totals?.hours(of: host.description, account: $0) })
    }
    return standings
  }
}
