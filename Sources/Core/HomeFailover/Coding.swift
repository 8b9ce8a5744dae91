import Wire

extension [UInt8] {
  /// `read` must take all bytes.
  func decodedWhole<Value>(_ read: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
    try decoded { reader throws(WireError) in
      let value = try read(&reader)
      try reader.expectEnd()
      return value
    }
  }
}

extension Reader {
  mutating func flag() throws(WireError) -> Bool {
    let byte = try u8()
    guard byte <= 1 else { throw .invalid }
    return byte == 1
  }

  /// Reads to the end.
  mutating func position() throws(WireError) -> LogPosition {
    guard let position = LogPosition(try restAsText()) else { throw .invalid }
    return position
  }
}
