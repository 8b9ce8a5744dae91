import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Multiplexer: players while the char-server is away")
struct OutageTests {
  let one = StreamID(1)
  let next = Made.reign(1, host: 9, epoch: 2)
  let player = Made.player(1)
  let door = Made.doorID(1)

  /// The player plays at 1 through a door, and his map-server has asked all about him.
  func stage(_ size: Int = CharStatus.usualSize, _ change: (inout MultiplexerSettings) -> Void = { _ in }) -> Rig {
    var rig = Rig.stage(serving: 2, change)
    rig.handle(.chosen(player, Made.map("map1")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    rig.up(one, Rig.reign(1), Made.authRequest(player))
    rig.down(Made.authAccepted(player, value: 5, size: size))
    rig.up(one, Rig.reign(1), Made.askRegistry(player))
    for (scope, name) in [(3, "QUEST"), (2, "#CASH"), (1, "##VIP")] as [(UInt8, String)] {
      rig.down(Made.registry(player, scope: 0, isText: true, (name + "$", Made.name("yes"))))
      rig.down(Made.registry(player, scope: scope, isText: false, (name, Made.number(7))))
    }
    for table: UInt8 in 1...3 {
      rig.up(one, Rig.reign(1), Made.askStorage(player, table: table))
      rig.down(Made.storageAnswer(player, table: table, item: 500 + UInt32(table)))
    }
    // On another host a map-server stands by.
    let standby = Made.reign(1, host: 9, epoch: 0)
    rig.handle(.streamOpened(StreamID(11), standby, process: ProcessNumber(11), door: Made.door(9)))
    rig.up(StreamID(11), standby, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_011)))
    rig.up(StreamID(11), standby, Made.mapList(Rig.shardMaps(1)))
    rig.forget()
    return rig
  }

  /// The owner's host dies, and the other one has the shard.
  private func succeed(_ rig: inout Rig) {
    rig.handle(.streamClosed(one))
    rig.handle(.owner(next.shard, next))
  }

