import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// One bridge after the other, each with the state of the last.
private struct Bridges {
  private var state: [[UInt8]: [UInt8]] = [:]
  private var count: UInt8 = 0
  private(set) var lineage: UInt64 = 0

  /// Returns the number of the bridge that has started the game, and field 2 of that start.
  mutating func next(_ generations: [UInt64: UInt64], later: [UInt64: UInt64]? = nil, mark: TableMark? = nil) throws
    -> [UInt64]
  {
    var rig = Rig.relayStage()
    count += 1
    for (key, value) in state {
      rig.handle(.inherit(.variable(try #require(try VariableEntry(key: key, value: value)))))
    }
    for running in [generations, later ?? generations] {
      let hosts = Dictionary(uniqueKeysWithValues: running.map { (HostID(rawValue: $0.key), $0.value) })
      rig.handle(.start(GameStart(generations: hosts, secret: [UInt8](repeating: count, count: 16), mark: mark)))
    }
    for entry in rig.variables { state[entry.key] = entry.value }
    lineage = try #require(rig.multiplexer.variableLineage)
    rig.start(3, stream: StreamID(9), epoch: 2)
    rig.handle(.streamExtended(StreamID(9), isLogged: true))
    let told = try #require(rig.relays[StreamID(9)]?.last { $0.target.elementsEqual("start".utf8) })
    let fields = try RecordFields(bytes: told.body).message(1)
    return [UInt64(fields.text(1)[0]), fields.numbers[2] ?? 0]
  }
}

@Suite struct GameStartTests {
  @Test func theGameStartsOnlyIfNoNodeHasKeptRunning() throws {
    var bridges = Bridges()
    #expect(try bridges.next([1: 10], later: [1: 10, 2: 20]) == [1, 0])
    // Each node restarts in its turn.
    #expect(try bridges.next([1: 11, 2: 20], later: [1: 11, 2: 21]) == [1, 0])
    #expect(try bridges.next([1: 12, 2: 21], later: [1: 12]) == [1, 0])
    // The second node has only been out of reach.
    #expect(try bridges.next([1: 13, 2: 21]) == [1, 0])
    #expect(try bridges.next([1: 14, 2: 22]) == [5, 0])
    #expect(try bridges.next([1: 15]) == [6, 0])
  }

  @Test func aStartNamesOnlyAMarkOfItsOwnVariables() throws {
    var bridges = Bridges()
    #expect(try bridges.next([1: 10], mark: TableMark(lineage: 7, version: 40)) == [1, 0])
    #expect(try bridges.next([1: 11], mark: TableMark(lineage: bridges.lineage, version: 40)) == [2, 41])
    #expect(try bridges.next([1: 12], mark: TableMark(lineage: bridges.lineage + 1, version: 40)) == [3, 0])
  }
}
