import RathenaBridge
import RathenaProtocol
import ScriptAnalysis
import ScriptPermits
import Testing
import Wire
import WorldData

@testable import RathenaTestSupport

private let (visitor, victim, other) = (Person.visitor, Person.victim, Person.other)

private func typed(_ command: TypedCommand, _ argument: String) -> ClientIntent {
  .command(command, argument: Array(argument.utf8))
}

extension [UInt8] {
  fileprivate func number(at offset: Int) -> UInt32 {
    withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }
  }
}

@Suite struct AccountTakeoverTests {
  private let shop = Made.authRequest(visitor.key, loginID1: 0, autotrade: true)

  private func rigAfterShop() -> Rig {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.report(.openShop, of: visitor)
    rig.logout(visitor)
    rig.passGrace()
    rig.forget()
    return rig
  }

  @Test func onlyAShopThatWasOpenedComesBack() {
    var rig = rigAfterShop()
    #expect(rig.send(shop) == .passed)
    rig = Rig.trustStage()
    rig.login(visitor)
    rig.logout(visitor)
    rig.forget()
    #expect(rig.send(shop) == .denied(.noShop))
    #expect(rig.commandsDown(StreamID(2)) == [Command.authRefused])
  }

  /// The extension reopens the shop then, so the door sees no second request.
  @Test func aReEntryDoesNotEndTheShop() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.report(.openShop, of: visitor)
    rig.send(Made.authRequest(visitor.key))
    rig.down(visitor.entry(changing: true))
    rig.logout(visitor)
    rig.passGrace()
    #expect(rig.send(shop) == .passed)
  }

  @Test func aLoginEndsTheShop() {
    var rig = rigAfterShop()
    rig.login(visitor)
    rig.logout(visitor)
    #expect(rig.send(shop) == .denied(.noShop))
  }

  @Test(arguments: [0, 1] as [UInt8]) func aShopMustBelongToItsAccount(trustClass: UInt8) {
    var rig = Rig.trustStage(class: trustClass)
    let stolen = PlayerKey(account: victim.account, character: visitor.character)
    rig.send(Made.authRequest(stolen, loginID1: 0, autotrade: true))
    var answer = visitor.entry(loginID1: 0)
    answer.overwrite(at: 4) { $0.u32(victim.account) }
    rig.down(answer)
    #expect(rig.row(stolen) == nil && rig.commandsDown(StreamID(2)) == [Command.authRefused])
  }

  @Test func aShopCannotBecomeASession() {
    var rig = rigAfterShop()
    rig.send(shop)
    rig.down(visitor.entry(loginID1: 0))
    #expect(rig.row(visitor.key)?.state == .playing)
    #expect(rig.send(Made.frame(0x2b02, [2: visitor.account, 6: 1, 10: 2])) == .denied(.noLogin))
    #expect(rig.send(Made.changeServer(visitor.key, map: "map1", address: Made.door(1))) == .denied(.noLogin))
  }

  @Test func characterSelectNeedsTheDoorsWordAndUsesTheStatedLogin() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    let request = Made.frame(0x2b02, [2: visitor.account, 6: 1, 10: 2])
    #expect(rig.settle(request) == .denied(.notRequested))
    // The door's report can be slower than the map-server.
    #expect(rig.send(request) == .withheld)
    rig.forget()
    rig.report(.characterSelect, of: visitor)
    #expect(rig.upstream == [Made.frame(0x2b02, [2: visitor.account, 6: 77, 10: 88])])
    #expect(rig.settle(request) == .denied(.notRequested))
  }

  @Test func aDoorThatCannotReportDoesNotBlockThePlayer() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.report(.unreadable, of: visitor)
    #expect(rig.send(Made.frame(0x2b02, [2: visitor.account])) == .passed)
    rig.logout(visitor)
    #expect(rig.send(shop) == .passed)
  }

  @Test func aVolunteerNeverLearnsTheSecondLoginNumber() throws {
    var rig = Rig.trustStage()
    rig.login(visitor, group: 5)
    #expect(try #require(rig.takeDownstream(StreamID(2)).last).number(at: 12) == 0)
    var request = Made.changeServer(visitor.key, map: "map1", address: Made.door(1))
    request.overwrite(at: 10) { $0.u32(0) }
    request.overwrite(at: 49) { $0.u32(99) }
    rig.send(request)
    rig.follow(visitor.key, from: 2, to: 1, door: visitor.door)
    let sent = try #require(rig.upstream.last)
    #expect(sent.number(at: 10) == 88 && sent.number(at: 49) == 5)
    #expect(try #require(rig.takeDownstream(StreamID(2)).last).number(at: 10) == 0)
  }

  @Test func aHostCannotCatchAPlayerWhoGoesElsewhere() {
    var rig = Rig.trustStage()
    rig.handle(.chosen(visitor.key, Made.map("map1")))
    #expect(rig.send(Made.authRequest(visitor.key)) == .refused(.notHere))
  }

  @Test func aNewBridgeDoesNotBelieveAVolunteersUsers() {
    var rig = Rig.trustStage()
    rig.send(Made.users([victim.key]))
    #expect(rig.row(victim.key) == nil && rig.downstream[StreamID(2)] == [Made.kick(victim.key)])
    rig.send(Made.frame(0x2afe, u16: [2: 500]))
    #expect(rig.multiplexer.mapServers.map(\.users) == [0, 0, 0])
  }

  @Test func aSaveCannotCarryAnotherIdentity() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    var foreign = visitor.save()
    foreign.overwrite(at: 17) { $0.u32(victim.account) }
    #expect(rig.send(foreign) == .denied(.wrongIdentity))
    for forged in [visitor.save(name: "Admin"), visitor.save(partner: victim.character)] {
      #expect(rig.send(forged) == .denied(.wrongIdentity))
      #expect(rig.upstream.last == visitor.save())
    }
    rig.login(other)
    #expect(rig.send(visitor.save(partner: other.character)) == .passed)
  }

  @Test func rightsEndAMinuteAfterThePlayerHasLeft() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.logout(visitor)
    let quests = Made.frame(0x3061, size: 8, [4: visitor.character])
    #expect(rig.send(quests) == .passed)
    rig.passGrace()
    #expect(rig.send(quests) == .denied(.notVisitor))
    #expect(rig.journal.last?.bytes == quests)
  }

  @Test func theServersOwnAccountsAreNoWayAround() {
    var rig = Rig.trustStage()
    for account in [0, UInt32.max] {
      #expect(rig.settle(Made.frame(0x2b0e, [2: account], u16: [30: 1], text: [6: "Xena"])) == .denied(.noGMCommand))
      #expect(rig.send(Made.frame(0x3037, size: 40, [4: 12, 8: account])) == .denied(.notVisitor))
    }
  }
}

