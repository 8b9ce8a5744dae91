import Wire

/// Little-endian.
func little<Value: FixedWidthInteger>(_ values: Value...) -> [UInt8] {
  var bytes: [UInt8] = []
  for value in values { withUnsafeBytes(of: value.littleEndian) { bytes += $0 } }
  return bytes
}

extension [UInt8] {
  /// `read` must take all bytes.
  func decoded<Value>(_ read: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
    try withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      return Result { () throws(WireError) in
        let value = try read(&reader)
        try reader.expectEnd()
        return value
      }
    }.get()
  }
}

extension Reader {
  mutating func flag() throws(WireError) -> Bool {
    let byte = try u8()
    guard byte <= 1 else { throw .invalid }
    return byte == 1
  }

  mutating func rest() throws(WireError) -> [UInt8] { Array(try take(remaining)) }
  mutating func text() throws(WireError) -> String { String(decoding: try take(remaining), as: UTF8.self) }

  /// Reads to the end.
  mutating func position() throws(WireError) -> LogPosition {
    guard let position = LogPosition(try text()) else { throw .invalid }
    return position
  }
}
