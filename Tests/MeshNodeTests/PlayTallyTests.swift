import Control
import MeshNode
import NodeCore
import Testing
import Wire

@Suite struct PlayTallyTests {
  private let town: ShardID = ShardID(rawValue: 1)
  private let owner: HostID = HostID(rawValue: 1)
  private let heir: HostID = HostID(rawValue: 2)
  private let door: HostID = HostID(rawValue: 3)

  /// The door has four players on the town and two waiting for it.
  private func tally(
    server: PlayReport.Server? = .serving, standby: PlayReport.Server? = .standby, isActing: Bool = true,
    lacksBridge: Bool = false, census: [HostID]? = nil
  ) throws -> PlayTally {
    var reports = [door: PlayReport(shards: [town: PlayReport.Shard(served: 4, waiting: 2)])]
    reports[door]?.lacksBridge = lacksBridge
    reports[owner] = server.map { PlayReport(shards: [town: PlayReport.Shard(server: $0)]) }
    reports[heir] = standby.map { PlayReport(shards: [town: PlayReport.Shard(server: $0)]) }
    let shard = PlayTally.Shard(
      id: town, name: "town", owner: owner, members: [owner, heir], isActing: isActing, standbys: census)
    let doors = [door: HostName(id: "3", name: "pay-1"), owner: HostName(id: "1", name: "home")]
    return try #require(PlayTally(reports: reports, shards: [shard], doors: doors))
  }

  @Test func playersWhoChangeShardsAreNoCauseForAWarning() throws {
    let tally = try tally()
    #expect(tally.warnings.isEmpty)
    #expect(
      tally.counts.lines(for: Terminal(isTerminal: false)) == """
          players   6 online  2 waiting  0 frozen
          doors     home 0, pay-1 6
          standbys  for 1 of 1 shard

        """)
  }

  @Test func playersWhoCannotPlayAreCounted() throws {
    for frozen in [try tally(server: .frozen), try tally(server: nil, isActing: false)] {
      #expect(frozen.counts.frozen == 4 && frozen.warnings.map(\.sentence) == ["6 of 6 players cannot play"])
    }
    for waiting in [try tally(server: .starting), try tally(lacksBridge: true)] {
      #expect(waiting.counts.frozen == 0 && waiting.warnings.map(\.sentence) == ["2 of 6 players cannot play"])
    }
  }

  @Test func aMissingStandbyIsWarnedOfOnlyWhenKnown() throws {
    #expect(try tally(standby: .absent).warnings.map(\.sentence) == ["no standby is loaded for town"])
    let unreported = try tally(server: nil, standby: nil)
    #expect(unreported.warnings.isEmpty)
    #expect(unreported.counts.shardsUnreported == 1 && unreported.counts.doorsUnreported == 1)
  }

  @Test func theBridgeSpeaksForAReplicaThatDoesNotReportHere() throws {
    #expect(try tally(standby: nil, census: [heir]).counts.shardsWithStandby == 1)
    #expect(try tally(standby: nil, census: []).counts.shardsWithoutStandby == 1)
    #expect(try tally(standby: .absent, census: [heir]).counts.shardsWithoutStandby == 1, "an outdated standby")
  }

  @Test func aMeshWithoutAGameHasNoTally() {
    #expect(PlayTally(reports: [door: PlayReport(shards: [:])], shards: [], doors: [:]) == nil)
  }
}
