import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The outbox of a host")
struct SaveOutboxTests {
  private let reign = Rig.reign(1)
  private let player = Made.player(1)
  private let registry = [UInt8](hex: "0430 1400 81841e00 f1490200 0000 00000000 0000")

  private func storage(_ part: UInt8, _ value: UInt8) -> [UInt8] {
    [UInt8](hex: "8b30 0f00") + [part] + [UInt8](hex: "81841e00 f1490200") + [0, value]
  }

  /// As it is logged: without the zeros at its end.
  private func packed(_ frame: [UInt8]) -> [UInt8] {
    let end = frame.lastIndex { $0 != 0 } ?? 0
    return Array(frame[...max(end, 3)])
  }

  @Test("saves are logged under sortable keys until they are taken; other frames are not")
  func logs() throws {
    var rig = OutboxRig()
    rig.handle(.owner(reign))
    rig.handle(.bridgeOpened)
    let saves = [Made.save(player, value: 1), storage(1, 1), registry, Made.save(player, value: 2)]
    for (place, save) in saves.enumerated() { rig.frame(save, reign, [3, 9, 255, 256][place], isSent: true) }
    rig.frame(Made.offline(player), reign, 257, isSent: true)
    #expect(rig.log.count == 4)
    let keys = rig.log.keys.sorted { $0.lexicographicallyPrecedes($1) }
    #expect(keys.map { rig.log[$0] } == saves.map(packed))
    #expect(packed(saves[0]).count == 54 && saves[0].count == 213)
    #expect(keys.allSatisfy { $0.count == 30 && $0.starts(with: Array("@save/".utf8)) })
    let sequences = try keys.map { try $0.withUnsafeBytes { try SaveKey($0, shard: reign.shard) } }
    #expect(sequences.map(\.sequence) == [3, 9, 255, 256] && sequences.allSatisfy { $0.reign == reign })
    rig.handle(.taken(reign, sequence: 255))
    #expect(Array(rig.log.values) == [packed(saves[3])])
    rig.handle(.taken(Rig.reign(1, epoch: 2), sequence: 999))
    #expect(rig.log.count == 1)
    rig.handle(.taken(reign, sequence: 300))
    #expect(rig.log.isEmpty && rig.outbox.bytes == 0 && rig.outbox.count == 0)
    #expect(rig.outbox.counters.kept == 4 && rig.outbox.counters.taken == 4 && rig.outbox.counters.replaced == 0)
  }

  @Test func exceptedSavesStayUntilALaterAcknowledgement() {
    var rig = OutboxRig()
    rig.handle(.owner(reign))
    rig.handle(.bridgeOpened)
    let saves = [Made.save(player, value: 1), registry, storage(1, 1), registry, Made.save(player, value: 2)]
    for (place, save) in saves.enumerated() { rig.frame(save, reign, UInt64(place + 1), isSent: true) }
    let targets = [Command.saveCharacter, Command.saveRegistry].map { SaveTarget($0, of: player.character) }
    rig.handle(.taken(reign, sequence: 5, except: targets))
    let kept = rig.log.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    #expect(kept == [registry, registry, saves[4]].map(packed))
    rig.handle(.taken(reign, sequence: 5))
    #expect(rig.log.isEmpty && rig.outbox.bytes == 0)
  }

  @Test("while the bridge is away only the newest of a kind is kept, of the registry all, and they go out in order")
  func away() {
    var rig = OutboxRig()
    rig.handle(.owner(reign))
    rig.handle(.bridgeOpened)
    #expect(rig.takeToBridge() == [.caughtUp(reign)])
    // These two have gone, and may have arrived.
    rig.frame(Made.save(player, value: 1), reign, 1, isSent: true)
    rig.frame(Made.save(player, value: 2), reign, 2, isSent: true)
    #expect(rig.log.count == 2)
    rig.handle(.bridgeClosed)
    #expect(rig.log.count == 1)
    let frames = [
      storage(1, 3), registry, Made.save(player, final: true, value: 4), storage(2, 5), storage(1, 6), registry,
      Made.save(player, value: 7), Made.save(Made.player(2), value: 8), Made.save(player, final: true, value: 9),
      Made.save(player, value: 10),
    ]
    for (place, frame) in frames.enumerated() { rig.frame(frame, reign, UInt64(3 + place)) }
    #expect(rig.takeToBridge().isEmpty)
    rig.handle(.bridgeOpened)
    #expect(rig.takeToBridge() == [.caughtUp(reign)])
    rig.handle(.resend(reign))
    let left = [4, 6, 7, 8, 10, 12].map { OutboxRig.Sent.kept(reign, UInt64($0), frames[$0 - 3]) }
    #expect(rig.takeToBridge() == left + [.resent(reign)])
    #expect(rig.log.count == 6 && rig.outbox.counters.replaced == 6)
    // Now it is there: nothing is replaced, nothing goes twice.
    rig.frame(Made.save(player, value: 11), reign, 20, isSent: true)
    #expect(rig.log.count == 7)
    rig.handle(.resend(reign))
    #expect(rig.takeToBridge() == [.resent(reign)])
  }

