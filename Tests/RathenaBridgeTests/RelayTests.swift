import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

extension Rig {
  /// Shard 1 is of class 0; shards 2 and 3 are volunteers'.
  static func relayStage() -> Rig {
    var rig = Rig.trustStage()
    for number in UInt64(1)...3 { rig.handle(.streamExtended(StreamID(number), isLogged: true)) }
    rig.forget()
    return rig
  }

  /// Returns the shards that get the message.
  @discardableResult
  mutating func relay(_ message: RelayMessage, from shard: UInt64 = 2) -> [UInt64] {
    relays = [:]
    handle(.relay(message, StreamID(shard)))
    return relays.filter { $0.value.contains { $0.topic == message.topic } }.keys.map(\.rawValue).sorted()
  }

  /// Replaces the map-server of shard 3, and returns what the new one is told.
  fileprivate mutating func failOver() -> [RelayMessage] {
    start(3, stream: StreamID(9), epoch: 2)
    handle(.streamExtended(StreamID(9), isLogged: true))
    return relays[StreamID(9)] ?? []
  }

  var relayRefusals: [RelayRefusal] { multiplexer.relay.refusals.keys.map(\.reason) }
}

private func message(
  _ topic: UInt8, _ route: RelayMessage.Route = .all, to target: [UInt8] = [], by actor: Person? = nil,
  request: UInt32 = 0, body: [UInt8] = [8, 1]
) -> RelayMessage {
  var message = RelayMessage(topic: topic, route, target: target, body: body)
  (message.actor, message.request) = (actor?.character ?? 0, request)
  return message
}

private func id(_ number: UInt32) -> [UInt8] { written(4) { $0.u32(number) } }

@Suite struct RelayTests {
  private let visitor = Person.visitor
  private let other = Person.other
  private let key = Array("$count".utf8)

  @Test func routesFindTheShardOfAMapOrPlayer() {
    var rig = Rig.relayStage()
    rig.login(other, at: 3)
    #expect(rig.relay(message(66)) == [1, 3])
    #expect(rig.relay(message(66, .map, to: Array("in1".utf8))) == [1])
    #expect(rig.relay(message(66, .name, to: Array(other.name.utf8))) == [3])
    #expect(rig.relay(message(66, .character, to: id(other.character))) == [3])
    #expect(rig.relay(message(66, .account, to: id(other.account))) == [3])
  }

  @Test(arguments: ["nowhere", "map3"]) func aQuestionToAShardThatIsAwayEndsAtOnce(map: String) throws {
    var rig = Rig.relayStage()
    rig.handle(.owner(Rig.reign(3).shard, nil))
    let question = message(66, .map, to: Array(map.utf8), request: 5)
    rig.relay(question)
    #expect(rig.relays == [StreamID(2): [try #require(question.receipt(receivers: 0))]])
  }

  @Test func onlyTheReceiverMayReplyAndOnlyOnce() {
    var rig = Rig.relayStage()
    rig.relay(message(192, .map, to: Array("map2".utf8), request: 5), from: 1)
    let reply = message(192, .reply, to: id(1), request: 5)
    #expect([3, 2, 2].map { rig.relay(reply, from: $0) } == [[], [1], []])
  }

  @Test func theBridgeStatesWhoSendsAMessage() throws {
    var rig = Rig.relayStage()
    rig.login(visitor)
    var forged = message(26, by: visitor)
    (forged.source, forged.group, forged.account, forged.name) = (1, 99, other.account, Array("Admin".utf8))
    rig.relay(forged)
    let got = try #require(rig.relays[StreamID(1)]?.first)
    #expect(got.source == 2 && got.trustClass == 1 && got.group == 0)
    #expect(got.account == visitor.account && got.name == Array(visitor.name.utf8))
  }

