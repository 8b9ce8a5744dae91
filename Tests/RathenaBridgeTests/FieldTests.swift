import GeneratedFrames
import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import ScriptAnalysis
import ScriptPermits
import Testing
import Wire
import WorldData

@testable import RathenaTestSupport

private let visitor: Person = .visitor
/// Sizes that upstream's compiler gives.
private let sizes: [String: Int] = [
  "mmo_charstatus": 8_856, "s_storage": 46_224, "item": 77, "mail_message": 1_024, "auction_data": 216, "s_pet": 56,
  "s_homunculus": 688, "s_mercenary": 352, "s_elemental": 64, "party_member": 56, "guild_member": 80,
  "guild_position": 36, "quest": 24, "achievement": 72, "status_change_data": 48, "s_skill_cooldown_data": 16,
  "bonus_script_data": 528,
]
private let measured: LinkDialect = LinkDialect(
  layout: sizes.merging([FieldProfile.marker: 1, "MAX_LEVEL": 275, "HM_CLASS_MAX": 6_052, "parameter.Honor": 1]) { $1 })

private func valid(_ command: UInt16, _ values: [String: Int64] = [:]) -> [UInt8] {
  var generator = FrameGenerator(measured, seed: 1)
  generator.visit(visitor.key, name: visitor.name)
  generator.values.merge(values) { $1 }
  generator.fill = 2
  return generator.frame(command)
}

private func check(_ bytes: [UInt8], _ dialect: LinkDialect = measured) throws -> FieldCheck {
  try bytes.withUnsafeBytes { FieldCheck(try Frame($0, table: .toCharServer), dialect.fields) }
}

extension [UInt8] {
  fileprivate func with(_ content: some Sequence<UInt8>, at offset: Int) -> [UInt8] {
    var copy = self
    copy.overwrite(at: offset) { $0.append(Array(content)) }
    return copy
  }

  fileprivate func with(_ number: some FixedWidthInteger, at offset: Int) -> [UInt8] {
    with(Swift.withUnsafeBytes(of: number.littleEndian) { Array($0) }, at: offset)
  }
}

@Suite struct FieldLayoutTests {
  @Test(arguments: FrameCatalogue.requests.map(\.command)) func fieldsCoverTheirFrame(command: UInt16) throws {
    let row = try #require(LinkDialect.stock.fields[command])
    switch (try #require(FrameCatalogue.request(command)).size, row.tail) {
    case (.fixed(let length), .nothing): #expect(row.head.size == length)
    case (.fixed, _): Issue.record("a frame of fixed length has a tail")
    case (_, .nothing): #expect(row.head.size == 40, "only the search for auctions and the bid")
    case (.records(let start, _, _), _): #expect(row.head.size == start)
    default: break
    }
    if let record = row.record, !record.name.isEmpty { #expect(record.size == sizes[record.name]) }
    #expect(try check(valid(command)).fault == nil)
  }

  @Test(arguments: FrameCatalogue.requests.map(\.command)) func aCorrectedFrameIsValid(command: UInt16) throws {
    var generator = FrameGenerator(measured, seed: 2)
    for _ in 0..<20 {
      let frame = generator.frame(command, oddities: 4)
      let first = try check(frame)
      #expect(try check(first.corrected ?? frame).fault == (first.fault == .length ? .length : nil))
    }
  }

  @Test func aForksMembersAreFoundFromFewEntries() throws {
    // The fork has put four bytes in front of `mode`, and has removed `exp_mode`.
    let answers = [
      "": 36, ".name": 0, ".name.size": 24, ".mode": 28, ".mode.size": 4, ".modified": 32, ".modified.size": 1,
    ]
    let entries = FieldProfile.entries(from: answers.reduce(into: [:]) { $0["guild_position" + $1.key] = $1.value })
    #expect(entries == ["fields": 1, "guild_position.mode": 28, "guild_position.exp_mode.absent": 1])
    let fork = LinkDialect(layout: entries)
    #expect(try check(Made.frame(0x303b, size: 48, [36: .max, 40: 0x111]), fork).fault == nil)
    #expect(try check(Made.frame(0x303b, size: 48, [40: .max]), fork).fault == .number)
  }

  @Test func anOldProfileOfAnotherBuildStillProtectsMapNames() throws {
    let old = LinkDialect(layout: ["mmo_charstatus": 8_552])
    let save = Made.frame(0x2b01, size: 13 + 8_552).with([UInt8](repeating: 0xff, count: 8_000), at: 13 + 344)
    #expect(old.fields.isOutdated)
    #expect(try check(save, old).corrected == nil)
    #expect(try check(save.with("'".utf8, at: 13 + 324), old).fault == .mapName)
  }

  @Test func uninitialisedBytesAndOtherEncodingsPass() throws {
    let junk = [UInt8](repeating: 0xcc, count: 12)
    // Big5 has a backslash as a second byte. The junk follows the title, precedes the time, and is in an empty slot.
    let mail = valid(0x304d).with([0xb3, 0x5c, 0] + junk, at: 68).with(junk, at: 616).with(junk, at: 644 + 4 * 77 + 8)
    #expect(try check(mail).corrected == nil)
    #expect(try check(valid(0x2b01).with(Array("1@tower\0".utf8) + junk.prefix(8), at: 13 + 238)).corrected == nil)
  }

  @Test(arguments: [0x307c, 0x307f] as [UInt16]) func anElementalOutlivesALoadingScreen(command: UInt16) throws {
    let result = try check(valid(command).with(Int64(1), at: 4 + 56))
    #expect(result.fault == nil && result.corrected == valid(command).with(Int64(30_000), at: 4 + 56))
  }

  @Test func anEmblemsVersionLeavesRoomToCount() throws {
    let frame = valid(0x3042)
    #expect(try check(frame.with(Int32.max, at: 6)).corrected == frame.with(Int32(0x3fff_ffff), at: 6))
  }

  @Test func aRepeatedKeyIsRemoved() throws {
    let cooldowns = valid(0x2b15)
    let first = Array(cooldowns.prefix(30)).with(UInt16(30), at: 2).with(UInt16(1), at: 12)
    #expect(try check(cooldowns.with(UInt16(1), at: 30)).corrected == first)
  }
}

@Suite struct FieldPolicyTests {
  private let save: [UInt8] = valid(0x2b01, ["guild_id": Int64(visitor.things)])

