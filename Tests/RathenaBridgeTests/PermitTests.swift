import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import ScriptAnalysis
import ScriptPermits
import Testing
import Wire
import WorldData

@testable import RathenaTestSupport

/// Map 1 is on class 0, and map 2 on a volunteer's host.
private let script: String = """
  map1,1,1,1|script|Bank|1,{ end; OnInit: .prize = 501; end; OnReward: getitem .prize, 1; end; OnDead: end; }
  map1,2,1,1|script|Clerk|1,{ .secret = 1; $vault = 1; addtimer 5, "Bank::OnReward"; }
  -|script|Exchange|-1,{ end; OnInit: .price = 10; $starts++; end; OnPay: sleep2 5; getitem .@item, 1, .@account; end; }
  -|script|Guide|-1,{ end; OnGo: sleep2 5; getitem 501, 1; end; }
  map2,1,1,1|script|Scout|1,{
    $visits[1]++; set getvariableofnpc(.guests, "Bank"), 1;
    monster "map1", 0, 0, "A b", 1002, .@n, "Bank::OnDead"; end;
  OnInit: .fee = 3; }
  """

private func rules(_ script: String) throws -> WorldRules {
  let files = ["list": "npc: s", "s": script.replacing("|", with: "\t")]
  func read(_ path: String) -> MapList.Reading { files[path].map { .found(Array($0.utf8)) } ?? .missing }
  let scripts = try LoadedScripts(isRenewal: true, lists: ["list"], read: read)
  let shards = (1...3).map { (ShardName("map\($0)")!, [MapName("map\($0)")!]) }
  let table = PermitTable(
    scripts, try DatabaseScripts(among: [], beside: scripts, read: read),
    shards: Dictionary(uniqueKeysWithValues: shards),
    instanceMaps: [])
  var (rules, permits) = (WorldRules(), [Permit: PermitScope]())
  for (permit, scope) in table.all {
    let indices = shards.indices.filter { scope.contains(ShardID(named: shards[$0].0)) }
    permits[permit] = .shards(Set(indices.map { ShardID(rawValue: UInt64($0 + 1)) }))
  }
  rules.permits = PermitTable(permits)
  return rules
}

private func fields(_ lists: [UInt64: [[UInt8]]]) -> [UInt8] { RecordFields(lists: lists).encoded }

private func call(_ command: String, _ arguments: [String], by npc: String = "Scout") -> [UInt8] {
  let values = arguments.map { text in
    UInt64(text).map { RecordFields(numbers: [2: $0 * 2]) }
      ?? RecordFields(numbers: [1: 1], lists: [3: [Array(text.utf8)]])
  }
  return fields([1: [Array(command.utf8)], 2: [Array(npc.utf8)], 3: values.map(\.encoded)])
}

private func spawn(_ amount: Int = 1, kind: Int = 1002, event: String = "Bank::OnDead") -> RelayMessage {
  RelayMessage(topic: 66, .all, body: call("monster", ["map1", "0", "0", "A b", "\(kind)", "\(amount)", event]))
}

private func write(_ key: String, _ value: UInt8 = 1, scripts: UInt64 = 0) -> RelayMessage {
  let body = RecordFields(numbers: [2: scripts], lists: [1: [[8, value]]])
  return RelayMessage(topic: 64, .variable, target: Array(key.utf8), body: body.encoded)
}

extension Rig {
  fileprivate static func permitStage() throws -> Rig {
    var rig = Rig.relayStage()
    rig.handle(.worldRules(try rules(script)))
    return rig
  }

  /// Returns what the destination gets.
  fileprivate mutating func carry(_ body: [UInt8], from: UInt64, to: UInt64) throws -> RecordFields {
    var message = RelayMessage(topic: 17, .carry, body: body)
    message.actor = Person.visitor.character
    relay(message, from: from)
    cross(.visitor, from: from, to: to)
    send(Made.authRequest(Person.visitor.key), from: to)
    down(Person.visitor.entry(changing: true))
    return try RecordFields(bytes: try #require(relays[StreamID(to)]?.last).body)
  }
}

@Suite struct PermitTests {
  @Test(arguments: [
    ".nBank\t.prize", ".nClerk\t.secret", ".fAny\t.x", "$vault", "export\tBank", "war\t1", "timer\tGuide",
  ])
  func aWriteThatNoScriptMakesIsUndoneAtItsSender(key: String) throws {
    var rig = try Rig.permitStage()
    rig.relay(write(key, 2), from: 1)
    #expect(rig.relay(write(key, 4)) == [2])
    #expect(rig.relays[StreamID(2)]?.map(\.body) == [write(key, 4).body, write(key, 2).body])
    #expect(rig.relayRefusals == [.notInScripts])
  }

