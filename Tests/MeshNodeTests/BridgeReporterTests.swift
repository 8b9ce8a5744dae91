import Control
import MeshNode
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

/// What people are told of a bridge, from the multiplexer to the reply.
@Suite("Reports of the bridge and of players")
struct BridgeReporterTests {
  private static let prontera = ShardID(rawValue: 1)
  private static let payon = ShardID(rawValue: 2)
  private static let home = HostID(rawValue: 0xa)
  private static let other = HostID(rawValue: 0xb)
  private static let player = PlayerKey(account: 2_000_113, character: 150_113)
  private static let reign = Reign(shard: prontera, host: other, epoch: Epoch(41))

  private static func reporter(_ sight: RathenaSight, _ notes: BridgeNotes, own: HostID = home) -> BridgeReporter {
    BridgeReporter(
      now: Now(monotonic: 9_000_000_000, wall: 100_000_000_000), own: own, sight: sight, notes: notes,
      charServer: "127.0.0.1:6121",
      hosts: { HostName(id: $0.description, name: $0 == home ? "home" : "prt-1") },
      shards: { BridgeReporter.Shard(name: $0 == prontera ? "prt" : "pay", maps: $0 == prontera ? 2 : 1) })
  }

  /// A bridge that serves, with one map-server and one player; the shard `pay` has an owner and no map-server.
  private static func bridge() throws -> Multiplexer {
    var multiplexer = Multiplexer(settings: MultiplexerSettings(user: "s1", password: "p1"))
    var effects = MultiplexerEffects(buffer: MessageBuffer())
    var now = Now(monotonic: 1_000_000_000, wall: 10_000_000_000)
    func handle(_ input: MultiplexerInput) {
      multiplexer.handle(input, now: now, into: &effects)
      effects.removeAll()
    }
    func down(_ bytes: [UInt8]) { bytes.withUnsafeBytes { handle(.upstream($0)) } }
    var sequence: UInt64 = 0
    func up(_ bytes: [UInt8]) {
      sequence += 1
      bytes.withUnsafeBytes { handle(.frame($0, StreamID(1), reign.epoch, sequence: sequence)) }
    }
    func map(_ name: String) throws -> LinkMapName { try #require(LinkMapName(name)) }
    let maps = [try map("prontera"), try map("prt_in")]
    handle(.world([ServedShard(shard: prontera, maps: maps), ServedShard(shard: payon, maps: [try map("payon")])]))
    for host in [home, other] { handle(.host(host, trustClass: 0)) }
    handle(.active(true))
    handle(.upstreamOpened)
    down([0xf9, 0x2a, 0, 0x8c, 0x38, 8, 0, 1, 2, 3, 4])
    down(
      written(53) {
        $0.command(Command.welcome)
        $0.u16(53)
        $0.zeros(49)
      } + [0x1b, 0x2b, 8, 0, 8, 0, 8, 0])
    for reign in [reign, Reign(shard: payon, host: home, epoch: Epoch(3))] {
      handle(.owner(reign.shard, reign))
      handle(.caughtUp(reign))
    }
    let address = LinkAddress(ipv4: 0x0a00_0001, port: 7_001)
    handle(.streamOpened(StreamID(1), reign, process: ProcessNumber(1), door: address))
    handle(.streamExtended(StreamID(1), isLogged: false))
    up(written(60) { $0.loginFrame(user: "s1", password: "p1", address: address) })
    up(written(36) { $0.mapListFrame(maps) })
    up(
      written(20) {
        $0.command(Command.authRequest)
        $0.u32(player.account)
        $0.u32(player.character)
        $0.zeros(10)
      })
    now.wall = 20_000_000_000
    down(
      written(25 + CharStatus.usualSize) {
        $0.command(Command.authAccepted)
        $0.u16(UInt16(25 + CharStatus.usualSize))
        $0.u32(player.account)
        $0.zeros(17)
        $0.u32(player.character)
        $0.u32(player.account)
        $0.zeros(169 - 8)
        $0.linkText("Ayla", size: 24)
        $0.zeros(238 - 193)
        $0.linkMapName(maps[0])
        $0.zeros(CharStatus.usualSize - 254)
      })
    // Of somebody who is not there.
    up(written(10) { $0.characterFrame(Command.characterOffline, PlayerKey(account: 7, character: 7)) })
    up([0xfe, 0x2a, 1, 0])
    return multiplexer
  }

  private static func serving() throws -> RathenaSight {
    var sight = RathenaSight()
    sight.bridge = home
    sight.isActive = true
    sight.multiplexer = try bridge()
    return sight
  }

  @Test func refusalsForAMissingRoleAreShownOnAnyHost() {
    var sight = RathenaSight()
    sight.roleRefusals = 3
    #expect(Self.reporter(sight, BridgeNotes(at: 0)).status.refused == [RefusalCount(.missingRole, 3)])
  }

  @Test("the bridge tells of all map-servers, and that one is missing")
  func status() throws {
    var notes = BridgeNotes(at: 5_000_000_000)
    notes.follow(.bridge(.active(true)), at: 6_000_000_000)
    notes.follow(.bridge(.multiplexer(.upstreamReady)), at: 10_000_000_000)
    let reporter = Self.reporter(try Self.serving(), notes)
    let reply = reporter.status
    #expect(reply.verdict.health == .degraded)
    #expect(
      reply.verdict.sentence == "linked to the char-server for 00:01:30; 1 of 2 shards has no map-server in the game")
    #expect(reply.view.role == .active && reply.activeSince == Timestamp(seconds: 6))
    #expect(reply.servers.map(\.state) == [.missing, .serving] && reply.servers.map(\.shard) == ["pay", "prt"])
    #expect(reply.servers.map(\.epoch) == [3, 41] && reply.players == 1)
    #expect(reply.maps == .init(world: 3, announced: 3, leftOut: 0) && reply.charServer?.heardSecondsAgo == 8)
    #expect(reply.refused == [RefusalCount(.playerElsewhere, 1)])
    let frames = reporter.frames
    #expect(frames.latest.map(\.command) == ["2b17"] && frames.latest.first?.host.name == "prt-1")
    #expect(frames.latest.first?.at == Timestamp(seconds: 20) && frames.bridge?.up ?? 0 > 3)
    #expect(reporter.queue.shards.isEmpty && reporter.queue.waiting?.frames == 0)
  }

