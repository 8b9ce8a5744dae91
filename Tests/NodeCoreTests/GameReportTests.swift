import MapShard
import NodeCore
import RathenaProtocol
import SecureChannel
import Testing
import Wire

@Suite struct GameReportTests {
  private let shard: ShardID = ShardID(rawValue: 1)
  private let owner: HostID = HostID(rawValue: 5)
  private let standby: HostID = HostID(rawValue: 6)

  private func at(_ seconds: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: 0) }

  @Test func aGameIsSafeOnlyIfEveryMemberHasTheExtension() {
    var placed = PlacementShard(id: shard, maps: 1, standing: ShardStanding(owner: owner, members: [owner, standby]))
    var reports = GameReports()
    #expect(!reports.wouldReset(placed, now: at(0)))
    placed.players = 1
    #expect(reports.wouldReset(placed, now: at(0)), "hosts of the first release report only players")
    placed.players = 0
    reports.note(GameReport(extensionState: .active, shardsInPlay: [shard]), from: owner, now: at(20))
    for (state, resets) in [(ExtensionState.absent, true), (.mismatch(version: 2), true), (.active, false)] {
      reports.note(GameReport(extensionState: state, shardsInPlay: []), from: standby, now: at(0))
      #expect(reports.wouldReset(placed, now: at(20)) == resets)
    }
    #expect(reports.wouldReset(placed, now: at(31)), "the standby's report has expired")
    reports.note(GameReport(extensionState: .absent, shardsInPlay: []), from: owner, now: at(31))
    reports.note(GameReport(extensionState: .absent, shardsInPlay: [shard]), from: standby, now: at(31))
    #expect(!reports.wouldReset(placed, now: at(31)), "only the owner knows")
  }

  @Test func aGameEndsTwelveHoursAfterItsPlayersOrWithItsShard() {
    var history = PlayHistory()
    history.note(players: [shard: 0], monotonic: 1)
    #expect(history.shardsInPlay.isEmpty)
    history.note(players: [shard: 3], monotonic: 2)
    history.note(players: [shard: 0], monotonic: PlayHistory.memory)
    #expect(history.shardsInPlay == [shard])
    var moved = history
    moved.note(players: [:], monotonic: PlayHistory.memory)
    history.note(players: [shard: 0], monotonic: PlayHistory.memory + 2)
    #expect(history.shardsInPlay.isEmpty && moved.shardsInPlay.isEmpty)
  }

  @Test func hostsOfTheFirstReleaseGetNoGameReport() throws {
    let stage = try Stage(TestNetwork(), number: 7_001)
    stage.start()
    let voters = VoterSetDescription(number: 1, voters: [VoterSeat(host: owner, store: 5)])
    stage.command(.shards(.adopt(voters)))
    stage.script.lives[owner] = Life(rawValue: 9)
    stage.channelSays(.linkUp(owner))
    let report = GameReport(extensionState: .mismatch(version: 7), shardsInPlay: [shard])
    func sent() -> [GameReport] {
      stage.command(.steward(.games(report)))
      return stage.script.takeCommands().compactMap { command in
        guard case .linkFrame(.register, let body, _, _) = command,
          case .games(let report)? = body.withUnsafeBytes({ try? StewardMessage($0) })
        else { return nil }
        return report
      }
    }
    #expect(sent().isEmpty)
    stage.channelSays(.linkFrame(owner, .charLink, CharLinkMessage.FromHost.hello(.current).encoded()))
    #expect(sent() == [report])
  }
}
