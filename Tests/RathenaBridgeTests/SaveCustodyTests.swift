import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct SaveCustodyTests {
  enum Departure: CaseIterable { case doorClosesDuringCrossing, mapServerStops, mapServerEnds, setOffline }

  private let one = StreamID(1)
  private let reopened = StreamID(11)
  private let player = Made.player(1)
  private let door = Made.doorID(1)
  private let save = Made.save(Made.player(1), value: 7, size: CharStatus.usualSize)

  /// The player has made `save` on shard 1 during an outage of the char-server.
  private func outage(_ change: (inout MultiplexerSettings) -> Void = { _ in }) -> Rig {
    var rig = OutageTests().stage(CharStatus.usualSize, change)
    rig.presence = rig.multiplexer.presence.sorted.map { .player(account: $0.player.account, $0) }
    rig.handle(.upstreamClosed)
    rig.up(one, Rig.reign(1), save)
    return rig
  }

  /// A bridge that has the state that `rig` has written. Its map-servers are admitted, and have resent nothing yet.
  private func nextBridge(
    after rig: Rig, volunteers: Bool = false, _ change: (inout MultiplexerSettings) -> Void = { _ in }
  ) -> Rig {
    var (rows, holders): ([UInt32: PresenceRow], [UInt32: StateEntry]) = ([:], [:])
    for change in rig.presence {
      switch change {
      case .player(let account, let row): rows[account] = row
      case .holder(let character, let reign, _): holders[character] = reign == nil ? nil : change
      default: break
      }
    }
    var next = Rig.stage(serving: 0, change)
    for number: UInt64 in 1...2 {
      if volunteers { next.handle(.host(HostID(rawValue: number), trustClass: 1)) }
      next.handle(.owner(Rig.reign(number).shard, Rig.reign(number)))
    }
    for record in rig.accounts.values { next.handle(.inherit(.account(record.player.account, record))) }
    for holder in holders.values { next.handle(.inherit(holder)) }
    for (shard, mark) in rig.marks { next.handle(.inherit(.mark(shard, mark))) }
    for case .guildStorage(let guild, let shard?) in rig.presence { next.handle(.inherit(.guildStorage(guild, shard))) }
    next.handle(.restore(Array(rows.values)))
    for number: UInt64 in 1...2 {
      let (stream, reign) = (StreamID(number), Rig.reign(number))
      next.handle(.streamOpened(stream, reign, process: ProcessNumber(number), door: Made.door(UInt32(number))))
      for frame in [Made.login(.virtual), Made.mapList(Rig.shardMaps(number))] {
        frame.withUnsafeBytes { next.handle(.frame($0, stream, reign.epoch, sequence: 0)) }
      }
    }
    next.forget()
    return next
  }

  private func depart(_ departure: Departure, _ rig: inout Rig) {
    if departure == .doorClosesDuringCrossing { cross(&rig) }
    rig.handle(.door(door, .closed))
    switch departure {
    case .doorClosesDuringCrossing: break
    case .mapServerStops: rig.up(one, Rig.reign(1), [0x18, 0x2b])
    case .mapServerEnds: rig.handle(.gone(Rig.reign(1)))
    case .setOffline: rig.up(one, Rig.reign(1), Made.offline(player))
    }
  }

  private func cross(_ rig: inout Rig) {
    rig.up(one, Rig.reign(1), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map2")))
  }

  @Test(arguments: Departure.allCases)
  func theNextBridgeWritesTheSavesOfAPlayerWhoLeftDuringAnOutage(departure: Departure) {
    var rig = outage()
    depart(departure, &rig)
    #expect(rig.taken.isEmpty)
    var next = nextBridge(after: rig)
    next.up(one, Rig.reign(1), save)
    #expect(next.upstream == [save] && next.journal.isEmpty)
  }

  #if MESH_PLANTED_BUGS
    @Test(arguments: Departure.allCases)
    func withoutTheRowTheNextBridgeRefusesThem(departure: Departure) {
      var rig = outage { $0.planted = [.savesNotAwaited, .logoutNotRun] }
      depart(departure, &rig)
      var next = nextBridge(after: rig)
      next.up(one, Rig.reign(1), save)
      #expect(next.journal.map(\.bytes) == [save])
    }
  #endif

  @Test(arguments: Departure.allCases)
  func thePlayerIsOnlineUntilTheSavesAreProven(departure: Departure) {
    var rig = outage()
    depart(departure, &rig)
    rig.forget()
    rig.connect()
    // The char-server can drop a save of an offline character.
    #expect(rig.upstream.prefix { $0 != save }.contains(Made.online(player)) && rig.upstream.contains(save))
    #expect(rig.row(player)?.state == .atDoor && rig.ended.isEmpty)
    rig.prove()
    #expect(rig.ended == [player])
  }

  @Test func aLoginWaitsForTheSavesInTheLogOfAFailedHost() {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 1)
    rig.ownersCatchUp = false
    let successor = Made.reign(1, host: 9, epoch: 2)
    rig.handle(.owner(successor.shard, successor))
    rig.handle(.chosen(player, Made.map("map2")))
    rig.handle(.door(door, .enter(Made.doorPlayer(1))))
    #expect(rig.doors.isEmpty)
    Made.save(player, value: 7).withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 10)) }
    rig.handle(.caughtUp(successor))
    #expect(rig.upstream.last == Made.save(player, value: 7))
    #expect(rig.doors.map(\.verdict) == [.route(Rig.reign(2), map: Made.map("map2"))])
  }

  /// The first host keeps the save of the first stay, and has missed the player's return.
  @Test(arguments: [[1, 2], [2, 1]] as [[UInt64]])
  func aSaveOfAnEarlierStayDoesNotReplaceTheHolders(order: [UInt64]) {
    var rig = outage()
    let first = rig.lastSequence(of: Rig.reign(1))
    cross(&rig)
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    let newer = Made.save(player, value: 8, size: CharStatus.usualSize)
    rig.up(StreamID(2), Rig.reign(2), newer)
    let second = rig.lastSequence(of: Rig.reign(2))
    rig.up(StreamID(2), Rig.reign(2), Made.changeServer(player, map: "map1", address: Made.door(1)))
    rig.handle(.door(door, ReEntryTests.reenter(.crossing, map: "map1")))
    rig.up(one, Rig.reign(1), Made.authRequest(player))
    #expect(rig.row(player) == PresenceRow(player: player, reign: Rig.reign(1)))
    var next = nextBridge(after: rig)
    func resend(_ bytes: [UInt8], from number: UInt64, _ sequence: UInt64) {
      bytes.withUnsafeBytes { next.handle(.frame($0, StreamID(number), Rig.reign(number).epoch, sequence: sequence)) }
    }
    for number in order { resend(number == 1 ? save : newer, from: number, number == 1 ? first : second) }
    #expect(next.upstream == [newer] && next.journal.isEmpty)
    let newest = Made.save(player, value: 9, size: CharStatus.usualSize)
    resend(newest, from: 1, rig.lastSequence(of: Rig.reign(1)) + 1)
    #expect(next.upstream == [newer, newest])
  }

  @Test func aListedPlayerIsPlayingAgainAfterTheReignWasTakenForEnded() {
    var rig = OutageTests().stage(CharStatus.usualSize) { _ in }
    rig.presence = [.player(account: player.account, PresenceRow(player: player, reign: Rig.reign(1), state: .atDoor))]
    var next = nextBridge(after: rig)
    next.up(one, Rig.reign(1), written(14) { $0.userListFrame([player]) })
    #expect(next.row(player) == PresenceRow(player: player, reign: Rig.reign(1)))
  }

  /// The entry may not have reached the next host, so only the previous one surely has the saves.
  @Test(arguments: [false, true])
  func theHolderOutlastsAVouchedEntry(volunteers: Bool) {
    var rig = outage()
    cross(&rig)
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    #expect(rig.row(player) == PresenceRow(player: player, reign: Rig.reign(2)))
    var next = nextBridge(after: rig, volunteers: volunteers)
    next.up(one, Rig.reign(1), Made.save(player, final: true, value: 7, size: CharStatus.usualSize))
    #expect(next.commandsUp == [Command.saveCharacter] && next.upstream[0][SaveFrame.finalOffset] == 0)
    #expect(next.row(player) == rig.row(player))
  }

  @Test func theFirstSaveAfterAVouchedEntrySupersedesTheHolder() {
    var rig = outage()
    cross(&rig)
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    var next = nextBridge(after: rig)
    let newer = Made.save(player, value: 8, size: CharStatus.usualSize)
    let sequence = rig.lastSequence(of: Rig.reign(2)) + 1
    newer.withUnsafeBytes { next.handle(.frame($0, StreamID(2), Rig.reign(2).epoch, sequence: sequence)) }
    next.up(one, Rig.reign(1), save)
    #expect(next.upstream == [newer] && next.journal.map(\.bytes) == [save])
  }

  @Test func savesAfterAVouchedEntryAreRecoveredFromTheLog() {
    var rig = outage()
    cross(&rig)
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    rig.ownersCatchUp = false
    rig.handle(.door(door, .closed))
    rig.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: 9, epoch: 2)))
    let newer = Made.save(player, value: 8, size: CharStatus.usualSize)
    newer.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 10)) }
    rig.connect()
    #expect(rig.upstream.contains(newer) && rig.journal.isEmpty)
  }

  /// A bridge of an earlier release lost the rows that it wrote while `@bridge` was paused.
  @Test(arguments: [false, true])
  func aStayAtALaterOwnerOverridesAnInheritedRow(volunteers: Bool) {
    var rig = Rig()
    rig.presence = [
      .player(account: player.account, PresenceRow(player: player, reign: Made.reign(1, host: 9, epoch: 0)))
    ]
    var next = nextBridge(after: rig, volunteers: volunteers)
    Made.users([player]).withUnsafeBytes { next.handle(.frame($0, one, Rig.reign(1).epoch, sequence: 0)) }
    next.up(one, Rig.reign(1), save)
    #expect(next.upstream.contains(save) == !volunteers)
  }

  /// The first release stores no account records, and ends a row at the final save.
  @Test(arguments: [true, false])
  func aVolunteerHandsInSavesFromBeforeAnUpgradeOnlyForPlayersAtDoors(isAtDoor: Bool) {
    var rig = Rig.stage(serving: 0)
    let successor = Made.reign(1, host: 9, epoch: 2)
    let login = KnownLogin(player: Made.doorPlayer(1), loginID2: 88, sex: 1, clientAddress: 0, group: 0, savePoint: nil)
    rig.ownersCatchUp = false
    rig.handle(.host(successor.host, trustClass: 1))
    rig.handle(.owner(successor.shard, successor))
    rig.handle(.restoreLogins(isAtDoor ? [login] : []))
    rig.handle(.restore([]))
    save.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 10)) }
    #expect(rig.commandsUp.contains(Command.saveCharacter) == isAtDoor && rig.multiplexer.hasKeptSaves != isAtDoor)
  }

  /// The state places the player on shard 2, and has lost the later stay on shard 1, which has made `save`.
  private func lostStay(volunteers: Bool = false) -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    rig.down(Made.authAccepted(player, size: CharStatus.usualSize))
    var next = nextBridge(after: rig, volunteers: volunteers)
    next.up(one, Rig.reign(1), save)
    return next
  }

  @Test(arguments: [false, true])
  func aSaveThatIsNewerThanTheStateIsKept(volunteers: Bool) {
    var next = lostStay(volunteers: volunteers)
    next.up(StreamID(2), Rig.reign(2), Made.users([]))
    next.handle(.chosen(player, Made.map("map2")))
    next.handle(.door(door, .enter(Made.doorPlayer(1))))
    #expect(next.multiplexer.keptTargets(of: Rig.reign(1)) == [SaveTarget(Command.saveCharacter, of: player.character)])
    #expect(next.multiplexer.keptSaves.map(\.owner) == [player.account] && !next.upstream.contains(save))
    // A volunteer's word locks nobody out.
    #expect(next.doors.isEmpty == !volunteers)
  }

  @Test(arguments: [false, true])
  func theOperatorDecidesAboutAKeptSave(writes: Bool) {
    var next = lostStay()
    next.up(StreamID(2), Rig.reign(2), Made.users([]))
    next.forget()
    next.handle(.keptSaves(writes ? .write(owner: player.account) : .discard(owner: player.account)))
    #expect(next.commandsUp.contains(Command.saveCharacter) == writes && next.taken.isEmpty == writes)
    next.prove()
    #expect(!next.multiplexer.hasKeptSaves && next.taken.last?.reign == Rig.reign(1))
  }

  @Test func aWrittenSaveIsAcknowledgedOnlyByItsOwnProof() {
    var next = lostStay()
    let quests = Made.frame(Command.saveQuests, size: 8, [4: player.character])
    for frame in [Made.save(player, final: true, size: CharStatus.usualSize), quests] {
      next.up(one, Rig.reign(1), frame)
    }
    next.up(StreamID(2), Rig.reign(2), Made.users([]))
    next.forget()
    next.handle(.keptSaves(.write(owner: player.account)))
    next.down(Made.saveAnswer(player))
    #expect(next.upstream.contains(quests) && next.taken.isEmpty)
    next.prove()
    #expect(next.taken.last?.reign == Rig.reign(1))
  }

  @Test func aSaveThatThePolicyRefusesStaysKept() {
    var next = lostStay(volunteers: true)
    next.up(one, Rig.reign(1), Made.frame(0x3082, size: 80, [4: player.account, 16: 11]))
    next.up(StreamID(2), Rig.reign(2), Made.users([]))
    next.handle(.keptSaves(.write(owner: player.account)))
    #expect(next.multiplexer.keptTargets(of: Rig.reign(1)) == [SaveTarget(0x3082, of: player.account)])
    #expect(next.multiplexer.keptSaves.map(\.refusal) == [.unauthorised(.notOwner)])
  }

  @Test func writingOneStayKeepsTheOther() {
    var next = nextBridge(after: Rig())
    for shard: UInt64 in 1...2 { next.send(save, from: shard) }
    next.forget()
    next.handle(.keptSaves(.write(owner: player.account)))
    #expect(next.upstream.starts(with: [Made.online(player), save]))
    #expect(next.multiplexer.keptSaves.map(\.reign) == [Rig.reign(1)])
  }

  @Test func aVolunteersSaveOfAnUnknownCharacterIsKept() {
    var next = nextBridge(after: Rig(), volunteers: true)
    #expect(next.send(Made.frame(Command.saveQuests, size: 8, [4: player.character])) == .denied(.notVisitor))
    #expect(next.multiplexer.keptTargets(of: Rig.reign(2)) == [SaveTarget(Command.saveQuests, of: player.character)])
  }

  @Test func aSaveWithoutRoomIsNotAcknowledged() {
    var next = nextBridge(after: Rig()) { $0.waitingLimit = 500 }
    for number: UInt32 in 1...2 { next.send(Made.save(Made.player(number))) }
    #expect(next.taken.map(\.sequence) == [1])
    next.handle(.keptSaves(.discard(owner: player.account)))
    #expect(next.calledAnew == [Rig.reign(2).host])
  }

  enum Obstacle: CaseIterable { case forgottenReign, otherBuild, ownersClass }

  @Test(arguments: Obstacle.allCases) func aRecoveredSaveThatNothingSupersedesIsKept(obstacle: Obstacle) {
    var rig = Rig.stage(serving: 1)
    rig.enter(player, at: 1)
    rig.ownersCatchUp = false
    if obstacle == .ownersClass { rig.handle(.host(HostID(rawValue: 2), trustClass: 2)) }
    for epoch: UInt64 in 2...(obstacle == .forgottenReign ? 40 : 2) {
      rig.handle(.owner(Rig.reign(1).shard, Made.reign(1, host: epoch, epoch: epoch)))
    }
    let left = Made.save(player, size: obstacle == .otherBuild ? 180 : 200)
    left.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 10)) }
    #expect(rig.multiplexer.keptTargets(of: Rig.reign(1)) == [SaveTarget(Command.saveCharacter, of: player.character)])
  }

  /// The player is on shard 2, and `shard` sends a save of another build.
  private func otherBuild(class trustClass: UInt8 = 0, from shard: UInt64 = 2) -> Rig {
    var rig = Rig.trustStage(class: trustClass)
    rig.send(Made.users([]), from: 1)
    rig.enter(player, at: 2)
    #expect(rig.send(Made.save(player, size: 180), from: shard) == .refused(.otherBuild))
    return rig
  }

  @Test func aLiveSaveOfAnotherBuildIsKeptUntilANewerOnePasses() {
    var rig = otherBuild()
    rig.send(Made.frame(Command.saveQuests, size: 8, [4: player.character]))
    #expect(rig.multiplexer.keptTargets(of: Rig.reign(2)) == [SaveTarget(Command.saveCharacter, of: player.character)])
    #expect(rig.send(Made.save(player)) == .passed)
    #expect(!rig.multiplexer.hasKeptSaves)
  }

  @Test func aSaveOfAnotherBuildIsNotKeptForAVolunteerOrAnEarlierStay() {
    #expect(!otherBuild(class: 1).multiplexer.hasKeptSaves)
    #expect(!otherBuild(from: 1).multiplexer.hasKeptSaves)
  }

  @Test func anOrderToWriteLeavesThePlayerInTheGame() {
    var rig = otherBuild()
    rig.handle(.keptSaves(.write(owner: player.account)))
    #expect(rig.multiplexer.keptSaves.map(\.refusal) == [.otherBuild])
    #expect(rig.row(player)?.state == .playing)
  }

  @Test func aMalformedSaveIsKept() {
    var rig = Rig.trustStage(class: 0)
    rig.enter(player, at: 2)
    var next = nextBridge(after: rig)
    let cut = Made.frame(Command.saveCharacter, size: 12, [4: player.account, 8: player.character])
    #expect(next.send(cut) == .refused(.malformed))
    #expect(next.multiplexer.keptSaves.map(\.owner) == [player.account])
  }

  private let storage: [UInt8] = Made.frame(Command.saveGuildStorage, size: 80, [8: 5])

  /// The state has the storage of guild 5 on shard 2, and has lost the later loan to shard 1.
  private func lostLoan(volunteers: Bool = false) -> Rig {
    var rig = Rig()
    rig.presence = [.guildStorage(5, Rig.reign(2).shard)]
    var next = nextBridge(after: rig, volunteers: volunteers)
    next.send(storage, from: 1)
    return next
  }

  @Test(arguments: [false, true]) func aGuildStorageThatIsNewerThanTheStateIsKept(volunteers: Bool) {
    let kept = lostLoan(volunteers: volunteers).multiplexer.keptTargets(of: Rig.reign(1))
    #expect(kept == [SaveTarget(Command.saveGuildStorage, of: 5)])
  }

  /// Shard 2 asks for the storage.
  private func isLent(_ rig: inout Rig) -> Bool {
    rig.handle(.relay(StorageMessage(.open, guild: 5).relayed, StreamID(2)))
    return rig.commandsUp.contains(Command.askGuildStorage)
  }

  @Test func aKeptGuildStorageIsNotLentUntilItIsWritten() {
    var next = lostLoan()
    next.handle(.keptSaves(.write(owner: 5)))
    #expect(next.multiplexer.keptSaves.map(\.refusal) == [.notHere])
    next.send(GuildStorageFrames.closed(5))
    next.enter(player, at: 2)
    #expect(!isLent(&next))
    next.handle(.keptSaves(.write(owner: 5)))
    #expect(next.upstream.contains(storage) && next.calledAnew == [Rig.reign(1).host])
    next.prove()
    next.send(GuildStorageFrames.closed(5), from: 1)
    #expect(isLent(&next))
  }

  @Test func onlyANewSaveOfTheHolderSupersedesAKeptGuildStorage() {
    var next = lostLoan()
    next.send(storage)
    #expect(next.multiplexer.hasKeptSaves)
    next.send(Made.users([]))
    next.send(storage)
    #expect(!next.multiplexer.hasKeptSaves)
  }

  @Test func aGuildStorageFromBeforeTheNextLoanNeedsNoDecision() {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 2)
    for frame in [storage, GuildStorageFrames.closed(5)] { rig.send(frame, from: 1) }
    rig.prove()
    #expect(isLent(&rig))
    var next = nextBridge(after: rig)
    storage.withUnsafeBytes { next.handle(.frame($0, one, Rig.reign(1).epoch, sequence: 3)) }
    #expect(next.journal.count == 1 && !next.multiplexer.hasKeptSaves)
  }

  @Test func aConfirmedStaySupersedesAKeptSave() {
    var next = lostStay()
    #expect(next.multiplexer.hasKeptSaves)
    next.up(StreamID(2), Rig.reign(2), Made.users([player]))
    #expect(!next.multiplexer.hasKeptSaves && !next.upstream.contains(save))
  }

  @Test func aNewEntrySupersedesAVolunteersKeptSaveAtOnce() {
    var next = lostStay(volunteers: true)
    next.up(StreamID(2), Rig.reign(2), Made.users([]))
    next.handle(.chosen(player, Made.map("map2")))
    next.handle(.door(door, .enter(Made.doorPlayer(1))))
    next.up(StreamID(2), Rig.reign(2), Made.authRequest(player))
    #expect(next.multiplexer.hasKeptSaves)
    next.down(Made.authAccepted(player, size: CharStatus.usualSize))
    #expect(next.row(player)?.state == .playing && !next.multiplexer.hasKeptSaves)
  }

  @Test func aCrossingJustBeforeAMoveNeedsNoDecision() {
    var rig = Rig.stage(serving: 2)
    rig.handle(.door(door, .holds(Made.doorPlayer(1))))
    rig.enter(player, at: 1)
    let crossing = Made.changeServer(player, map: "map2", address: Made.door(2))
    for frame in [Made.save(player), crossing] { rig.up(one, Rig.reign(1), frame) }
    rig.ownersCatchUp = false
    rig.handle(.owner(Rig.reign(1).shard, Made.reign(1, host: 9, epoch: 2)))
    var next = nextBridge(after: rig)
    Made.save(player).withUnsafeBytes { next.handle(.leftSave($0, Rig.reign(1), sequence: 4)) }
    #expect(next.upstream.contains(Made.save(player)) && !next.multiplexer.hasKeptSaves)
  }

  /// A refusal would bring the player back without the warp's fee.
  @Test(arguments: [false, true], [false, true])
  func theNextBridgeGrantsARepeatedCrossingUnlessThePlayerHasArrived(hasArrived: Bool, isDestinationLost: Bool) {
    var rig = Rig.stage(serving: 2)
    rig.handle(.door(door, .holds(Made.doorPlayer(1))))
    rig.enter(player, at: 1)
    let crossing = Made.changeServer(player, map: "map2", address: Made.door(2))
    rig.up(one, Rig.reign(1), crossing)
    if hasArrived {
      rig.follow(player, from: 1, to: 2)
      rig.enter(player, at: 2)
    }
    var next = nextBridge(after: rig)
    next.handle(.door(door, .holds(Made.doorPlayer(1))))
    if isDestinationLost { next.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: 9, epoch: 2))) }
    next.up(one, Rig.reign(1), crossing)
    #expect(next.takeDownstream(one).contains(Made.changeAnswer(crossing)) != hasArrived)
  }

  /// The link to the char-server outlasts a short pause, so `answer` can arrive before the host has resent anything.
  private func pause(_ rig: inout Rig, thenReceive answer: [UInt8], isCaughtUp: Bool) {
    let (reign, rows) = (Rig.reign(1), rig.multiplexer.presence.sorted)
    rig.handle(.active(false))
    rig.handle(.streamClosed(one))
    for (shard, mark) in rig.marks { rig.handle(.inherit(.mark(shard, mark))) }
    rig.handle(.restore(rows))
    rig.handle(.active(true))
    rig.handle(.door(door, .holds(Made.doorPlayer(1))))
    if isCaughtUp { rig.handle(.caughtUp(reign)) }
    if !answer.isEmpty { rig.down(answer + [0x24, 0x2b]) }
    for number: UInt64 in 1...2 { rig.handle(.caughtUp(Rig.reign(number))) }
    rig.handle(.streamOpened(reopened, reign, process: ProcessNumber(1), door: Made.door(1)))
    for frame in [Made.login(.virtual), Made.mapList(Rig.shardMaps(1))] {
      frame.withUnsafeBytes { rig.handle(.frame($0, reopened, reign.epoch, sequence: 0)) }
    }
    rig.forget()
  }

  @Test(arguments: [false, true])
  func aFinalSaveThatIsAnsweredAfterAPauseDoesNotLockItsPlayerOut(isCaughtUp: Bool) {
    var rig = Rig.stage(serving: 2)
    let final = Made.save(player, final: true)
    rig.enter(player, at: 1)
    rig.up(one, Rig.reign(1), final)
    pause(&rig, thenReceive: Made.saveAnswer(player), isCaughtUp: isCaughtUp)
    final.withUnsafeBytes { rig.handle(.frame($0, reopened, Rig.reign(1).epoch, sequence: 4)) }
    #expect(rig.upstream.contains(final) && rig.journal.isEmpty)
    rig.prove()
    rig.up(reopened, Rig.reign(1), Made.users([]))
    let hasKeptSaves = rig.multiplexer.hasKeptSaves
    #expect(!hasKeptSaves && rig.row(player) == nil)
  }

  @Test(arguments: [false, true])
  func aCrossingThatIsRepeatedAfterAPauseDoesNotLockItsPlayerOut(isCaughtUp: Bool) {
    var rig = Rig.stage(serving: 2)
    let (save, crossing) = (Made.save(player), Made.changeServer(player, map: "map2", address: Made.door(2)))
    rig.enter(player, at: 1)
    for frame in [save, crossing] { rig.up(one, Rig.reign(1), frame) }
    pause(&rig, thenReceive: [], isCaughtUp: isCaughtUp)
    save.withUnsafeBytes { rig.handle(.frame($0, reopened, Rig.reign(1).epoch, sequence: 4)) }
    #expect(rig.upstream.contains(save) && rig.journal.isEmpty)
    rig.up(reopened, Rig.reign(1), crossing)
    let hasKeptSaves = rig.multiplexer.hasKeptSaves
    #expect(!hasKeptSaves && rig.takeDownstream(reopened).contains(Made.changeAnswer(crossing)))
    #expect(rig.row(player)?.state == .crossing)
  }

  @Test func aSaveFromBeforeALogoutNeedsNoDecision() {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 1)
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.prove()
    var next = nextBridge(after: rig)
    Made.save(player, final: true).withUnsafeBytes { next.handle(.frame($0, one, Rig.reign(1).epoch, sequence: 4)) }
    #expect(next.journal.count == 1 && !next.multiplexer.hasKeptSaves)
  }
}

