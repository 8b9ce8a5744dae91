import Control
import EventLoop
import Gossip
import MapShard
import NodeCore
import NodeRuntime
import RathenaProtocol
import SecureChannel
import Summary
import Wire

struct HostStanding: Codable {
  let host: String
  let rating: HostRating?
  let hours: HostHours?
}

/// Watches how reliable the other hosts are, because this host may come to rate them. The serving bridge tells its
/// ratings and the hours, so that all screens and the steward have the same.
final class RatingService: Service {
  typealias Verdicts = (observer: HostID, standings: [HostID: HostStanding])

  /// Of the hosts in one message, each of which takes up to 500 bytes.
  private static let hostLimit: Int = 500
  /// The records are written at every so many reports to the steward.
  private static let storePeriod: UInt64 = 120

  unowned let shell: Shell
  private let hours: HoursService
  private var latest: Verdicts?
  private var attendance: Attendance
  private var records: HostRecords

  init(_ shell: Shell, hours: HoursService, attendance: Attendance, records: HostRecords) {
    (self.shell, self.hours) = (shell, hours)
    (self.attendance, self.records) = (attendance, records)
  }

  /// They stay while no bridge serves.
  var told: Verdicts? { latest?.observer == shell.roles.bridge ?? latest?.observer ? latest : nil }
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
    switch event {
    case .channel(.violation(let host, let violation, _)): records.noteViolation(of: host, points: violation.points)
    case .rathena(.reply(.rating, let bytes)):
      guard let bridge = shell.roles.bridge, let list = JSONLine.decode([HostStanding].self, from: bytes) else {
        return
      }
      latest = (bridge, Dictionary(list.compactMap { standing in HostID(standing.host).map { ($0, standing) } }) { $1 })
    default: break
    }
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
    if shell.isActiveBridge, shell.ending.phase != .closing { publish() }
    // Only a voter can become the steward.
    if shell.stewardship.voters.contains(identity.host) {
      command(.steward(.grades(current.standings.compactMapValues { $0.rating.map { HostGrade(score: $0.score) } })))
    }
  }

  private func publish() {
    let standings: [HostID: HostStanding] = measured
    let all: [UInt8] = JSONLine.encode(
      standings.sorted { $0.key < $1.key }.prefix(RatingService.hostLimit).map(\.value))
    for host in shell.linkedHosts + [identity.host] {
      let isTrusted: Bool = identity.roster.certificate(of: host)?.trustClass == 0
      let bytes: [UInt8] = isTrusted ? all : JSONLine.encode([standings[host]].compactMap(\.self))
      gather(.rathena(.reply(topic: .rating, to: host, bytes)))
    }
  }

  /// Of the hosts that are still members. This host does not rate itself.
  private var measured: [HostID: HostStanding] {
    let (uptimes, quarantined) = (attendance.uptimes, shell.stewardship.quarantined)
    var standings: [HostID: HostStanding] = [:]
    for host in memberViews.filter({ $0.status != .revoked }).map(\.host) {
      let rating = records.rating(of: host, uptime: uptimes[host] ?? 1_000, isQuarantined: quarantined.contains(host))
      let account: UInt32? = identity.roster.certificate(of: host)?.contributor
      standings[host] = HostStanding(
        host: host.description, rating: host == identity.host ? nil : rating,
        hours: account.flatMap { hours.totals?.hours(of: host.description, account: $0) })
    }
    return standings
  }
}
