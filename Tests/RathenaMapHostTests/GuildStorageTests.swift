import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A map-server behind its host, and a bridge that gives the storage whenever it is closed. Frames wait until they are carried.
private struct Stage {
  var host = HostLinkRig.serving()
  var server = StockGuildStorage()
  var savedItems: UInt32 = 0
  var isGiven = false

  mutating func enter(_ player: UInt32) {
    host.down(Made.authAccepted(Made.player(player)))
    host.up(Made.askRegistry(Made.player(player)))
    host.toBridge.removeLast()
  }

  mutating func carryDown() throws {
    if !host.toMapServer.isEmpty { try server.read(host.toMapServer.removeFirst()) }
  }

  mutating func carryUp() throws {
    if !server.said.isEmpty { host.up(server.said.removeFirst()) }
    while !host.toBridge.isEmpty {
      try host.toBridge.removeFirst().bytes.withUnsafeBytes { try hear(Frame($0, table: .toCharServer)) }
    }
  }

  private mutating func hear(_ frame: Frame) throws {
    if frame.command == Command.saveGuildStorage {
      try #require(isGiven, "saved after it was called closed")
      savedItems = try frame.u32(at: 32)
    }
    guard frame.command == Command.askGuildStorage else { return }
    let account = try frame.u32(at: 2)
    if account == 0 {
      let isUsable = server.opener.map(server.players.contains) ?? (server.copy?.hasCapacity == true)
      try #require(!isUsable, "called closed while it can be used")
    } else if !isGiven {
      host.down(Made.guildStorage(account, items: savedItems))
    }
    isGiven = account != 0
  }

  mutating func carryAll() throws {
    while !host.toMapServer.isEmpty || !server.said.isEmpty {
      try carryDown()
      try carryUp()
    }
  }

  mutating func autosave(rounds: Int) throws {
    for _ in 0..<rounds {
      try carryAll()
      for player in server.players.sorted() { server.save(player) }
      host.handle(.ping)
      try carryAll()
    }
  }
}

@Suite("The storage of a guild is open at one map-server")
struct GuildStorageTests {
  private let one = StreamID(1)
  private let two = StreamID(2)
  private let closed = Made.askGuildStorage(0)
  private let question = [UInt8](hex: "1938 00000000 05000000 00")

  @Test("in any order of players and frames it is called closed only when it is", arguments: UInt64(1)...200)
  func anyOrder(seed: UInt64) throws {
    var chance = Chance(seed: seed)
    var stage = Stage()
    var (items, entered): (UInt32, UInt32) = (0, 0)
    for _ in 0..<600 {
      let player = stage.server.players.sorted().randomElement(using: &chance) ?? 0
      switch Int.random(in: 0..<32, using: &chance) {
      case 0...1 where stage.server.players.count < 3:
        entered += 1
        stage.enter(entered)
      case 2: stage.server.leave(player, byTeleport: Bool.random(using: &chance))
      case 3...5: stage.server.open(player)
      case 6...7: stage.server.close()
      case 8...9: stage.server.save(player)
      case 10: if stage.server.putIn() { items += 1 }
      case 11...20: try stage.carryDown()
      default: try stage.carryUp()
      }
    }
    try stage.carryAll()
    stage.server.close()
    try stage.autosave(rounds: 2)
    #expect(!stage.isGiven && stage.savedItems == items)
    #expect(stage.server.opener == nil && stage.server.copy?.hasCapacity != true)
  }

  @Test("a map-server that would not ask for it again keeps it", arguments: [true, false])
  func builds(checksCapacity: Bool) throws {
    var stage = Stage()
    stage.server.checksCapacity = checksCapacity
    stage.enter(1)
    for _ in 0..<2 {
      try stage.carryAll()
      stage.server.open(1)
      try stage.autosave(rounds: 3)
      #expect(stage.server.opener == 1 && stage.isGiven)
      stage.server.close()
      try stage.autosave(rounds: 1)
      #expect(stage.isGiven == !checksCapacity)
    }
  }

