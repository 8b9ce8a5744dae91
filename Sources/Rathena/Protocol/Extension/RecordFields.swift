package import Wire

/// The fields of a value that the extension has encoded, by number.
package struct RecordFields: Equatable {
  package var numbers: [UInt64: UInt64] = [:]
  /// All occurrences of each byte string.
  package var lists: [UInt64: [[UInt8]]] = [:]

  package init(numbers: [UInt64: UInt64] = [:], lists: [UInt64: [[UInt8]]] = [:]) {
    (self.numbers, self.lists) = (numbers, lists)
  }

  package init(_ value: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(value)
    while !reader.isAtEnd {
      let tag = try reader.varint()
      switch tag & 7 {
      case 0: numbers[tag >> 3] = try reader.varint()
      case 2:
        let bytes = try reader.take(try reader.count(atMost: MapRecordChange.valueLimit))
        lists[tag >> 3, default: []].append([UInt8](bytes))
      default: throw .invalid
      }
    }
  }

  package init(bytes: [UInt8]) throws(WireError) {
    self = try bytes.withUnsafeBytes { value in Result { () throws(WireError) in try RecordFields(value) } }.get()
  }

  /// The last occurrence wins, as in the extension.
  package var texts: [UInt64: [UInt8]] { lists.compactMapValues(\.last) }

  package func text(_ field: UInt64) -> [UInt8] { lists[field]?.last ?? [] }

  /// Integers have their sign in the lowest bit.
  package func integer(_ field: UInt64) -> Int64 { numbers[field].map { Int64($0 >> 1) ^ -Int64($0 & 1) } ?? 0 }

  package func message(_ field: UInt64) throws(WireError) -> RecordFields { try RecordFields(bytes: text(field)) }

  package func messages(_ field: UInt64) throws(WireError) -> [RecordFields] {
    try (lists[field] ?? []).map(RecordFields.init(bytes:))
  }

  package var encoded: [UInt8] {
    written(lists.values.joined().reduce(20 * numbers.count) { $0 + 20 + $1.count }) { writer in
      for (field, number) in numbers.sorted(by: { $0.key < $1.key }) {
        writer.varint(field << 3)
        writer.varint(number)
      }
      for (field, list) in lists.sorted(by: { $0.key < $1.key }) {
        for bytes in list {
          writer.varint(field << 3 | 2)
          writer.varint(UInt64(bytes.count))
          writer.append(bytes)
        }
      }
    }
  }
}
