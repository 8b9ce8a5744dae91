import RathenaProtocol
import Wire

/// What the only bridge has written to its state lately.
///
/// That bridge keeps serving while it is cut off. If another host takes the shard `@bridge` in that time, these writes are
/// lost. With the older table, the bridge would refuse the saves of every player who has changed shards since.
struct RecentWrites {
  typealias Entry = (key: [UInt8], value: [UInt8])

  private var writes: NewestEntries<[UInt8], StateWrite> = NewestEntries(atLeast: 16_384)

  mutating func note(_ new: some Sequence<StateWrite>) { for write in new { writes.set(write, for: write.key) } }

  mutating func forget() { writes.removeAll() }

  /// Returns the stored entries as they should be, and repeats the lost writes.
  func repair(_ stored: [Entry], _ effects: inout RathenaEffects) -> [Entry] {
    var entries = Dictionary(stored.map { ($0.key, $0.value) }) { first, _ in first }
    let keys = Set(writes.values.map(\.key)).sorted { $0.lexicographicallyPrecedes($1) }
    let lost = keys.compactMap { writes[$0] }.filter { entries[$0.key] != $0.value }
    guard !lost.isEmpty else { return stored }
    for write in lost { entries[write.key] = write.value }
    effects.writes += lost
    return entries.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }
}
