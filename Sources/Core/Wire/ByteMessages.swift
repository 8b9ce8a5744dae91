// For messages that are built and read as arrays, outside the hot paths.

extension [UInt8] {
  /// Little-endian.
  public mutating func put<Value: FixedWidthInteger>(_ values: Value...) { self += little(values) }

  public func decoded<Value>(_ read: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
    try withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      return Result { () throws(WireError) in try read(&reader) }
    }.get()
  }
}

/// Little-endian.
public func little<Value: FixedWidthInteger>(_ values: Value...) -> [UInt8] { little(values) }

private func little<Value: FixedWidthInteger>(_ values: [Value]) -> [UInt8] {
  var bytes: [UInt8] = []
  for value in values { withUnsafeBytes(of: value.littleEndian) { bytes += $0 } }
  return bytes
}

extension Reader {
  public mutating func restAsBytes() throws(WireError) -> [UInt8] { Array(try take(remaining)) }
  public mutating func restAsText() throws(WireError) -> String {
    String(decoding: try take(remaining), as: UTF8.self)
  }
}