  @Test("since when the char-server is away, and why it does not take the link")
  func charServer() throws {
    var notes = BridgeNotes(at: 5_000_000_000)
    var sight = try Self.serving()
    var effects = MultiplexerEffects(buffer: MessageBuffer())
    sight.multiplexer?.handle(.upstreamClosed, now: Now(monotonic: 0, wall: 0), into: &effects)
    for event in effects.events { notes.follow(.bridge(.multiplexer(event)), at: 7_000_000_000) }
    // It was never linked, as far as these notes go.
    #expect(notes.charServerSince == 5_000_000_000)
    notes.follow(.bridge(.multiplexer(.upstreamReady)), at: 20_000_000_000)
    notes.follow(.bridge(.multiplexer(.upstreamLost)), at: 60_000_000_000)
    notes.follow(.bridge(.multiplexer(.upstreamLost)), at: 70_000_000_000)
    #expect(Self.reporter(sight, notes).status.verdict.sentence.hasPrefix("the char-server is away for 00:00:40"))
    notes.follow(.bridge(.multiplexer(.upstreamRefused(3))), at: 71_000_000_000)
    #expect(Self.reporter(sight, notes).status.verdict.health == .unhealthy)
    notes.follow(.bridge(.multiplexer(.upstreamReady)), at: 72_000_000_000)
    #expect(notes.trouble == nil && notes.isLinked)
  }