@Suite struct CommitGateTests {
  private let player = Made.player(1)

  private func uncommittedEntry() -> BridgeRig {
    var rig = BridgeRig()
    rig.startMapServer()
    rig.up(Made.authRequest(player))
    _ = rig.effects.takeToHosts()
    rig.commits = false
    rig.down(Made.authAccepted(player) + Made.kick(player))
    return rig
  }

  private func commands(_ rig: inout BridgeRig) -> [UInt16] {
    rig.effects.takeToHosts().compactMap { bytes in
      bytes.withUnsafeBytes {
        if case .frame(_, let frame)? = try? CharLinkMessage.FromBridge($0) { Command.of(frame) } else { nil }
      }
    }
  }

  @Test func anEntryAndWhatFollowsWaitForTheReplicas() {
    var rig = uncommittedEntry()
    #expect(rig.effects.toHosts.isEmpty)
    #expect(rig.effects.barriers.map(\.write) == [rig.effects.writes.count - 1])
    rig.commit()
    #expect(commands(&rig) == [Command.authAccepted, Command.kick])
    rig.down(Made.kick(player))
    #expect(commands(&rig) == [Command.kick])
  }

  @Test func aGuildStorageWaitsUntilItsLoanIsStored() {
    var rig = uncommittedEntry()
    rig.commit()
    rig.receive(.relay(stream: 1, StorageMessage(.open, guild: 5).relayed))
    rig.down(Made.frame(Command.guildStorage, size: 93, [8: 5]))
    #expect(!commands(&rig).contains(Command.guildStorage))
    rig.commit()
    #expect(commands(&rig) == [Command.guildStorage])
  }

  @Test func aBridgeThatStopsServingDropsOnlyTheEntry() {
    var rig = uncommittedEntry()
    rig.handle(.serve(false))
    rig.commit()
    #expect(commands(&rig) == [Command.kick])
  }

  @Test func eachEntryWaitsForItsOwnRow() {
    var rig = uncommittedEntry()
    rig.enter(Made.player(2), group: 0)
    rig.bridge.commit(through: rig.effects.barriers[0].number, in: rig.mesh, into: &rig.effects)
    #expect(commands(&rig) == [Command.authAccepted, Command.kick])
    rig.commit()
    #expect(commands(&rig) == [Command.authAccepted])
  }

  @Test func aNewLinkGetsNothingOfTheOldOne() {
    var rig = uncommittedEntry()
    rig.handle(.linkDown(BridgeRig.owner))
    rig.commit()
    #expect(commands(&rig).isEmpty)
  }
}
