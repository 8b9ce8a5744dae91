import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Multiplexer: what people see of it")
struct BridgeSightsTests {
  private let one = StreamID(1)
  private let player = Made.player(1)

  /// `frame` with a name and a place in its character's data, which begin at `status`.
  private static func named(_ frame: [UInt8], at status: Int, _ name: String, on map: String) -> [UInt8] {
    var frame = frame
    frame.replaceSubrange((status + 169)..<(status + 193), with: written(24) { $0.linkText(name, size: 24) })
    frame.replaceSubrange((status + 238)..<(status + 254), with: written(16) { $0.linkMapName(Made.map(map)) })
    return frame
  }

  private static func accepted(
    _ player: PlayerKey, _ name: String, on map: String, changing: Bool = false
  ) -> [UInt8] {
    named(Made.authAccepted(player, changing: changing, size: CharStatus.usualSize), at: 25, name, on: map)
  }

  private static func save(_ player: PlayerKey, on map: String, final: Bool = false) -> [UInt8] {
    named(Made.save(player, final: final, size: CharStatus.usualSize), at: 13, "Another", on: map)
  }

  @Test("names come with the login, maps with each save; who has left is known still")
  func charactersAreSeen() throws {
    var rig = Rig.stage(serving: 2)
    rig.now.wall = 100
    rig.up(one, Rig.reign(1), Made.authRequest(player))
    rig.down(Self.accepted(player, "Ayla", on: "map1"))
    rig.now.wall = 200
    rig.up(one, Rig.reign(1), Self.save(player, on: "in1"))
    var seen = try #require(rig.multiplexer.player(named: "aylA"))
    #expect(seen.row == PresenceRow(player: player, reign: Rig.reign(1)) && seen.door == nil)
    #expect(seen.character?.name == "Ayla" && seen.character?.map == Made.map("in1"))
    #expect(seen.character?.since == 100 && seen.character?.at == 200)
    #expect(rig.multiplexer.player(account: player.account) == seen)
    #expect(rig.multiplexer.player(character: player.character) == seen)
    rig.up(one, Rig.reign(1), Self.save(player, on: "map1", final: true))
    rig.down(Made.saveAnswer(player))
    #expect(rig.multiplexer.player(account: player.account) == nil)
    seen = try #require(rig.multiplexer.player(named: "Ayla"))
    #expect(seen.row == nil && seen.character?.map == Made.map("map1"))
    #expect(rig.multiplexer.player(named: "Bora") == nil)
    // Another bridge knows better from now on.
    rig.handle(.active(false))
    #expect(rig.multiplexer.player(named: "Ayla") == nil)
  }

  @Test("a build whose fields may stand elsewhere tells no names")
  func otherBuild() {
    var rig = Rig.stage(serving: 1)
    rig.enter(player, at: 1)
    #expect(rig.multiplexer.player(account: player.account)?.row != nil)
    #expect(rig.multiplexer.player(account: player.account)?.character == nil)
  }

  @Test("players come by account, in slices and by shard")
  func slices() {
    var rig = Rig.stage(serving: 2)
    for number in [5, 3, 9, 1] as [UInt32] { rig.enter(Made.player(number), at: number == 9 ? 2 : 1) }
    func accounts(_ after: UInt32, _ limit: Int) -> ([UInt32], Bool) {
      let slice = rig.multiplexer.players(after: after, limit: limit)
      return (slice.players.map { $0.player.account - 2_000_000 }, slice.more)
    }
    #expect(accounts(0, 4) == ([1, 3, 5, 9], false))
    #expect(accounts(0, 3) == ([1, 3, 5], true))
    #expect(accounts(2_000_005, 3) == ([9], false))
    #expect(accounts(2_000_009, 3) == ([], false))
    #expect(rig.multiplexer.players(of: ShardID(rawValue: 1)).map(\.player) == [1, 3, 5].map(Made.player))
  }