  @Test(arguments: [".nBank\t.guests", "$visits[7]", ".nScout\t.fee", "export\tScout"])
  func aWritePassesOnlyFromTheShardOfItsScript(key: String) throws {
    var rig = try Rig.permitStage()
    #expect(rig.relay(write(key)) == [1, 2, 3])
    #expect(rig.relay(write(key), from: 3) == [3])
  }

  @Test func startUpValuesStayLocalAndOutdatedOnesAreForgotten() throws {
    var rig = try Rig.permitStage()
    rig.relay(write(".nExchange\t.price", scripts: 7), from: 1)
    #expect(rig.relay(write(".nExchange\t.price", 2, scripts: 9)) == [2])
    #expect(rig.multiplexer.relay.variables == 0)
    #expect(rig.relayRefusals.isEmpty)
  }

  @Test func aVolunteerKeepsTheGamesCountOfStarts() throws {
    var rig = try Rig.permitStage()
    let (shared, own) = (write("$starts", 4, scripts: 7), write("$starts", 2, scripts: 9))
    rig.relay(shared, from: 1)
    #expect(rig.relay(own) == [2])
    #expect(rig.relays[StreamID(2)]?.map(\.body) == [own.body, shared.body])
    #expect(rig.multiplexer.relay.variables == 1 && rig.relayRefusals.isEmpty)
  }

  @Test func classZeroRenewsAVolunteersStartUpValues() throws {
    var rig = try Rig.permitStage()
    for key in [".nScout\t.fee", ".nBank\t.guests"] { rig.relay(write(key)) }
    rig.start(1, stream: StreamID(9), epoch: 2)
    rig.handle(.streamExtended(StreamID(9), isLogged: true))
    let bodies = rig.relays[StreamID(9)]?.filter { $0.route == .variable }.map(\.body)
    #expect(bodies == [write("", scripts: 2).body, write("").body])
  }

  @Test func onlyNamedNPCsAreExported() throws {
    var rig = try Rig.permitStage()
    let requests = ["Bank", "Clerk"].map { RelayMessage(topic: 68, .all, body: fields([1: [Array($0.utf8)]])) }
    #expect(requests.map { rig.relay($0) } == [[1, 3], []])
  }

  @Test func aCallNeedsAStatementOfTheSendersShard() throws {
    var rig = try Rig.permitStage()
    #expect(rig.relay(spawn()) == [1, 3])
    #expect(rig.relay(spawn(), from: 3).isEmpty)
    let event = RelayMessage(topic: 66, .all, body: call("donpcevent", ["Bank::OnReward"]))
    for other in [spawn(event: "Bank::OnReward"), spawn(kind: 1039), event] {
      #expect(rig.relay(other).isEmpty)
      #expect(rig.relay(other, from: 1) == [2, 3])
    }
  }

  @Test func startUpCallsAreCheckedOneByOne() throws {
    var rig = try Rig.permitStage()
    rig.relay(RelayMessage(topic: 67, .shard, body: fields([1: [spawn(kind: 1039).body, spawn().body]])))
    #expect(rig.relays[StreamID(1)]?.map(\.body) == [fields([1: [spawn().body]])])
  }

  @Test func monstersHaveABudget() throws {
    var rig = try Rig.permitStage()
    #expect((0..<20).count { _ in !rig.relay(spawn(500)).isEmpty } == 10)
    #expect(rig.relayRefusals == [.overBudget])
    rig.pass(Nanoseconds.seconds(1))
    #expect([3, 2].map { rig.relay(spawn($0)) } == [[], [1, 3]])
  }

  @Test func aHostThatHasSpentHalfOfItsBudgetIsRecalledBeforeARefusal() throws {
    var rig = try Rig.permitStage()
    for (amount, recalled) in [(2_400, []), (600, [Rig.reign(2).host])] {
      #expect(rig.relay(spawn(amount)) == [1, 3])
      for _ in 0..<5 {
        rig.pass(Nanoseconds.seconds(5))
        rig.handle(.firewall(.tick))
      }
      #expect(rig.multiplexer.firewall.recalled == recalled)
    }
    #expect(rig.relayRefusals.isEmpty)
  }

