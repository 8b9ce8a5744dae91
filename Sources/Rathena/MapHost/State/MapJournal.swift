import DequeModule
package import RathenaProtocol
package import Wire

/// A shard's map records, and the journal that keeps them in the shard's state.
///
/// The store replicates entry by entry, so a successor can have the start of a batch without its end. A batch therefore
/// counts only once its last entry, the commit, is there. To bound the journal, each batch also rewrites the live records of
/// the oldest entries, which are then erased.
package struct MapJournal {
  package static let recordLimit: Int = RecordList.countLimit
  package static let bytesLimit: Int = RecordList.sizeLimit
  /// The journal is cleaned when it has more entries, or this many bytes more than twice its live records.
  private static let entryLimit: Int = 4_096
  private static let slack: Int = 256 << 10

  /// The writes of one batch. The batch's saves belong between `parts` and `commit`.
  package struct Transaction {
    package var parts: [JournalEntry] = []
    package var commit: JournalEntry
    /// Keys of entries that are obsolete after the commit.
    package var erased: [[UInt8]] = []
  }

  /// What a new owner has found beside the records.
  package struct Recovery {
    /// A batch has no commit: this epoch's saves above the sequence must not count.
    package var torn: (epoch: Epoch, savesAfter: UInt64)?
    /// Entries are missing or unreadable, so the records may be older than the saves.
    package var isDamaged: Bool = false
    /// Keys of entries that do not belong to the state.
    package var erased: [[UInt8]] = []
  }

  private struct Written {
    let number: UInt64
    let key: [UInt8]
    let size: Int
    let records: [MapRecordKey]
  }

  /// Map-servers in a row that have crashed soon after a restore. Each commit stores the count.
  package var crashes: UInt8 = 0
  package private(set) var bytes: Int = 0
  private var records: [MapRecordKey: MapRecords.Record] = [:]
  private var entries: Deque<Written> = []
  private var journalBytes: Int = 0
  private var nextNumber: UInt64 = 1

  package init() {}

  package var count: Int { records.count }
  /// Whether a map-server has committed anything, even if no record is left.
  package var hasState: Bool { !entries.isEmpty }

  package var snapshot: MapRecords { MapRecords(records) }

  /// In key order.
  package func all() -> [MapRecordChange] { snapshot.sorted }

  // MARK: Reading

  /// Replays what earlier owners have written, a slice at a time.
  package struct Replay {
    private var unread: Deque<(key: [UInt8], value: [UInt8])>
    private let keys: [[UInt8]]
    private var chain: Deque<JournalEntry> = []
    private var journal: MapJournal = MapJournal()
    private var recovery: Recovery = Recovery()

    /// - Parameter stored: the shard's entries under `JournalEntry.prefix`, in key order.
    package init(_ stored: [(key: [UInt8], value: [UInt8])]) { (unread, keys) = (Deque(stored), stored.map(\.key)) }

    /// Nil until `advance` has done all slices.
    package var result: (journal: MapJournal, recovery: Recovery)? {
      guard unread.isEmpty, chain.isEmpty else { return nil }
      var recovery = recovery
      let kept = Set(journal.entries.map(\.key))
      recovery.erased = keys.filter { !kept.contains($0) }
      return (journal, recovery)
    }

    package mutating func advance(records: Int = MapRecords.slice) {
      var budget = records
      while budget > 0, let (key, value) = unread.popFirst() {
        budget -= 1 + read(key, value)
        if unread.isEmpty { endChain() }
      }
      while budget > 0, unread.isEmpty, let entry = chain.popFirst() {
        for change in entry.changes where !journal.apply(change) { recovery.isDamaged = true }
        journal.note(entry)
        budget -= 1 + entry.changes.count
      }
    }

    /// Returns the number of changes.
    private mutating func read(_ key: [UInt8], _ value: [UInt8]) -> Int {
      let entry = key.withUnsafeBytes { key in value.withUnsafeBytes { try? JournalEntry(key: key, value: $0) } }
      guard let entry else {
        recovery.isDamaged = true
        return 0
      }
      // A later owner continues from the last commit that it has seen, which voids whatever the earlier owner wrote next.
      while chain.last?.number ?? 0 >= max(entry.number, 1) { chain.removeLast() }
      chain.append(entry)
      return entry.changes.count
    }

    private mutating func endChain() {
      while let last = chain.last, case .part(let savesAfter) = last.marker {
        recovery.torn = (last.epoch, savesAfter)
        chain.removeLast()
      }
      guard let last = chain.last, case .commit(let oldest, let crashes) = last.marker else { return }
      (journal.crashes, journal.nextNumber) = (crashes, last.number + 1)
      chain.removeAll { $0.number < min(oldest, last.number) }
      if journal.nextNumber &- oldest != UInt64(chain.count) { recovery.isDamaged = true }
      // A growing table would be rebuilt within one slice.
      journal.records.reserveCapacity(min(chain.reduce(0) { $0 + $1.changes.count }, MapJournal.recordLimit))
    }
  }

  /// Replays all at once.
  package mutating func recover(from stored: [(key: [UInt8], value: [UInt8])]) -> Recovery {
    assert(!hasState, "a journal is recovered once")
    var replay = Replay(stored)
    replay.advance(records: .max)
    guard let (journal, recovery) = replay.result else { preconditionFailure("one slice has had room for all") }
    self = journal
    return recovery
  }

  // MARK: Writing

  /// Changes the records in memory. Returns the changes to write, and how many records were dropped for lack of room.
  package mutating func apply(_ changes: [MapRecordChange], replacesAll: Bool) -> (
    changes: [MapRecordChange], dropped: Int
  ) {
    if replacesAll { (records, bytes) = ([:], 0) }
    var dropped = 0
    let applied = changes.map { change in
      guard !apply(change) else { return change }
      dropped += 1
      return MapRecordChange(change.key, nil)
    }
    return (applied, dropped)
  }

  /// Only in memory.
  mutating func removeAll(where isRemoved: (MapRecordKey) -> Bool) {
    for key in records.keys.filter(isRemoved) { _ = apply(MapRecordChange(key, nil)) }
  }

  /// False when the record has no room. Its earlier value is then removed too.
  private mutating func apply(_ change: MapRecordChange) -> Bool {
    if let old = records.removeValue(forKey: change.key) { bytes -= MapRecordChange(change.key, old.value).size }
    guard let value = change.value else { return true }
    guard records.count < MapJournal.recordLimit, bytes + change.size <= MapJournal.bytesLimit else { return false }
    records[change.key] = MapRecords.Record(value: value, entry: .max)
    bytes += change.size
    return true
  }

  /// The entries for changes that `apply` has returned.
  ///
  /// - Parameters:
  ///   - changes: nil to write all records anew, without relying on any earlier entry.
  ///   - epoch: of the reign that writes.
  ///   - savesAfter: the last sequence before the batch's saves, if it has any.
  package mutating func write(_ changes: [MapRecordChange]?, epoch: Epoch, savesAfter: UInt64?) -> Transaction {
    var erased: [[UInt8]] = []
    var pending = changes ?? snapshot.inAnyOrder
    if let changes {
      pending += clean(effort: changes.reduce(0) { $0 + $1.size }, erased: &erased)
    } else {
      erased = entries.map(\.key)
      (entries, journalBytes) = ([], 0)
    }
    var groups: [[MapRecordChange]] = [[]]
    var size = 0
    for change in pending {
      if size + change.size > JournalEntry.changesLimit { (groups, size) = (groups + [[]], 0) }
      groups[groups.count - 1].append(change)
      size += change.size
    }
    // The saves need a part ahead of them, which says that they do not count yet.
    if savesAfter != nil, groups.count == 1 { groups.insert([], at: 0) }
    let marker = JournalEntry.Marker.commit(oldest: entries.first?.number ?? nextNumber, crashes: crashes)
    let parts = groups.dropLast().map { append($0, .part(savesAfter: savesAfter ?? .max), epoch) }
    return Transaction(parts: parts, commit: append(groups[groups.count - 1], marker, epoch), erased: erased)
  }

  /// Forgets everything, and returns the keys to erase. The oldest come first, so a remainder counts as damaged.
  package mutating func clear() -> [[UInt8]] {
    let (keys, number) = (entries.map(\.key), nextNumber)
    self = MapJournal()
    nextNumber = number
    return keys
  }

  /// Takes the oldest entries out of the journal, and returns their live records. Moving twice as many bytes as a batch
  /// adds keeps the journal below three times its live records.
  private mutating func clean(effort: Int, erased: inout [[UInt8]]) -> [MapRecordChange] {
    var moved: [MapRecordChange] = []
    var budget = 2 * effort + (16 << 10)
    while budget > 0, entries.count > MapJournal.entryLimit || journalBytes > 2 * bytes + MapJournal.slack,
      let oldest = entries.popFirst()
    {
      journalBytes -= oldest.size
      erased.append(oldest.key)
      budget -= 1 << 10
      for key in oldest.records {
        guard let record = records[key], record.entry == oldest.number else { continue }
        records[key]?.entry = .max
        moved.append(MapRecordChange(key, record.value))
        budget -= moved[moved.count - 1].size
      }
    }
    return moved
  }

  private mutating func append(_ changes: [MapRecordChange], _ marker: JournalEntry.Marker, _ epoch: Epoch)
    -> JournalEntry
  {
    let entry = JournalEntry(epoch: epoch, number: nextNumber, marker: marker, changes: changes)
    nextNumber += 1
    note(entry)
    return entry
  }

  private mutating func note(_ entry: JournalEntry) {
    let keys = entry.changes.compactMap { $0.value == nil ? nil : $0.key }
    for key in keys { records[key]?.entry = entry.number }
    let size = entry.changes.reduce(0) { $0 + $1.size }
    entries.append(Written(number: entry.number, key: entry.key, size: size, records: keys))
    journalBytes += size
  }
}
