import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

extension Made {
  static let guild: UInt32 = 5

  static func askGuildStorage(_ account: UInt32) -> [UInt8] {
    written(10) {
      $0.command(Command.askGuildStorage)
      $0.u32(account)
      $0.u32(guild)
    }
  }

  /// Its last number stands for the items.
  static func saveGuildStorage(_ account: UInt32, items: UInt32) -> [UInt8] {
    numbers(Command.saveGuildStorage, account, guild, 0, 0, guild, 4, 600, items)
  }

  static func guildStorage(_ account: UInt32, items: UInt32) -> [UInt8] {
    let save = saveGuildStorage(account, items: items)
    return [UInt8](hex: "1838 2500") + Array(save[4..<12]) + [1] + Array(save[12...])
  }
}

@Suite("The storage of a guild is open at one map-server")
struct GuildStorageTests {
  private let one = StreamID(1)
  private let two = StreamID(2)
  private let closed = Made.askGuildStorage(0)
  private let question = [UInt8](hex: "1938 00000000 05000000 00")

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

  /// A host whose map-server has borrowed the storage.
  private func borrower() -> HostLinkRig {
    var host = HostLinkRig.serving()
    let load = Made.guildStorage(Made.player(1).account, items: 0)
    host.up(GuildStorageFrames.closed(0))
    host.down(load)
    #expect(host.toMapServer == [GuildStorageFrames.saved(0), load] && host.toBridge.isEmpty)
    host.forget()
    return host
  }

  @Test("the host confirms a return")
  func loan() {
    var host = borrower()
    let save = Made.saveGuildStorage(0, items: 1)
    for frame in [save, closed] { host.up(frame) }
    #expect(host.toBridge.map(\.bytes) == [save, closed] && host.toMapServer == [question])
  }

  @Test("a new bridge hears that a borrowed one is closed only when it has been returned", arguments: [true, false])
  func loanAndNewBridge(isReturned: Bool) {
    var host = HostLinkRig.serving()
    host.link.succeed(borrower().link)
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

  private func ask(_ rig: inout Rig, _ number: UInt32) {
    var message = StorageMessage(.open, guild: Made.guild).relayed
    message.actor = Made.player(number).character
    rig.handle(.relay(message, StreamID(UInt64(number))))
  }

  /// Whether the player of this shard gets it.
  private func opens(_ rig: inout Rig, _ number: UInt32) -> Bool {
    let (stream, account) = (StreamID(UInt64(number)), Made.player(number).account)
    ask(&rig, number)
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
    rig.down([0x24, 0x2b])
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
    ask(&rig, 1)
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
