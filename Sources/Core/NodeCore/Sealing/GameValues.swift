package import MapShard
package import Wire

/// The game's values in a shard's state, as a host with keys reads them.
///
/// The game's names begin with `@`. A sealed value stands under `@sealed/` and its name. Release 0.5.0 does not look
/// there, so it cannot mistake such a value for a damaged one and erase it.
package struct GameValues: Sendable {
  package typealias Entry = (key: [UInt8], value: [UInt8])

  static let plainPrefix: [UInt8] = Array("@".utf8)
  /// The entry with just this key is the *mark*. It follows the removal of the last plain value.
  package static let sealedPrefix: [UInt8] = Array("@sealed/".utf8)

  let state: ShardState
  /// Whether plain values count while the mark is missing.
  let trustsPlain: Bool
  let keys: @Sendable (Epoch) -> [ShardKey]

  package init(_ state: ShardState, trustsPlain: Bool, keys: @escaping @Sendable (Epoch) -> [ShardKey]) {
    self.state = state
    self.trustsPlain = trustsPlain
    self.keys = keys
  }

  package static func isPlain(_ key: [UInt8]) -> Bool {
    key.starts(with: plainPrefix) && !key.starts(with: sealedPrefix)
  }

  var hasMark: Bool { sealedValue(for: []) != nil }
  var countsPlain: Bool { trustsPlain && !hasMark }

  package func value(for name: [UInt8]) -> [UInt8]? {
    sealedValue(for: name) ?? (countsPlain ? state.value(for: name) : nil)
  }

  /// Sorted by name, and without the values that are not authentic.
  package func entries(prefix: [UInt8]) -> [Entry] {
    let sealed: [Entry] = state.items(withPrefix: GameValues.sealedPrefix + prefix).compactMap { item in
      let name: [UInt8] = Array(item.key.dropFirst(GameValues.sealedPrefix.count))
      return name.isEmpty ? nil : open(item.value, named: name).map { (name, $0) }
    }
    guard countsPlain else { return sealed }
    let names: Set<[UInt8]> = Set(sealed.map(\.key))
    let plain: [Entry] = state.items(withPrefix: prefix).compactMap { item in
      GameValues.isPlain(item.key) && !names.contains(item.key) ? (item.key, item.value) : nil
    }
    return sealed.isEmpty ? plain : (sealed + plain).sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  func isAuthentic(_ item: ShardContent.Item) -> Bool {
    open(item.value, named: Array(item.key.dropFirst(GameValues.sealedPrefix.count))) != nil
  }

  private func sealedValue(for name: [UInt8]) -> [UInt8]? {
    state.value(for: GameValues.sealedPrefix + name).flatMap { open($0, named: name) }
  }

  private func open(_ sealed: [UInt8], named name: [UInt8]) -> [UInt8]? {
    for key in ShardKey.epoch(of: sealed).map(keys) ?? [] {
      if let value = key.open(sealed, named: name) { return value }
    }
    return nil
  }
}
