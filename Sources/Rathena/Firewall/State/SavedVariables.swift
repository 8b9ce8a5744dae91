import RathenaProtocol
import Wire

/// All script variables of a character and its account, as a log of 3004 entries in which the last one counts.
///
/// A character changes variables every few seconds and is restored almost never, so only `values` builds a table.
package struct SavedVariables: Hashable, Sendable {
  private struct Key: Hashable, Comparable {
    let name: [UInt8]
    let index: UInt32
    let isText: Bool

    static func < (left: Key, right: Key) -> Bool {
      guard left.name == right.name else { return left.name.lexicographicallyPrecedes(right.name) }
      return (left.index, left.isText ? 1 : 0) < (right.index, right.isText ? 1 : 0)
    }
  }

  /// `shown` is the number, or the length of the text.
  private typealias Value = (entry: [UInt8], shown: Int64)

  /// About 10,000 variables.
  static let byteLimit: Int = 256 << 10
  private static let differenceLimit: Int = 100

  private(set) var log: [UInt8]
  /// Of the log when it last had no outdated entries.
  private var compactSize: Int
  private var lastEntries: [UInt8] = []

  init(log: [UInt8]) { (self.log, compactSize) = (log, log.count) }

  var isTooLarge: Bool { compactSize > SavedVariables.byteLimit }

  /// Returns false if the entries only repeat the last ones.
  @discardableResult
  mutating func append(_ entries: [UInt8]) -> Bool {
    guard !entries.isEmpty, entries != lastEntries else { return false }
    log += entries
    lastEntries = entries
    if log.count > compactSize + compactSize / 2 + 1_024 {
      self = SavedVariables(log: values.sorted { $0.key < $1.key }.flatMap(\.value.entry))
    }
    return true
  }

  private var values: [Key: Value] {
    log.withUnsafeBytes { bytes in
      var (reader, values) = (Reader(bytes), [Key: Value]())
      while let change = try? VariableChange(&reader) {
        // A rollback must not bring back the claim of a session that has ended.
        if change.name.starts(with: ScriptVariables.claimPrefix.utf8) { continue }
        let key = Key(name: Array(change.name), index: change.index, isText: change.number == nil)
        let shown = change.number ?? Int64(max(0, (change.text?.count ?? 0) - 1))
        values[key] = shown == 0 ? nil : (Array(change.entry), shown)
      }
      return values
    }
  }

  private func changes(to other: SavedVariables) -> [(key: Key, old: Value?, new: Value?)] {
    let (old, new) = (values, other.values)
    return Set(old.keys).union(new.keys).filter { old[$0]?.entry != new[$0]?.entry }.sorted().map {
      ($0, old[$0], new[$0])
    }
  }

  /// The 3004 frames that turn these variables into `other`.
  func frames(to other: SavedVariables, for player: PlayerKey) -> [[UInt8]] {
    let changes = changes(to: other)
    // Deletions come first, because a database may take two spellings for one name.
    let entries =
      changes.filter { $0.new == nil }.map {
        VariableChange.deletion(of: $0.key.name, index: $0.key.index, isText: $0.key.isText)
      }
      + changes.compactMap { $0.new?.entry }
    // An entry has at most 517 bytes.
    return stride(from: 0, to: entries.count, by: 100).map {
      VariableChange.frame(Array(entries[$0...].prefix(100)), for: player)
    }
  }

  /// Without those that `Balances` shows. A host has chosen the names, so only their printable bytes are kept.
  func differences(to other: SavedVariables) -> [CharacterState.Difference] {
    let changes = changes(to: other).filter {
      $0.key.index != 0 || $0.key.name.withUnsafeBytes(Balances.Variable.init) == nil
    }
    let shown = changes.prefix(SavedVariables.differenceLimit).map { key, old, new in
      let name = key.name.prefix { $0 != 0 }.map { (0x20...0x7e).contains($0) ? $0 : UInt8(ascii: "?") }
      let suffix = (key.index == 0 ? "" : "[\(key.index)]") + (key.isText ? " (bytes of text)" : "")
      return CharacterState.Difference(
        field: "variable \(String(decoding: name, as: UTF8.self))\(suffix)", before: old?.shown ?? 0,
        after: new?.shown ?? 0)
    }
    let rest = Int64(changes.count - shown.count)
    return shown
      + (rest == 0 ? [] : [CharacterState.Difference(field: "more changed variables", before: 0, after: rest)])
  }
}

/// Collects the char-server's answers to a request for variables.
struct LoadingVariables {
  private var log: [UInt8] = []
  private var ended: Set<ScriptVariables.Scope> = []

  /// Nil until all scopes have come, and if there are too many variables.
  var result: SavedVariables? {
    ended.count == ScriptVariables.Scope.allCases.count && log.count <= SavedVariables.byteLimit
      ? SavedVariables(log: log) : nil
  }

  var awaitsLoginServer: Bool { ended == [.account, .character] }

  /// Reads a 3804, and returns its entries in the form of a 3004's.
  @discardableResult
  mutating func learn(_ frame: Frame) throws(WireError) -> [UInt8] {
    var (reader, entries) = (Reader(frame.bytes), [UInt8]())
    _ = try reader.take(12)
    let (scope, isText, count) = (try reader.u8(), try reader.u8() != 0, try reader.u16())
    for _ in 0..<count {
      let key = reader.offset
      _ = try reader.take(Int(try reader.u8()) + 4)
      entries += reader.slice(from: key)
      entries.append(isText ? 2 : 0)
      let value = reader.offset
      _ = try reader.take(isText ? Int(try reader.u8()) : 8)
      entries += reader.slice(from: value)
    }
    append(entries)
    if let scope = ScriptVariables.Scope(rawValue: scope) { ended.insert(scope) }
    return entries
  }

  /// For a save that comes before the last answer.
  mutating func append(_ entries: [UInt8]) { if log.count <= SavedVariables.byteLimit { log += entries } }
}