  @Test(
    arguments: [
      (26, .all, .notVisitor), (16, .player, .notVisitor), (17, .carry, .notVisitor), (128, .all, .noGMCommand),
      (192, .all, .operatorOnly), (66, .variable, .malformed), (64, .all, .malformed), (1, .all, .malformed),
    ] as [(UInt8, RelayMessage.Route, RelayRefusal)])
  func aVolunteerIsRefused(topic: UInt8, route: RelayMessage.Route, reason: RelayRefusal) {
    var rig = Rig.relayStage()
    rig.login(other, at: 3, group: 99)
    #expect(rig.relay(message(topic, route, by: other)).isEmpty)
    #expect(rig.relayRefusals == [reason])
  }

  @Test func aQuarantinedOrReplacedHostIsRefused() {
    var rig = Rig.relayStage()
    _ = rig.failOver()
    rig.handle(.firewall(.inherit(Rig.reign(2).host, since: 1)))
    #expect(rig.relay(message(66), from: 2).isEmpty && rig.relay(message(66), from: 3).isEmpty)
  }

  @Test func anInvitationShowsTheRosterToTheInviteesHostAndLetsThePlayerJoin() {
    let join = Made.frame(
      0x3022, size: 8 + 56, [4: other.things, 8: visitor.account, 12: visitor.character], text: [16: visitor.name])
    var rig = Rig.relayStage()
    rig.login(visitor)
    rig.login(other, at: 1)
    #expect(rig.readers(of: other.party()) == [1] && rig.settle(join) == .denied(.notMember))
    rig.relay(message(20, .character, to: id(visitor.character), by: other), from: 1)
    #expect(rig.readers(of: other.party()) == [1, 2] && rig.readers(of: other.guild()) == [1])
    #expect(rig.send(join) == .passed)
  }

  @Test func aVolunteerDescribesOnlyItsOwnCastles() {
    var rig = Rig.relayStage()
    #expect(["in2", "in1"].map { rig.relay(message(69, .shard, to: Array($0.utf8))) } == [[1, 3], []])
  }

  @Test func twoShardsMayAnnounceTheSameText() {
    var rig = Rig.relayStage()
    for shard in UInt64(1)...2 { rig.send(Made.frame(0x3000, size: 30, text: [16: "It is over"]), from: shard) }
    #expect(rig.commandsDown(StreamID(3)) == [0x3800, 0x3800])
  }

  @Test func aVolunteersRateIsLimited() {
    var rig = Rig.relayStage()
    let passed = (0..<9_000).count { _ in !rig.relay(message(66)).isEmpty }
    #expect(passed == 8_192 && rig.relayRefusals == [.tooFrequent])
  }

  @Test func aGMsCommandPassesAgainOnlyAfterItsPlayerWasAbsent() {
    let (text, number): ([UInt8], UInt32) = (Array("@kick Otto".utf8), 1 << 31 | 5)
    let kick = message(128, .character, to: id(other.character), by: visitor, request: number, body: [10, 0] + text)
    var rig = Rig.relayStage()
    rig.login(visitor, group: 99)
    rig.login(other, at: 3)
    rig.report(.typed(text), of: visitor)
    for body in [RelayMessage.absent, RelayMessage.absent, []] {
      #expect(rig.relay(kick) == [3])
      #expect(rig.relay(message(128, .reply, to: id(2), request: number, body: body), from: 3) == [2])
    }
    #expect(rig.relay(kick).isEmpty)
  }

  @Test(arguments: [5, 1 << 31 | 5] as [UInt32]) func aPlayerWithoutAMapServerIsAbsent(number: UInt32) {
    var rig = Rig.relayStage()
    rig.login(other, at: 3)
    rig.handle(.owner(Rig.reign(3).shard, nil))
    rig.relay(message(192, .character, to: id(other.character), request: number), from: 1)
    #expect(rig.relays[StreamID(1)]?.map(\.body) == [number == 5 ? [0, 0] : RelayMessage.absent])
  }