@Suite struct RecoveredSaveTests {
  /// A new bridge with the account records of `earlier`, and a new owner of shard 2.
  private func handIn(_ save: [UInt8], after earlier: Rig, class trustClass: UInt8 = 1) -> Rig {
    var rig = Rig.stage(serving: 0)
    rig.ownersCatchUp = false
    rig.handle(.host(HostID(rawValue: 3), trustClass: trustClass))
    for record in earlier.accounts.values { rig.handle(.inherit(.account(record.player.account, record))) }
    rig.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: 3, epoch: 2)))
    rig.passGrace()
    rig.forget()
    save.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: 1)) }
    return rig
  }

  @Test func aVolunteerHandsInSavesOnlyOfTheShardsLastVisitors() {
    var earlier = Rig.trustStage()
    earlier.login(visitor)
    earlier.login(other, at: 1)
    #expect(handIn(visitor.save(final: true), after: earlier).upstream == [visitor.save(final: true)])
    for person in [victim, other] {
      let rig = handIn(person.save(final: true), after: earlier)
      #expect(rig.upstream.isEmpty && rig.journal.map(\.refusal) == [.unauthorised(.notVisitor)])
    }
    #expect(handIn(victim.save(final: true), after: earlier, class: 0).upstream.count == 1)
    let storage = Made.frame(0x308b, size: 80, [5: victim.account, 9: visitor.character])
    #expect(handIn(storage, after: earlier).upstream.isEmpty)
  }

  @Test func aRecoveredSaveIsFilteredLikeALiveOne() {
    var earlier = Rig.trustStage()
    earlier.login(visitor)
    let rig = handIn(BonusScriptTests.save(["end;"]), after: earlier)
    #expect(rig.upstream == [BonusScriptTests.save([])])
  }

  @Test func manySummonsDoNotDisplaceThePet() throws {
    var rig = Rig.trustStage()
    rig.login(visitor)
    for frame in visitor.possessions { rig.down(frame) }
    for id in UInt32(9_000)..<9_200 {
      rig.down(Made.frame(0x387c, size: 40, [5: id, 9: visitor.character], u8: [4: 1]))
    }
    let stored = try #require(rig.accounts[visitor.account]).encoded
    func has(_ kind: Possession.Kind, _ id: UInt32) -> Bool {
      stored.contains([kind.rawValue] + written(4) { $0.u32(id) })
    }
    #expect(has(.pet, visitor.things) && has(.elemental, 9_199) && !has(.elemental, 9_000))
  }

  @Test func recordsSurviveTheirEncoding() throws {
    var rig = Rig.trustStage()
    rig.login(visitor, group: 99)
    for frame in visitor.possessions { rig.down(frame) }
    let record = try #require(rig.accounts[visitor.account])
    let decoded = try record.encoded.withUnsafeBytes {
      var reader = Reader($0)
      return try AccountRecord(from: &reader)
    }
    #expect(decoded == record)
  }

  @Test func playersFromABridgeWithoutRecordsKeepTheirCompanions() {
    var rig = Rig.trustStage()
    rig.handle(.restore([PresenceRow(player: visitor.key, reign: Rig.reign(2))]))
    #expect(rig.send(Made.frame(0x3082, size: 80, [4: visitor.account, 16: 11])) == .passed)
    #expect(rig.send(visitor.save()) == .passed)
    #expect(rig.send(Made.frame(0x3001, size: 60, text: [8: "Admin"])) == .denied(.wrongIdentity))
  }

  @Test func recordsOfOrdinaryPlayersExpire() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.login(victim, group: 99)
    for person in [visitor, victim] { rig.logout(person) }
    for _ in 0..<2 {
      rig.passGrace(times: 9)
      rig.login(other)
    }
    #expect(rig.accounts.keys.sorted() == [victim.account, other.account])
    #expect(rig.multiplexer.needsTrustedDoor(account: victim.account))
  }
}

