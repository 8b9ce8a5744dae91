import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Map-servers of a host")
struct MapServerKeeperTests {
  private typealias Rig = KeeperRig

  /// A rig with one owner's map-server that has players.
  private func serving(isHeld: Bool = false) throws -> (KeeperRig, MapServer) {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1)]))
    let server = try #require(rig.server(1))
    rig.say(.linked, .serving, of: server)
    return (rig, server)
  }

  @Test("ports are the lowest free ones and stay with their shards, process numbers go on from the last life")
  func portsAndNumbers() throws {
    var rig = Rig(after: 70)
    rig.handle(.wishes([Rig.wish(1), Rig.wish(2, isOwner: false), Rig.wish(3)]))
    // Owners first.
    #expect(rig.server(1) == MapServer(shard: ShardID(rawValue: 1), process: ProcessNumber(71), port: 17_002))
    #expect(rig.server(3) == MapServer(shard: ShardID(rawValue: 3), process: ProcessNumber(72), port: 17_003))
    #expect(rig.server(2) == MapServer(shard: ShardID(rawValue: 2), process: ProcessNumber(73), port: 17_004))
    rig.handle(.wishes([Rig.wish(3)]))
    #expect(rig.running.map(\.server.shard.rawValue) == [3])
    rig.handle(.wishes([Rig.wish(4), Rig.wish(3), Rig.wish(1)]))
    #expect(rig.server(1)?.port == 17_002 && rig.server(4)?.port == 17_005 && rig.server(3)?.process.rawValue == 72)
  }

  @Test("a port of another program is passed over; without any port it is tried again later")
  func takenPorts() throws {
    var rig = Rig(ports: 17_002...17_003)
    rig.startsAtOnce = false
    rig.handle(.wishes([Rig.wish(1)]))
    rig.handle(.notStarted(rig.starting.removeFirst().server, .portTaken))
    #expect(rig.starting.map(\.server.port) == [17_003])
    rig.handle(.notStarted(rig.starting.removeFirst().server, .portTaken))
    #expect(rig.starting.isEmpty && rig.events == [.noPort(ShardID(rawValue: 1))])
    rig.pass(MapServerKeeper.refusalPause)
    #expect(rig.starting.map(\.server.port) == [17_002])
    // What a person has to mend is tried again, and costs the port nothing.
    rig.handle(.notStarted(rig.starting.removeFirst().server, .refused))
    rig.pass(MapServerKeeper.refusalPause - 1)
    #expect(rig.starting.isEmpty)
    rig.pass(1)
    #expect(rig.starting.map(\.server.port) == [17_002])
  }

  @Test("pauses after crashes are 0, 1, 2, 4 … 60 s, and a good life ends the row")
  func backoff() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1)]))
    func crash() throws -> UInt64? {
      rig.events.removeAll()
      rig.end(try #require(rig.server(1)))
      guard case .exited(_, .signal(11), nil, let pause)? = rig.events.first else { return nil }
      return pause
    }
    for seconds in [0, 1, 2, 4, 8, 16, 32, 60, 60] as [UInt64] {
      #expect(try crash() == Nanoseconds.seconds(seconds))
      if seconds > 0 {
        rig.pass(Nanoseconds.seconds(seconds) - 1)
        #expect(rig.server(1) == nil)
        rig.pass(1)
      }
      #expect(rig.server(1) != nil)
    }
    rig.say(.linked, .serving, of: try #require(rig.server(1)))
    for _ in 0..<60 {
      rig.pass(MapServerKeeper.silenceLimit / 2)
      rig.say(.heard, of: try #require(rig.server(1)))
    }
    // It has served: a standby elsewhere goes first.
    #expect(try crash() == Nanoseconds.milliseconds(100))
    rig.pass(Nanoseconds.milliseconds(100))
    #expect(try crash() == Nanoseconds.seconds(1))
  }

  @Test(arguments: [(20, 100), (500, 1_000), (5_000, 2_000)] as [(Int, UInt64)])
  func aReplacementWaitsLongerForTheHandoverOfACrowd(players: Int, milliseconds: UInt64) throws {
    var (rig, server) = try serving()
    var wish = Rig.wish(1)
    wish.players = players
    rig.handle(.wishes([wish]))
    rig.end(server)
    rig.pass(Nanoseconds.milliseconds(milliseconds) - 1)
    #expect(rig.server(1) == nil)
    rig.pass(1)
    #expect(rig.server(1) != nil)
  }

  @Test("a held one is frozen while players are there, and continued after SIGTERM")
  func freezing() throws {
    var (rig, server) = try serving()
    rig.handle(.wishes([Rig.wish(1, isHeld: true)]))
    #expect(rig.running.map(\.isFrozen) == [true])
    // It cannot speak, and is not blamed for it.
    rig.pass(2 * MapServerKeeper.silenceLimit)
    #expect(rig.server(1) == server)
    rig.handle(.wishes([Rig.wish(1)]))
    #expect(rig.running.map(\.isFrozen) == [false])
    rig.pass(MapServerKeeper.silenceLimit - 1)
    #expect(rig.server(1) == server)
    rig.handle(.wishes([Rig.wish(1, isHeld: true)]))
    rig.handle(.wishes([]))
    #expect(rig.running.isEmpty, "a frozen process cannot hear SIGTERM")
    #expect(rig.events.last == .exited(server, .code(0), stop: .notWished, restart: nil))
  }

  @Test("one that still loads is not frozen: nobody plays there")
  func heldWhileLoading() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1, isHeld: true)]))
    let server = try #require(rig.server(1))
    rig.say(.linked, of: server)
    #expect(rig.running.map(\.isFrozen) == [false])
    rig.say(.serving, of: server)
    #expect(rig.running.map(\.isFrozen) == [true])
  }

  @Test("who does not link, or falls silent, is killed; a host that stood still blames nobody")
  func hangs() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1)]))
    let first = try #require(rig.server(1))
    rig.pass(MapServerKeeper.linkLimit - 1)
    #expect(rig.server(1) == first)
    rig.pass(1)
    #expect(rig.events.contains(.stopping(first, .notLinked)))
    let second = try #require(rig.server(1))
    #expect(second.process > first.process)
    rig.say(.linked, of: second)
    // A standby says nothing for a minute.
    rig.pass(MapServerKeeper.standbySilenceLimit - 1)
    #expect(rig.server(1) == second)
    rig.say(.serving, of: second)
    rig.pass(MapServerKeeper.silenceLimit / 2)
    rig.say(.heard, of: second)
    rig.pass(MapServerKeeper.silenceLimit - 1)
    #expect(rig.server(1) == second)

    // The host is suspended for an hour; the deadline comes late, and the bytes that waited come after it.
    rig.now.monotonic += Nanoseconds.seconds(3_600)
    rig.handle(.stall(Nanoseconds.seconds(3_600)))
    rig.pass(0)
    #expect(rig.server(1) == second)
    rig.say(.heard, of: second)
    rig.pass(MapServerKeeper.silenceLimit)
    #expect(rig.events.contains(.stopping(second, .silent)))
    #expect(rig.events.contains(.exited(second, .signal(9), stop: .silent, restart: Nanoseconds.milliseconds(100))))
  }

  @Test func onlyTheTimeInWhichAMapServerCouldRunCountsAsSilence() throws {
    var (rig, server) = try serving()
    for _ in 0..<99 {
      rig.pass(MapServerKeeper.silenceLimit / 10)
      rig.say(.waited(MapServerKeeper.silenceLimit / 10 * 95 / 100), of: server)
    }
    #expect(rig.server(1) == server)
    rig.pass(MapServerKeeper.silenceLimit)
    #expect(rig.events.contains(.stopping(server, .silent)))
  }

  @Test("one that prints while it loads lives; one that serves may do so for a while, as when it reads scripts anew")
  func printing() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1)]))
    let server = try #require(rig.server(1))
    for _ in 0..<5 {
      rig.pass(MapServerKeeper.linkLimit - 1)
      rig.say(.printed, of: server)
    }
    #expect(rig.server(1) == server)
    rig.say(.linked, .serving, of: server)
    var silence: UInt64 = 0
    while silence + MapServerKeeper.silenceLimit < MapServerKeeper.standbySilenceLimit {
      rig.pass(MapServerKeeper.silenceLimit - 1)
      silence += MapServerKeeper.silenceLimit - 1
      rig.say(.printed, of: server)
      #expect(rig.server(1) == server)
    }
    rig.pass(MapServerKeeper.standbySilenceLimit - silence)
    #expect(rig.events.contains(.stopping(server, .silent)))
  }

  @Test("one that lost its link has the time of a start to make it anew")
  func unlinked() throws {
    var (rig, server) = try serving()
    rig.say(.unlinked, of: server)
    rig.pass(MapServerKeeper.linkLimit - 1)
    rig.say(.linked, of: server)
    rig.pass(MapServerKeeper.silenceLimit - 1)
    #expect(rig.server(1) == server)
    rig.pass(1)
    #expect(rig.events.contains(.stopping(server, .silent)))
  }

  @Test("SIGKILL follows SIGTERM after 10 s")
  func killing() throws {
    var (rig, server) = try serving()
    rig.endsWhenAsked = false
    rig.handle(.wishes([]))
    #expect(rig.running.map(\.isAsked) == [true])
    // Wished again meanwhile: the next one waits for its end.
    rig.handle(.wishes([Rig.wish(1)]))
    rig.pass(MapServerKeeper.killPause - 1)
    #expect(rig.running.map(\.server) == [server])
    rig.pass(1)
    #expect(rig.events.contains(.exited(server, .signal(9), stop: .notWished, restart: 0)))
    #expect(try #require(rig.server(1)).process > server.process)
  }

  @Test("one that prints after SIGTERM gets up to 30 s")
  func slowEnding() throws {
    var (rig, server) = try serving()
    rig.endsWhenAsked = false
    rig.handle(.wishes([]))
    for _ in 0..<5 {
      rig.pass(MapServerKeeper.longestEnding / 6)
      rig.say(.printed, of: server)
    }
    rig.pass(MapServerKeeper.longestEnding / 6 - 1)
    #expect(rig.running.map(\.server) == [server])
    rig.pass(1)
    #expect(rig.running.isEmpty)
  }

  @Test("other maps, a lost reign and an outdated process begin anew; a promotion does not")
  func renewal() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1, isOwner: false)]))
    let standby = try #require(rig.server(1))
    rig.pass(Nanoseconds.seconds(7))
    rig.say(.linked, of: standby)
    #expect(rig.keeper.loadingTime == Nanoseconds.seconds(7))
    rig.handle(.wishes([Rig.wish(1)]))
    rig.say(.serving, of: standby)
    #expect(rig.server(1) == standby)
    rig.handle(.wishes([Rig.wish(1, isOwner: false)]))
    #expect(rig.events.contains(.exited(standby, .code(0), stop: .demoted, restart: 0)))
    let second = try #require(rig.server(1))
    rig.handle(.wishes([Rig.wish(1, maps: ["prontera", "izlude"], isOwner: false)]))
    // It was still loading: it could not hear SIGTERM.
    #expect(rig.events.contains(.exited(second, .signal(9), stop: .otherFiles, restart: 0)))
    let third = try #require(rig.running.first)
    #expect(third.wish.maps == ["prontera", "izlude"])
    rig.say(.outdated, of: third.server)
    rig.say(.outdated, of: try #require(rig.server(1)))
    #expect(rig.server(1) == nil, "these are failures: the next one waits")
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.server(1) != nil)
  }

  @Test("with other files standbys begin anew at once, and those that play one by one when all others have loaded them")
  func otherFiles() throws {
    var rig = Rig()
    func wishes(_ edition: UInt32) -> MapServerKeeperInput {
      .wishes([
        Rig.wish(1, edition: edition), Rig.wish(2, edition: edition), Rig.wish(3, edition: edition, isOwner: false),
      ])
    }
    rig.handle(wishes(1))
    let first = try (1...3).map { try #require(rig.server($0)) }
    for server in first { rig.say(.linked, of: server) }
    for server in first.prefix(2) { rig.say(.serving, of: server) }
    rig.handle(wishes(2))
    #expect(rig.events.contains(.exited(first[2], .code(0), stop: .otherFiles, restart: 0)))
    let standby = try #require(rig.server(3))
    for _ in 1...10 {
      rig.pass(MapServerKeeper.replacementPause / 10)
      for server in first.prefix(2) { rig.say(.heard, of: server) }
    }
    #expect(rig.emptied.isEmpty, "the new files have not been loaded by anybody")
    rig.say(.linked, of: standby)
    #expect(rig.emptied == [first[0]])
    #expect(rig.events.contains(.exited(first[0], .code(0), stop: .otherFiles, restart: 0)))
    #expect(rig.server(2) == first[1], "the second one waits for the first")
    rig.say(.linked, .serving, of: try #require(rig.server(1)))
    #expect(rig.emptied == [first[0], first[1]])
    rig.say(.linked, .serving, of: try #require(rig.server(2)))
    rig.pass(Nanoseconds.seconds(5))
    #expect(rig.emptied.count == 2)
    #expect(rig.running.map(\.wish.edition) == [2, 2, 2])
  }

  @Test("one with a loaded successor is replaced without waiting for other starts")
  func successor() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1), Rig.wish(2)]))
    let first = try (1...2).map { try #require(rig.server($0)) }
    for server in first { rig.say(.linked, .serving, of: server) }
    var wishes = [Rig.wish(1, edition: 7), Rig.wish(2, edition: 7), Rig.wish(3, edition: 7, isOwner: false)]
    wishes[1].hasSuccessor = true
    rig.handle(.wishes(wishes))
    #expect(rig.emptied.isEmpty, "the successor may not have heard of the new files")
    rig.pass(MapServerKeeper.noticeTime + 1)
    #expect(rig.emptied == [first[1]])
  }

  private func wishes(edition: UInt32, shards: ClosedRange<UInt64> = 1...1) -> MapServerKeeperInput {
    .wishes(
      shards.map { (shard: UInt64) -> MapServerWish in
        var wish: MapServerWish = Rig.wish(shard, edition: edition)
        wish.mayLoadSuccessor = true
        return wish
      })
  }

  @Test func withoutAStandbyEachPlaysOnUntilItsSuccessorHasLoaded() throws {
    var rig = Rig()
    rig.handle(wishes(edition: 0, shards: 1...2))
    let old: [MapServer] = rig.running.map(\.server)
    for server in old { rig.say(.linked, .serving, of: server) }
    rig.handle(wishes(edition: 1, shards: 1...2))
    for (index, server) in old.enumerated() {
      let next: MapServer = try #require(rig.running.last).server
      #expect(rig.running.count == 3 && next.succeeds(server) && rig.keeper.loadsAtLeisure(next))
      rig.pass(MapServerKeeper.noticeTime + 1)
      #expect(rig.emptied.count == index && rig.keeper.standbyCount == 0)
      rig.say(.linked, of: next)
      #expect(rig.emptied.last == server && rig.keeper.server(of: server.shard) == next)
      rig.say(.serving, of: next)
    }
    #expect(rig.keeper.reports(now: rig.now).map(\.state) == [.serving, .serving] && rig.running.count == 2)
  }

  @Test func aSuccessorThatFailsOrIsOutdatedStartsAgainAndInheritsAfterACrash() throws {
    var (rig, old) = try serving()
    rig.handle(wishes(edition: 1))
    rig.end(try #require(rig.running.last).server)
    rig.handle(wishes(edition: 2))
    rig.pass(MapServerKeeper.noticeTime + 1)
    #expect(rig.emptied.isEmpty && rig.running.map(\.wish.edition) == [0, 2])
    let next: MapServer = try #require(rig.running.last).server
    rig.end(old)
    #expect(rig.running.map(\.server) == [next] && !rig.keeper.loadsAtLeisure(next))
  }

  @Test("one whose shard moves ends as it should, so that shops are kept, and begins anew")
  func moving() throws {
    var rig = Rig()
    rig.handle(.wishes([Rig.wish(1)]))
    let server = try #require(rig.server(1))
    rig.say(.linked, .serving, .moving, of: server)
    #expect(rig.events.contains(.exited(server, .code(0), stop: .moving, restart: 0)))
    #expect(try #require(rig.server(1)).process > server.process)
  }

  @Test("no more load at once than the host has room for")
  func loadingAtOnce() throws {
    var rig = Rig(loadingAtOnce: 2)
    rig.handle(.wishes((1...5).map { Rig.wish($0, isOwner: $0 > 3) }))
    #expect(rig.running.map(\.server.shard.rawValue) == [4, 5])
    rig.say(.linked, of: rig.running[0].server)
    #expect(rig.running.count == 3)
    rig.end(rig.running[1].server)
    #expect(rig.running.map(\.server.shard.rawValue) == [4, 1, 5], "an owner's is next")
    rig.say(.linked, of: rig.running[1].server)
    rig.say(.linked, of: rig.running[2].server)
    #expect(rig.running.count == 5)
  }

  @Test("shards with players start first, and do not wait for standbys or empty shards")
  func playersFirst() throws {
    var rig = Rig(loadingAtOnce: 1)
    var wishes = (1...4).map { Rig.wish($0, isOwner: $0 > 1) }
    (wishes[2].players, wishes[3].players) = (5, 9)
    rig.handle(.wishes([wishes[0]]))
    rig.handle(.wishes(wishes))
    #expect(rig.running.map(\.server.shard.rawValue) == [1, 4])
    rig.say(.linked, of: try #require(rig.server(4)))
    #expect(rig.running.map(\.server.shard.rawValue) == [1, 4, 3])
    for shard: UInt64 in [1, 3] { rig.say(.linked, of: try #require(rig.server(shard))) }
    #expect(rig.running.map(\.server.shard.rawValue) == [1, 4, 3, 2])
  }

  @Test("after the end of the node nothing starts; it is told when the last one is gone")
  func stopAll() throws {
    var (rig, server) = try serving()
    rig.startsAtOnce = false
    rig.handle(.wishes([Rig.wish(1), Rig.wish(2)]))
    let late = rig.starting.removeFirst()
    rig.handle(.stopAll)
    #expect(rig.running.isEmpty && !rig.events.contains(.allStopped))
    #expect(rig.events.contains(.exited(server, .code(0), stop: .nodeEnds, restart: nil)))
    rig.running.append(late)
    rig.handle(.started(late.server))
    #expect(rig.running.isEmpty && rig.events.last == .allStopped)
    rig.handle(.wishes([Rig.wish(3)]))
    rig.pass(Nanoseconds.seconds(100))
    #expect(rig.starting.isEmpty && rig.events.count { $0 == .allStopped } == 1)
    var idle = Rig()
    idle.handle(.stopAll)
    #expect(idle.events == [.allStopped])
  }

  /// Final saves came after the shard had gone to another host, and were refused.
  @Test("one has ended when its last words are read, or nobody reads them", arguments: [true, false])
  func lastWords(isRead: Bool) throws {
    var (rig, server) = try serving()
    rig.endsWhenAsked = false
    rig.handle(.stopAll)
    rig.running = []
    rig.handle(.exited(server, .code(0)))
    #expect(!rig.events.contains(.allStopped))
    if isRead { rig.say(.heard, .unlinked, of: server) } else { rig.pass(MapServerKeeper.lastWordsLimit) }
    #expect(rig.events.suffix(2) == [.exited(server, .code(0), stop: .nodeEnds, restart: nil), .allStopped])
  }

  @Test("last words are waited for while they come, and while their shard is held", arguments: [true, false])
  func manyLastWords(isHeld: Bool) throws {
    var (rig, server) = try serving()
    rig.running = []
    rig.handle(.exited(server, .code(0)))
    rig.handle(.wishes([Rig.wish(1, isHeld: isHeld)]))
    rig.events = []
    for _ in 1...5 {
      rig.pass(MapServerKeeper.lastWordsLimit / 2)
      if !isHeld { rig.say(.heard, of: server) }
    }
    #expect(rig.events.isEmpty)
    rig.say(.unlinked, of: server)
    #expect(rig.events.count == 1)
  }

  @Test("wishes beyond the limit are told once")
  func limit() {
    var rig = Rig(ports: 10_000...20_000, loadingAtOnce: 1)
    let wishes = (1...UInt64(MapServerKeeper.limit + 3)).map { Rig.wish($0) }
    rig.handle(.wishes(wishes))
    rig.handle(.wishes(wishes))
    #expect(rig.events.count { $0 == .tooMany(3) } == 1)
    #expect(rig.keeper.reports(now: rig.now).count == MapServerKeeper.limit)
  }

  @Test("news of an earlier process change nothing")
  func staleNews() throws {
    var (rig, server) = try serving()
    rig.end(server)
    rig.pass(Nanoseconds.milliseconds(100))
    let next = try #require(rig.server(1))
    rig.say(.linked, .serving, .outdated, of: server)
    rig.handle(.exited(server, .code(0)))
    rig.handle(.started(server))
    #expect(rig.server(1) == next)
    #expect(rig.keeper.reports(now: rig.now).map(\.state) == [.loading])
  }
}
