import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

private let trigger = SQLFailure(number: 1_449, table: "char", message: "no such definer")

extension Rig {
  /// Plays home's servers for all frames that they have been sent. Returns the saves that the database has accepted.
  @discardableResult
  mutating func work(
    without absent: SQLMarker.Server? = nil, hasLibrary: Bool = true, until end: [UInt8]? = nil,
    failure: ([UInt8]) -> SQLFailure? = { _ in nil }
  ) -> [[UInt8]] {
    var (accepted, last): ([[UInt8]], SQLFailure?) = ([], nil)
    while !upstream.isEmpty, upstream.first != end {
      let frame = upstream.removeFirst()
      if let marker = frame.withUnsafeBytes(SQLMarker.init), marker.server != absent {
        var answer = marker.answer(last.take())
        if !hasLibrary { answer[14] = 0 }
        down(answer)
      } else if SaveKind.isKept(frame.command) {
        last = failure(frame)
        if last == nil { accepted.append(frame) }
        if frame.command == Command.saveCharacter, frame[SaveFrame.finalOffset] == 1 {
          down([0x21, 0x2b] + frame[4..<12])
        }
      } else if frame.command == Command.keepalive {
        down([0x24, 0x2b])
      } else if frame.command == Command.changeServer {
        down(Made.changeAnswer(frame))
      }
    }
    return accepted
  }

  fileprivate mutating func tick(after seconds: UInt64 = 3) {
    pass(Nanoseconds.seconds(seconds))
    handle(.probeServers)
  }
}

@Suite struct RejectedSaveTests {
  private let player: Person = .visitor
  private let other: Person = .other

  private func stage(class trustClass: UInt8 = 0) -> Rig {
    var rig = Rig.trustStage(class: trustClass) { $0.checksSaves = true }
    for person in [player, other] { rig.login(person) }
    rig.forget()
    return rig
  }

  private func rejected(_ save: [UInt8], for failure: SQLFailure = trigger) -> Rig {
    var rig = stage()
    rig.send(save)
    rig.work { _ in failure }
    return rig
  }

  @Test func aRejectedFinalSaveHoldsTheLoginUntilItIsWritten() {
    var rig = rejected(player.save(final: true))
    #expect(rig.multiplexer.keptSaves.map(\.failure) == [trigger])
    #expect(rig.multiplexer.keptTargets(of: Rig.reign(2)) == [SaveTarget(Command.saveCharacter, of: player.character)])
    rig.handle(.door(player.door, .closed))
    #expect(rig.row(player.key)?.reign == Rig.reign(2))
    rig.handle(.door(Made.doorID(99), .enter(Made.doorPlayer(1, loginID1: 78))))
    rig.tick()
    #expect(rig.work { _ in trigger }.isEmpty && rig.doors.isEmpty)
    rig.forget()
    rig.tick()
    #expect(rig.work() == [player.save(final: true)])
    #expect(rig.doors.map(\.verdict) == [.route(Rig.reign(2), map: Made.map("map2"))])
    #expect(!rig.multiplexer.hasKeptSaves && rig.row(player.key) == nil && rig.taken.last?.reign == Rig.reign(2))
  }

  @Test func otherPlayersSaveAndLeaveMeanwhile() {
    var rig = rejected(player.save())
    rig.send(other.save(final: true))
    #expect(rig.work() == [other.save(final: true)])
    #expect(rig.row(other.key) == nil && rig.multiplexer.keptSaves.map(\.owner) == [player.account])
    #expect(!rig.taken.isEmpty)
  }

  @Test func aNewerSaveSupersedesTheRejectedOne() {
    var rig = rejected(Made.saveStorage(player.key, table: 3, item: 501))
    rig.send(Made.saveStorage(player.key, table: 3, item: 502))
    rig.work()
    rig.tick()
    #expect(rig.work().isEmpty && !rig.multiplexer.hasKeptSaves)
  }

  @Test(arguments: [true, false], [true, false])
  func theNewestStatusIsRepeatedAfterAReload(isReported: Bool, isFinal: Bool) {
    var (rig, failure): (Rig, SQLFailure?) = (stage(), trigger)
    rig.send(player.save())
    if isReported { rig.work { _ in failure.take() } }
    rig.send(player.save(final: isFinal))
    rig.work { _ in failure.take() }
    if isFinal { rig.handle(.door(player.door, .closed)) }
    #expect(rig.multiplexer.hasKeptSaves)
    rig.forget()
    rig.tick(after: 1)
    let order = [Command.characterOffline, Command.changeServer, Command.characterOnline, Command.saveCharacter]
    let (sent, wanted) = (rig.commandsUp.filter(order.contains), order.filter { !isFinal || $0 != order[2] })
    #expect(sent == wanted)
    #expect(rig.work() == [player.save(final: isFinal)] && !rig.multiplexer.hasKeptSaves)
  }