@Suite struct BonusScriptTests {
  static func save(_ texts: [String], command: UInt16 = 0x2b2e) -> [UInt8] {
    let fields = Dictionary(uniqueKeysWithValues: texts.enumerated().map { (9 + 528 * $0.offset, $0.element) })
    return Made.frame(
      command, size: 9 + 528 * texts.count, [4: visitor.character], u8: [8: UInt8(texts.count)], text: fields)
  }

  @Test(arguments: [
    "", "bonus bStr,10;", "{ bonus2 bAddClass,Class_All,rand(1,5)*2; bonus bMaxHP,-(BaseLevel/2); }",
    "bonus2 bSkillAtk,\"MG_FIREBOLT\",20;", "bonus3 bAddEff,Eff_Stun,500,ATF_SHORT|ATF_TARGET;",
  ])
  func plainStatementsPass(text: String) { #expect(BonusScripts.isPlain(Array(text.utf8))) }

  @Test(arguments: [
    "query_sql \"DELETE FROM login\";", "bonus bStr,query_sql(\"x\");", "bonus bStr,1; atcommand \"@ban\";",
    "bonus bStr,Zeny=9;", "bonus bStr,BaseLevel++;", "bonus bStr,$x;", "bonus bStr,AgitStart;", "bonus bStr,bG_leave;",
    "bonus bStr,bIrthpet;", "bonus bStr,F_Rand (1);", "bonus bStr,1 /* */;", "bonus2 bSkillAtk,\"\\\";end;\",1;",
    "bonus bStr,1", "bonus_script \"x\",1;", "autobonus \"{}\",1,1;", "bonus bStr,{ end; };", "bonus bStr,\u{e9};",
  ])
  func codeDoesNot(text: String) { #expect(!BonusScripts.isPlain(Array(text.utf8))) }

  @Test func codeIsRemovedFromASaveAndTheRestKept() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.down(Self.save(["specialeffect 1;"], command: 0x2b2f))
    // Plain; in the world's files; stated by the char-server.
    let allowed = ["bonus bStr,1;", "heal 1,0;", "specialeffect 1;"]
    #expect(rig.send(Self.save(allowed)) == .passed)
    #expect(rig.send(Self.save(["query_sql \"DROP TABLE login\";"] + allowed)) == .denied(.bonusScript))
    #expect(rig.upstream.last == Self.save(allowed))
  }

  @Test func theOperatorsHostsSaveAnyScript() {
    var rig = Rig.trustStage(class: 0)
    rig.login(visitor)
    #expect(rig.send(Self.save(["query_sql \"SELECT 1\";"])) == .passed)
  }
}

@Suite struct GMTests {
  private func ban(_ name: String, operation: UInt16 = 2) -> [UInt8] {
    Made.frame(0x2b0e, [2: visitor.account], u16: [30: operation], text: [6: name])
  }

