import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct DatabaseGateTests {
  private let player = Made.player(1)
  private let handshake = [UInt8](hex: "f92a 00") + Made.storageTable + Made.welcome + Made.fameLists
  private var rig = BridgeRig()

  init() {
    rig.startMapServer()
    rig.enter(player, group: 0)
    rig.handle(.database(.writable))
    _ = (toHost(), toCharServer())
  }

  private var checks: Int { rig.bridge.events.count { if case .databaseCheck = $0 { true } else { false } } }
  private var resets: Int { rig.effects.actions.count { if case .reset = $0 { true } else { false } } }

  /// Since the last call: the commands of the frames for the map-server, and whether the host may forget saves.
  private mutating func toHost() -> (commands: [UInt16], releasesSaves: Bool) {
    let messages = rig.effects.takeToHosts()
    let frame = CharLinkMessage.FromBridge.frame(stream: 1, UnsafeRawBufferPointer(start: nil, count: 0)).encoded()
    let taken = CharLinkMessage.FromBridge.taken(BridgeRig.reign, sequence: 0).encoded()
    return (
      messages.filter { $0[0] == frame[0] }.map { Array($0.dropFirst(frame.count)).command },
      messages.contains { $0[0] == taken[0] }
    )
  }

  /// Since the last call.
  private mutating func toCharServer() -> [UInt8] {
    let known = rig.effects.actions.count
    rig.bridge.settle(in: rig.mesh, into: &rig.effects)
    var bytes: [UInt8] = []
    for case .write(_, let range) in rig.effects.actions[known...] { bytes += rig.effects.bytes(of: range) }
    return bytes
  }

  private mutating func logOut() {
    rig.up(Made.save(player, final: true, value: 9))
    _ = (toHost(), toCharServer())
    rig.down(Made.saveAnswer(player))
  }

  @Test(arguments: [DatabaseState.writable, .unknown])
  mutating func aSaveIsReleasedAfterTheCheck(result: DatabaseState) {
    logOut()
    let before = toHost()
    #expect(before.commands.isEmpty && !before.releasesSaves && checks == 1)
    rig.handle(.database(result))
    let after = toHost()
    #expect(after.commands == [0x2b21] && after.releasesSaves && checks == 1)
  }

  @Test(arguments: [1, 2] as [UInt8])
  mutating func onlyAReceiptThatIsAwaitedCausesACheck(table: UInt8) {
    rig.down([0x8b, 0x38] + written(4) { $0.u32(player.account) } + [1, table, 0])
    let before = toHost().commands
    #expect(before.isEmpty && checks == (table == 2 ? 1 : 0))
    rig.handle(.checkDatabase)
    rig.handle(.database(.writable))
    let after = toHost().commands
    #expect(after == [0x388b] && checks == 1)
  }

  @Test mutating func drainingDelaysTheNextLinkForTenChecksAtMost() {
    rig.up(Made.frame(Command.takeAttachment, [2: player.character, 6: 5]))
    for result in Array(repeating: DatabaseState.unwritable, count: 20) + Array(repeating: .writable, count: 11) {
      #expect(resets == 0)
      rig.handle(.checkDatabase)
      rig.handle(.database(result))
      _ = toCharServer()
    }
    #expect(resets == 1)
  }

  /// One turn of the event loop, after this time.
  private mutating func fireTimers(afterMilliseconds delay: UInt64) {
    rig.mesh.now.monotonic += Nanoseconds.milliseconds(delay)
    let now: UInt64 = rig.mesh.now.monotonic
    let due: [Deadline] = rig.effects.deadlines.filter { $0.at <= now }
    rig.effects.deadlines.removeAll { $0.at <= now }
    for deadline in due { rig.handle(.deadline(deadline.timer)) }
    _ = toCharServer()
  }

  /// Each demotion sends a keepalive, and only the answer to the last one counts.
  @Test(arguments: [0, 1, 2])
  mutating func aDemotedBridgeCountsAnAnswerThatAwaitsTheCheck(answers: Int) {
    rig.effects.deadlines = []
    for serves in [false, true, false] { rig.handle(.serve(serves)) }
    for _ in 0..<answers { for byte in [UInt8](hex: "242b") { rig.down([byte]) } }
    fireTimers(afterMilliseconds: 249)
    fireTimers(afterMilliseconds: 1)
    #expect(resets == (answers == 2 ? 0 : 1))
  }

  @Test(arguments: [false, true])
  mutating func aDemotedBridgeReadsItsSocketAfterAStall(isAnswered: Bool) {
    rig.effects.deadlines = []
    rig.handle(.serve(false))
    fireTimers(afterMilliseconds: 2_000)
    if isAnswered { rig.down([0x24, 0x2b]) }
    fireTimers(afterMilliseconds: 1)
    #expect(resets == (isAnswered ? 0 : 1))
  }

  @Test mutating func aCheckThatBeganEarlierProvesNothing() {
    rig.handle(.checkDatabase)
    logOut()
    #expect(checks == 1)
    rig.handle(.database(.writable))
    let first = toHost()
    #expect(!first.releasesSaves && checks == 2)
    rig.handle(.database(.writable))
    let second = toHost()
    #expect(second.releasesSaves)
  }

  @Test(arguments: [0, 20])
  mutating func nothingWaitsForACheckThatIsImpossible(earlierPieces: Int) {
    let keepaliveAnswer = [UInt8](hex: "242b")
    let piece = Array(repeatElement(keepaliveAnswer, count: 32_000).joined())
    rig.handle(.checkDatabase)
    for _ in 0..<earlierPieces { rig.down(piece) }
    logOut()
    rig.handle(.database(.unknown))
    if earlierPieces > 0 { rig.down(keepaliveAnswer) }
    let commands = toHost().commands
    #expect(commands == [0x2b21])
  }

  @Test mutating func anUnwrittenSaveIsRepeatedWhenTheDatabaseIsBack() throws {
    logOut()
    rig.handle(.database(.unwritable))
    _ = toCharServer()
    let during = toHost()
    #expect(!during.releasesSaves && resets == 1)
    rig.charServer(.closed)
    rig.handle(.begin)
    #expect(rig.effects.opened.count == 1)

    rig.handle(.checkDatabase)
    rig.handle(.database(.writable))
    rig.charServer(.opened)
    rig.down(handshake)
    rig.handle(.database(.writable))
    let sent = toCharServer()
    let read = try #require(sent.firstRange(of: [UInt8](hex: "0530 00000000 00000000 010100")))
    let save = try #require(sent.firstRange(of: Made.save(player, final: true, value: 9)))
    #expect(read.upperBound <= save.lowerBound)
    rig.down(Made.saveAnswer(player))
    rig.handle(.database(.writable))
    let after = toHost()
    #expect(after.releasesSaves)
  }

  @Test mutating func aCharacterThatMayBeOutdatedDoesNotEnter() {
    rig.enter(Made.player(2), group: 0)
    rig.handle(.database(.unwritable))
    let commands = toHost().commands
    #expect(commands == [0x2b27])
  }

  @Test(arguments: [true, false])
  mutating func aRefundArrivesButConfirmsNothing(closesLink: Bool) {
    rig.up(Made.save(player, value: 9))
    _ = toHost()
    let refusedBid = [UInt8](hex: "5538") + written(4) { $0.u32(player.character) } + [UInt8](hex: "e8030000 00")
    rig.enter(Made.player(2), group: 0)
    for byte in refusedBid { rig.down([byte]) }
    if closesLink { rig.charServer(.closed) } else { rig.handle(.database(.unwritable)) }
    let answers = toHost()
    #expect(answers.commands == [0x3855, 0x2b27] && !answers.releasesSaves)
  }

  @Test mutating func aCharServerThatFloodsTheGateLosesItsLink() {
    let piece = [UInt8](repeating: 0, count: 1 << 20)
    for _ in 0...64 { rig.down(piece) }
    _ = toCharServer()
    #expect(resets == 1 && !rig.bridge.multiplexer.isLinked)
  }
}
