import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

private struct Stack: Equatable {
  var id: UInt32
  var amount: UInt16
  var unique: UInt8 = 0
  var expiry: UInt32 = 0

  var bytes: [UInt8] {
    var item = [UInt8](repeating: 0, count: 77)
    item.overwrite(at: 4) {
      $0.u32(id)
      $0.u16(amount)
    }
    item.overwrite(at: 58) { $0.u32(expiry) }
    (item[63], item[64]) = (2, unique)
    return item
  }
}

/// Vera is the master of a guild, on volunteer's shard 2. Otto, without any right, is on volunteer's shard 3. Xena is offline.
private struct Stage {
  static let guild: UInt32 = Person.visitor.things
  static let keepalive: [UInt8] = [0x23, 0x2b]

  var rig: Rig = Rig.trustStage()

  init() {
    for number in UInt64(1)...3 { rig.handle(.streamExtended(StreamID(number), isLogged: true)) }
    rig.login(.visitor, at: 2)
    rig.login(.other, at: 3)
    rig.down(Person.visitor.guild(with: [.other, .victim]))
    rig.forget()
  }

  /// An `s_storage`.
  static func content(_ stacks: [Stack], capacity: UInt16 = 4) -> [UInt8] {
    var content = [UInt8](repeating: 0, count: 24) + stacks.flatMap(\.bytes)
    content.overwrite(at: 16) { $0.u16(capacity) }
    return content + [UInt8](repeating: 0, count: (6 - stacks.count) * 77)
  }

  mutating func say(_ verb: StorageMessage.Verb, from shard: UInt64, for person: Person? = nil, guild: UInt32 = guild) {
    var message = StorageMessage(verb, guild: guild).relayed
    message.actor = person?.character ?? 0
    rig.handle(.relay(message, StreamID(shard)))
  }

  mutating func heard(by shard: UInt64) -> [StorageMessage.Verb] {
    rig.relays.removeValue(forKey: StreamID(shard))?.compactMap { StorageMessage($0)?.verb } ?? []
  }

  /// Answers the request for the storage, and returns the shards that get it. Nil if there is no request.
  @discardableResult
  mutating func load(_ stacks: [Stack] = []) -> [UInt64]? {
    guard let request = rig.takeUpstream().last, request.command == Command.askGuildStorage else { return nil }
    let content = Stage.content(stacks)
    let header = Made.frame(Command.guildStorage, size: 13 + content.count).prefix(4) + request[2..<10] + [1]
    return rig.readers(of: header + content)
  }

  mutating func giveBack(from shard: UInt64) { rig.send(GuildStorageFrames.closed(Stage.guild), from: shard) }

  mutating func expel(_ person: Person) {
    rig.down(Made.frame(Command.guildLeft, [2: Stage.guild, 6: person.account, 10: person.character]))
  }

  /// The char-server takes these from Xena.
  mutating func expelOfflineMember(with stacks: [Stack]) {
    expel(.victim)
    #expect(rig.send(Stage.retrieval(of: .victim)) == .passed)
    rig.forget()
    let header = Made.frame(
      Command.boundItems, size: 8 + 77 * 5, u16: [4: UInt16(stacks.count), 6: UInt16(Stage.guild)])
    rig.down(header.prefix(8) + stacks.flatMap(\.bytes) + header.dropFirst(8 + 77 * stacks.count))
    #expect(rig.downstream.isEmpty)
  }

  static func list(of stack: Stack) -> [UInt8] {
    let frame = Made.frame(Command.boundItems, size: 8 + 77, u16: [4: 1, 6: UInt16(guild)])
    return Array(frame.prefix(8)) + stack.bytes
  }

  static func retrieval(of person: Person) -> [UInt8] {
    Made.frame(Command.returnBoundItems, [2: person.character, 6: person.account], u16: [10: UInt16(guild)])
  }
}

@Suite struct GuildStorageLoanTests {
  @Test func aStorageMovesOnAsSoonAsItsSaveIsProven() {
    var stage = Stage()
    stage.say(.open, from: 2, for: .visitor)
    #expect(stage.load() == [2])
    stage.say(.use, from: 3, for: .other)
    #expect(stage.heard(by: 2) == [.use] && stage.rig.upstream.isEmpty)
    #expect(stage.rig.send(GuildStorageFrames.save(Stage.guild, Stage.content([]))) == .passed)
    stage.rig.forget()
    stage.giveBack(from: 2)
    #expect(stage.rig.takeUpstream() == [Stage.keepalive])
    stage.rig.down([0x24, 0x2b])
    #expect(stage.load() == [3])
    #expect(stage.rig.send(GuildStorageFrames.save(Stage.guild, Stage.content([]))) == .denied(.storageNotOpen))
  }