  @Test func aHostGetsExactlyTheCommandThatTheGMTyped() {
    var rig = Rig.trustStage()
    rig.login(visitor, group: 99)
    #expect(rig.settle(ban("Xena")) == .denied(.noGMCommand))
    rig.report(typed(.ban, "1d Otto the Bold"), of: visitor)
    #expect(rig.settle(ban("Xena")) == .denied(.noGMCommand))
    #expect(rig.settle(ban("Otto the Bold", operation: 1)) == .denied(.noGMCommand))
    #expect(rig.send(ban("Otto the Bold"), from: 3) != .passed)
    #expect(rig.send(ban("Otto the Bold")) == .passed)
    #expect(rig.settle(ban("Otto the Bold")) == .denied(.noGMCommand))
    rig.report(typed(.ban, "1d Xena"), of: visitor)
    rig.pass(Nanoseconds.seconds(11))
    #expect(rig.settle(ban("Xena")) == .denied(.noGMCommand))
  }

  @Test func anOlderTreesAccountInfoIsUnderstood() {
    var rig = Rig.trustStage()
    rig.handle(.dialect(LinkDialect(toCharServer: [0x3007: 39])))
    rig.login(visitor, group: 99)
    rig.report(typed(.accountInfo, "Otto"), of: visitor)
    let request = Made.frame(0x3007, [6: visitor.account], text: [15: "Otto"]) + [0]
    #expect(rig.send(request) == .passed)
  }

  @Test(arguments: [0, 1, 5] as [UInt32]) func aPlayersCommandGivesNoRight(group: UInt32) {
    var rig = Rig.trustStage()
    rig.login(visitor, group: group)
    rig.report(typed(.ban, "1d Xena"), of: visitor)
    #expect(rig.send(ban("Xena")) == .denied(.noGMCommand))
    #expect(!rig.multiplexer.needsTrustedDoor(account: visitor.account))
  }

  @Test func scriptsChangeOnlyTheirOwnPlayer() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    for operation in [5, 6, 9] as [UInt16] {
      #expect(rig.send(ban("Vera", operation: operation)) == .passed)
      #expect(rig.send(ban("Xena", operation: operation)) == .denied(.wrongIdentity))
    }
  }

  @Test func aGMAtAVolunteersDoorHasNoPowersAndIsTold() throws {
    var rig = Rig.trustStage()
    rig.login(visitor, at: 1, group: 99, door: DoorID(host: HostID(rawValue: 3), number: 1))
    #expect(try #require(rig.takeDownstream(StreamID(1)).last).number(at: 20) == 0)
    #expect(rig.events.contains(.gmPowersWithheld(account: visitor.account)))
    #expect(rig.multiplexer.needsTrustedDoor(account: visitor.account))
    rig.down(Made.frame(0x2b2b, [2: visitor.account, 10: 99]))
    #expect(try #require(rig.takeDownstream(StreamID(1)).last).number(at: 10) == 0)
    rig.send(visitor.save(), from: 1)
    #expect(rig.commandsDown(StreamID(1)) == [Command.whisperToServers])
  }

