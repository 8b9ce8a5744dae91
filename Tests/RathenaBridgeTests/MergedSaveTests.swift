import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

private let ann: PlayerKey = Made.player(1)
private let bob: PlayerKey = Made.player(2)
private let cid: PlayerKey = Made.player(3)

@Suite struct MergedSaveTests {
  private let reign: Reign = Rig.reign(1)
  private let round: UInt64 = Nanoseconds.seconds(5)
  private var rig: Rig = Rig.stage(serving: 2)
  /// Of the last frame: the handshake and three entries.
  private var sequence: UInt64 = 5

  init() {
    rig.handle(.streamExtended(StreamID(1), isLogged: true))
    rig.handle(.door(Made.doorID(1), .holds(Made.doorPlayer(1))))
    for player in [ann, bob, cid] { rig.enter(player, at: 1) }
    rig.forget()
  }

  private var saves: [[UInt8]] { rig.upstream.filter { SaveKind.isKept($0.command) } }
  private var acknowledged: UInt64 { rig.taken.filter { $0.reign == reign }.map(\.sequence).max() ?? 0 }

  private mutating func up(_ frames: [[UInt8]]) {
    for frame in frames { rig.up(StreamID(1), reign, frame) }
    sequence += UInt64(frames.count)
  }

  /// What the extension sends for a character with a pet.
  private func checkpoint(_ player: PlayerKey, _ value: UInt32) -> [[UInt8]] {
    [
      Made.saveStorage(player, table: 1, item: value), Made.save(player, value: value), pet(player, value),
      Made.numbers(Command.saveQuests, player.character, value),
    ]
  }

  private func pet(_ player: PlayerKey, _ value: UInt32) -> [UInt8] {
    Made.numbers(0x3082, player.account, player.account, player.character, 7, value)
  }

  private func stockSave(_ player: PlayerKey, _ value: UInt32) -> [[UInt8]] {
    [Made.numbers(Command.saveBonusScripts, player.character, 0)] + checkpoint(player, value)
  }

  @Test mutating func onlyTheNewestIsWrittenAndOnlyThenAcknowledged() {
    for value: UInt32 in 1...20 { up(checkpoint(ann, value)) }
    rig.pass(round - 1)
    #expect(rig.upstream.isEmpty && acknowledged == 0)
    rig.pass(1)
    #expect(saves == checkpoint(ann, 20) && acknowledged == 0)
    let written = sequence
    up(checkpoint(ann, 21))
    rig.down([0x24, 0x2b])
    #expect(saves == checkpoint(ann, 20) && acknowledged == written)
  }

  @Test mutating func aRoundThatEndsDuringAStallWaitsForTheLease() {
    up(checkpoint(ann, 1))
    rig.now.monotonic += round
    rig.handle(.fence)
    #expect(saves.isEmpty)
    rig.handle(.stall(round))
    rig.pass(0)
    #expect(saves == checkpoint(ann, 1))
  }

  @Test mutating func bothSidesOfATradeAreWrittenAtOnce() {
    let before = sequence
    up(checkpoint(cid, 1) + checkpoint(ann, 1) + stockSave(ann, 2) + stockSave(bob, 2) + checkpoint(bob, 3))
    rig.prove()
    #expect(saves == checkpoint(ann, 1) + stockSave(ann, 2) + stockSave(bob, 2))
    #expect(acknowledged == before)
  }

  @Test(arguments: [2, 3] as [UInt8])
  mutating func aCartOrStorageTakesTheCharacterAlong(table: UInt8) {
    let frames = [Made.saveStorage(ann, table: table, item: 9)] + checkpoint(ann, 2)
    up(checkpoint(bob, 1) + frames)
    #expect(saves == frames)
  }

  @Test mutating func aPetThatIsSavedAloneDoesNotWait() {
    up(checkpoint(ann, 1) + [pet(ann, 2)])
    #expect(saves.last == pet(ann, 2))
  }

  @Test mutating func variablesOvertake() {
    let variables = Made.numbers(Command.saveRegistry, ann.account, ann.character)
    let frame: [UInt8] = [0x04, 0x30, 14, 0] + variables[4...] + [0, 0]
    up(checkpoint(ann, 1) + [frame, frame])
    #expect(saves == [frame, frame])
  }

  @Test mutating func theScratchVariableOfAchievementsIsDeletedOnce() {
    func change(_ name: String, _ operation: [UInt8]) -> [UInt8] {
      var frame = Made.numbers(Command.saveRegistry, ann.account, ann.character)
      for part in [[1, 0], Made.name(name), [0, 0, 0, 0], operation] { frame += part }
      frame[2] = UInt8(frame.count)
      return frame
    }
    let (delete, set, other) = (change("ARG0", [1]), change("ARG0", [0] + Made.number(7)), change("GIFT", [1]))
    up([other, other, delete, delete, set, delete, delete])
    #expect(saves == [other, other, delete, set, delete] && acknowledged == 0)
    rig.prove()
    #expect(acknowledged == sequence)
  }

  @Test(arguments: [Made.askStorage(ann, table: 1), Made.askList(Command.askQuests, ann), Made.askRegistry(ann)])
  mutating func aLoadFollowsItsPlayersSaves(load: [UInt8]) {
    up(checkpoint(ann, 1) + checkpoint(bob, 1) + [load])
    #expect(rig.upstream == checkpoint(ann, 1) + [load])
  }

