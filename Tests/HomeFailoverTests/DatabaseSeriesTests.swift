import Control
import Testing

@Suite("Candidates with different series of MariaDB")
struct DatabaseSeriesTests {
  private func status(_ hosts: [(role: HomeStatus.Role, series: String?)]) -> HomeStatus {
    let entries: [HomeStatus.Host] = hosts.enumerated().map { number, host in
      var entry = HomeStatus.Host(
        host: HostName(id: "\(number)", name: "host\(number)"), role: host.role, canServe: true)
      entry.mariadb = host.series
      return entry
    }
    return HomeStatus(hosts: entries, term: 1, sqlPort: 1, problems: [])
  }

  @Test func theOldestCandidateComesFirst() {
    let mixed: HomeStatus = status([(.replica, "10.11"), (.primary, "11.8"), (.replica, "10.6")])
    #expect(mixed.olderHosts.map(\.mariadb) == ["10.6", "10.11"])
    #expect(status([(.primary, "10.11"), (.replica, "11.8"), (.replica, nil)]).olderHosts.isEmpty)
  }

  @Test func aCandidateThatCannotCopyTheDatabaseIsNamed() {
    let mixed: HomeStatus = status([(.primary, "11.8"), (.waiting, "11.8"), (.waiting, "10.11")])
    let obstacles: [String?] = mixed.hosts.map { mixed.obstacle(of: $0, lackingBridge: []) }
    #expect(obstacles.map { $0?.contains("MariaDB is too old") } == [nil, false, true])
  }
}
