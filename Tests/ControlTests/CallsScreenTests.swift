import Control
import Testing

@Suite("The screen of calls between shards")
struct CallsScreenTests {
  static let reply: CallsReply = {
    var reply = CallsReply(
      at: Samples.now, view: BridgeSamples.frames.view,
      misses: [
        miss("bg_warp", "Referee", "prontera", "bat_a01", count: 12),
        miss("npcshopattach", "Trader\u{1b}[2J", "geffen", "Stall#1\tprontera", count: 30),
        miss("duplicate", "Cloner", "payon", "izlude"), miss("marriage", "Priest", "prontera", "Ann"),
        miss("bg_warp", "Arena", "", "bat_a01"),
      ], otherMisses: 3, conflicts: [.init(key: "$visits", count: 2), .init(key: ".nBank\t.total", count: 5)],
      refusals: [refusal])
    (reply.relayed, reply.variables) = (9_000, 120)
    return reply
  }()

  private static var refusal: CallsReply.Refusal {
    var refusal = CallsReply.Refusal(
      host: HostName(id: "00000000000000aa", name: "gef-1"), reason: .operatorOnly, count: 4)
    (refusal.shard, refusal.command, refusal.target) = ("towns", "getitem", "501")
    (refusal.npc, refusal.place) = ("Santa\u{1b}[2J", "npc/gifts.txt:7")
    return refusal
  }

  private static func miss(_ command: String, _ npc: String, _ map: String, _ target: String, count: UInt64 = 1)
    -> CallsReply.Miss
  {
    CallsReply.Miss(
      shard: "towns", command: command, npc: npc, map: map, target: target, count: count,
      isMap: ["prontera", "geffen", "payon", "izlude", "bat_a01"].contains)
  }

  @Test("it shows each miss with its NPC, and no control character that a host has sent")
  func screen() {
    let screen = CallsScreen(CallsScreenTests.reply, for: Terminal(isTerminal: true))
    Golden.expect(screen.text, is: "bridge-calls")
    Golden.expect(screen.plain(header: true), is: "bridge-calls-plain")
    #expect(!(screen.text + screen.plain(header: true)).contains("\u{1b}[2J"))
  }

  @Test("misses that share a map share a shard line")
  func shardLines() {
    let shared = "shard with_bat_a01: bat_a01 geffen prontera"
    #expect(
      CallsScreenTests.reply.misses.map(\.shardLine) == [shared, shared, nil, "shard with_izlude: izlude payon", nil])
  }

  @Test("text that is no map of the world never reaches a shard line")
  func foreignText() {
    let misses = [Self.miss("x", "N", "payon\nauto 1", "geffen"), Self.miss("x", "N", "payon", "N\tgeffen\nauto 1")]
    let reply = CallsReply(at: Samples.now, view: BridgeSamples.frames.view, misses: misses)
    #expect(reply.misses.map(\.shardLine) == [nil, nil])
  }

  @Test("a volunteer's miss has class 0 as its cure, and no change of the shards")
  func volunteer() {
    var misses = [Self.miss("setbattleflag", "Rates", "", "all shards"), Self.miss("x", "N", "payon", "geffen")]
    for index in misses.indices { misses[index].label = CallsReply.classZeroLabel }
    let reply = CallsReply(at: Samples.now, view: BridgeSamples.frames.view, misses: misses)
    let text: String = CallsScreen(reply, for: Terminal(isTerminal: false)).text
    #expect(text.contains("\n  Mesh_Class0:\n") && !text.contains("auto 1") && !text.contains("shard with_"))
  }

  @Test("misses beyond the limit are still counted")
  func limit() {
    let misses = (1...CallsReply.listLimit + 2).map { Self.miss("x", "N\($0)", "payon", "geffen", count: UInt64($0)) }
    let reply = CallsReply(at: Samples.now, view: BridgeSamples.frames.view, misses: misses, otherMisses: 10)
    #expect(reply.misses.count == CallsReply.listLimit && reply.otherMisses == 13)
    #expect(reply.missedCalls == misses.reduce(10) { $0 + $1.count })
  }

  @Test("another host names the bridge")
  func elsewhere() {
    let reply = CallsReply(at: Samples.now, view: BridgeSamples.framesElsewhere.view)
    #expect(CallsScreen(reply, for: Terminal(isTerminal: false)).text.contains("is the bridge"))
  }
}