  @Test("frames a second are those of the last seconds")
  func rates() {
    var notes = BridgeNotes(at: 0)
    var counters = MultiplexerCounters()
    for second in 0..<30 as Range<UInt64> {
      notes.sample(counters, at: second * 1_000_000_000)
      if second == 0 { #expect(notes.rates == nil) }
      counters.passedUp += second < 15 ? 1_000 : 10
      counters.passedDown += 3
    }
    #expect(notes.rates?.up == 10 && notes.rates?.down == 3)
  }

  @Test("players by map, by shard and by name")
  func players() throws {
    let reporter = Self.reporter(try Self.serving(), BridgeNotes(at: 0))
    func ask(_ place: BridgeReporter.Place?, after: UInt32 = 0) -> PlayersReply {
      reporter.players(at: place, after: after, limit: 10, guests: [])
    }
    let all = ask(nil)
    let ayla = PlayerReport(
      account: 2_000_113, character: 150_113, name: "Ayla", state: .playing, shard: "prt", epoch: 41,
      host: HostName(id: Self.other.description, name: "prt-1"), map: "prontera", since: Timestamp(seconds: 20))
    #expect(all.players == [ayla] && all.total == 1 && !all.more)
    #expect(ask(nil, after: 2_000_113).players.isEmpty)
    #expect(ask(.init(shard: Self.prontera, map: "prontera")).players == [ayla])
    let inside = ask(.init(shard: Self.prontera, map: "prt_in"))
    #expect(inside.players.isEmpty && inside.elsewhere == 1 && inside.shard == "prt" && inside.map == "prt_in")
    #expect(ask(.init(shard: Self.prontera, map: nil)).players == [ayla])
    #expect(ask(.init(shard: Self.payon, map: nil)).players.isEmpty)
    for name in ["ayla", "2000113", "150113"] {
      let reply = try #require(reporter.player(name, guests: []))
      #expect(reply.player == ayla && reply.x == nil)
      #expect(reply.events.map(\.kind) == [.entered] && reply.events.first?.shard == "prt")
    }
    #expect(reporter.player("7", guests: []) == nil)
    // The door at the same host has seen him walk.
    let place = DoorPlace(map: try #require(LinkMapName("prt_in")), x: 3, y: 4)
    let guest = DoorGuest(player: Self.player, reign: Self.reign, place: place, isServed: true)
    let here = try #require(reporter.player("Ayla", guests: [guest]))
    #expect(here.player.map == "prt_in" && here.x == 3 && here.y == 4)
  }

  @Test("another host tells who the bridge is, its own map-servers, and the players at its door")
  func elsewhere() throws {
    var sight = RathenaSight()
    sight.bridge = Self.home
    sight.runsMapServers = true
    sight.isBridgeReached = true
    var counters = HostLinkCounters()
    counters.fromMapServer = 17
    sight.links = [
      LinkSight(reign: Self.reign, state: .serving, isOwner: true, users: 3, counters: counters),
      LinkSight(
        reign: Reign(shard: Self.payon, host: Self.other, epoch: .none), state: .standby, isOwner: false, users: 0,
        counters: counters),
    ]
    sight.saves = [(Self.reign, 2, 400)]
    sight.frameCounts.fromMapServer = [0x3001: 2, 0x0b01: 5]
    sight.frameCounts.toMapServer = [0x3001: 1, 0x2afd: 3]
    var notes = BridgeNotes(at: 0)
    notes.follow(.door(.mapDoor(Self.player.account, .limbo(.lost, silence: 0))), at: 30_000_000_000)
    notes.follow(.door(.mapDoor(Self.player.account, .reentered(.lost, after: 5))), at: 31_000_000_000)
    let reporter = Self.reporter(sight, notes, own: Self.other)
    let reply = reporter.status
    #expect(reply.verdict == Verdict(health: .ok, sentence: "home is the bridge; here: 1 map-server, 3 players"))
    #expect(reply.servers.map(\.state) == [.serving, .standby] && reply.charServer == nil && reply.maps == nil)
    #expect(reporter.frames.bridge == nil && reporter.frames.links.fromServers == 34)
    #expect(
      reporter.frames.commands?.map { "\($0.command) \($0.fromServers) \($0.toServers)" }
        == ["0b01 5 0", "2afd 0 3", "3001 2 1"])
    #expect(reporter.queue.shards.map(\.saves) == [2] && reporter.queue.outbox.bytes == 400)
    let guest = DoorGuest(player: Self.player, reign: Self.reign, place: nil, isServed: false)
    let players = reporter.players(at: nil, after: 0, limit: 10, guests: [guest])
    #expect(players.players.map(\.state) == [.limbo] && players.players.first?.door?.name == "prt-1")
    let player = try #require(reporter.player("2000113", guests: [guest]))
    #expect(player.events.map(\.kind) == [.limbo, .served] && player.events.first?.cause == .lost)
    #expect(reporter.player("Ayla", guests: [guest]) == nil)
    sight.isBridgeReached = false
    #expect(Self.reporter(sight, notes, own: Self.other).status.verdict.health == .degraded)
    sight.isBridgeReached = true
    sight.unserved = [Reign(shard: Self.payon, host: Self.other, epoch: Epoch(4))]
    #expect(
      Self.reporter(sight, notes, own: Self.other).status.verdict.sentence
        == "home is the bridge; 1 of 2 shards has no map-server in the game")
  }
}