  @Test("somebody whom the map-server never took in does not keep it locked")
  func ghost() throws {
    var stage = Stage()
    for player: UInt32 in 1...2 { stage.enter(player) }
    try stage.carryAll()
    stage.server.players = [1]
    stage.server.open(1)
    try stage.carryAll()
    stage.server.close()
    try stage.autosave(rounds: 1)
    #expect(stage.isGiven)
    stage.server.said += Array(repeating: [UInt8](hex: "fe2a 0100"), count: 3)
    try stage.carryAll()
    #expect(!stage.isGiven)
  }

  @Test("neither a question for it nor a new link of the map-server frees one that is open")
  func staysOpen() throws {
    var stage = Stage()
    stage.enter(1)
    try stage.carryAll()
    stage.server.open(1)
    try stage.carryAll()
    stage.server.said.append(Made.askGuildStorage(Made.player(2).account))
    try stage.autosave(rounds: 2)
    let before = stage.host.link.guildStorages
    stage.host = HostLinkRig.serving()
    stage.host.link.inherit(before)
    stage.host.handle(.ping)
    try stage.carryAll()
    stage.server.said.append(Made.users([Made.player(1)]))
    try stage.autosave(rounds: 2)
    #expect(stage.isGiven)
    stage.server.close()
    try stage.autosave(rounds: 1)
    #expect(!stage.isGiven)
  }

  @Test("a host answers a new bridge behind the saves that it has kept", arguments: [true, false])
  func answer(isOpen: Bool) {
    var host = HostLinkRig.serving()
    if isOpen { host.down(Made.guildStorage(Made.player(1).account, items: 0)) }
    host.answers = false
    host.handle(.bridgeOpened)
    host.down(question)
    host.down(Made.welcome)
    host.forget()
    host.handle(.resent)
    #expect(host.toBridge.map(\.bytes) == (isOpen ? [] : [closed]) + [Made.users([])])
  }

  /// 46,224 bytes is upstream's `s_storage`.
  @Test("each write fits into a message to the extension", arguments: [46_224, GuildStorageFrames.sizes.upperBound])
  func writesFit(size: Int) {
    var host = HostLinkRig.serving()
    let content = [UInt8](repeating: 0, count: size)
    host.down(GuildStorageFrames.changed(Made.guild, content, openedBy: Made.player(1).account))
    for _ in 0..<6 { host.up([UInt8](hex: "232b")) }
    #expect(host.toMapServer.contains { $0.command == Command.boundItems }, "it was opened and released")
    #expect(host.toMapServer.allSatisfy { $0.count <= ExtensionMessage.payloadLimit })
  }

  /// With an extension that has announced that it borrows storages, and has got one.
  private func borrower() -> HostLinkRig {
    var host = HostLinkRig.serving()
    let load = Made.guildStorage(Made.player(1).account, items: 0)
    host.up(GuildStorageFrames.closed(0))
    host.down(load)
    #expect(host.toMapServer == [GuildStorageFrames.saved(0), load] && host.toBridge.isEmpty)
    host.forget()
    return host
  }

  @Test("an extension that borrows it gets no copies of the host's making, and returns it itself")
  func loan() {
    var host = borrower()
    let save = Made.saveGuildStorage(0, items: 1)
    for frame in [save, closed] { host.up(frame) }
    #expect(host.toBridge.map(\.bytes) == [save, closed] && host.toMapServer == [question])
  }

  @Test("a new bridge hears that a borrowed one is closed only when it has been returned", arguments: [true, false])
  func loanAndNewBridge(isReturned: Bool) {
    var host = HostLinkRig.serving()
    host.link.inherit(borrower().link.guildStorages)
    host.answers = false
    host.handle(.bridgeOpened)
    if isReturned { host.up(closed) }
    host.down(question)
    host.down(Made.welcome)
    host.forget()
    host.handle(.resent)
    #expect(host.toBridge.map(\.bytes).contains(closed) == isReturned)
  }

