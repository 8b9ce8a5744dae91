/// A table without an end that keeps its newest entries: the last `count` of them at least, and never more than twice as many.
package struct NewestEntries<Key: Hashable, Value> {
  private let count: Int
  private var newer: [Key: Value] = [:]
  private var older: [Key: Value] = [:]

  package init(atLeast count: Int) { self.count = count }

  package subscript(key: Key) -> Value? { newer[key] ?? older[key] }

  /// Also values that a later one has replaced.
  package var values: FlattenSequence<[Dictionary<Key, Value>.Values]> { [newer.values, older.values].joined() }

  package mutating func set(_ value: Value, for key: Key) {
    if newer.count >= count, newer[key] == nil {
      older = newer
      newer = [:]
    }
    newer[key] = value
  }

  package mutating func removeAll() { self = NewestEntries(atLeast: count) }
}