  @Test func aGMsCommandPassesOnceAndOnlyAsTyped() {
    func command(_ text: String) -> RelayMessage {
      message(128, by: visitor, body: [UInt8(text.utf8.count), 0] + text.utf8)
    }
    var rig = Rig.relayStage()
    rig.login(visitor, group: 99)
    #expect(rig.relay(command("@kick Otto")).isEmpty)
    rig.report(.typed(Array("@kick Otto".utf8)), of: visitor)
    #expect(rig.relays[StreamID(1)]?.map(\.group) == [99], "the command waits for the door's report")
    #expect(rig.relay(command("@kick Otto")).isEmpty && rig.relay(command("@kickall")).isEmpty)
    rig.pass(Nanoseconds.seconds(3))
    #expect(rig.relays.isEmpty && rig.relayRefusals == [.noGMCommand, .noGMCommand])
  }

  @Test(
    arguments: [
      (0x00f3, "Vera : #zeny Otto 5", "#zeny Otto 5"), (0x0108, "Vera : @who", "@who"), (0x00f3, "Vera : hi", nil),
    ] as [(UInt16, String, String?)])
  func doorsReportTheTextOfCommands(command: UInt16, line: String, text: String?) {
    let packet = written(2) { $0.u16(command) } + [UInt8(line.utf8.count + 5), 0] + line.utf8 + [0]
    #expect(packet.withUnsafeBytes(ClientIntent.typed(in:)) == text.map { .typed(Array($0.utf8)) })
  }

  @Test func aNewMapServerGetsWhatIsKeptButNoCall() {
    var rig = Rig.relayStage()
    rig.login(visitor)
    for sent in [message(66), message(16, .player, by: visitor), message(120, .shard), message(64, .variable, to: key)]
    {
      rig.relay(sent)
    }
    #expect(rig.failOver().map(\.topic) == [1, 120, 16, 64, 11, 3, 2])
  }

  @Test func whatLeavesTheGameIsWithdrawn() {
    var rig = Rig.relayStage()
    rig.login(visitor)
    rig.relay(message(16, .player, by: visitor))
    rig.relay(message(120, .shard), from: 3)
    rig.forget()
    rig.logout(visitor)
    _ = rig.failOver()
    #expect(rig.relays[StreamID(1)]?.map { [Int($0.topic), $0.body.count] } == [[16, 0], [120, 0]])
  }

  @Test func aShardsLocksAreWithdrawnAfterItsMaps() {
    var rig = Rig.relayStage()
    let keys = ["lock\t1", "lock\tuse", "map rules"].map { Array($0.utf8) }
    for key in keys { rig.relay(message(120, .shard, to: key), from: 3) }
    rig.forget()
    _ = rig.failOver()
    #expect(rig.relays[StreamID(1)]?.map(\.target) == keys.reversed())
  }

  @Test(arguments: [true, false]) func aSessionFollowsOnlyACrossing(isCrossing: Bool) throws {
    var rig = Rig.relayStage()
    rig.login(visitor)
    #expect(rig.relay(message(17, .carry, by: visitor)).isEmpty)
    rig.cross(visitor)
    rig.send(Made.authRequest(visitor.key), from: 1)
    rig.down(visitor.entry(changing: isCrossing))
    #expect((rig.relays[StreamID(1)] ?? []).map(\.topic) == (isCrossing ? [17] : []))
  }

  @Test(arguments: [true, false]) func aSessionIsRepeatedUntilItsMapServerHasSavedThePlayer(isSaved: Bool) throws {
    var rig = Rig.relayStage()
    rig.login(visitor)
    rig.relay(message(17, .carry, by: visitor, body: [7]))
    rig.send(visitor.save())
    rig.cross(visitor)
    for attempt in 0..<2 {
      if attempt == 1, isSaved { rig.send(visitor.save(), from: 1) }
      rig.send(Made.authRequest(visitor.key), from: 1)
      rig.down(visitor.entry(changing: true))
    }
    let got = rig.relays[StreamID(1)] ?? []
    #expect(got.map(\.topic) == (isSaved ? [17] : [17, RelayTopic.carriedAgain.rawValue]))
    #expect(got.allSatisfy { $0.body == [7] && $0.actor == visitor.character && $0.source == 2 && $0.trustClass == 1 })
  }