  private func stage(class trustClass: UInt8 = 1) -> Rig {
    var (rig, settings) = (Rig.trustStage(class: trustClass), FirewallSettings())
    (settings.hardResponse, settings.hardLimits) = (.quarantine, [.zeny: 1_000])
    rig.handle(.firewall(.settings(settings)))
    rig.handle(.dialect(measured))
    rig.handle(.chosen(visitor.key, Made.map("map2")))
    rig.send(Made.authRequest(visitor.key))
    rig.down(Made.authAccepted(visitor.key, size: 8_856).with(save.dropFirst(13), at: 25))
    rig.down(visitor.guild())
    rig.forget()
    return rig
  }

  private func variable(_ name: String, _ value: Int64 = 5, index: UInt8 = 0) -> [UInt8] {
    [UInt8(name.utf8.count + 1)] + Array(name.utf8) + [0, index, 0, 0, 0, 0] + written(8) { $0.integer(value) }
  }

  @Test(arguments: [238, 264, 284, 304], ["a'b\0", "a\\\0", "sixteen_letters_", "twelve_bytes\0"])
  func aBadMapNameBecomesTheStoredOne(offset: Int, name: String) {
    var rig = stage()
    #expect(rig.send(save.with(name.utf8, at: 13 + offset)) == .denied(.badMapName))
    #expect(rig.upstream == [save])
  }

