import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Multiplexer: players at doors")
struct ReEntryTests {
  let one = StreamID(1)
  let two = StreamID(2)
  let player = Made.player(1)
  let door = Made.doorID(1)
  let next = Made.reign(1, host: 9, epoch: 2)

  static func reenter(
    _ cause: LimboCause = .lost, map: String = "map1", from: Reign = Rig.reign(1), isDead: Bool = false,
    login: UInt32 = 77
  ) -> DoorReport {
    .reenter(
      Made.doorPlayer(1, loginID1: login), from: from, place: DoorPlace(map: Made.map(map), x: 30, y: 40),
      isDead: isDead, cause: cause)
  }

  /// 2b05 that the bridge makes for the player.
  static func announcement(_ map: String = "map1", _ x: UInt16 = 30, _ y: UInt16 = 40) -> [UInt8] {
    written(53) {
      $0.command(Command.changeServer)
      $0.u32(Made.player(1).account)
      $0.u32(77)
      $0.u32(88)
      $0.u32(Made.player(1).character)
      $0.linkMapName(Made.map(map))
      $0.u16(x)
      $0.u16(y)
      $0.linkAddress(.virtual)
      $0.u8(1)
      $0.u32(0x0100_007f)
      $0.u32(0)
    }
  }

  static func route(_ reign: Reign, _ map: String = "map1") -> DoorVerdict {
    .route(reign, map: Made.map(map))
  }

  /// The player plays at 1, through a door.
  func stage(_ change: (inout MultiplexerSettings) -> Void = { _ in }) -> Rig {
    var rig = Rig.stage(serving: 2, change)
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.enter(player, at: 1)
    rig.forget()
    // Its map-server has been there for a while.
    rig.pass(Nanoseconds.seconds(5))
    return rig
  }

  func verdicts(_ rig: Rig) -> [DoorVerdict] {
    #expect(rig.doors.allSatisfy { $0.door == door })
    return rig.doors.map(\.verdict)
  }