  @Test func aRefusalNamesItsCallAndScript() throws {
    var rig = try Rig.permitStage()
    let giving = call("getitem", ["501", "1", "2000001"], by: "Santa")
    var located = [RelayMessage(topic: 192, .all, body: giving), write("$vault[3]"), write("$vault[4]")]
    for index in located.indices { located[index].name = Array("Santa\tnpc/gifts.txt:7".utf8) }
    let others: [RelayMessage] = [
      spawn(kind: 1039), write(".nBank\t.prize"), RelayMessage(topic: 193, .shard, body: fields([1: [giving]])),
      RelayMessage(topic: 224, .all, body: [9, 0] + "@kick Ann".utf8), RelayMessage(topic: 194, .all),
      RelayMessage(topic: 250, .all),
    ]
    for message in located + others { rig.relay(message) }
    let named: [String] = rig.multiplexer.relay.refusals.map { refusal, count in
      let call = refusal.call
      let parts = [call.command, call.target, call.npc, call.place].map {
        String(decoding: $0, as: UTF8.self)
      }
      return "\(count) " + parts.joined(separator: "|")
    }
    #expect(
      named.sorted() == [
        "1 @kick|||", "1 attachrid or addrid|||", "1 getitem|501|Santa|", "1 getitem|501|Santa|npc/gifts.txt:7",
        "1 monster|map1|Scout|", "1 set|.prize of Bank||", "1 topic 250|||",
        "2 set|$vault|Santa|npc/gifts.txt:7",
      ])
  }

  @Test func refusalsBeyondTheLimitAreStillCounted() throws {
    var rig = try Rig.permitStage()
    for number in 0..<RelaySight.missLimit + 5 { rig.relay(write("$forged\(number)")) }
    let refusals = rig.multiplexer.relay.refusals
    #expect(refusals.count == RelaySight.missLimit + 1 && refusals.first { $0.key.shard == nil }?.value == 5)
  }

  @Test func theEarlierWorldsPermitsOutlastADeploy() throws {
    var rig = try Rig.permitStage()
    rig.handle(.worldRules(try rules("")))
    #expect(rig.relay(spawn()) == [1, 3])
  }

  @Test(arguments: [1, 3] as [UInt64]) func classZeroContinuesNoScriptThatPaysOthers(destination: UInt64) throws {
    var rig = try Rig.permitStage()
    rig.login(Person.visitor)
    let scripts = ["Exchange", "Guide"].map { fields([2: [call("sleep2", ["5"], by: $0)]]) }
    let arrived = try rig.carry(fields([5: [fields([1: scripts])]]), from: 2, to: destination)
    #expect(try arrived.message(5).lists[1] == (destination == 1 ? [scripts[1]] : scripts))
  }

  @Test func aVolunteerCannotBlameItsCarriedScriptsOnAnother() throws {
    var rig = try Rig.permitStage()
    rig.login(Person.visitor)
    #expect(try rig.carry(RecordFields(numbers: [10: 3]).encoded, from: 2, to: 1).numbers[10] == 2)
  }

  @Test func classZeroLearnsWhichVolunteerHasLeftTheShardsScripts() throws {
    var rig = try Rig.permitStage()
    let (reign, stream) = (Made.reign(2, host: 1, epoch: 2), StreamID(9))
    rig.handle(.owner(reign.shard, reign))
    rig.handle(.streamOpened(stream, reign, process: ProcessNumber(9), door: Made.door(9)))
    rig.up(stream, reign, Made.login(Made.door(8)))
    rig.up(stream, reign, Made.mapList(Rig.shardMaps(2)))
    rig.handle(.streamExtended(stream, isLogged: true))
    #expect(rig.relays[stream]?.first { $0.topic == RelayTopic.hello.rawValue }?.body == [2, 0, 0, 0, 0, 0, 0, 0])
  }

  @Test(arguments: [true, false]) func aTimerThatPaysLeavesAVolunteerOnlyIfItCameWithThePlayer(came: Bool) throws {
    var rig = try Rig.permitStage()
    let session = fields([1: [fields([4: [fields([1: [Array("Bank::OnReward".utf8)]])]])]])
    rig.login(Person.visitor, at: 1)
    _ = try rig.carry(came ? session : fields([1: [[]]]), from: 1, to: 2)
    #expect(try rig.carry(session, from: 2, to: 1).message(1).messages(4).count == (came ? 1 : 0))
  }
}
