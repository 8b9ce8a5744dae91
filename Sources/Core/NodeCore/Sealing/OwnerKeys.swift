package import MapShard
package import Wire

/// The keys that a host has for a shard while it owns it, and the writes that follow from them.
package struct OwnerKeys {
  /// Of plain values that one step of the conversion replaces: half of what a log takes at a time.
  private static let conversionSlice: Int = 512 << 10

  /// The game may read and write the shard.
  package private(set) var isUnlocked: Bool = false
  /// Nil while values are written plain.
  private var sealingKey: ShardKey?
  private var keys: [Epoch: [ShardKey]] = [:]
  private var trustsPlain: Bool = false
  /// The epoch in which this host has last got all keys that it needs.
  private var suppliedIn: Epoch = .none
  /// Class 0 knows that the shard has only sealed values.
  private var isKnownAsSealed: Bool = false
  /// No entry of the log after this one writes a plain value.
  private var lastPlainSequence: UInt64 = 0
  private var isConverted: Bool = false

  package init() {}

  package func values(in state: ShardState) -> GameValues {
    GameValues(state, trustsPlain: trustsPlain) { [keys] in keys[$0] ?? [] }
  }

  // MARK: Getting the keys

  /// Nil when there is nothing to ask or to report.
  package func request(for shard: ShardID, in epoch: Epoch, _ state: ShardState) -> KeyRequest? {
    let isSealed: Bool = !isKnownAsSealed && values(in: state).hasMark
    guard suppliedIn != epoch || isSealed else { return nil }
    let sealed: [ShardContent.Item] = state.items(withPrefix: GameValues.sealedPrefix)
    return KeyRequest(shard: shard, epoch: epoch, isSealed: isSealed, earlier: missingEpochs(of: sealed, before: epoch))
  }

  /// - Parameters:
  ///   - grant: for the present epoch.
  ///   - state: the shard's committed state.
  ///   - lastSequence: the end of the shard's log. No write may be queued behind it.
  package mutating func take(_ grant: KeyGrant, _ state: ShardState, lastSequence: UInt64) {
    isKnownAsSealed = isKnownAsSealed || grant.isSealed
    guard suppliedIn != grant.epoch else { return }
    // A further secret has come, and the earlier epochs' keys in hand lack it.
    if !isUnlocked, let held = keys[grant.epoch],
      grant.keys.contains(where: { $0.epoch == grant.epoch && !held.contains($0) })
    {
      keys = [:]
    }
    for key in grant.keys where keys[key.epoch]?.contains(key) != true { keys[key.epoch, default: []].append(key) }
    if !isUnlocked { trustsPlain = !isKnownAsSealed }
    let sealed: [ShardContent.Item] = state.items(withPrefix: GameValues.sealedPrefix)
    guard missingEpochs(of: sealed, before: grant.epoch).isEmpty else { return }
    // Without the word of class 0, values that do not open may belong to a secret that has not come yet.
    guard let key = grant.keys.first(where: { $0.epoch == grant.epoch }),
      grant.isInUse || sealed.contains(where: values(in: state).isAuthentic)
    else {
      isUnlocked = isUnlocked || sealed.isEmpty
      return
    }
    if sealingKey == nil { lastPlainSequence = lastSequence }
    sealingKey = key
    suppliedIn = grant.epoch
    isUnlocked = true
  }

  private func missingEpochs(of sealed: [ShardContent.Item], before epoch: Epoch) -> [Epoch] {
    Set(sealed.compactMap { ShardKey.epoch(of: $0.value) }).filter { $0 < epoch && keys[$0] == nil }.sorted()
  }

  // MARK: Writing

  /// What the log gets for one of the game's writes.
  package func sealed(_ request: WriteRequest) -> WriteRequest {
    guard let sealingKey else { return request }
    var sealed: WriteRequest = request
    sealed.key = GameValues.sealedPrefix + request.key
    if request.change == .put { sealed.value = sealingKey.seal(request.value, named: request.key) }
    return sealed
  }

  /// Whether a deletion must first remove the plain value of its name, which would otherwise count again.
  package var mayLeavePlainValues: Bool { sealingKey != nil && !isConverted }

  /// An earlier state of the shard, for a restore.
  package func sealed(_ content: ShardContent) -> ShardContent {
    guard let sealingKey, !content.items.contains(where: { $0.key == GameValues.sealedPrefix }) else { return content }
    var items: [[UInt8]: ShardContent.Item] = [:]
    let mark: ShardContent.Item = ShardContent.Item(key: [], value: [], entryClass: .critical, sequence: 0)
    for var item in content.items.filter({ GameValues.isPlain($0.key) }) + [mark] {
      item.value = sealingKey.seal(item.value, named: item.key)
      item.key = GameValues.sealedPrefix + item.key
      items[item.key] = item
    }
    for item in content.items where !GameValues.isPlain(item.key) { items[item.key] = item }
    var sealed: ShardContent = content
    sealed.items = items.values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    return sealed
  }

  // MARK: Converting

  /// The next writes that replace plain values by sealed ones, remove forged ones, and end with the mark.
  ///
  /// They change nothing that `GameValues` reads, so the game's writes may come between any two of them.
  ///
  /// - Parameters:
  ///   - state: the shard's committed state.
  ///   - epoch: the present one.
  ///   - latest: a key's value at the end of the log.
  /// - Returns: the writes, and how many values are dropped.
  package mutating func conversion(of state: ShardState, in epoch: Epoch, latest: ([UInt8]) -> [UInt8]?) -> (
    writes: [WriteRequest], dropped: Int
  ) {
    guard mayLeavePlainValues, state.position.sequence >= lastPlainSequence else { return ([], 0) }
    let values: GameValues = values(in: state)
    let countsPlain: Bool = values.countsPlain
    var writes: [WriteRequest] = []
    var dropped: Int = 0
    var bytes: Int = 0
    for item in state.items(withPrefix: GameValues.plainPrefix) where latest(item.key) == item.value {
      guard bytes < OwnerKeys.conversionSlice else { return (writes, dropped) }
      let isPlain: Bool = GameValues.isPlain(item.key)
      // A restore can bring values of epochs whose keys this owner has not asked for.
      if !isPlain, values.isAuthentic(item) || !missingEpochs(of: [item], before: epoch).isEmpty { continue }
      if !isPlain || !countsPlain {
        dropped += 1
      } else if latest(GameValues.sealedPrefix + item.key) == nil {
        writes.append(sealed(WriteRequest(entryClass: .normal, change: .put, key: item.key, value: item.value)))
      }
      writes.append(WriteRequest(entryClass: .normal, change: .delete, key: item.key))
      bytes += 2 * (Entry.frameSize + item.key.count) + item.value.count
    }
    isConverted = writes.isEmpty && values.hasMark
    if !isConverted, latest(GameValues.sealedPrefix) == nil {
      var mark: WriteRequest = WriteRequest(entryClass: .critical, change: .put, key: [])
      mark.needsMinimum = false
      writes.append(sealed(mark))
    }
    return (writes, dropped)
  }
}