  @Test("map-servers: missing, starting, standing by, serving, fenced")
  func mapServers() {
    var rig = Rig.stage(serving: 2, shards: 4)
    rig.ownersCatchUp = false
    // Of shard 1 another host has one ready; shard 2 gets another owner, whose map-server has to wait for saves.
    rig.handle(
      .streamOpened(StreamID(21), Made.reign(1, host: 9, epoch: 0), process: ProcessNumber(1), door: Made.door(9)))
    rig.up(StreamID(21), Made.reign(1, host: 9, epoch: 0), Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_021)))
    rig.up(StreamID(21), Made.reign(1, host: 9, epoch: 0), Made.mapList(Rig.shardMaps(1)))
    let next = Made.reign(2, host: 9, epoch: 2)
    rig.handle(.owner(next.shard, next))
    func states() -> [String] {
      rig.multiplexer.mapServers.map { server in
        "\(server.reign.shard.rawValue) at \(server.reign.host.rawValue) \(server.state)"
          + (server.waitsFor.map { " \($0)" } ?? "")
      }
    }
    #expect(states() == ["1 at 1 serving", "1 at 9 standby", "2 at 2 fenced", "2 at 9 missing"])
    rig.handle(.streamOpened(StreamID(22), next, process: ProcessNumber(2), door: Made.door(9)))
    #expect(states().last == "2 at 9 starting")
    rig.up(StreamID(22), next, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_022)))
    rig.up(StreamID(22), next, Made.mapList(Rig.shardMaps(2)))
    #expect(states().last == "2 at 9 starting leftSaves")
    rig.handle(.caughtUp(next))
    #expect(states().last == "2 at 9 serving")
    let counts = rig.multiplexer.mapCounts
    #expect(counts.world == 8 && counts.announced == 4 && counts.leftOut == 0)
  }

  @Test("refusals of one kind are one entry, the latest last, and their number has an end")
  func refusals() {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 1)
    let elsewhere = Made.save(player)
    for wall in [10, 20, 30] as [UInt64] {
      rig.now.wall = wall
      rig.up(StreamID(2), Rig.reign(2), elsewhere)
      if wall == 20 { rig.up(StreamID(2), Rig.reign(2), Made.offline(player)) }
    }
    let entries = rig.multiplexer.refusals.entries
    #expect(entries.map(\.command) == [Command.characterOffline, Command.saveCharacter])
    #expect(entries.map(\.count) == [1, 3] && entries.map(\.at) == [20, 30])
    #expect(entries.allSatisfy { $0.reign == Rig.reign(2) && $0.refusal == .notHere })
    for epoch in 10...100 as ClosedRange<UInt64> {
      rig.handle(.owner(ShardID(rawValue: 2), Rig.reign(2, epoch: epoch)))
      rig.up(StreamID(2), Rig.reign(2, epoch: epoch), elsewhere)
    }
    #expect(rig.multiplexer.refusals.entries.count == LastRefusals.limit)
    #expect(rig.multiplexer.refusals.entries.last?.reign.epoch == Epoch(100))
  }

  @Test("a player's way from one map-server to the next is written down")
  func diary() {
    var rig = Rig.stage(serving: 1)
    let door = Made.doorID(1)
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.enter(player, at: 1)
    let next = Made.reign(1, host: 9, epoch: 2)
    let question = DoorReport.reenter(
      Made.doorPlayer(1), from: Rig.reign(1), place: DoorPlace(map: Made.map("map1"), x: 1, y: 2), isDead: false,
      cause: .lost)
    rig.handle(.streamClosed(one))
    // A door that has waited long enough asks again.
    for _ in 0..<2 { rig.handle(.door(door, question)) }
    #expect(rig.multiplexer.player(account: player.account)?.door == door.host)
    rig.handle(.owner(next.shard, next))
    rig.handle(.streamOpened(StreamID(11), next, process: ProcessNumber(11), door: Made.door(9)))
    rig.up(StreamID(11), next, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_011)))
    rig.up(StreamID(11), next, Made.mapList(Rig.shardMaps(1)))
    rig.up(StreamID(11), next, Made.authRequest(player))
    rig.down(Made.authAccepted(player, changing: true))
    rig.handle(.door(door, .closed))
    rig.up(StreamID(11), next, Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    let news = rig.multiplexer.diary.entries(of: player.account).map(\.news)
    #expect(news == [.entered(Rig.reign(1)), .limbo(.lost, from: Rig.reign(1)), .served(next), .left])
    #expect(rig.multiplexer.diary.entries(of: 7).isEmpty)
  }

  @Test("the diary keeps the last news of all players")
  func diaryHasAnEnd() {
    var diary = PlayerDiary()
    for number in 0..<UInt64(PlayerDiary.limit + 10) {
      diary.note(number < 20 ? 1 : 2, number.isMultiple(of: 2) ? .left : .limbo(.lost, from: nil), at: number)
    }
    #expect(diary.entries(of: 1).map(\.at) == Array(10..<20))
    #expect(diary.entries(of: 2).count == PlayerDiary.limit - 10)
    #expect(diary.entries(of: 2).last?.at == UInt64(PlayerDiary.limit + 9))
  }

  @Test("what waits for the char-server is told by reign, with its age")
  func waiting() {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 1)
    rig.enter(Made.player(2), at: 2)
    rig.handle(.upstreamClosed)
    #expect(rig.multiplexer.waitingFrames.since == nil && !rig.multiplexer.isLinked)
    for (wall, number) in [(10, 1), (20, 2), (30, 1)] as [(UInt64, UInt64)] {
      rig.now.wall = wall
      rig.up(StreamID(number), Rig.reign(number), Made.save(Made.player(UInt32(number))))
    }
    // The later save of one character takes the place of the earlier one.
    let frames = rig.multiplexer.waitingFrames
    #expect(frames.count == 2 && frames.bytes == 2 * 20 && frames.since == 20)
    #expect(frames.byReign == [Rig.reign(1): 1, Rig.reign(2): 1])
    rig.connect()
    #expect(rig.multiplexer.waitingFrames.since == nil && rig.multiplexer.waitingFrames.byReign.isEmpty)
  }
}
