package import RathenaProtocol
package import Wire

/// One entry of a shard's map journal: some record changes of a batch.
///
/// The key is `@map/`, then epoch and number (8 bytes each, big-endian). The value is a format byte (1), a marker byte and
/// the marker's varints, then changes: a key, and a varint that is 0 for a removal or the value's length plus 1.
package struct JournalEntry: Hashable, Sendable {
  package enum Marker: Hashable, Sendable {
    /// More of the batch follows. Until its commit does, this epoch's saves above the sequence do not count.
    case part(savesAfter: UInt64)
    /// Ends a batch. The state consists of the entries from number `oldest` to this one.
    case commit(oldest: UInt64, crashes: UInt8)
  }

  package static let prefix: [UInt8] = Array("@map/".utf8)
  /// The changes of one entry; a log entry may have 128 KiB.
  package static let changesLimit: Int = 120 << 10
  private static let format: UInt8 = 1

  package let epoch: Epoch
  package let number: UInt64
  package let marker: Marker
  package let changes: [MapRecordChange]

  package init(epoch: Epoch, number: UInt64, marker: Marker, changes: [MapRecordChange]) {
    self.epoch = epoch
    self.number = number
    self.marker = marker
    self.changes = changes
  }

  package init(key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(key)
    guard try reader.take(JournalEntry.prefix.count).elementsEqual(JournalEntry.prefix) else { throw .invalid }
    epoch = Epoch(try reader.u64().byteSwapped)
    number = try reader.u64().byteSwapped
    try reader.expectEnd()
    reader = Reader(value)
    // The journal counts on from the number, which therefore must leave room.
    guard try reader.u8() == JournalEntry.format, number < 1 << 62 else { throw .invalid }
    switch try reader.u8() {
    case 0: marker = .part(savesAfter: try reader.varint())
    case 1: marker = try .commit(oldest: reader.varint(), crashes: UInt8(clamping: reader.varint()))
    default: throw .invalid
    }
    var changes: [MapRecordChange] = []
    while !reader.isAtEnd {
      let key = try MapRecordKey(from: &reader)
      let length = try reader.count(atMost: MapRecordChange.valueLimit + 1)
      changes.append(MapRecordChange(key, length == 0 ? nil : [UInt8](try reader.take(length - 1))))
    }
    self.changes = changes
  }

  package var key: [UInt8] {
    written(JournalEntry.prefix.count + 16) {
      $0.append(JournalEntry.prefix)
      $0.u64(epoch.rawValue.byteSwapped)
      $0.u64(number.byteSwapped)
    }
  }

  package var value: [UInt8] {
    written(changes.reduce(22) { $0 + $1.size }) { writer in
      writer.u8(JournalEntry.format)
      switch marker {
      case .part(let savesAfter):
        writer.u8(0)
        writer.varint(savesAfter)
      case .commit(let oldest, let crashes):
        writer.u8(1)
        writer.varint(oldest)
        writer.varint(UInt64(crashes))
      }
      for change in changes {
        change.key.write(into: &writer)
        writer.varint(change.value.map { UInt64($0.count + 1) } ?? 0)
        writer.append(change.value ?? [])
      }
    }
  }
}
