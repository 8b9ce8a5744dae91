import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Twenty loaded players with delayed saves lose their map-server. The char-server is linked, and answers only when told to.
@Suite struct CachedEntryTests {
  private static let last: PlayerKey = Made.player(20)

  private let crowd: ClosedRange<UInt32> = 1...20
  /// Its saves are behind the backlog's first slice.
  private let player: PlayerKey = CachedEntryTests.last
  private var rig: Rig
  private var reign: Reign = Rig.reign(1)
  private var stream: StreamID { StreamID(reign.host.rawValue) }

  init() { self.init(checksSaves: false) }

  private init(checksSaves: Bool) {
    rig = Rig.stage(serving: 2) { $0.checksSaves = checksSaves }
    rig.handle(.streamExtended(stream, isLogged: true))
    for number in crowd {
      rig.handle(.door(Made.doorID(UInt64(number)), .holds(Made.doorPlayer(number))))
      load(Made.player(number))
    }
    for player in crowd.map(Made.player) {
      ask(Made.saveStorage(player, table: 1, item: 600))
      ask(Made.save(player, value: 9, size: CharStatus.usualSize))
    }
  }

  private static func frame(_ command: UInt16, _ numbers: UInt32..., zeros: Int = 0) -> [UInt8] {
    written(2 + 4 * numbers.count + zeros) {
      $0.command(command)
      for number in numbers { $0.u32(number) }
      $0.zeros(zeros)
    }
  }

  private static func emptyList(_ command: UInt16, _ player: PlayerKey) -> [UInt8] {
    frame(command) + [14, 0] + frame(0, player.account, player.character, zeros: 2).dropFirst(2)
  }

  private func askStatuses(_ player: PlayerKey) -> [UInt8] {
    Self.frame(Command.askStatusChanges, player.account, player.character)
  }

  private func questions(_ player: PlayerKey) -> [[UInt8]] {
    [Made.askRegistry(player)] + [3, 2, 1].map { Made.askStorage(player, table: $0) } + [
      Self.frame(0x2b0a, player.account, player.character), Made.askList(Command.askBonusScripts, player),
      Self.frame(0x3048, player.character, zeros: 2), Made.askList(Command.askQuests, player), askStatuses(player),
    ]
  }

  private func answers(_ player: PlayerKey, item: UInt32, variable: String = "QUEST") -> [[UInt8]] {
    let variables: [[UInt8]] = [3, 2, 1].flatMap { (scope: UInt8) in
      [
        Made.registry(player, scope: 0, isText: true),
        Made.registry(player, scope: scope, isText: false, scope == 3 ? (variable, Made.number(7)) : nil),
      ]
    }
    let items: [[UInt8]] = [3, 2, 1].map { Made.storageAnswer(player, table: $0, item: $0 == 1 ? item : 500) }
    return variables + items
      + [Made.numbers(Command.quests, player.character, 7), Self.emptyList(Command.statusChanges, player)]
  }

  @discardableResult
  private mutating func ask(_ frame: [UInt8]) -> [[UInt8]] {
    _ = rig.takeDownstream(stream)
    rig.up(stream, reign, frame)
    return rig.takeDownstream(stream)
  }

  private mutating func load(_ player: PlayerKey, isReturning: Bool = false, variable: String = "QUEST") {
    ask(Made.authRequest(player))
    rig.down(Made.authAccepted(player, changing: isReturning, size: CharStatus.usualSize))
    for question in questions(player) { ask(question) }
    for answer in answers(player, item: 500, variable: variable) { rig.down(answer) }
  }

