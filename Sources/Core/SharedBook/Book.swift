package import Wire

/// What belongs to the whole mesh, as keys and values. Any copy may be written, and for each key the last write wins.
///
/// An empty value is a deletion. It stays, so that a host that was away cannot bring the old value back.
package struct Book: Sendable {
  package struct Entry: Hashable, Sendable {
    package static let keyLimit: Int = 128
    package static let valueLimit: Int = 128 << 10

    package let key: String
    /// Unix milliseconds, but always above the stamp that it replaces, so that a wrong clock loses no later write.
    package let stamp: UInt64
    package let value: [UInt8]

    package init(key: String, stamp: UInt64, value: [UInt8]) {
      (self.key, self.stamp, self.value) = (key, stamp, value)
    }

    /// Encoded, at most.
    var size: Int { 12 + key.utf8.count + value.count }

    fileprivate func replaces(_ other: Entry) -> Bool {
      stamp == other.stamp ? other.value.lexicographicallyPrecedes(value) : stamp > other.stamp
    }
  }

  /// The prepared certificates of a volunteer take up to 80 KiB.
  package static let sizeLimit: Int = 128 << 20

  /// Counts the changes of this copy.
  package private(set) var revision: UInt64 = 0
  /// An entry has been refused, because it did not fit.
  package private(set) var hasOverflowed: Bool = false
  private var entries: [String: (entry: Entry, revision: UInt64)] = [:]
  private var size: Int = 0

  package init() {}

  package subscript(key: String) -> [UInt8]? { entries[key].flatMap { $0.entry.value.isEmpty ? nil : $0.entry.value } }

  /// With deletions, and sorted by key.
  package func entries(under prefix: String) -> [Entry] {
    entries.values.map(\.entry).filter { $0.key.hasPrefix(prefix) }.sorted { $0.key < $1.key }
  }

  /// By the rest of their keys.
  package func values(under prefix: String) -> [(name: String, value: [UInt8])] {
    entries(under: prefix).filter { !$0.value.isEmpty }.map { (String($0.key.dropFirst(prefix.count)), $0.value) }
  }

  package mutating func set(_ key: String, to value: [UInt8], at milliseconds: UInt64) {
    let next: UInt64 = entries[key].map { $0.entry.stamp &+ 1 } ?? 0
    merge(Entry(key: key, stamp: max(milliseconds, next), value: value))
  }

  /// Takes another copy's entry, unless this copy has a later one.
  package mutating func merge(_ entry: Entry) {
    let held: Entry? = entries[entry.key]?.entry
    guard held.map(entry.replaces) ?? true else { return }
    let newSize: Int = size - (held?.size ?? 0) + entry.size
    guard newSize <= Book.sizeLimit, entry.key.utf8.count <= Entry.keyLimit, entry.value.count <= Entry.valueLimit
    else {
      hasOverflowed = true
      return
    }
    revision += 1
    (entries[entry.key], size) = ((entry, revision), newSize)
  }

  /// The oldest changes after a revision that fit into `room` bytes, and the revision that they reach.
  func changes(after known: UInt64, room: Int) -> (entries: [Entry], revision: UInt64) {
    var (changes, reached, room): ([Entry], UInt64, Int) = ([], known, room)
    for next in entries.values.filter({ $0.revision > known }).sorted(by: { $0.revision < $1.revision }) {
      room -= next.entry.size
      if room < 0 { break }
      changes.append(next.entry)
      reached = next.revision
    }
    return (changes, reached)
  }
}

/// Entries follow each other to the end: {key's length (varint), key, stamp 8, value's length (varint), value}.
extension Book {
  package init(_ entries: [Entry]) { for entry in entries { merge(entry) } }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self.init(
      try bytes.withUnsafeBytes { bytes in
        Result { () throws(WireError) in
          var reader = Reader(bytes)
          return try Book.read(&reader)
        }
      }.get())
  }

  package var bytes: [UInt8] { written(size) { Book.write(entries(under: ""), into: &$0) } }

  static func write(_ entries: [Entry], into writer: inout Writer) {
    for entry in entries {
      writer.varint(UInt64(entry.key.utf8.count))
      writer.append(Array(entry.key.utf8))
      writer.u64(entry.stamp)
      writer.varint(UInt64(entry.value.count))
      writer.append(entry.value)
    }
  }

  static func read(_ reader: inout Reader) throws(WireError) -> [Entry] {
    var entries: [Entry] = []
    while !reader.isAtEnd {
      let key: UnsafeRawBufferPointer = try reader.take(reader.count(atMost: Entry.keyLimit))
      let stamp: UInt64 = try reader.u64()
      // The highest stamps would leave no room for a later write.
      guard key.allSatisfy({ (0x21...0x7e).contains($0) }), stamp < 1 << 63 else { throw .invalid }
      let value = [UInt8](try reader.take(reader.count(atMost: Entry.valueLimit)))
      entries.append(Entry(key: String(decoding: key, as: UTF8.self), stamp: stamp, value: value))
    }
    return entries
  }
}