  /// The owner's host dies, and the next one is in.
  func succeed(_ rig: inout Rig) {
    rig.handle(.streamClosed(one))
    rig.handle(.owner(next.shard, next))
    rig.handle(.streamOpened(StreamID(11), next, process: ProcessNumber(11), door: Made.door(9)))
    rig.up(StreamID(11), next, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_011)))
    rig.up(StreamID(11), next, Made.mapList(Rig.shardMaps(1)))
  }

  @Test("a newcomer is sent to the map-server of the map that the char-server has named, as soon as it plays")
  func enter() {
    var rig = Rig.stage(serving: 1, shards: 2)
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    #expect(verdicts(rig) == [Self.route(Rig.reign(1))])
    rig.forget()
    rig.handle(.chosen(player, Made.map("in2")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.handle(.owner(ShardID(rawValue: 2), Rig.reign(2)))
    #expect(rig.doors.isEmpty)
    rig.start(2, owner: false)
    #expect(verdicts(rig) == [Self.route(Rig.reign(2), "in2")])
    rig.forget()
    // The char-server has sent nobody of that name.
    rig.handle(.door(door, .enter(Made.doorPlayer(2))))
    #expect(verdicts(rig) == [.refused] && rig.upstream.isEmpty)
  }

  @Test(
    "a player who returns from the character list waits for the final save, but not for ever", arguments: [true, false])
  func quickerThanTheSave(isSaved: Bool) {
    var rig = stage()
    rig.handle(.door(door, .closed))
    rig.forget()
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(Made.doorID(9), .enter(Made.doorPlayer(1))))
    if isSaved { rig.up(StreamID(1), Rig.reign(1), Made.save(player, final: true)) }
    rig.pass(Nanoseconds.seconds(14))
    #expect(rig.doors.isEmpty && !rig.commandsDown(StreamID(1)).contains(Command.kick))
    if isSaved { rig.down(Made.saveAnswer(player)) } else { rig.pass(Nanoseconds.seconds(1)) }
    #expect(rig.doors.map(\.verdict) == [Self.route(Rig.reign(1))])
  }

  @Test(arguments: [true, false]) func aSecondLoginEndsTheFirstOnlyByTheCharServersWord(isAdmitted: Bool) {
    var rig = stage()
    if isAdmitted { rig.handle(.chosen(player, Made.map("map2"))) }
    rig.handle(.door(Made.doorID(9), .enter(DoorPlayer(key: player, loginID1: 1_234))))
    #expect(rig.doors.isEmpty && rig.takeDownstream(StreamID(1)) == (isAdmitted ? [Made.kick(player)] : []))
    guard isAdmitted else { return }
    rig.up(StreamID(1), Rig.reign(1), Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.doors.map(\.verdict) == [Self.route(Rig.reign(2), "map2")])
    #expect(rig.multiplexer.counters.notHere == 0)
  }

  @Test("where a shard is about to go nobody is let in")
  func endingReign() {
    var rig = stage()
    rig.forget()
    rig.handle(.ending(Rig.reign(1)))
    rig.handle(.chosen(Made.player(3), Made.map("map1")))
    rig.handle(.door(Made.doorID(3), .enter(Made.doorPlayer(3))))
    #expect(rig.doors.isEmpty)
    // It stays after all.
    rig.pass(Nanoseconds.seconds(15))
    #expect(rig.doors.map(\.verdict) == [Self.route(Rig.reign(1))])
    // It goes: the next one lets him in at once.
    rig.forget()
    rig.handle(.ending(Rig.reign(1)))
    rig.handle(.chosen(Made.player(4), Made.map("map1")))
    rig.handle(.door(Made.doorID(4), .enter(Made.doorPlayer(4))))
    #expect(rig.doors.isEmpty)
    succeed(&rig)
    #expect(rig.doors.map(\.verdict) == [Self.route(next)])
  }

  @Test("a question has an end")
  func patience() {
    var rig = Rig.stage(serving: 0)
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.pass(Nanoseconds.seconds(29))
    #expect(rig.doors.isEmpty)
    rig.pass(Nanoseconds.seconds(1))
    #expect(verdicts(rig) == [.notYet])
    rig.pass(Nanoseconds.seconds(60))
    #expect(rig.doors.count == 1)
    // Nobody could let him in: that is said, and he may wait.
    rig.handle(.upstreamClosed)
    rig.forget()
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.pass(Nanoseconds.seconds(30))
    #expect(verdicts(rig) == [.outage])
  }

  @Test("his owner dies: he stays online, is announced where the door saw him, and goes to the next owner")
  func ownerDies() {
    var rig = stage()
    rig.handle(.door(door, Self.reenter()))
    succeed(&rig)
    #expect(rig.row(player)?.state == .atDoor)
    // Neither 2b17 nor 2b19: for the char-server nothing has happened.
    #expect(rig.commandsUp.filter { $0 != Command.mapList && $0 != Command.userCount } == [Command.changeServer])
    #expect(rig.upstream.last == Self.announcement() && rig.doors.isEmpty)
    rig.down(Made.changeAnswer(Self.announcement()))
    #expect(verdicts(rig) == [Self.route(next)])
    #expect(!rig.downstream.values.joined().contains { $0.command == Command.changeServerAnswer })
    #expect(rig.row(player) == PresenceRow(player: player, reign: next, state: .crossing))
    rig.enter(player, at: 1, stream: StreamID(11), reign: next)
    #expect(rig.row(player) == PresenceRow(player: player, reign: next))
    #expect(rig.multiplexer.counters.takenOver == 0 && rig.multiplexer.counters.setOffline == 0)
  }

  @Test("a map-server that lives has the last word about him: he waits for the final save, and is announced behind it")
  func waitsForFinalSave() {
    for cause in [LimboCause.lost, .moved] {
      var rig = stage()
      rig.handle(.door(door, Self.reenter(cause, map: "map2")))
      rig.up(one, Rig.reign(1), Made.save(player))
      #expect(rig.commandsUp == [Command.saveCharacter] && rig.doors.isEmpty)
      rig.up(one, Rig.reign(1), Made.save(player, final: true))
      #expect(rig.upstream.suffix(2) == [Made.save(player, final: true), Self.announcement("map2")])
      rig.down(Made.saveAnswer(player) + Made.changeAnswer(Self.announcement("map2")))
      #expect(rig.row(player) == PresenceRow(player: player, reign: Rig.reign(2), state: .crossing))
      #expect(verdicts(rig) == [Self.route(Rig.reign(2), "map2")])
    }
  }

  @Test("a crossing is granted at once, and announced when the door asks")
  func crosses() {
    var rig = stage()
    let request = Made.changeServer(player, map: "map2", address: Made.door(2))
    rig.up(one, Rig.reign(1), request)
    #expect(rig.takeDownstream(one) == [Made.changeAnswer(request)])
    rig.handle(.door(door, Self.reenter(.crossing, map: "map2")))
    #expect(rig.upstream == [Self.announcement("map2", 10, 20)])
    rig.down(Made.changeAnswer(Self.announcement("map2")))
    #expect(verdicts(rig) == [Self.route(Rig.reign(2), "map2")] && rig.downstream.isEmpty)
  }

  @Test("a new login ends the crossing of a client that is gone", arguments: [true, false])
  func loginDuringCrossing(isClientGone: Bool) {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    if isClientGone { rig.handle(.door(door, .closed)) }
    rig.forget()
    rig.down(Made.kick(player))
    #expect(rig.ended == (isClientGone ? [player] : []))
  }

  @Test("a planned move: not back to where he comes from, unless the shard stays there after all")
  func moves() {
    var rig = stage()
    rig.handle(.door(door, Self.reenter(.moved)))
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    #expect(rig.commandsUp == [Command.saveCharacter])
    var other = rig
    succeed(&rig)
    #expect(rig.upstream.last == Self.announcement())
    rig.down(Made.changeAnswer(Self.announcement()))
    #expect(verdicts(rig) == [Self.route(next)])
    other.pass(Nanoseconds.seconds(4))
    #expect(other.commandsUp.last == Command.saveCharacter)
    other.pass(Nanoseconds.seconds(2))
    #expect(other.upstream.last == Self.announcement())
  }

  @Test("sent away by a map-server that lives: he was meant. By one that stops: he goes to the next")
  func dismissed() {
    var rig = stage()
    rig.enter(Made.player(2), at: 1)
    rig.handle(.door(door, Self.reenter(.dismissed)))
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    // Others are still being saved.
    rig.pass(Nanoseconds.seconds(1))
    rig.up(one, Rig.reign(1), Made.save(Made.player(2), final: true))
    rig.pass(Nanoseconds.milliseconds(1_999))
    #expect(rig.doors.isEmpty)
    rig.pass(Nanoseconds.milliseconds(1))
    #expect(verdicts(rig) == [.refused] && !rig.commandsUp.contains(Command.changeServer))

    rig = stage()
    rig.handle(.door(door, Self.reenter(.dismissed)))
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.up(one, Rig.reign(1), [UInt8](hex: "182b"))
    rig.down(Made.saveAnswer(player))
    // It still has its link, and takes nobody.
    rig.pass(Nanoseconds.seconds(2))
    #expect(rig.doors.isEmpty && !rig.commandsUp.contains(Command.changeServer))
    succeed(&rig)
    rig.down(Made.changeAnswer(Self.announcement()))
    #expect(verdicts(rig) == [Self.route(next)])
  }

  @Test("the char-server does not let him cross, and his map-server sends him away for it: he stays where he was")
  func stranded() {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "elsewhere", address: Made.door(2)))
    rig.down(Made.changeAnswer(Made.changeServer(player, map: "elsewhere", address: .virtual), refused: true))
    rig.handle(.door(door, Self.reenter(.dismissed)))
    #expect(rig.upstream.count == 1)
    rig.up(one, Rig.reign(1), Made.offline(player))
    #expect(rig.upstream.suffix(2) == [Made.offline(player), Self.announcement()])
    rig.down(Made.changeAnswer(Self.announcement()))
    #expect(verdicts(rig) == [Self.route(Rig.reign(1))])
    // Once he is in, a dismissal is one again.
    rig.enter(player, at: 1)
    rig.forget()
    rig.handle(.door(door, Self.reenter(.dismissed)))
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.pass(Nanoseconds.seconds(2))
    #expect(verdicts(rig) == [.refused])
  }

  @Test("sent away by a map-server that stopped: it stays known, also when the next one is there before his question")
  func stopped() {
    for waits in [false, true] {
      var rig = stage()
      if waits {
        rig.up(one, Rig.reign(1), [UInt8](hex: "182b"))
        rig.handle(.door(door, Self.reenter(.dismissed)))
        rig.pass(Nanoseconds.seconds(30))
        #expect(verdicts(rig) == [.notYet])
      }
      rig.handle(.gone(Rig.reign(1)))
      rig.start(1, stream: StreamID(11), owner: false)
      if waits { rig.pass(Nanoseconds.seconds(5)) }
      rig.forget()
      rig.handle(.door(door, Self.reenter(.dismissed)))
      #expect(rig.upstream.last == Self.announcement())
    }
  }

  @Test func aKickCountsInTheFirstSecondOfAMapServer() {
    var rig = Rig.stage(serving: 2)
    rig.pass(Nanoseconds.milliseconds(100))
    rig.handle(.door(door, .holds(Made.doorPlayer(1))))
    rig.enter(player, at: 1)
    rig.handle(.door(door, Self.reenter(.dismissed)))
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.pass(Nanoseconds.seconds(2))
    #expect(verdicts(rig) == [.refused] && !rig.commandsUp.contains(Command.changeServer))
  }

  /// The first bridge that was back took him for somebody who had been sent away, and he was disconnected.
  @Test("sent away while no bridge heard of it: nobody can tell whether his map-server had stopped, and he comes back")
  func dismissedUnheard() {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    rig.handle(.doorsGone(door.host))
    rig.pass(Nanoseconds.seconds(10))
    rig.forget()
    rig.handle(.door(door, Self.reenter(.dismissed)))
    #expect(rig.upstream.last == Self.announcement())
  }

  @Test("the process alone dies, and starts again in the same reign")
  func restarts() {
    var rig = stage()
    rig.handle(.door(door, Self.reenter()))
    rig.handle(.streamClosed(one))
    #expect(rig.row(player)?.state == .playing)
    rig.handle(.gone(Rig.reign(1)))
    #expect(rig.row(player)?.state == .atDoor && rig.upstream.isEmpty)
    rig.forget()
    rig.start(1, stream: StreamID(11), owner: false)
    #expect(rig.upstream.last == Self.announcement())
    rig.down(Made.changeAnswer(Self.announcement()))
    #expect(verdicts(rig) == [Self.route(Rig.reign(1))])
    // The next process knows nothing of a client that goes before it comes to it.
    rig = stage()
    rig.handle(.gone(Rig.reign(1)))
    rig.start(1, stream: StreamID(11), owner: false)
    rig.forget()
    rig.handle(.door(door, .closed))
    #expect(rig.ended == [player])
  }

  /// Who played on it when the shard went lost his final save.
  @Test("another host is to go on: a map-server that starts again in the same reign gets nobody, unless that fails")
  func succeeded() {
    for fails in [false, true] {
      var rig = stage()
      rig.handle(.gone(Rig.reign(1)))
      rig.handle(.ending(Rig.reign(1)))
      rig.handle(.door(door, Self.reenter()))
      rig.start(1, stream: StreamID(12), owner: false)
      rig.pass(Nanoseconds.seconds(4))
      #expect(rig.multiplexer.server(of: next.shard) == nil && rig.doors.isEmpty)
      if fails { rig.pass(Nanoseconds.seconds(1)) } else { succeed(&rig) }
      #expect(rig.multiplexer.server(of: next.shard) != nil)
      rig.down(Made.changeAnswer(Self.announcement()))
      #expect(verdicts(rig) == [Self.route(fails ? Rig.reign(1) : next)])
    }
  }

  @Test("a player who was on a map of no shard returns to the save point")
  func savePoint() {
    for (isDead, map) in [(true, "inst1"), (false, "inst1")] {
      var rig = Rig.stage(serving: 2)
      rig.handle(.chosen(player, Made.map("map1")))
      rig.handle(.door(door, .enter(Made.doorPlayer(1))))
      rig.up(one, Rig.reign(1), Made.authRequest(player))
      rig.down(Self.withSavePoint(Made.authAccepted(player, size: CharStatus.usualSize), at: 25, "map1"))
      let save = Made.save(player, size: CharStatus.usualSize)
      rig.up(one, Rig.reign(1), Self.withSavePoint(save, at: 13, "in2"))
      rig.up(
        one, Rig.reign(1), Self.withSavePoint(Made.save(player, final: true, size: CharStatus.usualSize), at: 13, "in2")
      )
      rig.forget()
      rig.handle(.door(door, Self.reenter(map: map, isDead: isDead)))
      // The character's own sex, as its data have it.
      var announcement = Self.announcement("in2", 7, 9)
      announcement[44] = 0
      #expect(rig.upstream == [announcement])
    }
  }

  /// At 7, 9.
  private static func withSavePoint(_ frame: [UInt8], at status: Int, _ map: String) -> [UInt8] {
    var frame = frame
    let place = written(20) {
      $0.linkMapName(Made.map(map))
      $0.u16(7)
      $0.u16(9)
    }
    frame.replaceSubrange((status + 264)..<(status + 284), with: place)
    return frame
  }

  @Test("nothing that was left of his last map-server may come behind him")
  func leftSaves() {
    var rig = stage()
    rig.ownersCatchUp = false
    rig.handle(.door(door, Self.reenter(map: "map2")))
    rig.handle(.streamClosed(one))
    rig.handle(.owner(next.shard, next))
    #expect(!rig.commandsUp.contains(Command.changeServer))
    rig.handle(.caughtUp(next))
    #expect(rig.upstream.last == Self.announcement("map2"))
  }

  @Test("the char-server refuses, or forgets what it was asked: he is announced again")
  func again() {
    var rig = stage()
    rig.handle(.gone(Rig.reign(1)))
    rig.handle(.door(door, Self.reenter(map: "map2")))
    rig.down(Made.changeAnswer(Self.announcement("map2"), refused: true))
    #expect(rig.doors.isEmpty)
    rig.forget()
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.upstream == [Self.announcement("map2")])
    rig.handle(.upstreamClosed)
    rig.forget()
    rig.connect()
    #expect(rig.upstream.contains(Made.users([player])) && rig.upstream.last == Self.announcement("map2"))
    rig.down(Made.changeAnswer(Self.announcement("map2")))
    #expect(verdicts(rig) == [Self.route(Rig.reign(2), "map2")])
  }

  @Test("a final save that the char-server may not have read is sent again, and he comes behind it")
  func lostFinalSave() {
    var rig = stage()
    let save = Made.save(player, final: true)
    rig.up(one, Rig.reign(1), save)
    rig.handle(.upstreamClosed)
    rig.handle(.door(door, Self.reenter(map: "map2")))
    rig.forget()
    rig.connect()
    #expect(rig.upstream.suffix(2) == [save, Self.announcement("map2")])
  }

  @Test("a map-server that he has left while it let him in: nothing is said of him before that is answered")
  func unfinishedEntry() {
    for isAccepted in [true, false] {
      var rig = stage()
      rig.handle(.gone(Rig.reign(1)))
      rig.handle(.door(door, Self.reenter(map: "map2")))
      rig.down(Made.changeAnswer(Self.announcement("map2")))
      rig.up(two, Rig.reign(2), Made.authRequest(player))
      rig.forget()
      rig.handle(.door(door, Self.reenter(map: "map2", from: Rig.reign(2))))
      #expect(rig.upstream.isEmpty)
      rig.down(isAccepted ? Made.authAccepted(player) : Made.authRefused(player))
      if isAccepted {
        #expect(rig.upstream.isEmpty)
        rig.up(two, Rig.reign(2), Made.save(player, final: true))
      }
      #expect(rig.upstream.last == Self.announcement("map2"), "\(isAccepted)")
    }
  }

  @Test("behind everything that waited for the char-server")
  func behindWaiting() {
    var rig = stage { $0.flushSlice = 1 }
    rig.handle(.upstreamClosed)
    rig.up(one, Rig.reign(1), Made.save(player, final: true, value: 4))
    rig.up(one, Rig.reign(1), Made.save(player, final: true, value: 5))
    rig.handle(.door(door, Self.reenter(map: "map2")))
    rig.forget()
    rig.connect()
    rig.handle(.owner(ShardID(rawValue: 3), Rig.reign(3)))
    #expect(!rig.commandsUp.contains(Command.changeServer))
    rig.pass(0)
    #expect(rig.upstream.suffix(2) == [Made.save(player, final: true, value: 5), Self.announcement("map2")])
  }
}