  @Test func aWriteThatMissedAnotherIsAConflict() {
    var rig = Rig.relayStage()
    #expect(rig.relay(message(64, .variable, to: key, body: [1])) == [1, 2, 3])
    rig.relay(message(64, .variable, to: key, request: 1, body: [2]), from: 3)
    #expect(rig.multiplexer.relay.conflicts.isEmpty)
    rig.relay(message(64, .variable, to: key, request: 1, body: [3]))
    #expect(rig.multiplexer.relay.conflicts == [key: 1])
    #expect(rig.relay(message(65, .variable, to: key, body: [4])).isEmpty, "an initial value replaces nothing")
  }

  @Test func theExtensionsOwnValuesHaveNoConflicts() {
    var rig = Rig.relayStage()
    let key = Array("changes started\t-".utf8)
    #expect(rig.relay(message(64, .variable, to: key, body: [1])) == [1, 2, 3])
    #expect(rig.relay(message(64, .variable, to: key, body: [2]), from: 3) == [1, 2, 3])
    #expect(rig.multiplexer.relay.conflicts.isEmpty)
  }

  @Test func theNextBridgeHasTheVariables() throws {
    var (first, second) = (Rig.relayStage(), Rig.relayStage())
    first.relay(message(64, .variable, to: key, body: [7]))
    let stored = try #require(first.variables.first)
    second.handle(.inherit(.variable(try #require(try VariableEntry(key: stored.key, value: stored.value ?? [])))))
    #expect(second.failOver().filter { $0.route == .variable }.map(\.body) == [[7]])
  }

  @Test func onlyChangesOfPermanentVariablesAreForTheTable() throws {
    var rig = Rig.relayStage()
    let (negative, text, spelling): ([UInt8], [UInt8], [UInt8]) = (
      [10, 2, 8, 13], [10, 3, 18, 1, 65], [34, 2, 36, 78]
    )
    for (name, body) in [
      ("$n[3]", negative + spelling), ("$t$", text), ("$gone", [24, 1]), ("$@n", negative),
      ("$initial", negative + [16, 1]),
    ] {
      rig.relay(message(64, .variable, to: Array(name.utf8), body: body))
    }
    rig.relay(message(65, .variable, to: Array("$row".utf8), body: negative + [16, 1]))
    var sweep = VariableSweep()
    let rows = try rig.multiplexer.changedVariables(&sweep).compactMap { try $0.permanent() }.map {
      "\(String(decoding: $0.name, as: UTF8.self)) \($0.index) \(String(decoding: $0.value, as: UTF8.self))"
    }
    #expect(rows.sorted() == ["$N 3 -7", "$gone 0 ", "$initial 0 -7", "$t$ 0 A"])
  }

  @Test func aClassZeroShardLeadsWhileOneServes() {
    var rig = Rig.relayStage()
    #expect(rig.multiplexer.relay.leader == Rig.reign(1).shard)
    rig.handle(.owner(Rig.reign(1).shard, nil))
    #expect(rig.relays == [StreamID(2): [RelayMessage(.leader, body: [1])]])
  }

  @Test func onlyAShardThatStaysOnClassZeroLeads() {
    var rig = Rig.relayStage()
    var rules = WorldRules()
    rules.trustedShards = [Rig.reign(1).shard]
    rig.handle(.worldRules(rules))
    #expect(rig.multiplexer.relay.leader == Rig.reign(1).shard)
    rig.handle(.owner(Rig.reign(1).shard, nil))
    #expect(rig.multiplexer.relay.leader == nil && rig.relays.isEmpty)
  }

  @Test func missesAreCountedByCall() {
    var rig = Rig.relayStage()
    for _ in 0..<2 { rig.relay(RelayMessage(.miss, body: [1, 97, 1, 98, 0, 1, 99])) }
    let counts = rig.multiplexer.relay.misses.map { ($0.key.call.command + $0.key.call.npc, $0.value) }
    #expect(counts.count == 1 && counts[0] == ([97, 98], 2))
  }
}
