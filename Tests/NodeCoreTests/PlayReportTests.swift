import MapShard
import NodeCore
import Testing
import Wire

@Suite struct PlayReportTests {
  private let town: ShardID = ShardID(rawValue: 1)

  private func at(_ seconds: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: 0) }

  private func decoded(_ bytes: [UInt8]) -> PlayReport? {
    guard case .play(let report)? = bytes.withUnsafeBytes({ try? StewardMessage($0) }) else { return nil }
    return report
  }

  @Test func aReportIsReadAsWrittenAndNothingElseIs() throws {
    var report = PlayReport(shards: [town: PlayReport.Shard(server: .frozen, users: 1, served: 2, waiting: 3)])
    report.doorDistance = DoorDistance(milliseconds: 80)
    (report.lacksBridge, report.entering) = (true, 4)
    let bytes = try #require(StewardMessage.play(report).encoded())
    #expect(decoded(bytes) == report)
    #expect(decoded(bytes.dropLast()) == nil && decoded(bytes + [0]) == nil)
    for offset in [1, 14] {
      var unknown = bytes
      unknown[offset] = 64
      #expect(decoded(unknown) == nil)
    }
  }

  @Test func thePlayersOfAFailedOwnerAreRemembered() {
    let owner = HostID(rawValue: 5)
    var reports = PlayReports()
    reports.note(PlayReport(shards: [town: PlayReport.Shard(server: .serving, users: 7)]), from: owner, now: at(0))
    reports.note(PlayReport(shards: [town: PlayReport.Shard(waiting: 2)]), from: HostID(rawValue: 6), now: at(100))
    #expect(reports.current(of: owner, now: at(100)) == nil && reports.lastKnownPlayers(of: town, now: at(100)) == 7)
    #expect(reports.lastKnownPlayers(of: town, now: at(601)) == 2)
  }
}
