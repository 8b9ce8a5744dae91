import Control
import Testing

@Suite("Screens about the extension")
struct MapStateScreenTests {
  static var state: MapStateReply {
    var state = MapStateReply(shard: "prt", source: .owner)
    let respawn = Timestamp(seconds: ShardSamples.placement.at.seconds + 7_260)
    state.bosses = [
      .init(map: "prontera", name: "Baphomet\u{1b}[2J", respawnAt: respawn, hp: 0, maximumHp: 668_000, x: 0, y: 0),
      .init(map: "prt_sewb4", name: "Golden Thief Bug", respawnAt: nil, hp: 91_000, maximumHp: 222_750, x: 100, y: 92),
    ]
    state.counts = [.init(type: "boss", records: 2), .init(type: "ground_item", records: 1_400)]
    (state.bytes, state.isLogged, state.lagSeconds) = (84_000, true, 0.004)
    state.lastRestore = .init(
      at: Timestamp(seconds: Samples.now.seconds - 60), applied: 2, dropped: 1, seconds: 0.012,
      reduction: "the stored state is incomplete")
    state.reports = ["NPC `Gone\u{1b}[2J` no longer exists"]
    return state
  }

  private func text(_ name: String, _ state: MapStateReply = MapStateScreenTests.state) -> String {
    var reply = ShardSamples.placement
    (reply.map, reply.mapState) = (name, state)
    return PlacementScreen(for: Terminal(isTerminal: true)).facts(reply)
  }

  @Test func aShardShowsAllBossesAndAMapItsOwn() {
    Golden.expect(text("prt"), is: "map-state")
    #expect(!text("prt").contains("\u{1b}[2J"))
    #expect(text("prontera").contains("respawns in 02:0") && !text("prontera").contains("Golden Thief Bug"))
  }

  @Test func missingStateIsExplained() {
    #expect(text("prt", MapStateReply(shard: "prt", source: .none)).contains("no replica on this host"))
    #expect(text("prt", MapStateReply(shard: "prt", source: .owner)).contains("none"))
  }

  @Test func explainSaysWhyAShardStays() {
    var reply = ShardSamples.placement
    reply.staysForGame = true
    let text = PlacementScreen(for: Terminal(isTerminal: false)).text(reply)
    #expect(text.contains("not moved for balance") && !text.contains("gives this shard away"))
  }

  @Test func statusNamesTheHosts() {
    var reply = Samples.healthy
    reply.extensions = [
      HostExtension(host: HostName(id: reply.own.id, name: "home"), state: .active, version: 1),
      HostExtension(host: HostName(id: "00000000000000aa", name: "pay-1"), state: .absent, version: nil),
    ]
    #expect(
      StatusScreen.text(reply, for: Terminal(isTerminal: false)).contains(
        "extension active on home, missing on pay-1\n"))
    #expect(StatusScreen.plain(reply).contains("\nextension\tactive\n"))
  }
}
