import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A bridge, and what it has stored.
private struct Game {
  var rig = Rig.relayStage()
  var state: [[UInt8]: [UInt8]] = [:]
  private var streams: UInt64 = 8

  init() {}

  init(after earlier: Game) throws {
    state = earlier.state
    for (key, value) in state.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      rig.handle(.inherit(.variable(try #require(try VariableEntry(key: key, value: value)))))
    }
  }

  /// Returns what each shard is told.
  @discardableResult
  mutating func write(_ key: String, _ body: [UInt8], topic: UInt8 = 64, from shard: UInt64 = 1) -> [UInt64:
    [RelayMessage]]
  {
    rig.relay(RelayMessage(topic: topic, .variable, target: Array(key.utf8), body: body), from: shard)
    for entry in rig.variables { state[entry.key] = entry.value }
    rig.variables = []
    return Dictionary(uniqueKeysWithValues: rig.relays.map { ($0.key.rawValue, $0.value) })
  }

  /// Admits a new map-server, which asks for all pages. Returns its variables, and the size of the largest answer.
  mutating func load() throws -> (values: [String: [UInt8]], largestAnswer: Int) {
    streams += 1
    rig.start(3, stream: StreamID(streams), epoch: streams)
    rig.handle(.streamExtended(StreamID(streams), isLogged: true))
    var (values, largest) = ([String: [UInt8]](), 0)
    func add(_ key: some Collection<UInt8>, _ value: [UInt8]) {
      #expect(values.updateValue(value, forKey: String(decoding: key, as: UTF8.self)) == nil)
    }
    while true {
      let answer = rig.relays[StreamID(streams)] ?? []
      for message in answer where message.route == .variable { add(message.target, message.body) }
      let pages = answer.filter { $0.topic == RelayTopic.variablePages.rawValue }
      largest = max(largest, pages.reduce(0) { $0 + $1.size })
      for page in pages {
        #expect(page.body.count <= RelayMessage.bodyLimit)
        try page.body.dropFirst().withUnsafeBytes {
          var reader = Reader($0)
          while !reader.isAtEnd {
            let key = try reader.take(Int(try reader.u8()))
            _ = try reader.take(6)
            add(key, Array(try reader.take(Int(try reader.u16()))))
          }
        }
      }
      guard try #require(pages.last).body[0] == RelayMessage.pagesRemain else { return (values, largest) }
      rig.relay(RelayMessage(topic: RelayTopic.variablePages.rawValue, .variable), from: streams)
    }
  }

  func changesForTheTable(_ sweep: inout VariableSweep) -> [String] {
    var keys: [String] = []
    repeat {
      keys += rig.multiplexer.changedVariables(&sweep).map { String(decoding: $0.key, as: UTF8.self) }
    } while !sweep.isAtRest
    return keys.sorted()
  }
}

private let noisePool: [UInt8] = sequence(first: UInt64(1)) { $0 &* 6_364_136_223_846_793_005 &+ 1 }.prefix(60_000).map
{
  UInt8($0 >> 56)
}

private func noise(_ count: Int, seed: Int) -> [UInt8] { Array(noisePool[seed..<seed + count]) }

@Suite struct SharedVariableTests {
  /// Values of 600 bytes reach the pages after 3,500 variables.
  private func pagedGame(_ expected: inout [String: [UInt8]]) -> Game {
    var game = Game()
    for index in 0..<8_000 {
      let key = index % 2 == 0 ? "$list[\(index)]" : "$\(index)_kills"
      expected[key] = noise(600, seed: index)
      game.write(key, noise(600, seed: index), topic: 65)
    }
    return game
  }

  @Test func aSmallGameKeepsSingleEntries() {
    var game = Game()
    for index in 0..<30_000 { game.write("$list[\(index)]", [10, 2, 8, 1]) }
    #expect(game.state.count == 30_000 && game.state.keys.allSatisfy { $0.starts(with: "@var/$list".utf8) })
    for index in 30_000..<33_000 { game.write("$list[\(index)]", [10, 2, 8, 1]) }
    #expect(game.rig.multiplexer.relay.variables == 33_000 && game.state.count < 31_000)
  }

  @Test func changesAndErasuresOutliveThePagesAndTheBridge() throws {
    var expected: [String: [UInt8]] = [:]
    var game = pagedGame(&expected)
    let keys = expected.keys.sorted()
    for round in 0..<3 {
      for (index, choice) in noise(keys.count, seed: round).enumerated() where choice < 80 {
        expected[keys[index]] = choice < 30 ? nil : noise(900, seed: index + round)
        game.write(keys[index], expected[keys[index]] ?? [])
      }
      #expect(try game.load().values == expected)
      game = try Game(after: game)
      let (values, largest) = try game.load()
      #expect(values == expected && game.rig.multiplexer.relay.variables == expected.count)
      #expect((1 << 20..<1_200_000).contains(largest))
    }
  }

  @Test func theTableGetsEachChangeOnceEvenFromAPage() {
    var expected: [String: [UInt8]] = [:]
    var (game, sweep) = (pagedGame(&expected), VariableSweep())
    #expect(game.changesForTheTable(&sweep).isEmpty)
    let changed = (0..<5_000).map { "$changed[\($0)]" }
    for key in changed + ["$@temporary"] { game.write(key, noise(600, seed: 1)) }
    #expect(game.changesForTheTable(&sweep) == changed.sorted())
    game.write("$list[2]", [1])
    #expect(game.changesForTheTable(&sweep) == ["$list[2]"])
    #expect(game.changesForTheTable(&sweep).isEmpty)
  }

  @Test func aWriteBeyondTheLimitIsUndoneAndNamed() {
    var game = Game()
    // A volunteer's `.` variables fit into no page.
    let value = noise(50_000, seed: 1)
    let accepted = (0..<160).count { game.write(".nA\t.v[\($0)]", value, from: 2).count == 3 }
    #expect(accepted == 150, "a tenth of 8 MiB is left for class 0")
    #expect(game.rig.relayRefusals == [.noRoom] && game.rig.multiplexer.relay.lacksPermits)
    let more = (0..<20).count { game.write("other \($0)", value).count == 3 }
    #expect(more == 17 && game.rig.multiplexer.relay.variablePercent == 99)
    #expect(game.write("$jackpot", value).mapValues { $0.map(\.body) } == [1: [value, []]])
    #expect(game.rig.multiplexer.relay.refusedVariable == Array("$jackpot".utf8))
    #expect(game.write("other 0", value + value.prefix(9_000)).count == 3, "variables that exist can still grow")
  }

  @Test func aDamagedPageIsRefused() throws {
    var expected: [String: [UInt8]] = [:]
    let pages = pagedGame(&expected).state.filter { $0.key.starts(with: "@pages/".utf8) }
    let (key, value) = try #require(pages.min { $0.key.lexicographicallyPrecedes($1.key) })
    let entry = try #require(try VariableEntry(key: key, value: value))
    #expect(entry.saved.flatMap { VariableEntry($0) } == entry)
    #expect(throws: WireError.self) { try VariableEntry(key: key, value: value.dropLast()) }
    #expect(throws: WireError.self) { try VariableEntry(key: key.dropLast() + [31], value: value) }
  }
}
