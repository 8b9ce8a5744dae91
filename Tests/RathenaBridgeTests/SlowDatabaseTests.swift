import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A round of 40 characters has ended, and the char-server has its first slice.
@Suite struct SlowDatabaseTests {
  private let reign: Reign = Rig.reign(1)
  private let crowd: [PlayerKey] = (1...40).map(Made.player)
  private var rig: Rig = Rig.stage(serving: 2)

  init() {
    rig.handle(.streamExtended(StreamID(1), isLogged: true))
    for player in crowd { rig.enter(player, at: 1) }
    rig.forget()
    save(1)
    rig.pass(Nanoseconds.seconds(5))
  }

  private var saves: [[UInt8]] { rig.upstream.filter { $0.command == Command.saveCharacter } }

  private mutating func save(_ value: UInt32) {
    for player in crowd { rig.up(StreamID(1), reign, Made.save(player, value: value)) }
  }

  private mutating func answer(afterMilliseconds span: UInt64) {
    rig.pass(Nanoseconds.milliseconds(span))
    rig.down([0x24, 0x2b])
  }

  @Test(arguments: [(1, [8, 24, 40]), (800, [8, 16, 24])] as [(UInt64, [Int])])
  mutating func slicesGrowOnlyWhileTheyAreQuick(milliseconds: UInt64, expected: [Int]) {
    var counts = [saves.count]
    for _ in 0..<2 {
      answer(afterMilliseconds: milliseconds)
      counts.append(saves.count)
    }
    #expect(counts == expected)
    let saveTime = rig.multiplexer.slowSaveTime(at: rig.now.monotonic)
    #expect(saveTime == (milliseconds == 1 ? nil : Nanoseconds.milliseconds(100)))
  }

  @Test mutating func aLoginOvertakesOtherPlayersSaves() {
    let newcomer = Made.player(41)
    rig.enter(newcomer, at: 1)
    rig.up(StreamID(1), reign, Made.askRegistry(newcomer))
    #expect(rig.upstream.contains(Made.authRequest(newcomer)) && rig.upstream.last == Made.askRegistry(newcomer))
    // The answer to the first question has also proved the first slice.
    #expect(saves.count == 24)
  }

  @Test mutating func aLoadFollowsItsOwnPlayersSave() {
    let load = Made.askRegistry(crowd[39])
    rig.up(StreamID(1), reign, load)
    #expect(!rig.upstream.contains(load))
    for _ in 0..<2 { answer(afterMilliseconds: 1) }
    #expect(saves.count == 40 && rig.upstream.contains(load))
    #expect(
      rig.upstream.firstIndex(of: Made.save(crowd[39], value: 1)) ?? .max < rig.upstream.firstIndex(of: load) ?? 0)
  }

  @Test mutating func savesMergeUntilTheCharServerHasRested() {
    for value: UInt32 in 2...5 {
      save(value)
      answer(afterMilliseconds: 900)
    }
    #expect(saves == crowd.map { Made.save($0, value: 1) })
    // The next round is due 5 s after its first save, and the rest ends 7.2 s after that save.
    answer(afterMilliseconds: 1)
    rig.pass(Nanoseconds.seconds(3))
    #expect(saves.count == 40)
    rig.pass(Nanoseconds.seconds(1))
    #expect(Array(saves[40...]) == crowd.prefix(8).map { Made.save($0, value: 5) })
  }
}