  @Test("a save that is repeated after the loan does not keep it locked")
  func saveAfterLoan() {
    var host = borrower()
    host.up(closed)
    host.forget()
    let save = Made.saveGuildStorage(0, items: 1)
    host.up(save)
    #expect(host.toBridge.map(\.bytes) == [save, closed] && host.toMapServer == [question])
  }

  @Test("the host unlocks a map-server's copy, because the bridge stores an offline member's items")
  func boundItems() {
    var host = HostLinkRig.serving()
    let request = [UInt8](hex: "5630 f1490200 81841e00 0500")
    host.up(request)
    #expect(host.toBridge.map(\.bytes) == [request] && host.toMapServer == [[UInt8](hex: "5638 81841e00 0500")])
  }

  private func bridge() -> Rig {
    var rig = Rig.stage(serving: 2)
    rig.enter(Made.player(1), at: 1)
    rig.enter(Made.player(2), at: 2)
    rig.forget()
    return rig
  }

  /// Whether the player of this shard gets it.
  private func opens(_ rig: inout Rig, _ number: UInt32) -> Bool {
    let (stream, account) = (StreamID(UInt64(number)), Made.player(number).account)
    rig.up(stream, Rig.reign(UInt64(number)), Made.askGuildStorage(account))
    guard rig.takeUpstream().last == Made.askGuildStorage(account) else { return false }
    rig.down(Made.guildStorage(account, items: 0))
    return rig.takeDownstream(stream).last == Made.guildStorage(account, items: 0)
  }

  @Test("the second gets it when the host of the first has called it closed")
  func lock() {
    var rig = bridge()
    #expect(opens(&rig, 1) && !opens(&rig, 2))
    rig.up(two, Rig.reign(2), closed)
    #expect(!opens(&rig, 2))
    rig.up(one, Rig.reign(1), Made.saveGuildStorage(Made.player(1).account, items: 1))
    rig.up(one, Rig.reign(1), closed)
    #expect(!opens(&rig, 2), "the char-server may not have the save")
    rig.prove()
    #expect(opens(&rig, 2) && !opens(&rig, 1))
    rig.up(one, Rig.reign(1), Made.saveGuildStorage(Made.player(1).account, items: 1))
    #expect(rig.upstream.isEmpty && rig.journal.count == 1)
  }

  @Test("a host whose word came in its reign before is asked again")
  func nextReign() {
    var rig = bridge()
    let reign = Made.reign(1, host: Rig.reign(1).host.rawValue, epoch: 2)
    rig.handle(.owner(reign.shard, reign))
    rig.up(one, Rig.reign(1), closed)
    #expect(rig.calledAnew == [reign.host])
  }

  @Test("it stays free when who asked is gone before the answer")
  func unanswered() {
    var rig = bridge()
    rig.up(one, Rig.reign(1), Made.askGuildStorage(Made.player(1).account))
    #expect(!opens(&rig, 2))
    rig.handle(.streamClosed(one))
    rig.down(Made.guildStorage(Made.player(1).account, items: 0))
    #expect(opens(&rig, 2))
  }

  @Test("the next bridge asks who had it last, before its welcome")
  func nextBridge() {
    var (first, next) = (bridge(), bridge())
    #expect(opens(&first, 1))
    for case .guildStorage(let guild, let shard?) in first.presence { next.handle(.inherit(.guildStorage(guild, shard))) }
    #expect(!opens(&next, 2))
    let again = StreamID(9)
    next.handle(.streamOpened(again, Rig.reign(1), process: ProcessNumber(99), door: Made.door(1)))
    for frame in [HostLinkRig.login, HostLinkRig.maps] { next.up(again, Rig.reign(1), frame) }
    #expect(next.takeDownstream(again).drop { $0 != question }.dropFirst().first?.command == Command.welcome)
    next.up(again, Rig.reign(1), closed)
    #expect(opens(&next, 2))
  }
}
