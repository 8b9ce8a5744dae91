import NodeCore
import RathenaProtocol
import Testing
import Wire

@Suite struct StandbyPauseTests {
  private let town = ShardID(rawValue: 1)
  private let first = HostID(rawValue: 1)
  private let second = HostID(rawValue: 2)

  /// Whether standbys wait at each of these seconds, with these living owners of the town.
  private func pauses(players: Int, _ steps: [(second: UInt64, owner: HostID?)]) -> [Bool] {
    var pause = StandbyPause()
    _ = pause.isActive(owners: [town: first], now: 0) { _ in 0 }
    return steps.map { step in
      pause.isActive(owners: step.owner.map { [town: $0] } ?? [:], now: Nanoseconds.seconds(step.second)) { _ in players
      }
    }
  }

  @Test func aCrowdThatChangesHostsGoesFirst() {
    #expect(pauses(players: 500, [(1, first), (2, second), (11, second), (12, second)]) == [false, true, true, false])
  }

  @Test func thePauseBeginsWithTheSuspicionAndAgainWithTheSuccessor() {
    #expect(pauses(players: 500, [(1, nil), (3, second), (12, second), (13, second)]) == [true, true, true, false])
  }

  @Test func aNewBridgeCountsThePlayersOfAllShards() {
    var pause = StandbyPause()
    _ = pause.isActive(owners: [town: first, .bridge: first], now: 0) { _ in 0 }
    let states = [1, 10, 11].map { time in
      pause.isActive(owners: [town: first, .bridge: second], now: Nanoseconds.seconds(time)) { $0 == town ? 500 : 0 }
    }
    #expect(states == [true, true, false])
  }

  @Test func aFewPlayersPostponeNothing() { #expect(pauses(players: 49, [(1, second)]) == [false]) }

  @Test func aShardWithoutOwnerDoesNotPostponeForEver() {
    #expect(pauses(players: 60_000, [(1, nil), (15, nil), (16, nil)]) == [true, true, false])
  }
}
