// For messages that are built and read as arrays, outside the hot paths.

extension [UInt8] {
  /// Little-endian.
  public mutating func put<Value: FixedWidthInteger>(_ values: Value...) { put(contentsOf: values) }

  fileprivate mutating func put<Value: FixedWidthInteger>(contentsOf values: [Value]) {
    for value in values { Swift.withUnsafeBytes(of: value.littleEndian) { self += $0 } }
  }

  public func decoded<Value>(_ read: (inout Reader) throws(WireError) -> Value) throws(WireError) -> Value {
    try withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      return Result { () throws(WireError) in try read(&reader) }
    }.get()
  }
}

/// Little-endian.
public func little<Value: FixedWidthInteger>(_ values: Value...) -> [UInt8] {
  var bytes: [UInt8] = []
  bytes.put(contentsOf: values)
  return bytes
}

extension Reader {
  public mutating func restAsBytes() throws(WireError) -> [UInt8] { Array(try take(remaining)) }
  public mutating func restAsText() throws(WireError) -> String {
    String(decoding: try take(remaining), as: UTF8.self)
  }
}