  /// The login is exposed as it is after a volunteer's map and character selection.
  @Test(arguments: [("autoloot", false), ("item", true)])
  func groupsHaveThePowersOfTheTree(command: String, isGM: Bool) throws {
    let groups: String = "Body:\n  - Id: 0\n  - Id: 6\n    Commands:\n      \(command): true\n"
    var (rig, rules) = (Rig.trustStage(), WorldRules())
    rules.permits = try PlayerGroups(isRenewal: true) {
      $0 == "conf/groups.yml" ? .found(Array(groups.utf8)) : .missing
    }
    .added(to: PermitTable([:]))
    rig.handle(.worldRules(rules))
    rig.login(visitor, at: 1, group: 6, door: DoorID(host: HostID(rawValue: 3), number: 1))
    #expect(try #require(rig.takeDownstream(StreamID(1)).last).number(at: 20) == (isGM ? 0 : 6))
    #expect(rig.multiplexer.needsTrustedDoor(account: visitor.account) == isGM)
  }

  @Test(arguments: [0, 1] as [UInt8]) func aHostCannotConnectAsItsVisitingGM(trustClass: UInt8) throws {
    var rig = Rig.trustStage(class: trustClass)
    rig.login(visitor, group: 99)
    rig.send(Made.changeServer(visitor.key, map: "map1", address: Made.door(1)))
    rig.handle(.door(Made.doorID(666), .enter(visitor.doorPlayer)))
    rig.down(Made.changeAnswer(try #require(rig.upstream.last)))
    rig.send(Made.authRequest(visitor.key), from: 1)
    rig.down(visitor.entry(group: 99, changing: true))
    #expect(try #require(rig.takeDownstream(StreamID(1)).last).number(at: 20) == (trustClass == 0 ? 99 : 0))
  }

  @Test func onlyTheShardOfAConquestFreesTheCastle() {
    var rig = Rig.trustStage(class: 0)
    let (conquer, free) = (
      Made.frame(0x3041, [5: 7], u16: [2: 11], u8: [4: 1]), Made.frame(0x3041, u16: [2: 11], u8: [4: 1])
    )
    #expect(rig.send(conquer, from: 2) == .passed)
    #expect(rig.send(free, from: 1) == .withheld)
    #expect(rig.send(free, from: 2) == .passed)
  }

  @Test func aHostCannotTypeAsItsVisitingGM() {
    var rig = Rig.trustStage()
    rig.login(visitor, group: 99)
    rig.handle(.door(Made.doorID(666), .enter(visitor.doorPlayer)))
    rig.handle(.door(Made.doorID(666), .intent(typed(.ban, "1d Xena"))))
    #expect(rig.settle(ban("Xena")) == .denied(.noGMCommand))
  }

  @Test(arguments: [(0x2b14, 0), (0x2b14, 2), (0x2b0d, 0)] as [(UInt16, UInt8)])
  func aBannedPlayerIsNotBroughtBack(command: UInt16, kind: UInt8) {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.down(Made.frame(command, [2: kind == 2 ? visitor.character : visitor.account], u8: [6: kind]))
    rig.send(visitor.save(final: true))
    let place = DoorPlace(map: Made.map("map2"), x: 1, y: 1)
    rig.handle(
      .door(visitor.door, .reenter(visitor.doorPlayer, from: Rig.reign(2), place: place, isDead: false, cause: .lost)))
    #expect(rig.doors.last?.verdict == .refused)
  }

  @Test(arguments: [
    ("Vera : @BAN 1d Otto", typed(.ban, "1d Otto")), ("Vera : !accinfo  Otto", typed(.accountInfo, "Otto")),
    ("Vera : ban 1d Otto", nil), ("Vera : hi : @ban 1d Otto", nil), ("Vera : @warp prontera", nil), ("Vera", nil),
  ])
  func doorsRecogniseCommands(line: String, intent: ClientIntent?) {
    let packet = [0xf3, 0, UInt8(line.utf8.count + 5), 0] + line.utf8 + [0]
    #expect(packet.withUnsafeBytes(ClientIntent.init) == intent)
  }
}

@Suite struct GroupTests {
  private let guild = victim.things

  @Test func aMemberHasOnlyTheRightsOfItsPosition() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.down(victim.guild(with: [visitor, other]))
    let expel = Made.frame(0x3034, [2: guild, 6: other.account, 10: other.character])
    let storage = Made.frame(0x3018, [2: visitor.account, 6: guild])
    for frame in [expel, storage, Made.frame(0x3036, [2: guild])] { #expect(rig.send(frame) == .denied(.notMember)) }
    rig.down(Made.frame(0x383b, size: 48, [4: guild, 8: 19, 36: 0x110]))
    #expect(rig.send(expel) == .passed && rig.send(storage) == .withheld)
    #expect(rig.send(Made.frame(0x3034, [2: guild, 6: victim.account, 10: victim.character])) == .denied(.notMember))
    rig.down(Made.frame(0x3843, [2: guild, 6: visitor.account, 10: visitor.character]))
    #expect(rig.send(Made.frame(0x3036, [2: guild])) == .passed)
    rig.down(Made.frame(0x3834, [2: guild, 6: visitor.account, 10: visitor.character]))
    #expect(rig.send(Made.frame(0x303c, [2: guild])) == .denied(.notMember))
  }

  @Test func aNewBridgeAsksForTheRoster() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.forget()
    let notice = Made.frame(0x303e, [2: visitor.things])
    #expect(rig.send(notice) == .withheld && rig.upstream == [Made.frame(0x3031, [2: visitor.things])])
    rig.down(visitor.guild())
    #expect(rig.upstream.last == notice)
  }

  @Test func positionsAndAlliancesAreChecked() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    for person in [visitor, victim] { rig.down(person.guild()) }
    for position in [0, 20, .max] as [UInt16] {
      #expect(rig.send(Made.frame(0x303a, size: 22, [4: visitor.things], u16: [18: position])) == .denied(.badValue))
    }
    #expect(rig.send(Made.frame(0x303d, [2: visitor.things, 6: guild])) == .denied(.notMember))
    let cleanUp = Made.frame(0x303d, [2: guild, 6: 40], u8: [18: 8])
    #expect(rig.send(cleanUp) == .denied(.notMember))
    rig.down(Made.frame(0x3836, [2: 40]))
    #expect(rig.send(cleanUp) == .passed)
  }