  @Test(
    arguments: [
      Made.save(cid, final: true), Made.offline(cid), Made.changeServer(cid, map: "map2", address: .virtual),
      Made.numbers(Command.saveGuildStorage, cid.account, 1, 0), Made.authRequest(ann),
      [0x4d, 0x30, 0x90, 0x01]
        + written(396) {
          $0.u32(cid.account)
          $0.zeros(392)
        },
    ] as [[UInt8]])
  mutating func whatLeavesTheShardFollowsAllItsSaves(frame: [UInt8]) {
    up(checkpoint(ann, 1) + checkpoint(bob, 1) + [frame])
    #expect(Array(rig.upstream.prefix(8)) == checkpoint(ann, 1) + checkpoint(bob, 1))
    #expect(rig.commandsUp.dropFirst(8).contains(frame.command) || frame.command == Command.changeServer)
  }

  @Test(arguments: 0..<6)
  mutating func noSaveWaitsForAMapServerOrBridgeThatEnds(cause: Int) {
    let causes: [MultiplexerInput] = [
      .gone(reign), .ending(reign), .streamClosed(StreamID(1)), .stopMerging,
      .owner(reign.shard, Made.reign(1, host: 5, epoch: 2)),
      .streamExtended(StreamID(1), isLogged: false),
    ]
    up(checkpoint(ann, 1))
    rig.handle(causes[cause])
    #expect(saves == checkpoint(ann, 1))
  }

  @Test mutating func aReEntryIsAnnouncedAfterTheSaves() throws {
    up(checkpoint(ann, 1) + [Made.users([bob, cid])])
    rig.handle(.door(Made.doorID(1), ReEntryTests.reenter(.lost)))
    rig.pass(0)
    let announcement = try #require(rig.commandsUp.firstIndex(of: Command.changeServer))
    #expect(Array(rig.upstream[..<announcement]) == checkpoint(ann, 1))
  }

  @Test mutating func aDemotedBridgeWritesNothing() {
    up(checkpoint(ann, 1))
    rig.handle(.active(false))
    rig.pass(round)
    #expect(saves.isEmpty && acknowledged == 0)
  }

  @Test mutating func aCrowdWaitsLongerAndLeavesInSlices() {
    let crowd = (4...500).map(Made.player)
    for player in crowd { rig.enter(player, at: 1) }
    for player in crowd {
      var inventory = Made.saveStorage(player, table: 1, item: 1)
      inventory += [UInt8](repeating: 0, count: 0xc000 - inventory.count)
      inventory[2...3] = [0, 0xc0]
      up([inventory])
    }
    rig.pass(6 * round)
    rig.down([0x24, 0x2b])
    rig.pass(6 * round - 1)
    #expect(saves.isEmpty)
    rig.pass(1)
    #expect(saves.count == crowd.count && rig.multiplexer.counters.limitsHit == 0)
  }

  @Test mutating func aRoundEndsBeforeTheOutboxIsFull() {
    up([Made.save(ann)])
    var storage = Made.saveStorage(bob, table: 3, item: 1)
    storage += [UInt8](repeating: 1, count: 0xfc00 - storage.count)
    storage[2...3] = [0, 0xfc]
    up(Array(repeating: storage, count: 512))
    #expect(!rig.commandsUp.contains(Command.saveCharacter))
    up([storage])
    #expect(rig.commandsUp.contains(Command.saveCharacter))
  }

  /// The char-server lags, and loses what it has not handled when its link breaks.
  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  mutating func anAcknowledgedSaveOrANewerOneIsWritten(seed: UInt64) throws {
    var chance = Chance(seed: seed)
    var made: [[UInt8]: (kind: SaveKind, sequence: UInt64)] = [:]
    var stored: [SaveKind: UInt64] = [:]
    for value: UInt32 in 1...400 {
      let player = [ann, bob, cid][chance.below(3)]
      switch value > 380 ? 10 + 4 * Int(value % 2) : chance.below(20) {
      case 0..<10:
        for frame in chance.below(6) == 0 ? stockSave(player, value) : checkpoint(player, value) {
          up([frame])
          let kind = try frame.frame(.toCharServer) { SaveKind($0) }
          if let kind, frame.command != Command.saveBonusScripts { made[frame] = (kind, sequence) }
        }
      case 10..<14: rig.pass(Nanoseconds.seconds(1))
      case 14..<19:
        for _ in 0..<(value > 380 ? 1_000 : chance.below(15)) where !rig.upstream.isEmpty {
          let frame = rig.upstream.removeFirst()
          if let save = made[frame] { stored[save.kind] = save.sequence }
          if frame.command == Command.keepalive { rig.down([0x24, 0x2b]) }
        }
      default:
        rig.upstream = []
        rig.connect()
      }
      let through = acknowledged
      try #require(made.values.allSatisfy { $0.sequence > through || stored[$0.kind, default: 0] >= $0.sequence })
    }
    #expect(acknowledged == sequence)
  }

  @Test(arguments: [true, false])
  func onlyLoggedSavesAreMerged(isLogged: Bool) {
    var rig = BridgeRig()
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: isLogged))
    rig.enter(ann, group: 0)
    let before = rig.bridge.multiplexer.counters.passedUp
    rig.up(Made.save(ann))
    #expect((rig.bridge.multiplexer.counters.passedUp == before) == isLogged)
  }
}