  @Test func aReloadHasTheLengthOfAForksFrame() {
    var rig = rejected(player.save())
    rig.handle(.dialect(LinkDialect(toCharServer: [Command.changeServer: 87])))
    rig.tick()
    #expect(rig.upstream.last { $0.command == Command.changeServer }?.count == 87)
  }

  /// Quests 1, 2 and so on, with these times.
  private func quests(_ times: UInt32..., command: UInt16 = Command.saveQuests) -> [UInt8] {
    var fields = [4: player.character]
    for (index, time) in times.enumerated() {
      fields[8 + 24 * index] = UInt32(index + 1)
      fields[12 + 24 * index] = time
    }
    return Made.frame(command, size: 8 + 24 * times.count, fields)
  }

  @Test func onlyAQuestWithANewTimeIsErasedFirst() {
    var rig = stage()
    rig.down(quests(0, 50, 60, command: Command.quests))
    for time: UInt32 in [60, 70, 70] { rig.send(quests(0, 50, time)) }
    let wanted = [quests(0, 50, 60), quests(0, 50), quests(0, 50, 70), quests(0, 50, 70)]
    #expect(rig.work() == wanted)
  }

  @Test func aNewLinkTrustsNoQuestTime() {
    var rig = stage()
    rig.send(quests(0, 50))
    rig.handle(.upstreamClosed)
    rig.forget()
    rig.connect()
    let sent = rig.upstream.filter { $0.command == Command.saveQuests }
    #expect(sent == [quests(0), quests(0, 50)])
  }

  @Test func questsAreErasedAgainAfterAReplacedSaveHasFailed() {
    var (rig, count) = (stage(), 0)
    for _ in 0..<2 { rig.send(quests(0, 50)) }
    rig.work { _ in
      count += 1
      return count <= 2 ? trigger : nil
    }
    rig.tick()
    #expect(rig.work() == [quests(0), quests(0, 50)])
    #expect(!rig.multiplexer.hasKeptSaves)
  }

  @Test(arguments: ["coins", "keys"]) func aRepetitionNeverUndoesALaterChangeOfAVariable(later: String) {
    let changes = [player.variable("coins", 1), player.variable("coins", 2), player.variable(later, 3)]
    var rig = stage()
    for change in changes { rig.send(change) }
    rig.work { $0 == changes[1] ? trigger : nil }
    rig.tick()
    #expect(rig.work() == changes.suffix(later == "coins" ? 1 : 2) && !rig.multiplexer.hasKeptSaves)
  }

  @Test func aCrossingWaitsForTheRejectedSave() {
    var rig = stage()
    rig.send(player.save())
    rig.send(Made.changeServer(player.key, map: "map1", address: Made.door(1)))
    rig.work { _ in trigger }
    rig.handle(.door(player.door, ReEntryTests.reenter(.crossing, from: Rig.reign(2))))
    #expect(rig.send(Made.authRequest(player.key), from: 1) == .refused(.notHere) && rig.doors.isEmpty)
    #expect(rig.presence.contains(.holder(character: player.character, Rig.reign(2))))
    rig.tick()
    #expect(rig.work().count == 1)
    #expect(rig.doors.map(\.verdict) == [.route(Rig.reign(1), map: Made.map("map1"))])
  }

  @Test func anEntryThatHasOvertakenTheRejectionIsRefused() {
    var rig = stage()
    rig.send(player.save(final: true))
    #expect(rig.send(Made.authRequest(player.key), from: 1) == .passed)
    rig.work { _ in trigger }
    rig.down(player.entry())
    #expect(rig.commandsDown(StreamID(1)) == [Command.authRefused])
  }

  @Test(arguments: [true, false]) func aLoadWaitsForItsRejectedSave(isStorage: Bool) {
    var rig = rejected(isStorage ? Made.saveStorage(player.key, table: 3, item: 501) : player.variable("coins", 1))
    let request =
      isStorage ? Made.askStorage(player.key, table: 3) : Made.askRegistry(player.key).dropLast(3) + [0, 0, 1]
    let answer =
      isStorage
      ? Made.storageAnswer(player.key, table: 3, item: 502) : Made.registry(player.key, scope: 3, isText: false)
    rig.send(request)
    rig.upstream = []
    #expect(rig.readers(of: answer).isEmpty && !rig.upstream.contains(request))
    rig.tick()
    rig.work(until: request)
    #expect(rig.upstream.first == request && !rig.multiplexer.hasKeptSaves)
    #expect(rig.readers(of: answer).count == 1)
  }