  /// Returns the numbers of the players who get a route.
  @discardableResult
  private mutating func crash() -> [UInt32] {
    rig.forget()
    rig.handle(.streamClosed(stream))
    let place = DoorPlace(map: Made.map("map1"), x: 30, y: 40)
    for number in crowd {
      let report = DoorReport.reenter(Made.doorPlayer(number), from: reign, place: place, isDead: false, cause: .lost)
      rig.handle(.door(Made.doorID(UInt64(number)), report))
    }
    reign = Made.reign(1, host: reign.host.rawValue + 10, epoch: reign.epoch.rawValue + 1)
    rig.handle(.owner(reign.shard, reign))
    rig.handle(.streamOpened(stream, reign, process: ProcessNumber(stream.rawValue), door: Made.door(9)))
    ask(Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_011)))
    ask(Made.mapList(Rig.shardMaps(1)))
    return rig.doors.filter { $0.verdict == ReEntryTests.route(reign) }.map { UInt32($0.door.number) }
  }

  /// Returns the answers after the entry frame.
  @discardableResult
  private mutating func reEnter(_ player: PlayerKey) -> [[UInt8]] {
    #expect(ask(Made.authRequest(player)).map(\.command) == [Command.authAccepted])
    return questions(player).flatMap { ask($0) }
  }

  private mutating func writeBacklog() { for _ in 0..<3 { rig.down([0x24, 0x2b]) } }

  @Test mutating func aCrowdSurvivesTwoCrashesWithoutAnAnswer() {
    for round in 1...2 {
      #expect(crash() == Array(crowd))
      for player in crowd.map(Made.player) { expectSame(reEnter(player), answers(player, item: 600), "the entry") }
      #expect(rig.savesAlong == round * 2 * crowd.count)
      #expect(rig.row(player) == PresenceRow(player: player, reign: reign))
    }
  }

  /// At the entry, the first player's saves have been sent, and the last one's are in the backlog.
  @Test(arguments: [1, 20] as [UInt32], [1, 2])
  mutating func everyHostWithACopyKeepsASaveThatIsRejectedLater(number: UInt32, crashes: Int) {
    self = CachedEntryTests(checksSaves: true)
    let player = Made.player(number)
    var (reigns, unread) = ([reign], [[UInt8]]())
    for _ in 0..<crashes {
      crash()
      reEnter(player)
      reigns.append(reign)
      unread += rig.upstream
    }
    rig.upstream = unread
    let failure = SQLFailure(number: 1_449, table: "inventory", message: "no such definer")
    rig.work { $0.command == Command.saveStorage ? failure : nil }
    let inventory = SaveTarget(Command.saveStorage, of: player.character)
    #expect(reigns.filter { rig.multiplexer.keptTargets(of: $0).contains(inventory) } == reigns)
  }

  @Test mutating func theCharServerGetsOnlySavesAndTheQuestionForMail() {
    crash()
    reEnter(player)
    ask(Made.save(player, value: 10, size: CharStatus.usualSize))
    writeBacklog()
    let commands = Set(rig.commandsUp).subtracting([Command.keepalive, Command.userCount])
    #expect(commands == [Command.saveStorage, Command.saveCharacter, 0x3048])
    let lastSave = rig.upstream.last { $0.command == Command.saveCharacter }
    #expect(lastSave == Made.save(player, value: 10, size: CharStatus.usualSize))
  }

  /// A shop needs the row numbers of its cart.
  @Test mutating func aLaterLoadIsForTheCharServer() {
    crash()
    reEnter(player)
    #expect(ask(Made.askStorage(player, table: 2)).isEmpty)
    writeBacklog()
    #expect(rig.upstream.contains(Made.askStorage(player, table: 2)))
  }

  /// Storage number 0 is the cart. A premium storage waits for the char-server instead, because SQL may have changed it.
  @Test(arguments: [0, 1] as [UInt8]) mutating func aLateLoadDoesNotUndoASave(number: UInt8) {
    let table: UInt8 = number == 0 ? 2 : 3
    func numbered(_ frame: [UInt8], at offset: Int) -> [UInt8] { frame[..<offset] + [number] + frame[(offset + 1)...] }
    let request = numbered(Made.askStorage(player, table: table), at: 11)
    ask(request)
    ask(numbered(Made.saveStorage(player, table: table, item: 601), at: 31))
    rig.down(numbered(Made.storageAnswer(player, table: table, item: 500), at: 28))
    rig.handle(.upstreamClosed)
    #expect(ask(request) == (number == 0 ? [Made.storageAnswer(player, table: table, item: 601)] : []))
  }

  @Test(arguments: [
    Made.save(last, final: true, size: CharStatus.usualSize), Made.askStorage(last, table: 2),
    emptyList(Command.saveCooldowns, last), emptyList(Command.saveStatusChanges, last),
    frame(0x3081, last.account, last.character, 5), frame(Command.takeAttachment, last.character, 5, zeros: 1),
    frame(Command.returnBoundItems, last.character, last.account, zeros: 2),
  ])
  mutating func aPlayerWithOtherBusinessWaitsForTheCharServer(frame: [UInt8]) {
    ask(frame)
    #expect(crash() == Array(crowd.dropLast()))
    writeBacklog()
    #expect(rig.multiplexer.counters.announced == 1)
  }

  @Test(arguments: [Made.kick(last), frame(0x2b12, 5, last.character)])
  mutating func soDoesOneWhomTheCharServerHasChanged(frame: [UInt8]) {
    rig.down(frame)
    #expect(crash() == Array(crowd.dropLast()))
  }

  @Test mutating func soDoesOneWhoWasStillEntering() {
    crash()
    ask(Made.authRequest(player))
    #expect(!crash().contains(crowd.upperBound))
  }

  @Test(arguments: [true, false]) mutating func boundItemsThatAreTakenOnTheWayStayAway(isLinked: Bool) {
    crash()
    if !isLinked { rig.handle(.upstreamClosed) }
    ask(Self.frame(Command.returnBoundItems, player.character, player.account, zeros: 2))
    #expect(!reEnter(player).contains(Made.storageAnswer(player, table: 1, item: 600)))
  }

  @Test mutating func aKickOnTheWayLeavesThePlayerOnline() {
    crash()
    rig.down(Made.kick(player))
    reEnter(player)
    #expect(rig.upstream.contains(Made.online(player)))
  }

  @Test mutating func aLoadEndsTheDoubtAndReplacesTheVariables() {
    ask(Self.emptyList(Command.saveCooldowns, player))
    load(player, isReturning: true, variable: "OTHER")
    crash()
    expectSame(reEnter(player), answers(player, item: 500, variable: "OTHER"), "the entry")
  }

  @Test mutating func aMemberWaitsForTheGuildButNotForTheBacklog() {
    var save = Made.save(player, size: CharStatus.usualSize)
    save[13 + 104] = 3
    ask(save)
    crash()
    ask(Self.frame(Command.askGuild, 3))
    expectSame(reEnter(player), answers(player, item: 600).dropLast(), "the entry")
    #expect(rig.upstream.suffix(2) == [Self.frame(Command.askGuild, 3), askStatuses(player)])
    #expect(!rig.upstream.contains(save))
    rig.down(Self.emptyList(Command.statusChanges, player))
    #expect(crash().contains(crowd.upperBound))
  }

  @Test(arguments: [true, false]) mutating func castlesWaitOnlyForSavesOfCastles(isSaved: Bool) {
    crash()
    if isSaved { ask([UInt8](hex: "4130 0100 02 05000000")) }
    ask(Made.numbers(Command.askCastles, 1))
    #expect(rig.commandsUp.contains(Command.askCastles) != isSaved)
  }
}
