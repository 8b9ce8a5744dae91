import Gossip
import Hashing
import MapShard
import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import SecureChannel
import Testing
import Wire
import WorldData

/// A host with a map door, and the bridge on another one.
@Suite struct RathenaJointTests {
  private let own: Stage
  private let bridge: Stage
  private let player = PlainConnectionID(PlainConnectionID.acceptedBit | 1)

  init() throws {
    (own, bridge) = try Stage.acquainted(TestNetwork())
    let salt = try #require([UInt8](repeating: 3, count: 16).withUnsafeBytes { ShortHash(key: $0) })
    let seats =
      [bridge, own].map { VoterSeat(host: $0.host, store: 1) } + [VoterSeat(host: HostID(rawValue: 5), store: 1)]
    own.command(
      .steward(
        .activate(
          ActiveWorld(
            version: 1, salt: salt, rules: PlacementRules(), voters: VoterSetDescription(number: 1, voters: seats),
            shards: [ActiveWorld.Shard(id: ShardID(rawValue: 1), maps: 1)]))))
    own.script.lives[bridge.host] = Life(rawValue: 9)
    for _ in 0..<80 {
      for stage in [own, bridge] { stage.run(milliseconds: 100) }
      Stage.exchange(own, bridge)
    }
    var duties = RathenaDuties()
    duties.isDoor = true
    duties.doorLimit = 10
    own.handle(.rathena(.begin(duties)))
  }

  /// The steward says who the bridge is.
  private func nameBridge() throws {
    var entry = DirectoryEntry(shard: ShardID(reserved: "@bridge"))
    entry.owner = bridge.host
    entry.epoch = Epoch(1)
    entry.version = 1
    let mark = DirectoryMark(steward: bridge.host, life: Life(rawValue: 9), version: 1)
    let body = try #require(StewardMessage.directory(DirectoryPart(after: 0, mark: mark, entries: [entry])).encoded())
    own.channelSays(.linkFrame(bridge.host, .register, body))
  }

  /// First bytes of what the bridge is told.
  private func said() -> [UInt8] {
    own.script.takeCommands().compactMap { command in
      if case .linkFrame(.charLink, let body, bridge.host, _) = command { body.first } else { nil }
    }
  }

  private func playerComes() {
    let first: [UInt8] =
      [0x36, 0x04, 0x80, 0x84, 0x1e, 0x00, 0xf0, 0x49, 0x02, 0x00] + [UInt8](repeating: 1, count: 13)
    own.handle(.rathena(.accepted(player, .player)))
    first.withUnsafeBytes { own.handle(.rathena(.received(player, $0))) }
  }

  /// Until then the shell may close it: a few bytes would hold a place for ever.
  @Test func whoHasSaidWhoHeIsMayBeSilent() throws {
    func greets(_ connection: PlainConnectionID, _ bytes: [UInt8]) -> Bool {
      own.actions.removeAll()
      bytes.withUnsafeBytes { own.handle(.rathena(.received(connection, $0))) }
      return own.actions.contains { if case .greeted(connection) = $0 { true } else { false } }
    }
    let rest = [UInt8](repeating: 1, count: 20)
    own.handle(.rathena(.accepted(player, .player)))
    #expect(!greets(player, [0x36]) && !greets(player, [0x04] + rest))
    #expect(greets(player, [1]) && !greets(player, [0x7d, 0x00]))
    let newcomer = PlainConnectionID(PlainConnectionID.acceptedBit | 2)
    own.handle(.rathena(.accepted(newcomer, .charClient)))
    #expect(!greets(newcomer, [0x65]) && !greets(newcomer, [0x00] + rest.prefix(14)))
    #expect(greets(newcomer, [1]) && !greets(newcomer, [0x87, 0x01]))
  }

  @Test func bridgeShardIsTheReservedOne() { #expect(ShardID.bridge == ShardID(reserved: "@bridge")) }

  @Test func theHelloOfThePreviousReleaseChangesNothing() throws {
    try nameBridge()
    playerComes()
    own.channelSays(.linkUp(bridge.host))
    own.script.commands = []
    own.channelSays(.linkFrame(bridge.host, .charLink, [13, 16, 0]))
    #expect(own.script.takeCommands().allSatisfy { if case .linkCredit = $0 { true } else { false } })
  }

  @Test func aHostWhoseCertificateHasNotArrivedCausesNoWarning() {
    let stranger = HostID(rawValue: 5)
    own.channelSays(.linkUp(stranger))
    own.events = []
    let message = [UInt8](repeating: 1, count: 4).withUnsafeBytes { CharLinkMessage.FromHost.home($0).encoded() }
    own.channelSays(.linkFrame(stranger, .charLink, message))
    #expect(own.node.rathena.sight.roleRefusals == 0)
    #expect(!own.events.contains { if case .rathena(.fromHome) = $0 { true } else { false } })
  }

  @Test func refusalsForAMissingRoleAreCounted() {
    own.channelSays(.linkUp(bridge.host))
    own.events = []
    for stream: UInt64 in 1...3 {
      own.channelSays(
        .linkFrame(bridge.host, .players, PlayerMessage.open(stream, ShardID(rawValue: 1), Epoch(1)).encoded()))
    }
    let announced = own.events.compactMap {
      if case .rathena(.missingRole(bridge.host, .door, let count)) = $0 { count } else { nil }
    }
    #expect(own.node.rathena.sight.roleRefusals == 3 && announced == [1, 2])
  }

  /// It waited for a link that was not there, and all that came later waited behind it.
  @Test func whatIsSaidWithoutALinkStandsInNobodysWay() throws {
    own.script.linkRoom = 0
    try nameBridge()
    playerComes()
    #expect(said() == [])
    own.script.linkRoom = 1 << 20
    own.channelSays(.linkUp(bridge.host))
    // The door's question, and that the player can change doors.
    let reports: [UInt8] = [7, 7]
    #expect(said() == reports, "his door asks again")
    own.channelSays(.linkDown(bridge.host))
    own.handle(.rathena(.closed(player)))
    #expect(said() == [])
    own.channelSays(.linkUp(bridge.host))
    playerComes()
    #expect(said() == reports)
  }
}