  @Test func onlyTheHolderCanSayThatItIsInUse() {
    var stage = Stage()
    stage.say(.open, from: 1)
    stage.load()
    stage.say(.open, from: 2, for: .visitor)
    #expect(stage.heard(by: 1) == [.open])
    stage.say(.inUse, from: 3, for: .other)
    #expect(stage.heard(by: 2).isEmpty)
    stage.say(.inUse, from: 1)
    #expect(stage.heard(by: 2) == [.inUse])
    stage.giveBack(from: 1)
    #expect(stage.load() == nil)
  }

  @Test func aRepeatedRequestBringsOneLoan() {
    var stage = Stage()
    for _ in 0..<2 { stage.say(.use, from: 2, for: .visitor) }
    #expect(stage.load() == [2])
    stage.say(.use, from: 2, for: .visitor)
    stage.giveBack(from: 2)
    #expect(stage.load() == nil && stage.heard(by: 2).isEmpty)
  }

  @Test func theNextHolderHearsOfThoseWhoStillWait() {
    var stage = Stage()
    stage.say(.open, from: 1)
    stage.load()
    stage.say(.open, from: 2, for: .visitor)
    stage.say(.evict, from: 3, for: .other)
    stage.giveBack(from: 1)
    #expect(stage.load() == [2] && stage.heard(by: 2) == [.evict])
    stage.rig.pass(Nanoseconds.seconds(3))
    stage.giveBack(from: 2)
    #expect(stage.load() == nil, "the request has not been repeated")
  }

  @Test func aVolunteerBorrowsOnlyForAMemberOnItsShard() {
    var stage = Stage()
    stage.say(.use, from: 2)
    stage.say(.use, from: 2, for: .other)
    stage.say(.use, from: 2, for: .victim)
    stage.say(.use, from: 2, for: .visitor, guild: Stage.guild + 1)
    #expect(!stage.rig.commandsUp.contains(Command.askGuildStorage))
  }

  @Test(arguments: [0, 6]) func aVolunteerBorrowsForAMemberWhoHasJustLeft(waits: Int) {
    var stage = Stage()
    stage.expel(.other)
    stage.rig.passGrace(times: waits)
    stage.say(.evict, from: 2, for: .other)
    #expect(stage.load() == nil)
    stage.say(.evict, from: 3, for: .other)
    #expect(stage.load() == (waits == 0 ? [3] : nil))
  }

  @Test func aGuildThatIsGoneIsReported() {
    var stage = Stage()
    stage.say(.evict, from: 1)
    stage.rig.down(Made.frame(Command.guildStorage, size: 12))
    #expect(stage.heard(by: 1) == [.gone] && stage.rig.downstream.isEmpty)
  }

  @Test func theBridgeStoresTheItemsOfAnOfflineMember() {
    var stage = Stage()
    let (sword, rented) = (Stack(id: 1_101, amount: 1, unique: 7), Stack(id: 503, amount: 1, expiry: 9))
    stage.expelOfflineMember(
      with: [Stack(id: 501, amount: 1), rented, Stack(id: 502, amount: 9), sword, Stack(id: 504, amount: 1)])
    #expect(stage.load([Stack(id: 501, amount: 3), Stack(id: 502, amount: 29_999), Stack(id: 9, amount: 1)]) == [])
    let full = [Stack(id: 501, amount: 4), Stack(id: 502, amount: 30_000), Stack(id: 9, amount: 1), sword]
    #expect(stage.rig.takeUpstream() == [GuildStorageFrames.save(Stage.guild, Stage.content(full))])
  }

  @Test func returnedItemsWaitForTheHolderAndGoBeforeTheNextLoan() {
    var stage = Stage()
    let single = Stack(id: 501, amount: 1)
    stage.say(.open, from: 2, for: .visitor)
    stage.load()
    stage.say(.use, from: 1)
    stage.expelOfflineMember(with: [single])
    #expect(stage.heard(by: 2) == [.evict] && stage.load() == nil)
    stage.giveBack(from: 2)
    #expect(stage.load([single]) == [])
    let save = GuildStorageFrames.save(Stage.guild, Stage.content([single, single]))
    #expect(stage.rig.takeUpstream() == [save, Stage.keepalive])
    stage.rig.down([0x24, 0x2b])
    #expect(stage.load() == [1])
  }

