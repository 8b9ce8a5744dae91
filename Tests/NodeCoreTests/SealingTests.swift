import MapShard
import NodeCore
import RathenaProtocol
import Testing
import Wire

@Suite struct SealingTests {
  private static let shard = ShardID(rawValue: 5)
  private static let secret = [UInt8](repeating: 1, count: ShardSecrets.size)
  private static let inUse = ShardSecrets(secrets: [secret], isInUse: true)

  /// A shard whose writes commit at once.
  private struct Log {
    var state = ShardState()
    var epoch = Epoch(1)

    mutating func append(_ write: WriteRequest) {
      state.apply(
        Entry(
          after: state.position, epoch: epoch, entryClass: .normal, change: write.change, key: write.key,
          value: write.value, wall: 0))
    }

    mutating func put(_ name: String, _ value: [UInt8], by keys: OwnerKeys = OwnerKeys()) {
      append(keys.sealed(WriteRequest(entryClass: .normal, change: .put, key: Array(name.utf8), value: value)))
    }

    func supply(_ keys: inout OwnerKeys, from secrets: ShardSecrets) {
      guard let request = keys.request(for: shard, in: epoch, state) else { return }
      keys.take(secrets.grant(for: request), state, lastSequence: state.position.sequence)
    }

    mutating func nextOwner(_ secrets: ShardSecrets = inUse) -> OwnerKeys {
      epoch = Epoch(epoch.rawValue + 1)
      var keys = OwnerKeys()
      supply(&keys, from: secrets)
      return keys
    }

    @discardableResult
    mutating func convert(_ keys: inout OwnerKeys, atMost count: Int = .max) -> Int {
      let (writes, dropped) = keys.conversion(of: state, in: epoch) { [state] in state.value(for: $0) }
      for write in writes.prefix(count) { append(write) }
      return dropped
    }

    func read(_ keys: OwnerKeys) -> [String: [UInt8]] {
      let entries = keys.values(in: state).entries(prefix: [])
      return Dictionary(uniqueKeysWithValues: entries.map { (String(decoding: $0.key, as: UTF8.self), $0.value) })
    }

    var hasPlainValues: Bool { state.items(withPrefix: []).contains { GameValues.isPlain($0.key) } }
  }

  @Test func aValueOpensOnlyUnchangedAndInItsPlace() {
    let key = ShardKey(secret: Self.secret, shard: Self.shard, epoch: Epoch(3))
    let value = Array("old-7Hq2xw".utf8)
    let sealed = key.seal(value, named: [1])
    #expect(key.open(sealed, named: [1]) == value && !sealed.contains(value) && sealed.count == value.count + 41)
    #expect(key.open(sealed, named: [2]) == nil)
    for index in sealed.indices {
      var changed = sealed
      changed[index] ^= 1
      #expect(key.open(changed, named: [1]) == nil && key.open(Array(sealed[..<index]), named: [1]) == nil)
    }
    #expect(ShardKey(secret: Self.secret, shard: .bridge, epoch: Epoch(3)).open(sealed, named: [1]) == nil)
    #expect(ShardKey(secret: [2], shard: Self.shard, epoch: Epoch(3)).open(sealed, named: [1]) == nil)
  }

  @Test func anOwnerCannotReadItsSuccessorsValues() {
    var log = Log()
    let volunteer = log.nextOwner()
    log.put("@a", [1], by: volunteer)
    let home = log.nextOwner()
    log.put("@b", [2], by: home)
    #expect(log.read(home) == ["@a": [1], "@b": [2]])
    #expect(log.read(volunteer) == ["@a": [1]])
    let greedy = KeyRequest(shard: Self.shard, epoch: Epoch(2), earlier: [Epoch(1), Epoch(3)])
    #expect(Self.inUse.grant(for: greedy).keys.map(\.epoch) == [Epoch(1), Epoch(2)])
  }

