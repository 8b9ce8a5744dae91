import RathenaProtocol
import Wire

/// What the ledger must know about a character's variables besides their `Balances`.
struct ValuableVariables {
  private static let roulette: [[UInt8]] = VariableRules.roulettePoints.map { Array($0.utf8) + [0] }
  private static let bank: [UInt8] = Array(Balances.Variable.bank.rawValue.utf8) + [0]

  /// By index in `roulette`.
  private var points: [Int: Int64] = [:]
  /// The spelling of the bank's row.
  private var bankName: [UInt8] = ValuableVariables.bank
  private var hasSavedBank: Bool = false

  /// Entries from the char-server. Known values stay: they are at least as new.
  mutating func learn(_ entries: [UInt8]) {
    entries.withUnsafeBytes {
      var reader = Reader($0)
      while let change = try? VariableChange(&reader) {
        if let (kind, value) = Self.points(in: change), points[kind] == nil { points[kind] = value }
        if Self.isBank(change), !hasSavedBank { bankName = Array(change.name) }
      }
    }
  }

  /// A roulette point is bought with a coin, so it counts as one item. No real item has these ids.
  mutating func pointsGained(by change: VariableChange, mayLackBaseline: Bool) -> ItemChange? {
    guard let (kind, value) = Self.points(in: change) else { return nil }
    let old = points.updateValue(value, forKey: kind) ?? (mayLackBaseline ? value : 0)
    return value == old ? nil : ItemChange(key: ItemKey(id: .max - UInt32(kind), unique: 0), amount: value - old)
  }

  /// The database keeps a row for each spelling, and a map-server loads them all into one variable. A second row would
  /// refill the bank at each entry. Returns the entry that deletes the earlier row, if this change has another spelling.
  mutating func deletion(before change: VariableChange) -> [UInt8]? {
    guard Self.isBank(change) else { return nil }
    hasSavedBank = true
    guard !bankName.elementsEqual(change.name) else { return nil }
    defer { bankName = Array(change.name) }
    return VariableChange.deletion(of: bankName)
  }

  static func isBank(_ change: VariableChange) -> Bool {
    change.index == 0 && change.number != nil && Balances.Variable(change.name) == .bank
  }

  private static func points(in change: VariableChange) -> (kind: Int, value: Int64)? {
    guard let number = change.number, let kind = roulette.firstIndex(where: { $0.elementsEqual(change.name) }) else {
      return nil
    }
    return (kind, Int64(max(0, Int32(truncatingIfNeeded: number))))
  }
}