  @Test func boundItemsAreNotTakenFromAnOutdatedInventory() {
    var rig = rejected(Made.saveStorage(player.key, table: 1, item: 501))
    rig.send(player.save(final: true))
    rig.work()
    let retrieval = Made.frame(Command.returnBoundItems, [2: player.character, 6: player.account], u16: [10: 7])
    rig.handle(.door(player.door, .closed))
    #expect(rig.send(retrieval) == .withheld)
    rig.tick()
    #expect(!rig.upstream.contains(retrieval))
    rig.work(until: retrieval)
    #expect(rig.upstream.contains(retrieval) && !rig.multiplexer.hasKeptSaves)
  }

  @Test(arguments: [true, false]) func boundItemsWaitForTheReportOnTheInventory(isWritten: Bool) {
    var rig = stage()
    rig.send(Made.saveStorage(player.key, table: 1, item: 501))
    rig.send(player.save(final: true))
    let retrieval = Made.frame(Command.returnBoundItems, [2: player.character, 6: player.account], u16: [10: 7])
    rig.send(retrieval)
    #expect(!rig.upstream.contains(retrieval))
    #expect(rig.send(other.save(final: true)) == .passed)
    rig.work(until: retrieval) { $0.command == Command.saveStorage && !isWritten ? trigger : nil }
    #expect(rig.upstream.contains(retrieval) == isWritten)
  }

  @Test(arguments: [true, false]) func aStatusThatReplacesAnUnreportedOneFollowsAReload(isReplaced: Bool) {
    var rig = stage()
    rig.send(player.save())
    rig.handle(.upstreamClosed)
    if isReplaced { rig.send(player.save()) }
    rig.forget()
    rig.connect()
    let order = [Command.characterOffline, Command.changeServer, Command.saveCharacter]
    #expect(rig.commandsUp.filter(order.contains) == (isReplaced ? order : [Command.saveCharacter]))
  }

  @Test func aPostponedLoadOutlastsAFullBacklog() {
    var rig = Rig.trustStage(class: 0) { ($0.checksSaves, $0.waitingLimit) = (true, 1_000) }
    for person in [player, other] { rig.login(person) }
    rig.forget()
    rig.send(player.variable("coins", 1))
    rig.work { _ in trigger }
    let request: [UInt8] = Made.askRegistry(player.key).dropLast(3) + [0, 0, 1]
    rig.send(request)
    rig.upstream = []
    #expect(rig.readers(of: Made.registry(player.key, scope: 3, isText: false)).isEmpty)
    // Unanswered saves stall the link. Frames that are shorter than the request then fill the backlog.
    for number in 0..<200 { guard rig.send(other.variable("v\(number)", 1)) == .passed else { break } }
    for _ in 0..<200 { rig.send(Made.frame(0x2afc, size: 10, [2: other.account, 6: other.character])) }
    rig.handle(.keptSaves(.discard(owner: player.account)))
    #expect(rig.multiplexer.counters.noRoom > 0 && !rig.upstream.contains(request))
    for _ in 0..<5 {
      rig.work(until: request)
      rig.tick(after: 1)
    }
    #expect(rig.upstream.count { $0 == request } == 1)
  }

  @Test(arguments: [true, false]) func onlyAServerWithTheLibraryShowsTheCure(hasLibrary: Bool) {
    var rig = rejected(player.save())
    rig.handle(.upstreamClosed)
    rig.connect()
    rig.work(hasLibrary: hasLibrary)
    rig.tick()
    rig.work(hasLibrary: hasLibrary)
    #expect(rig.multiplexer.hasKeptSaves != hasLibrary && rig.multiplexer.unwatchedServers.isEmpty == hasLibrary)
  }

  @Test(arguments: [true, false])
  func aLoginVariableIsRepeatedUntilTheLoginServerHasAnswered(hasAnswered: Bool) {
    var rig = stage()
    rig.send(player.variable("##CASH"))
    rig.tick()
    rig.work(without: hasAnswered ? nil : .login)
    #expect(rig.taken.isEmpty != hasAnswered)
    rig.handle(.upstreamClosed)
    rig.connect()
    #expect(rig.upstream.contains(player.variable("##CASH")) != hasAnswered)
  }

  @Test(arguments: [true, false]) func aLoginVariableOutlastsAnOutageOfTheLoginServer(hasLibrary: Bool) {
    var rig = stage()
    rig.send(player.variable("##CASH"))
    rig.work(without: .login, hasLibrary: hasLibrary)
    rig.tick(after: 10)
    #expect(rig.multiplexer.keptSaves.map(\.failure?.message) == ["the login-server does not answer"])
    rig.tick()
    #expect(rig.work(hasLibrary: hasLibrary) == [player.variable("##CASH")] && !rig.multiplexer.hasKeptSaves)
  }

  @Test func aRowOutlastsTheReportsOnItsSaves() {
    var rig = stage()
    rig.send(player.save(final: true))
    rig.down(Made.saveAnswer(player.key))
    #expect(rig.row(player.key) != nil)
    rig.down(SQLMarker(.after, .char, ticket: 1).answer(nil))
    #expect(rig.row(player.key) == nil)
  }