  @Test func whatEveryHonestMapServerSendsIsNoRefusal() {
    var rig = Rig.trustStage()
    rig.login(other, at: 1)
    rig.login(visitor)
    #expect(rig.send(Made.frame(0x3041, u16: [2: 12], u8: [4: 1])) == .withheld)
    #expect(rig.send(Made.frame(0x3056, [2: other.character, 6: other.account])) == .withheld)
    #expect(rig.send(Made.frame(0x2b07, [2: other.character, 6: visitor.character])) == .passed)
  }

  @Test func aVisitorsIdDoesNotUnlockAnothersThings() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.login(victim, at: 1)
    for frame in victim.possessions { rig.down(frame) }
    let (account, character, things) = (visitor.account, visitor.character, victim.things)
    for frame in [
      Made.frame(0x304b, [2: character, 6: things]), Made.frame(0x3082, size: 80, [4: account, 16: things]),
      Made.frame(0x3092, size: 80, [4: account, 32: things, 36: character]),
      Made.frame(0x3073, size: 40, [4: things, 8: character]),
    ] { #expect(rig.send(frame) == .denied(.notOwner)) }
    #expect(rig.send(Made.frame(0x3070, size: 40, [4: things, 8: character])) == .denied(.badValue))
    rig.forget()
    let mail = Made.frame(0x304d, size: 1_100, [4: account, 12: character], text: [16: "Admin"])
    #expect(rig.send(mail) == .denied(.wrongIdentity))
    #expect(rig.commandsDown(StreamID(2)) == [0x384d], "the map-server gives the attachments back")
  }

  @Test func announcementsAreRateLimited() {
    var rig = Rig.trustStage()
    let announcement = Made.frame(0x3000, size: 20)
    #expect((0..<300).count { _ in rig.send(announcement) == .passed } == 256)
    #expect(rig.send(announcement, from: 3) == .passed)
    rig.pass(Nanoseconds.seconds(1))
    #expect((0..<9).count { _ in rig.send(announcement) == .passed } == 4)
  }

  @Test func customFramesNeedARule() {
    var rig = Rig.trustStage { $0.policy.customFrames = [0x30b1: .nobody, 0x30b2: .anywhere(account: 4)] }
    rig.handle(.dialect(LinkDialect(toCharServer: [0x30b0: -1, 0x30b1: -1, 0x30b2: -1])))
    rig.login(visitor)
    #expect(rig.send(Made.frame(0x30b0, size: 8), from: 1) == .passed)
    #expect(rig.send(Made.frame(0x30b0, size: 8)) == .denied(.customFrame))
    #expect(rig.send(Made.frame(0x30b1, size: 8)) == .passed)
    #expect(rig.send(Made.frame(0x30b2, size: 8, [4: visitor.account])) == .passed)
    #expect(rig.send(Made.frame(0x30b2, size: 8, [4: victim.account])) == .denied(.notVisitor))
  }

