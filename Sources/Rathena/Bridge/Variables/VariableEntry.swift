package import RathenaProtocol
package import Wire

/// An entry of `@bridge` that holds shared variables, or a change of one.
package enum VariableEntry: Hashable, Sendable {
  case single(SharedVariable)
  case page(VariablePage)
  /// The single entry with this key is gone.
  case removed([UInt8])

  /// Pages sort first, so they are restored and repeated before the single entries that depend on them.
  private static let pagePrefix: [UInt8] = Array("@pages/".utf8)
  private static let singlePrefix: [UInt8] = Array("@var/".utf8)
  /// Begins a page's key in a backup, and no variable's key.
  static let pageMark: UInt8 = 0

  /// Nil for another entry of `@bridge`.
  package init?(key: [UInt8], value: [UInt8]) throws(WireError) {
    if key.starts(with: Self.pagePrefix) {
      guard key.count == Self.pagePrefix.count + 2 else { throw .invalid }
      self = .page(
        try VariablePage(number: UInt16(key[key.count - 2]) | UInt16(key[key.count - 1]) << 8, stored: value))
    } else if key.starts(with: Self.singlePrefix) {
      let variable: SharedVariable? = value.withUnsafeBytes {
        var reader = Reader($0)
        return try? SharedVariable(key: Array(key.dropFirst(Self.singlePrefix.count)), from: &reader)
      }
      guard let variable else { throw .invalid }
      self = .single(variable)
    } else {
      return nil
    }
  }

  package init?(_ saved: SavedGame.Variable) {
    let isPage: Bool = saved.key.first == Self.pageMark
    let key: [UInt8] = isPage ? Self.pagePrefix + saved.key.dropFirst() : Self.singlePrefix + saved.key
    guard let entry = try? VariableEntry(key: key, value: saved.value) else { return nil }
    self = entry
  }

  package var key: [UInt8] {
    switch self {
    case .single(let variable): Self.singlePrefix + variable.key
    case .removed(let key): Self.singlePrefix + key
    case .page(let page): Self.pagePrefix + written(2) { $0.u16(page.number) }
    }
  }

  /// Nil deletes the entry.
  package var value: [UInt8]? {
    switch self {
    case .single(let variable): variable.encoded
    case .removed: nil
    case .page(let page): page.stored.isEmpty ? nil : page.stored
    }
  }

  /// The form in a backup.
  package var saved: SavedGame.Variable? {
    switch self {
    case .single(let variable): SavedGame.Variable(key: variable.key, value: variable.encoded)
    case .removed: nil
    case .page(let page): SavedGame.Variable(key: [Self.pageMark] + key.suffix(2), value: page.stored)
    }
  }
}
