import Configuration
import Control
import HomeFailover
import HomeHost
import Wire

/// Describes the three hosts from their reports.
struct StatusMaker {
  private var lag: ReplicaLag = ReplicaLag()

  /// At every tick.
  mutating func sample(_ core: HomeReplica, _ site: HomeSite, now: UInt64) {
    guard let primary = core.primary(at: now), let report = report(of: primary, core, site, now),
      case .primary(_, let sequence) = report.state
    else { return }
    lag.note(sequence, in: report.promise?.term ?? 0, at: now)
  }

  func status(_ core: HomeReplica, _ around: Surroundings, clonedBytes: UInt64?) -> HomeStatus {
    let (site, now) = (around.site, around.now)
    let hosts = zip(site.server.charter.hosts, site.server.charter.hostIDs).map { name, host in
      guard let report = report(of: host, core, site, now) else {
        return HomeStatus.Host(host: name, role: .away, canServe: false)
      }
      var entry = HomeStatus.Host(host: name, role: .waiting, canServe: report.canServe)
      (entry.mariadb, entry.treeStamp) = (around.facts[host]?.series?.description, around.facts[host]?.treeStamp)
      switch report.state {
      case .primary where report.promise == core.promise: entry.role = .primary
      case .following(let applied) where report.promise == core.promise && core.primary(at: now) != nil:
        let (writes, milliseconds) = lag.lag(of: applied, at: now)
        (entry.role, entry.lagWrites, entry.lagSeconds) = (.replica, writes, Double(milliseconds) / 1_000)
      case .cloning: (entry.role, entry.clonedBytes) = (.cloning, host == site.own ? clonedBytes : nil)
      default: break
      }
      return entry
    }
    return HomeStatus(
      hosts: hosts, term: core.promise?.term ?? 0, sqlPort: site.ports.sqlDoor,
      problems: around.problems.map { $0.printable(limit: 400) })
  }

  private func report(of host: HostID, _ core: HomeReplica, _ site: HomeSite, _ now: UInt64) -> ReplicaReport? {
    host == site.own
      ? core.report : core.peers[host].flatMap { now - $0.heardAt <= HomeReplica.silenceLimit ? $0.report : nil }
  }
}