  @Test(arguments: 1...40 as ClosedRange<UInt64>)
  func aConversionChangesNoValueWhereverOwnersChange(seed: UInt64) {
    var chance = Chance(seed: seed)
    var log = Log()
    var secrets = ShardSecrets()
    var keys = log.nextOwner(secrets)
    var model: [String: [UInt8]] = [:]
    for step in 0..<80 {
      let name = "@\(chance.below(12))"
      if step == 30 { secrets = Self.inUse }
      switch chance.below(10) {
      case 0: keys = log.nextOwner(secrets)
      case 1: log.supply(&keys, from: secrets)
      case 2, 3: log.convert(&keys, atMost: chance.below(6))
      case 4, 5:
        let deletion = WriteRequest(entryClass: .normal, change: .delete, key: Array(name.utf8))
        if keys.mayLeavePlainValues { log.append(deletion) }
        log.append(keys.sealed(deletion))
        model[name] = nil
      default:
        log.put(name, [UInt8(step)], by: keys)
        model[name] = [UInt8(step)]
      }
      #expect(keys.isUnlocked && log.read(keys) == model, "seed \(seed), step \(step)")
    }
    keys = log.nextOwner()
    #expect(log.convert(&keys) == 0 && !log.hasPlainValues && log.read(keys) == model, "seed \(seed)")
    #expect(keys.request(for: Self.shard, in: log.epoch, log.state)?.isSealed == true, "seed \(seed)")
  }

  @Test(arguments: [false, true])
  func aReplicaForgesNothing(removesMark: Bool) {
    var log = Log()
    var keys = log.nextOwner()
    log.put("@a", [1], by: keys)
    log.convert(&keys)
    log.put("@plain", [2])
    log.put("@sealed/@copy", log.state.value(for: Array("@sealed/@a".utf8)) ?? [])
    log.put("@sealed/@future", ShardKey(secret: [9], shard: Self.shard, epoch: Epoch(99)).seal([3], named: []))
    if removesMark { log.append(WriteRequest(entryClass: .normal, change: .delete, key: GameValues.sealedPrefix)) }
    keys = log.nextOwner(ShardSecrets(secrets: [Self.secret], isInUse: true, sealedShards: [Self.shard]))
    #expect(keys.isUnlocked && log.read(keys) == ["@a": [1]])
    #expect(log.convert(&keys) == 3 && log.state.count == 2 && log.read(keys) == ["@a": [1]])
  }

  @Test(arguments: [false, true])
  func anOwnerWaitsForTheSecretAndErasesNothing(isInUse: Bool) {
    var log = Log()
    log.put("@a", [1], by: log.nextOwner())
    var keys = log.nextOwner(ShardSecrets())
    for secrets in [ShardSecrets(), ShardSecrets(secrets: [[2]])] {
      log.supply(&keys, from: secrets)
      #expect(!keys.isUnlocked && log.convert(&keys) == 0 && log.state.count == 1)
    }
    for _ in 0..<2 {
      log.supply(&keys, from: ShardSecrets(secrets: [[2], Self.secret], isInUse: isInUse))
      #expect(log.convert(&keys) == 0)
    }
    #expect(keys.isUnlocked && log.read(keys) == ["@a": [1]])
  }

  @Test func valuesOfMoreEpochsThanOneRequestNamesAllOpen() {
    var log = Log()
    for number in 0..<300 {
      let key = ShardKey(secret: Self.secret, shard: Self.shard, epoch: log.epoch)
      log.put("@sealed/@\(number)", key.seal([1], named: Array("@\(number)".utf8)))
      log.epoch = Epoch(log.epoch.rawValue + 1)
    }
    var keys = log.nextOwner()
    #expect(!keys.isUnlocked)
    log.supply(&keys, from: Self.inUse)
    #expect(keys.isUnlocked && log.read(keys).count == 300)
  }

  @Test func aPlainSnapshotIsRestoredSealed() {
    var log = Log()
    log.put("@a", [1])
    log.put("note", [2])
    let keys = log.nextOwner(ShardSecrets(secrets: [Self.secret], isInUse: true, sealedShards: [Self.shard]))
    log.state = ShardState(keys.sealed(log.state.content(of: Self.shard)))
    #expect(!log.hasPlainValues && log.read(keys) == ["@a": [1]] && log.state.value(for: Array("note".utf8)) == [2])
  }
}