  @Test func anOwnerKeepsItsShardUntilItMovesAfterTheWorldExcludesItsClass() {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.handle(.worldRules(WorldRules(ownersTrustClass: 0)))
    #expect(rig.send(visitor.save()) == .passed)
    rig.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: 1, epoch: 2)))
    rig.start(2, stream: StreamID(9), epoch: 3)
    #expect(rig.multiplexer.server(of: Rig.reign(2).shard) == nil)
  }
}

@Suite struct AudienceTests {
  @Test func volunteersReadOnlyWhatConcernsTheirVisitors() {
    var rig = Rig.trustStage()
    rig.login(visitor, group: 99)
    rig.login(other, at: 3)
    for frame in [
      visitor.party(), visitor.guild(), Made.frame(0x3801, size: 70, [4: 1], text: [36: "Vera"]),
      Made.frame(0x3827, size: 20, [4: visitor.things]), Made.frame(0x3837, size: 20, [4: visitor.things]),
      Made.frame(0x383e, [2: visitor.things]), Made.frame(0x3825, [2: visitor.things]),
      Made.frame(0x3849, [2: visitor.character]), Made.frame(0x3803, size: 40),
    ] { #expect(rig.readers(of: frame) == [1, 2], "\(String(frame.command, radix: 16))") }
    #expect(rig.readers(of: Made.frame(0x3800, size: 20)) == [1, 2, 3])
  }

  @Test func relayedChatReachesOnlyMembers() {
    var rig = Rig.trustStage()
    rig.login(other, at: 1)
    rig.login(visitor)
    rig.down(other.guild(with: [visitor]))
    rig.forget()
    rig.send(Made.frame(0x3037, size: 40, [4: other.things, 8: other.account], text: [12: "Otto : hi"]), from: 1)
    #expect(rig.downstream.keys.sorted() == [StreamID(2)])
    let forged = Made.frame(0x3037, size: 40, [4: other.things, 8: visitor.account], text: [12: "Otto : hi"])
    #expect(rig.send(forged) == .denied(.wrongIdentity))
  }

  @Test func clanChatReachesAMemberWhoHasNotBeenSavedSinceJoining() {
    var rig = Rig.trustStage()
    rig.login(other, at: 1)
    rig.login(visitor)
    rig.forget()
    rig.send(Made.frame(0x30a1, size: 40, [4: 1, 8: other.account], text: [12: "Otto : hi"]), from: 1)
    #expect(rig.downstream[StreamID(2)]?.map(\.command) == [0x38a1])
  }

  @Test func othersGetThePublicPartOfAGuildAndNothingOfAParty() throws {
    var rig = Rig.trustStage()
    rig.login(visitor)
    rig.forget()
    rig.down(victim.guild(with: [other]))
    var expected = victim.guild()
    expected.overwrite(at: 4 + 6_888) { $0.zeros(180) }
    #expect(rig.takeDownstream(StreamID(2)) == [expected])
    var party = victim.party()
    party.overwrite(at: 4) { $0.u32(visitor.character) }
    rig.down(party)
    #expect(
      rig.takeDownstream(StreamID(2)) == [Made.frame(0x3821, size: 12, [4: visitor.character, 8: victim.things])])
  }

  @Test func aRosterArrivesAheadOfItsMember() {
    var rig = Rig.trustStage()
    rig.login(visitor, at: 1)
    rig.down(visitor.guild())
    rig.cross(visitor, from: 1, to: 2)
    rig.send(Made.authRequest(visitor.key))
    rig.forget()
    rig.down(visitor.entry(changing: true, guild: visitor.things, party: visitor.things))
    #expect(rig.commandsDown(StreamID(2)) == [0x3831, 0x2afd] && rig.downstream[StreamID(2)]?.first == visitor.guild())
    #expect(rig.upstream == [Made.frame(0x3021, [2: visitor.things])])
  }
}
