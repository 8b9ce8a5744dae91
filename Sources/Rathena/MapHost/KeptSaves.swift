import DequeModule
import RathenaProtocol
import Wire

/// The saves of one reign that the char-server is not known to have, by sequence.
struct KeptSaves {
  struct Entry {
    let sequence: UInt64
    /// Nil: replaced by a newer one.
    fileprivate(set) var frame: PackedFrame?
    fileprivate let kind: SaveKind?
    fileprivate let target: SaveTarget?
  }

  private var entries: Deque<Entry> = []
  /// Unsent and merged ones, by kind.
  private var replaceable: [SaveKind: UInt64] = [:]
  private(set) var bytes = 0
  private(set) var count = 0
  /// What has gone to the bridge that serves now. Behind it a newer save replaces an older one of its kind.
  private(set) var sentThrough: UInt64 = 0
  /// Up to here they are of map-servers that have ended.
  private(set) var leftThrough: UInt64 = 0

  /// Size of the entry that an unsent `frame` would replace.
  func replaces(_ frame: Frame) -> Int? {
    SaveKind(frame).flatMap { replaceable[$0.replaced] }.flatMap { entry(at: $0) }?.frame?.bytes.count
  }

  /// The sequence that it has replaced. `sequence` is above all that were there.
  mutating func append(
    _ frame: PackedFrame, _ kind: SaveKind?, _ target: SaveTarget?, _ sequence: UInt64, isSent: Bool,
    isMerged: Bool = false
  ) -> UInt64? {
    entries.append(Entry(sequence: sequence, frame: frame, kind: kind, target: target))
    bytes += frame.bytes.count
    count += 1
    if isSent { sentThrough = sequence }
    guard let kind, !isSent || isMerged else { return nil }
    return replace(kind, by: sequence).flatMap { empty($0) }
  }

  /// The sequence of the one that is replaced. That may be a final one: he has come again, and a bridge would take him for gone.
  private mutating func replace(_ kind: SaveKind, by sequence: UInt64) -> UInt64? {
    replaceable.updateValue(sequence, forKey: kind.replaced)
  }

  var last: UInt64 { entries.last?.sequence ?? 0 }

  mutating func mapServerEnded() { leftThrough = last }

  /// The next one that has not gone to the bridge that serves now.
  func nextUnsent() -> Entry? {
    var place = self.place(after: sentThrough)
    while place < entries.count, entries[place].frame == nil { place += 1 }
    return place < entries.count ? entries[place] : nil
  }

  mutating func sent(_ entry: Entry) {
    sentThrough = entry.sequence
    if let kind = entry.kind?.replaced, replaceable[kind] == entry.sequence { replaceable[kind] = nil }
  }

  /// All of it is to be sent again: nobody knows what the bridge still got. Of each kind only the newest stays; returns what
  /// was replaced.
  mutating func unsend() -> [UInt64] {
    sentThrough = 0
    replaceable = [:]
    var replaced: [UInt64] = []
    for entry in entries where entry.frame != nil {
      guard let kind = entry.kind, let older = replace(kind, by: entry.sequence) else { continue }
      if let emptied = empty(older) { replaced.append(emptied) }
    }
    entries.removeAll { $0.frame == nil }
    return replaced
  }

  /// Removes everything up to `sequence`; returns the sequences that were kept still.
  /// The saves of `targets` stay, of each kind the newest.
  mutating func remove(through sequence: UInt64, except targets: Set<SaveTarget>) -> [UInt64] {
    let end = place(after: sequence)
    var removed: [UInt64] = []
    var (staying, kinds): ([Entry], Set<SaveKind>) = ([], [])
    for entry in entries[..<end].reversed() {
      guard let frame = entry.frame else { continue }
      if entry.target.map(targets.contains) == true, entry.kind.map({ kinds.insert($0.replaced).inserted }) ?? true {
        staying.append(entry)
        continue
      }
      if let kind = entry.kind?.replaced, replaceable[kind] == entry.sequence { replaceable[kind] = nil }
      removed.append(entry.sequence)
      bytes -= frame.bytes.count
      count -= 1
    }
    entries.removeFirst(end)
    for entry in staying { entries.prepend(entry) }
    removed.reverse()
    return removed
  }

  /// Returns the mail's sequence.
  mutating func remove(_ mail: MailStamp, layout: MailLayout) -> UInt64? {
    let entry = entries.last { entry in
      guard let frame = entry.frame, frame.bytes.withUnsafeBytes(Command.of) == Command.sendMail else { return false }
      return (try? frame.unpacked(table: .toCharServer) { MailStamp($0, layout: layout) }) == mail
    }
    return entry.flatMap { empty($0.sequence) }
  }

  private mutating func empty(_ sequence: UInt64) -> UInt64? {
    let place = place(after: sequence) - 1
    guard entries.indices.contains(place), entries[place].sequence == sequence, let frame = entries[place].frame else {
      return nil
    }
    bytes -= frame.bytes.count
    count -= 1
    entries[place].frame = nil
    if entries.count > 2 * count + 1_024 { entries.removeAll { $0.frame == nil } }
    return sequence
  }

  private func entry(at sequence: UInt64) -> Entry? {
    let place = place(after: sequence) - 1
    return entries.indices.contains(place) && entries[place].sequence == sequence ? entries[place] : nil
  }

  /// Of the first entry above `sequence`.
  private func place(after sequence: UInt64) -> Int {
    var (low, high) = (0, entries.count)
    while low < high {
      let middle = (low + high) / 2
      if entries[middle].sequence <= sequence { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