  @Test func returnedItemsOutlastALostLinkToTheCharServer() {
    var stage = Stage()
    stage.expelOfflineMember(with: [Stack(id: 501, amount: 2)])
    stage.rig.handle(.upstreamClosed)
    stage.rig.forget()
    stage.rig.connect()
    stage.rig.upstream.removeAll { $0.command != Command.askGuildStorage }
    #expect(stage.load() == [])
    #expect(stage.rig.commandsUp == [Command.saveGuildStorage])
  }

  /// The steps: the holder returns the storage, the bridge saves it, and the char-server confirms the save.
  @Test(arguments: [0, 1, 2, 3]) func aBridgeThatStopsServingRecordsUnsavedItems(steps: Int) {
    var stage = Stage()
    let stack = Stack(id: 501, amount: 2)
    stage.say(.open, from: 2, for: .visitor)
    stage.load()
    stage.expelOfflineMember(with: [stack])
    if steps >= 1 { stage.giveBack(from: 2) }
    if steps >= 2 { stage.load() }
    if steps >= 3 { stage.rig.prove() }
    let expected: [[UInt8]] = steps < 3 ? [Stage.list(of: stack)] : []
    #expect(stage.rig.multiplexer.pendingItemReturns == expected.count)
    stage.rig.handle(.active(false))
    #expect(stage.rig.journal.map(\.bytes) == expected)
    #expect(stage.rig.multiplexer.pendingItemReturns == 0)
  }

  @Test(arguments: [true, false]) func itemsThatArriveTooLateAreRecorded(isServing: Bool) {
    var stage = Stage()
    let list = Stage.list(of: Stack(id: 501, amount: 2))
    stage.expel(.victim)
    stage.rig.send(Stage.retrieval(of: .victim))
    if isServing {
      list.withUnsafeBytes { stage.rig.handle(.upstreamAbandoned($0)) }
    } else {
      stage.rig.handle(.active(false))
      stage.rig.down(list)
    }
    #expect(stage.rig.journal.map(\.bytes) == [list])
  }

  @Test func itemsAreTakenFromACharacterWhoseAccountPlaysAnotherOne() {
    var stage = Stage()
    let second = Person(key: PlayerKey(account: Person.other.account, character: 160_000), name: "Otis", things: 14)
    for person in [second, .other] { stage.expel(person) }
    #expect(stage.rig.send(Stage.retrieval(of: second)) == .passed)
    #expect(stage.rig.send(Stage.retrieval(of: .other)) == .withheld)
  }

  /// With `MAX_STORAGE` or one of its relatives as high as rAthena's frames allow.
  @Test func theLargestSavesAndAnswersOfAVolunteerPass() {
    var stage = Stage()
    let (person, size) = (Person.visitor, FrameTable.largest)
    func filled(_ header: ArraySlice<UInt8>, upTo size: Int = size) -> [UInt8] {
      var frame = Array(header) + [UInt8](repeating: 1, count: size - header.count)
      frame.overwrite(at: 2) { $0.u16(UInt16(size)) }
      return frame
    }
    stage.say(.open, from: 2, for: person)
    let load = filled(Made.frame(Command.guildStorage, size: 32, [4: person.account, 8: Stage.guild])[...])
    #expect(stage.rig.readers(of: load) == [2])
    let answers = [
      filled(Made.frame(Command.storage, size: 32, [5: person.account], u8: [4: 3, 9: 1])[...], upTo: size - 3),
      filled(Made.frame(Command.inbox, size: 18, [4: person.character])[...]),
      filled(Made.frame(Command.attachment, size: 16, [4: person.character])[...]),
      filled(Made.frame(Command.quests, size: 8, [4: person.character])[...]),
    ]
    for answer in answers { #expect(stage.rig.readers(of: answer) == [2], "\(answer.command)") }
    let (questSize, questCount) = (24, (size - 8) / 24)
    var quests = [4: person.character]
    for index in 0..<questCount { quests[8 + index * questSize] = UInt32(index + 1) }
    let saves = [
      GuildStorageFrames.save(Stage.guild, Array(load.dropFirst(GuildStorageFrames.loadHeader))),
      filled(Made.frame(Command.saveStorage, size: 35, [5: person.account, 9: person.character], u8: [4: 3])[...]),
      Made.frame(Command.saveQuests, size: 8 + questCount * questSize, quests),
    ]
    for save in saves {
      stage.rig.send(save)
      #expect(stage.rig.takeUpstream().contains(save), "\(save.command)")
    }
  }
}
