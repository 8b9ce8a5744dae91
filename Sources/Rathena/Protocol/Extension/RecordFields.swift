package import Wire

/// The fields of a value that the extension has encoded, by number.
package struct RecordFields {
  package private(set) var numbers: [UInt64: UInt64] = [:]
  package private(set) var texts: [UInt64: [UInt8]] = [:]

  package init(_ value: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(value)
    while !reader.isAtEnd {
      let tag = try reader.varint()
      switch tag & 7 {
      case 0: numbers[tag >> 3] = try reader.varint()
      case 2: texts[tag >> 3] = [UInt8](try reader.take(try reader.count(atMost: MapRecordChange.valueLimit)))
      default: throw .invalid
      }
    }
  }

  package init(bytes: [UInt8]) throws(WireError) {
    self = try bytes.withUnsafeBytes { value in Result { () throws(WireError) in try RecordFields(value) } }.get()
  }
}
