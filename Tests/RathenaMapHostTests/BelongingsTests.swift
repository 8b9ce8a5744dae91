import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Quests, pets, mail and castles")
struct BelongingsTests {
  private let one = StreamID(1)
  private let player = Made.player(1)

  private func stage() -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.enter(player, at: 1)
    rig.forget()
    return rig
  }

  private func pet(_ number: UInt32, level: UInt32) -> [UInt8] {
    Made.numbers(0x3082, player.account, player.account, player.character, number, level)
  }

  @Test("a list that was never read is not saved, nor behind the final save", arguments: [0x3060, 0x3062] as [UInt16])
  func unreadList(question: UInt16) {
    var rig = HostLinkRig.serving()
    let save = Made.numbers(question + 1, player.character, 9)
    let answer = Made.numbers(Command.mirrored(question), player.character, 7, 8)
    rig.up(Made.askList(question, player) + save + Made.save(player, final: true))
    rig.down(answer)
    rig.up(save)
    #expect(rig.toBridge.map(\.bytes.command) == [question, Command.saveCharacter])
    rig.forget()
    rig.up(Made.askList(question, player))
    rig.down(answer)
    rig.up(save)
    #expect(rig.saves.map(\.bytes) == [save])
  }

  @Test("the outbox keeps quests, achievements, pets and the storage of a guild, and a successor hands them in")
  func outbox() {
    let saves = [
      Made.numbers(Command.saveQuests, player.character, 1),
      Made.numbers(Command.saveAchievements, player.character, 2),
      pet(5, level: 1), Made.numbers(Command.saveGuildStorage, player.account, 3, 0, 0, 3, 0),
    ]
    var host = HostLinkRig.serving()
    host.handle(.bridgeClosed)
    for save in saves { host.up(save) }
    var rig = stage()
    rig.handle(.owner(Rig.reign(1).shard, Made.reign(1, host: 9, epoch: 2)))
    rig.forget()
    for kept in host.saves {
      kept.bytes.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 100 + kept.sequence)) }
    }
    #expect(rig.upstream == saves)
  }

  @Test("a waiting save of a pet is replaced by one of the same pet only")
  func twoPets() {
    var rig = stage()
    rig.handle(.upstreamClosed)
    for save in [pet(5, level: 1), pet(6, level: 1), pet(6, level: 2)] { rig.up(one, Rig.reign(1), save) }
    rig.connect()
    #expect(rig.upstream.filter { $0.command == 0x3082 } == [pet(5, level: 1), pet(6, level: 2)])
  }

  @Test("of waiting questions for a pet or a mercenary one is asked")
  func summons() {
    let questions = [[UInt8](hex: "8130 81841e00 f1490200 05000000"), [UInt8](hex: "7130 05000000 f1490200")]
    var rig = stage()
    rig.handle(.upstreamClosed)
    for question in questions + questions { rig.up(one, Rig.reign(1), question) }
    rig.connect()
    #expect(rig.upstream.filter(questions.contains) == questions)
  }

  @Test("a held question of somebody who has left is not asked")
  func heldQuestion() {
    var host = HostLinkRig.serving()
    host.handle(.bridgeClosed)
    let other = Made.askList(Command.askQuests, Made.player(2))
    host.up(Made.askList(Command.askQuests, player) + other + Made.save(player, final: true))
    host.handle(.bridgeOpened)
    #expect(host.toBridge.map(\.bytes).filter { $0.command == Command.askQuests } == [other])
  }

  @Test("the save of a storage is answered at once, and only then")
  func receipts() {
    let receipts = [[UInt8](hex: "8b38 81841e00 01 03 00")]
    let ofCart = [UInt8](hex: "8b38 81841e00 01 02 00")
    var host = HostLinkRig.serving()
    for table: UInt8 in 2...3 { host.up(Made.saveStorage(player, table: table, item: 501)) }
    #expect(host.toMapServer == receipts)
    for answer in receipts + [ofCart] { host.down(answer) }
    #expect(host.toMapServer == receipts + [ofCart])
  }

  @Test("a storage counts as changed while a load is under way")
  func receiptBesideLoad() {
    var host = HostLinkRig.serving()
    host.up(Made.askStorage(player, table: 3))
    host.up(Made.saveStorage(player, table: 3, item: 501))
    #expect(host.toMapServer.isEmpty)
    host.down(Made.storageAnswer(player, table: 3, item: 500))
    host.up(Made.saveStorage(player, table: 3, item: 501))
    #expect(host.toMapServer.map(\.command) == [Command.storage, Command.storageSaved])
  }

  @Test("the storage of a guild is saved also when he is elsewhere who has changed it")
  func guildStorage() {
    var rig = stage()
    rig.up(StreamID(2), Rig.reign(2), Made.numbers(Command.saveGuildStorage, player.account, 3))
    #expect(rig.commandsUp == [Command.saveGuildStorage])
  }

  @Test("a guild's storage that was left does not undo one that was saved elsewhere since")
  func staleGuildStorage() {
    var rig = stage()
    rig.handle(.owner(Rig.reign(1).shard, Made.reign(1, host: 9, epoch: 2)))
    rig.up(StreamID(2), Rig.reign(2), Made.numbers(Command.saveGuildStorage, 7, 3, 0, 0, 3, 2))
    rig.forget()
    let old = Made.numbers(Command.saveGuildStorage, player.account, 3, 0, 0, 3, 1)
    old.withUnsafeBytes { rig.handle(.leftSave($0, Rig.reign(1), sequence: 100)) }
    #expect(rig.upstream.isEmpty && rig.journal.map(\.bytes) == [old])
  }

  @Test("old quests do not follow newer ones of somebody who has left")
  func staleList() {
    var rig = stage()
    rig.up(one, Rig.reign(1), Made.save(player, final: true))
    rig.down(Made.saveAnswer(player))
    rig.forget()
    rig.up(one, Rig.reign(1), Made.numbers(Command.saveQuests, player.character, 2))
    rig.up(StreamID(2), Rig.reign(2), Made.numbers(Command.saveQuests, player.character, 1))
    #expect(rig.upstream == [Made.numbers(Command.saveQuests, player.character, 2)])
  }

  @Test("an attachment whose reader has left comes in a new mail, of his host or of the bridge")
  func attachment() throws {
    let content = [UInt8](hex: "10270000") + [UInt8](repeating: 7, count: 5 * 77)
    let attachment = [UInt8](hex: "4a38 9101 f1490200 01000000") + content
    var host = HostLinkRig.serving()
    host.up([UInt8](hex: "4a30 f1490200 01000000 03"))
    host.down(attachment)
    host.up(Made.changeServer(player, map: "geffen", address: Made.door(2)))
    host.down(attachment)
    #expect(host.toMapServer == [attachment])
    var mail = try #require(host.toBridge.last?.bytes)
    try #require(mail.command == Command.sendMail && mail.count == 8 + 1_024)
    #expect(mail[40..<44] == attachment[4..<8] && mail[640...].starts(with: content))

    var rig = stage()
    rig.now.wall = Nanoseconds.seconds(9)
    rig.down(attachment)
    #expect(rig.takeDownstream(one) == [attachment])
    rig.up(one, Rig.reign(1), mail)
    rig.handle(.streamClosed(one))
    rig.down(attachment)
    mail[632] = 9
    #expect(rig.upstream.filter { $0.command == Command.sendMail } == [mail, mail])
  }

  @Test func aMapServersNextLinkListsItsPlayersAtOnce() {
    var first = HostLinkRig.serving()
    first.up(Made.users([player]))
    first.handle(.mapServerClosed)
    var next = HostLinkRig()
    next.link.succeed(first.link)
    next.answers = true
    next.handle(.bridgeOpened)
    for frame in [HostLinkRig.login, HostLinkRig.maps] { next.up(frame) }
    #expect(next.toBridge.map(\.bytes).filter { $0.command == Command.userList } == [Made.users([player])])
  }

  @Test("who has made a guild and joined a party comes with both, until a save has them")
  func memberships() {
    var rig = Rig.stage(serving: 1)
    func enter() -> [UInt8]? {
      rig.up(one, Rig.reign(1), Made.authRequest(player))
      rig.down(Made.authAccepted(player, size: CharStatus.usualSize))
      return rig.takeDownstream(one).last.map { Array($0.dropFirst(25 + 100).prefix(8)) }
    }
    let (none, both) = ([UInt8](repeating: 0, count: 8), [UInt8](hex: "04000000 03000000"))
    var save = Made.save(player, size: CharStatus.usualSize)
    #expect(enter() == none)
    rig.down([UInt8](hex: "3038 81841e00 03000000  2238 04000000 81841e00 f1490200 00"))
    rig.up(one, Rig.reign(1), save)
    #expect(enter() == both)
    save.replaceSubrange(13 + 100..<13 + 108, with: both)
    rig.up(one, Rig.reign(1), save)
    #expect(enter() == none)
  }

  @Test("without char-server or bridge what was paid for a mail, an auction or a bid is given back")
  func refunds() {
    let ofScript = Made.numbers(Command.sendMail, 0, 0, 0, 501)
    let requests = [
      Made.numbers(Command.sendMail, player.account, 1, player.character, 501),
      Made.numbers(Command.openAuction, 1, player.character, 501),
      Made.numbers(Command.bid, player.character, 4, 0x300),
      [UInt8](hex: "4a30 f1490200 01000000 03"), ofScript,
      [UInt8](hex: "6430 f1490200 07000000") + [UInt8](repeating: 0, count: 80),
      [UInt8](hex: "2030 2600") + [UInt8](repeating: 0, count: 26) + [UInt8](hex: "81841e00 f1490200"),
      Made.numbers(Command.joinGuild, 3, player.account, player.character),
    ]
    let answers = [
      Made.numbers(0x384d, 0, player.character, 501), Made.numbers(0x3851, 0, player.character, 501),
      [UInt8](hex: "5538 f1490200 00030000 00"), [UInt8](hex: "6438 f1490200 07000000 00000000"),
      [UInt8](hex: "2038 81841e00 f1490200 01") + [UInt8](repeating: 0, count: 28),
      [UInt8](hex: "3238 03000000 81841e00 f1490200 01"),
    ]
    var rig = stage()
    rig.handle(.upstreamClosed)
    for request in requests { rig.up(one, Rig.reign(1), request) }
    #expect(rig.takeDownstream(one) == answers)
    rig.connect()
    #expect(rig.upstream.filter(requests.contains) == [ofScript])

    var host = HostLinkRig.serving()
    host.handle(.bridgeClosed)
    for request in requests { host.up(request) }
    #expect(host.toMapServer == answers)
    host.handle(.bridgeOpened)
    #expect(host.toBridge.map(\.bytes).filter(requests.contains) == [ofScript])
  }

  @Test("a castle is freed only where it was conquered, also at the next bridge")
  func castle() {
    let (conquer, free) = ([UInt8](hex: "4130 0300 01 07000000"), [UInt8](hex: "4130 0300 01 00000000"))
    var first = stage()
    first.up(one, Rig.reign(1), conquer)
    var next = stage()
    for case .castle(let castle, let shard) in first.presence { next.handle(.inherit(.castle(castle, shard))) }
    for var rig in [first, next] {
      rig.forget()
      rig.up(StreamID(2), Rig.reign(2), free)
      #expect(rig.upstream.isEmpty)
      rig.up(one, Rig.reign(1), free)
      #expect(rig.upstream == [free])
    }
  }
}