  @Test(arguments: [1, 3] as [UInt64]) func aRecoveredSaveIsCheckedWhoeverHandsItIn(host: UInt64) {
    var rig = stage()
    rig.ownersCatchUp = false
    rig.handle(.owner(Rig.reign(2).shard, Made.reign(2, host: host, epoch: 2)))
    let final = save.with(UInt8(1), at: 12)
    let foreign = Made.save(Person.victim.key, final: true, size: 8_856)
    for (index, frame) in [final.with("'".utf8, at: 13 + 238), foreign].enumerated() {
      frame.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(2), sequence: UInt64(100 + index))) }
    }
    #expect(rig.upstream.filter { $0.command == 0x2b01 } == [final])
  }

  @Test func badVariablesAreRemovedAndTheRestKept() {
    let good = ["quest_1", "##votes", "kills of 홍길동", "PC_DIE_COUNTER", "Zenyx", String(repeating: "n", count: 32)].map
    { variable($0) }
    let names = [
      String(repeating: "n", count: 33), "", "Zeny", "bANKvAULT", "honor", "Zeny\0x", ".npc", ".@x", "'x", "$x",
      "text$", "#cashpoints", "AchievementLevel",
    ]
    let endless: [UInt8] = [3, 0x61, 0x24, 0, 0, 0, 0, 0, 2, 255] + repeatElement(0x27, count: 255)
    let money = [variable("#CASHPOINTS", index: 1), variable("#BANKVAULT", 2_000_000_000 - 1 << 32)]
    for bad in names.map({ variable($0) }) + money + [endless] {
      var rig = stage()
      #expect(rig.send(VariableChange.frame([bad] + good, for: visitor.key)) == .denied(.badVariable), "\(bad)")
      #expect(rig.upstream == [VariableChange.frame(good, for: visitor.key)])
    }
  }

  @Test func aNewAuctionHasNoBidderAndSaneTerms() {
    let auction = valid(0x3051)
    var rig = stage()
    // The id, the buyer, the item's amount, the hours and the two prices.
    for (offset, value) in [(4, 7), (36, 7), (72, 0), (194, 0), (194, 49), (198, -1), (202, -1)] as [(Int, Int16)] {
      #expect(rig.send(auction.with(value, at: offset)) == .denied(.badValue), "byte \(offset)")
      #expect(rig.takeDownstream(StreamID(2)).map(\.command) == [0x3851])
    }
    #expect(rig.upstream.isEmpty)
    #expect(rig.send(auction) == .passed)
  }

  @Test func valuesThatWouldCrashAServerDoNotPass() {
    var rig = stage()
    let guild = ["guild_id": Int64(visitor.things), "guild_skill": 10_016, "maximum": 5]
    let cases: [(UInt16, offset: Int, value: Int16, Denial)] = [
      (0x2b01, 13 + 200, 0, .badValue), (0x2b01, 13 + 196, 276, .badValue), (0x2b01, 13 + 112, 12, .wrongIdentity),
      (0x3003, 28, 60, .badValue), (0x303c, 14, 6, .badValue), (0x3090, 40, 6_020, .badValue),
      (0x3039, 10, -1, .noGMCommand), (0x3033, 8, 0, .badValue), (0x3037, 23, 0x4141, .badText),
    ]
    for (command, offset, value, denial) in cases {
      let frame = valid(command, guild)
      #expect(rig.send(frame) == .passed, "\(command)")
      #expect(rig.send(frame.with(value, at: offset)) == .denied(denial), "\(command)")
      #expect(!rig.upstream.contains(frame.with(value, at: offset)))
    }
    #expect(rig.send(Made.frame(0x3070, size: 40, [8: visitor.character])) == .refused(.malformed))
  }

  @Test(arguments: [0, 1] as [UInt8]) func aPlayersOddValueIsNoRefusal(trustClass: UInt8) {
    var rig = stage(class: trustClass)
    let hotkeyLevel = 13 + 8_192
    #expect(rig.send(save.with(UInt16(300), at: hotkeyLevel)) == .passed)
    #expect(rig.upstream == [save.with(UInt16(300), at: hotkeyLevel)])
  }

  @Test func anItemAnnouncementWithoutASourceGetsThePlayersName() {
    var rig = stage()
    for (type, source) in [(1, 1_002), (2, 0)] as [(UInt8, UInt16)] {
      let sent = Made.frame(0x3009, size: 35, u16: [8: source], u8: [10: type], text: [11: visitor.name])
      let plain = Made.frame(
        0x3009, size: 59, u16: [8: source], u8: [10: 2], text: [11: visitor.name, 35: visitor.name])
      let expected: [UInt8] = source == 1_002 ? sent : plain
      #expect(rig.send(sent) == .passed)
      #expect(rig.upstream.contains(expected))
    }
  }

  @Test(arguments: [0x3022, 0x3032] as [UInt16]) func nobodyJoinsAGroupTwice(command: UInt16) {
    var rig = Rig.trustStage()
    let (leader, isParty) = (Person.other, command == 0x3022)
    let ids: [Int: UInt32] = [4: leader.things, 8: visitor.account, 12: visitor.character]
    let toParty = Made.frame(0x3022, size: 64, ids, text: [16: visitor.name])
    let toGuild = Made.frame(0x3032, size: 88, ids, u16: [42: 19], text: [44: visitor.name])
    let join = isParty ? toParty : toGuild
    let member: [Int: UInt32] = [2: leader.things, 6: visitor.account, 10: visitor.character]
    rig.login(visitor)
    rig.login(leader)
    rig.down(isParty ? leader.party() : leader.guild())
    #expect(rig.send(join) == .passed)
    #expect(rig.send(join) == .withheld)
    // The group was full.
    rig.down(Made.frame(Command.mirrored(command), member, u8: [14: 1]))
    #expect(rig.send(join) == .passed)
    rig.down(isParty ? leader.party(with: [visitor]) : leader.guild(with: [visitor]))
    #expect(rig.send(join) == .withheld)
    rig.down(Made.frame(isParty ? Command.partyLeft : Command.guildLeft, member))
    #expect(rig.send(join) == .passed)
  }

  @Test(arguments: [Person.visitor, Person.victim, Person.other]) func aSaveEntersOnlyAPartyThatListsIt(leader: Person)
  {
    var rig = stage()
    rig.passGrace()
    rig.down(visitor.party())
    rig.down(Person.victim.party())
    let claimed = save.with(leader.things, at: 13 + 100)
    let expected: [UInt8] = leader.key == visitor.key ? claimed : save
    #expect(rig.send(claimed) == .passed)
    #expect(rig.upstream.filter { $0.command == 0x2b01 } == [expected])
  }

  private func limitedStage(class trustClass: UInt8 = 1) throws -> Rig {
    let files: [String: String] = [
      "src/map/status.hpp": """
      enum sc_type : int16 {
        SC_NONE = -1,
        SC_OTHER = 30, // SC_A,
        SC_ALIAS = SC_OTHER,
        /* SC_B,
        */
        SC_DEVOTION, SC_C_MARKER,
        SC_HIDING,
      #ifdef X
        SC_C,
      #endif
        SC_ARMOR,
      };
      """,
      "src/map/pc.hpp": "#define MAX_DEVOTION 5 /// Slots\r\n", "src/map/skill.hpp": "#define MAX_SKILL_LEVEL 13\n",
      "db/quest_db.yml": "Body:\n  - Id: 1000\n", "db/achievement_db.yml": "Body:\n  - Id: 110000 # A\n",
      "db/skill_db.yml": "Body:\n  - Id: 1\n    Name: SG_FEEL\n    MaxLevel: 3\n  - Id: 2\n    MaxLevel: 1\n",
    ]
    let facts = try SaveFacts(isRenewal: true) { (path: String) -> MapList.Reading in
      guard let text = files[path] else { return .missing }
      return .found(Array(text.utf8))
    }
    var (rig, rules) = (stage(class: trustClass), WorldRules())
    let encoded = facts.added(to: PermitTable([:])).encoded
    rules.permits = try encoded.withUnsafeBytes { try PermitTable(decoding: $0) }
    rig.handle(.worldRules(rules))
    return rig
  }

  @Test func anUnsafeStatusChangeIsRemoved() throws {
    let cases: [(type: UInt16, value: Int64, isKept: Bool)] = [
      (31, 0, true), (31, 4, true), (31, 5, false), (31, -1, false), (32, 0, false), (32, 1, false), (33, 1, true),
      (33, 0, false), (34, 0, true), (35, 0, true),
    ]
    for (type, value, isKept) in cases {
      var rig = try limitedStage()
      let sent = valid(0x2b1c, ["val1": value, "val2": value, "val4": value]).with(type, at: 62)
      let first = [UInt8](sent.prefix(62)).with(UInt16(62), at: 2).with(UInt16(1), at: 12)
      let expected: [UInt8] = isKept ? sent : first
      #expect(rig.send(sent) == .passed)
      #expect(rig.upstream.contains(expected))
    }
  }

  @Test(arguments: [0x3061, 0x3063] as [UInt16], [0, 1] as [UInt8])
  func aVolunteerSavesOnlyKnownQuestsAndAchievements(command: UInt16, trustClass: UInt8) throws {
    var rig = try limitedStage(class: trustClass)
    let sent = valid(command)
    let size: Int = trustClass == 0 ? sent.count : 4 + sent.count / 2
    let expected = [UInt8](sent.prefix(size)).with(UInt16(size), at: 2)
    #expect(rig.send(sent) == .passed)
    #expect(rig.upstream.contains(expected))
  }

  @Test(arguments: [0x2b01, 0x3090] as [UInt16]) func aSkillsLevelStaysInsideItsTables(command: UInt16) throws {
    let row = try #require(measured.fields[command])
    let field: RecordLayout.Field? = row.record?[command == 0x2b01 ? "skill" : "hskill"]
    let skills = try #require(field)
    let frame: [UInt8] = command == 0x2b01 ? save : valid(command)
    // Two skills, each an id of two bytes, a level and a flag.
    var cases: [([UInt8], [UInt8])] = [
      ([1, 0, 3, 0, 2, 0, 13, 3], [1, 0, 3, 0, 2, 0, 13, 3]), ([1, 0, 4, 0, 2, 0, 255, 3], [1, 0, 3, 0, 2, 0, 13, 3]),
    ]
    if command == 0x2b01 { cases.append(([1, 0, 1, 14, 2, 0, 1, 255], [1, 0, 1, 13, 2, 0, 1, 23])) }
    for (claimed, safe) in cases {
      var rig = try limitedStage()
      let start = row.head.size + skills.offset
      let (sent, expected) = (frame.with(claimed, at: start), frame.with(safe, at: start))
      #expect(rig.send(sent) == .passed)
      #expect(rig.upstream.contains(expected))
    }
  }

  @Test(arguments: [2, 4, 9] as [UInt8], [0, 1] as [UInt8])
  func noSkillIsStoredWithANegativeLevel(flag: UInt8, trustClass: UInt8) throws {
    let skills = try #require(measured.fields[0x2b01]?.record?["skill"])
    let offset = 13 + skills.offset + 3
    var rig = stage(class: trustClass)
    #expect(rig.send(save.with(flag, at: offset)) == .passed)
    #expect(rig.upstream.contains(save.with(UInt8(1), at: offset)))
  }

  @Test func aGuildMembersClassPassesButNotItsLevel() {
    var rig = stage()
    let frame = valid(0x303a, ["guild_id": Int64(visitor.things), "type": 5, "value": 4_001])
    #expect(rig.send(frame) == .passed)
    let level = frame.with(Int16(6), at: 16)
    #expect(rig.send(level) != .passed)
    #expect(!rig.upstream.contains(level))
  }

  @Test func negativeZenyStillQuarantines() {
    var rig = stage()
    #expect(rig.send(save.with(Int32(-5), at: 53)) == .denied(.negativeValue))
    #expect(rig.upstream == [save.with(Int32(0), at: 53)])
    #expect(rig.multiplexer.firewall.quarantined.count == 1)
  }

  private func line(_ asset: Asset, of host: UInt64, in rig: Rig) -> HostFigures.Line? {
    rig.multiplexer.firewall.figures(now: rig.now).first { $0.host.rawValue == host }?.lines.first { $0.asset == asset }
  }

  @Test func aRefusedMailEarnsNoCredit() {
    var rig = stage()
    let mail = valid(0x304d, ["zeny": 900, "amount": 10, "unique_id": 0])
    #expect(rig.send(mail) == .passed)
    #expect(rig.send(mail.with("X".utf8, at: 16)) == .denied(.wrongIdentity))
    #expect(line(.zeny, of: 2, in: rig)?.pending == 900)
    #expect(line(.items, of: 2, in: rig)?.pending == 20)
  }

  @Test(arguments: [1, 3] as [UInt64]) func onlyClassZeroChargesAScriptsGainToTheHostThatItNames(shard: UInt64) {
    var rig = stage()
    let gain = RecordFields(numbers: [1: 100, 2: 30, 17: 2])
    rig.handle(.relay(RelayMessage(.restoredPickup, body: gain.encoded), StreamID(shard)))
    #expect(line(.items, of: 2, in: rig)?.pending ?? 0 == (shard == 1 ? 30 : 0))
  }

  @Test(arguments: [1, 3] as [UInt64]) func onlyClassZeroChargesAPickUpToItsPredecessor(host: UInt64) {
    var rig = stage()
    let (reign, stream) = (Made.reign(2, host: host, epoch: 2), StreamID(9))
    rig.handle(.owner(reign.shard, reign))
    rig.handle(.streamOpened(stream, reign, process: ProcessNumber(9), door: Made.door(9)))
    rig.up(stream, reign, Made.login(Made.door(8)))
    rig.up(stream, reign, Made.mapList(Rig.shardMaps(2)))
    // 30 of item 100.
    rig.handle(.relay(RelayMessage(.restoredPickup, body: [8, 100, 16, 30]), stream))
    #expect(line(.items, of: 2, in: rig)?.pending ?? 0 == (host == 1 ? 30 : 0))
    // A dialogue's first zeny use up the volunteer's credit, as its own gains would.
    rig.handle(.relay(RelayMessage(.restoredPickup, body: [104, 90]), stream))
    let before = line(.zeny, of: 2, in: rig)?.pending ?? 0
    // 90 zeny and 70 experience.
    rig.handle(.relay(RelayMessage(.restoredPickup, body: [104, 90, 120, 70]), stream))
    let gain: Int64 = (line(.zeny, of: 2, in: rig)?.pending ?? 0) - before
    #expect(gain == (host == 1 ? 90 : 0))
    #expect(line(.experience, of: 2, in: rig)?.total ?? 0 == (host == 1 ? 70 : 0))
  }
}