  /// A host of an earlier release has had no acknowledgement since the rejection.
  @Test func theNextBridgeRepeatsOnlyTheRejectedSaves() {
    var rig = stage()
    rig.handle(
      .inherit(
        .acknowledgement(
          .init(reign: Rig.reign(2), sequence: 50), except: [SaveTarget(Command.saveCharacter, of: player.character)])))
    #expect(rig.send(player.save()) == .passed && rig.send(other.save()) == .withheld)
  }

  @Test(arguments: [true, false]) func theLastHolderGetsNoOutdatedGuildStorage(isReported: Bool) {
    let (guild, content) = (player.things, [UInt8](repeating: 0, count: 24 + 6 * 77))
    let wish = StorageMessage(.open, guild: guild).relayed
    let answer = Made.frame(Command.guildStorage, size: 13 + content.count, [8: guild])
    var rig = stage()
    rig.handle(.streamExtended(StreamID(2), isLogged: true))
    rig.send(GuildStorageFrames.save(guild, content))
    rig.send(GuildStorageFrames.closed(guild))
    if isReported { rig.work { _ in trigger } }
    rig.handle(.relay(wish, StreamID(2)))
    #expect(rig.commandsUp.contains(Command.askGuildStorage) != isReported)
    rig.work { _ in trigger }
    if !isReported { #expect(rig.readers(of: answer).isEmpty) }
    rig.tick()
    rig.work()
    rig.handle(.relay(wish, StreamID(2)))
    #expect(rig.readers(of: answer) == [2])
  }

  @Test func aLockedRowIsNotTriedAgainSoon() {
    var rig = rejected(player.save(), for: SQLFailure(number: 1_205, table: "char", message: "timeout"))
    rig.tick(after: 30)
    #expect(rig.work().isEmpty && rig.multiplexer.hasKeptSaves)
  }

  @Test func aSaveWithAnAdjustedValueIsWrittenAndReported() {
    let cause = SQLFailure(number: 0, table: "hotkey", message: "out of range")
    let rig = rejected(player.save(final: true), for: cause)
    #expect(!rig.multiplexer.hasKeptSaves && rig.row(player.key) == nil)
    #expect(rig.multiplexer.adjustedSaves.map(\.cause) == [cause])
  }

  @Test func anAnswerWithoutATextCountsAsNoLibrary() {
    var rig = rejected(player.save(), for: SQLFailure(number: 1_264, table: "hotkey", message: "out of range"))
    var withoutText = SQLMarker(.after, .char, ticket: 0).answer(nil)
    withoutText[withoutText.count - 3] = 0
    rig.down(withoutText)
    #expect(rig.multiplexer.unwatchedServers == [.char] && rig.multiplexer.hasKeptSaves)
    rig.handle(.upstreamClosed)
    rig.connect()
    rig.work()
    rig.tick()
    rig.work { _ in SQLFailure(number: 0, table: "hotkey", message: "out of range") }
    #expect(rig.multiplexer.unwatchedServers.isEmpty && !rig.multiplexer.hasKeptSaves)
  }

  @Test func anotherPlayersBoundItemsDoNotWait() {
    var rig = rejected(player.save())
    rig.send(other.save(final: true))
    let retrieval = Made.frame(Command.returnBoundItems, [2: other.character, 6: other.account], u16: [10: 7])
    rig.send(retrieval)
    rig.work(until: retrieval)
    #expect(rig.upstream.contains(retrieval) && rig.multiplexer.hasKeptSaves)
  }

  @Test func theOperatorCanGiveASaveUp() {
    var rig = rejected(player.save(final: true))
    rig.handle(.door(player.door, .closed))
    rig.handle(.keptSaves(.discard(owner: player.account)))
    rig.tick()
    #expect(rig.work().isEmpty && rig.row(player.key) == nil && !rig.multiplexer.hasKeptSaves)
  }

  @Test func noAcknowledgementCoversARejectedSave() {
    var rig = BridgeRig(checksSaves: true)
    rig.startMapServer()
    rig.up(Made.authRequest(player.key))
    rig.down(player.entry())
    _ = rig.effects.takeToHosts()
    rig.up(player.save(final: true))
    rig.down(Made.saveAnswer(player.key))
    rig.down(SQLMarker(.after, .char, ticket: 1).answer(trigger))
    let exceptions: [[SaveTarget]] = rig.effects.takeToHosts().compactMap { bytes in
      bytes.withUnsafeBytes {
        if case .taken(_, _, let targets)? = try? CharLinkMessage.FromBridge($0) { targets } else { nil }
      }
    }
    #expect(exceptions == [[SaveTarget(Command.saveCharacter, of: player.character)]])
  }
}