  @Test("a map-server that starts meanwhile is let in, and hears of clans")
  func start() {
    var rig = stage()
    let (question, clans) = ([UInt8](hex: "a030"), [UInt8](hex: "a038 0400"))
    rig.up(one, Rig.reign(1), question)
    rig.down(clans)
    rig.handle(.upstreamClosed)
    rig.handle(.streamOpened(StreamID(12), next, process: ProcessNumber(12), door: Made.door(9)))
    rig.up(StreamID(12), next, Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_012)))
    rig.up(StreamID(12), next, question)
    #expect(rig.commandsDown(StreamID(12)) == [Command.loginAnswer, Command.storageTable, Command.clans])
  }

  @Test("who has made a guild and is not saved since comes with it")
  func membership() {
    var rig = stage()
    rig.down([UInt8](hex: "3038 81841e00 03000000"))
    rig.handle(.upstreamClosed)
    rig.handle(.door(door, ReEntryTests.reenter()))
    succeed(&rig)
    rig.forget()
    rig.up(StreamID(11), next, Made.authRequest(player))
    #expect(rig.takeDownstream(StreamID(11)).first?[25 + 104] == 3)
  }

  @Test("his owner dies: the bridge lets him onto the next map-server with what was saved last")
  func failover() throws {
    var rig = stage()
    rig.handle(.upstreamClosed)
    rig.up(one, Rig.reign(1), Made.save(player, value: 9, size: CharStatus.usualSize))
    rig.up(one, Rig.reign(1), Made.saveStorage(player, table: 1, item: 600))
    let change = Made.name("QUEST") + [0, 0, 0, 0, 0] + Made.number(8) + Made.name("#CASH") + [0, 0, 0, 0, 1]
    rig.up(
      one, Rig.reign(1),
      written(14 + change.count) {
        $0.command(Command.saveRegistry)
        $0.u16(UInt16(14 + change.count))
        $0.u32(player.account)
        $0.u32(player.character)
        $0.u16(2)
        $0.append(change)
      })
    rig.handle(.door(door, ReEntryTests.reenter()))
    succeed(&rig)
    #expect(rig.doors.map(\.verdict) == [ReEntryTests.route(next)])
    #expect(rig.row(player) == PresenceRow(player: player, reign: next, state: .crossing))
    rig.forget()

    // Who does not know the login is not he.
    rig.up(StreamID(11), next, Made.authRequest(player, loginID1: 78))
    #expect(rig.downstream.isEmpty)
    rig.up(StreamID(11), next, Made.authRequest(player))
    let accepted = try #require(rig.takeDownstream(StreamID(11)).first)
    try accepted.frame(.toMapServer) { frame in
      let accepted = try AuthAcceptedFrame(frame)
      #expect(accepted.player == player && accepted.loginID1 == 77 && accepted.loginID2 == 88)
      #expect(accepted.isChangingServers)
      #expect(try accepted.status.zeny == 9)
      #expect(try accepted.status.lastMap == Made.map("map1") && accepted.status.lastX == 30)
      #expect(try accepted.status.lastY == 40 && accepted.status.size == CharStatus.usualSize)
    }
    #expect(rig.row(player) == PresenceRow(player: player, reign: next))

    rig.up(StreamID(11), next, Made.askRegistry(player))
    let variables = rig.takeDownstream(StreamID(11))
    let expected = [
      Made.registry(player, scope: 0, isText: true, ("QUEST$", Made.name("yes"))),
      Made.registry(player, scope: 3, isText: false, ("QUEST", Made.number(8))),
      Made.registry(player, scope: 0, isText: true, ("#CASH$", Made.name("yes"))),
      Made.registry(player, scope: 2, isText: false),
      Made.registry(player, scope: 0, isText: true, ("##VIP$", Made.name("yes"))),
      Made.registry(player, scope: 1, isText: false, ("##VIP", Made.number(7))),
    ]
    expectSame(variables, expected, "script variables")
    for (table, item) in [(1, 600), (2, 502), (3, 503)] as [(UInt8, UInt32)] {
      rig.up(StreamID(11), next, Made.askStorage(player, table: table))
      expectSame(
        rig.takeDownstream(StreamID(11)), [Made.storageAnswer(player, table: table, item: item)], "table \(table)")
    }
    #expect(rig.upstream.isEmpty)

    // The char-server is back: it hears who is there, then what was saved.
    rig.forget()
    rig.connect()
    rig.pass(Nanoseconds.seconds(1))
    #expect(rig.upstream.contains(Made.online(player)))
    #expect(rig.upstream.contains(Made.save(player, value: 9, size: CharStatus.usualSize)))
    // Of the two who asked for him only the stranger is the char-server's affair.
    #expect(rig.upstream.filter { $0.command == Command.authRequest } == [Made.authRequest(player, loginID1: 78)])
    #expect(!rig.commandsUp.contains(Command.characterOffline))
  }

  @Test("he goes to the map-server of another shard")
  func crossing() {
    var rig = stage()
    rig.handle(.upstreamClosed)
    let request = Made.changeServer(player, map: "map2", address: Made.door(2))
    rig.up(one, Rig.reign(1), request)
    #expect(rig.takeDownstream(one) == [Made.changeAnswer(request)])
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map2")))
    #expect(rig.doors.map(\.verdict) == [ReEntryTests.route(Rig.reign(2), "map2")])
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    #expect(rig.commandsDown(StreamID(2)) == [Command.authAccepted])
    #expect(rig.row(player) == PresenceRow(player: player, reign: Rig.reign(2)))
  }

  @Test("quests and achievements come along, also those that are saved when he is on his way already")
  func lists() {
    var rig = stage()
    let achievements = Made.numbers(Command.achievements, player.character, 4, 0)
    rig.down(Made.numbers(Command.quests, player.character, 7) + achievements)
    rig.handle(.upstreamClosed)
    rig.handle(.door(door, ReEntryTests.reenter(.moved, map: "map2")))
    rig.up(one, Rig.reign(1), Made.save(player, final: true, size: CharStatus.usualSize))
    #expect(rig.row(player)?.reign == Rig.reign(2))
    rig.up(one, Rig.reign(1), Made.numbers(Command.saveQuests, player.character, 7, 8))
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    rig.forget()
    // Now it is too late.
    rig.up(one, Rig.reign(1), Made.numbers(Command.saveQuests, player.character, 9))
    for question in [Command.askQuests, Command.askAchievements] {
      rig.up(StreamID(2), Rig.reign(2), Made.askList(question, player))
    }
    #expect(rig.takeDownstream(StreamID(2)) == [Made.numbers(Command.quests, player.character, 7, 8), achievements])
  }

  @Test("status changes, bonus scripts and the save of his pet come along")
  func effects() {
    var rig = stage()
    rig.handle(.upstreamClosed)
    let changes = [UInt8](hex: "2e00 81841e00 f1490200 0100") + [UInt8](repeating: 7, count: 32)
    let scripts = [UInt8](hex: "0901 f1490200 01") + [UInt8](repeating: 7, count: 256)
    let pet = Made.numbers(0x3082, player.account, player.account, player.character, 5)
    for save in [[0x1c, 0x2b] + changes, [0x2e, 0x2b] + scripts, pet] { rig.up(one, Rig.reign(1), save) }
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map2")))
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    #expect(rig.savesAlong == 3)
    rig.forget()
    rig.up(StreamID(2), Rig.reign(2), [UInt8](hex: "fc2a 81841e00 f1490200"))
    rig.up(StreamID(2), Rig.reign(2), Made.askList(Command.askBonusScripts, player))
    expectSame(rig.takeDownstream(StreamID(2)), [[0x1d, 0x2b] + changes, [0x2f, 0x2b] + scripts], "answers")
  }

  @Test("who crosses and is not known whole waits at his door, not at his map-server")
  func crossingUnknown() {
    var rig = stage(200)
    rig.handle(.upstreamClosed)
    let request = Made.changeServer(player, map: "map2", address: Made.door(2))
    rig.up(one, Rig.reign(1), request)
    #expect(rig.takeDownstream(one) == [Made.changeAnswer(request)])
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map2")))
    #expect(rig.doors.isEmpty)
    rig.connect()
    #expect(rig.commandsUp.contains(Command.changeServer))
  }

  @Test func aCrossingDoesNotWaitForASlowCharServer() throws {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.save(player, value: 9, size: CharStatus.usualSize))
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map2")))
    rig.pass(Nanoseconds.milliseconds(499))
    #expect(rig.doors.isEmpty)
    rig.pass(Nanoseconds.milliseconds(1))
    #expect(rig.doors.map(\.verdict) == [ReEntryTests.route(Rig.reign(2), "map2")])
    rig.forget()
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    try #require(rig.takeDownstream(StreamID(2)).first).frame(.toMapServer) {
      let status = try AuthAcceptedFrame($0).status
      #expect(try status.zeny == 9 && status.lastMap == Made.map("map2") && status.lastX == 10)
    }
    for table: UInt8 in 1...3 { rig.up(StreamID(2), Rig.reign(2), Made.askStorage(player, table: table)) }
    #expect(rig.takeDownstream(StreamID(2)).count == 3 && !rig.commandsUp.contains(Command.askStorage))
    rig.down(Made.changeAnswer(ReEntryTests.announcement("map2", 10, 20)))
    #expect(rig.doors.isEmpty && rig.row(player) == PresenceRow(player: player, reign: Rig.reign(2)))
  }

  @Test func aGrantedWarpOutlivesItsMapServer() {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.handle(.door(door, ReEntryTests.reenter(.lost, map: "map1")))
    #expect(rig.upstream.last?.prefix(44) == ReEntryTests.announcement("map2", 10, 20).prefix(44))
  }

  @Test func aClientThatCrossesByConnectingAgainIsAnnounced() {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.handle(.door(door, .closed))
    rig.handle(.door(Made.doorID(2), .enter(Made.doorPlayer(1))))
    #expect(rig.commandsUp == [Command.changeServer])
    rig.down(Made.changeAnswer(ReEntryTests.announcement("map2", 10, 20)))
    #expect(rig.doors.map(\.verdict) == [ReEntryTests.route(Rig.reign(2), "map2")])
  }

  @Test("of whom too little is known waits for the char-server")
  func unknown() {
    var rig = stage(200)
    rig.handle(.upstreamClosed)
    rig.handle(.door(door, ReEntryTests.reenter()))
    succeed(&rig)
    #expect(rig.doors.isEmpty)
    rig.connect()
    rig.pass(Nanoseconds.seconds(2))
    #expect(rig.upstream.contains(ReEntryTests.announcement()))
  }

  @Test("a client that goes before the next map-server has come for him is logged out")
  func gone() {
    var rig = stage()
    rig.handle(.upstreamClosed)
    rig.handle(.door(door, ReEntryTests.reenter()))
    succeed(&rig)
    rig.handle(.door(door, .closed))
    #expect(rig.ended == [player])
    rig.forget()
    rig.up(StreamID(11), next, Made.authRequest(player))
    #expect(rig.downstream.isEmpty)
  }
}