  @Test("it is bounded: what has no room is counted; a newer save of the same kind still takes the place of the older")
  func bounded() {
    var rig = OutboxRig(SaveOutbox(bytesLimit: 120))
    rig.handle(.owner(reign))
    for number: UInt32 in 1...3 { rig.frame(Made.save(Made.player(number), value: 1), reign, UInt64(number)) }
    #expect(rig.fullCount == 1 && rig.outbox.counters.full == 1 && rig.outbox.count == 2)
    for value: UInt32 in 4...5_000 { rig.frame(Made.save(player, value: value), reign, UInt64(value)) }
    #expect(rig.fullCount == 1 && rig.log.count == 2 && rig.outbox.bytes == 109)
    #expect(rig.log.values.contains(packed(Made.save(player, value: 5_000))))
  }

  @Test("what was to go again is sent by the next process when a map-server ends meanwhile")
  func stopped() {
    let reign = Rig.reign(1)
    var rig = OutboxRig(SaveOutbox(slice: 300))
    rig.handle(.owner(reign))
    for number: UInt32 in 1...4 { rig.frame(Made.save(Made.player(number)), reign, UInt64(number)) }
    rig.handle(.bridgeOpened)
    rig.step(.resend(reign))
    rig.step(.stopped(reign))
    rig.toBridge = []
    rig.handle(.resend(reign))
    #expect(rig.toBridge.count == 5 && rig.toBridge.last == .resent(reign))
  }

  @Test("saves of a process that has ended go as left ones, and wait for no other process", arguments: [false, true])
  func ended(isBridgeThere: Bool) {
    var rig = OutboxRig()
    rig.handle(.owner(reign))
    rig.frame(Made.save(player), reign, 1)
    if isBridgeThere { rig.handle(.bridgeOpened) }
    rig.toBridge = []
    rig.handle(.ended(reign))
    rig.frame(registry, reign, 2)
    if !isBridgeThere { rig.handle(.bridgeOpened) }
    #expect(rig.takeToBridge() == [.left(reign, 1, Made.save(player)), .caughtUp(reign)])
  }

  @Test("it goes out in slices, all of it and in order")
  func slices() {
    var rig = OutboxRig(SaveOutbox(slice: 1_000))
    rig.handle(.owner(reign))
    for number: UInt32 in 1...40 { rig.frame(Made.save(Made.player(number)), reign, UInt64(number)) }
    rig.handle(.bridgeOpened)
    rig.handle(.resend(reign))
    let all = (1...40).map { OutboxRig.Sent.kept(reign, UInt64($0), Made.save(Made.player(UInt32($0)))) }
    #expect(rig.takeToBridge() == [.caughtUp(reign)] + all + [.resent(reign)])
  }

  @Test("a second shard that is taken over meanwhile does not swallow what is left of the first")
  func secondShard() {
    var before = OutboxRig()
    before.handle(.owner(reign))
    for number in 1...20 { before.frame(Made.save(Made.player(UInt32(number))), reign, UInt64(number)) }
    let log = before.log.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var outbox = SaveOutbox(slice: 1_000)
    var effects = SaveOutboxEffects(buffer: MessageBuffer())
    func read(_ shard: ShardID) {
      for (key, value) in log {
        key.withUnsafeBytes { key in
          value.withUnsafeBytes { outbox.handle(.logged(shard, key: key, value: $0), into: &effects) }
        }
      }
    }
    outbox.handle(.bridgeOpened, into: &effects)
    read(reign.shard)
    outbox.handle(.owner(Rig.reign(1, epoch: 2)), into: &effects)
    #expect(effects.hasMore && effects.toBridge.count < 20)
    effects.removeAll()
    // Its reader throws away what is said.
    read(Rig.reign(2).shard)
    #expect(effects.toBridge.isEmpty)
  }

  @Test("what is no save, of no reign of this host or out of order is not kept; noise in the log is passed over")
  func outOfPlace() {
    var rig = OutboxRig()
    rig.frame(Made.save(player), reign, 1)
    rig.handle(.owner(reign))
    rig.frame(Made.save(player), reign, 5)
    rig.frame(Made.save(Made.player(2)), reign, 5)
    rig.frame(Made.save(player), Rig.reign(2), 6)
    rig.frame([UInt8](hex: "992b"), reign, 7)
    #expect(rig.log.count == 1 && rig.outbox.counters.outOfPlace == 3)
    for key in [[UInt8](), Array("@save/1234".utf8), Array("@sale/".utf8) + [UInt8](repeating: 0, count: 24)] {
      key.withUnsafeBytes { key in
        Made.save(player).withUnsafeBytes { rig.handle(.logged(reign.shard, key: key, value: $0)) }
      }
    }
    #expect(rig.outbox.counters.malformed == 3 && rig.outbox.count == 1)
    rig.handle(.lost(reign.shard))
    #expect(rig.outbox.count == 0 && rig.log.count == 1)
  }
}
