import Hashing
import Wire

/// A value that `AnalysisCache` can keep. Only the program that has written it reads it, so the encoding may change.
///
/// `Codable` would be slower than no cache: reading the scripts' entries as JSON takes longer than parsing the scripts.
protocol Cacheable {
  static func restored(from reader: inout CacheReader) throws -> Self
  func save(to writer: inout CacheWriter)
}

/// Unlike `Wire.Writer`, it needs no size in advance.
struct CacheWriter {
  private(set) var bytes: [UInt8] = []

  mutating func add<Value: Cacheable>(_ value: Value) { value.save(to: &self) }

  mutating func addOptional<Value: Cacheable>(_ value: Value?) {
    addNumber(value == nil ? 0 : 1)
    if let value { add(value) }
  }

  mutating func addNumber(_ number: Int) {
    // A varint has at most 10 bytes.
    var room: (UInt64, UInt64) = (0, 0)
    withUnsafeMutableBytes(of: &room) { (buffer: UnsafeMutableRawBufferPointer) -> Void in
      var writer = Writer(buffer)
      writer.varint(UInt64(truncatingIfNeeded: number))
      for byte in writer.written { bytes.append(byte) }
    }
  }

  mutating func addBytes(_ content: some Collection<UInt8>) {
    addNumber(content.count)
    bytes.append(contentsOf: content)
  }

  mutating func addDigest(_ digest: Digest) {
    let content: [UInt8] = digest.withBytes { [UInt8]($0) }
    bytes.append(contentsOf: content)
  }
}

struct CacheReader {
  /// More than twice the depth of the deepest expression that the parser makes.
  private static let depthLimit: Int = 128

  private var reader: Reader
  private var depth: Int = 0

  private init(_ bytes: UnsafeRawBufferPointer) { reader = Reader(bytes) }

  static func decode<Value: Cacheable>(_: Value.Type, from bytes: [UInt8]) throws -> Value {
    try bytes.withUnsafeBytes { (buffer: UnsafeRawBufferPointer) throws -> Value in
      var source = CacheReader(buffer)
      let value: Value = try source.next()
      try source.reader.expectEnd()
      return value
    }
  }

  mutating func next<Value: Cacheable>() throws -> Value {
    guard depth < CacheReader.depthLimit else { throw WireError.invalid }
    depth += 1
    defer { depth -= 1 }
    return try Value.restored(from: &self)
  }

  mutating func nextOptional<Value: Cacheable>() throws -> Value? {
    guard try nextNumber() != 0 else { return nil }
    let value: Value = try next()
    return value
  }

  mutating func nextNumber() throws -> Int { Int(truncatingIfNeeded: try reader.varint()) }

  /// The number of elements that follow. Each element has at least one byte.
  mutating func nextCount() throws -> Int {
    let limit: Int = reader.remaining
    return try reader.count(atMost: limit)
  }

  mutating func nextBytes() throws -> UnsafeRawBufferPointer {
    let count: Int = try nextCount()
    return try reader.take(count)
  }
}

extension Int: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> Int { try reader.nextNumber() }
  func save(to writer: inout CacheWriter) { writer.addNumber(self) }
}

extension UInt8: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> UInt8 {
    guard let byte = UInt8(exactly: try reader.nextNumber()) else { throw WireError.invalid }
    return byte
  }

  func save(to writer: inout CacheWriter) { writer.addNumber(Int(self)) }
}

extension Bool: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> Bool { try reader.nextNumber() != 0 }
  func save(to writer: inout CacheWriter) { writer.addNumber(self ? 1 : 0) }
}

extension String: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> String {
    String(decoding: try reader.nextBytes(), as: UTF8.self)
  }

  func save(to writer: inout CacheWriter) { writer.addBytes(utf8) }
}

extension Range: Cacheable where Bound == Int {
  static func restored(from reader: inout CacheReader) throws -> Range<Int> {
    let lower: Int = try reader.nextNumber()
    let upper: Int = try reader.nextNumber()
    guard lower <= upper else { throw WireError.invalid }
    return lower..<upper
  }

  func save(to writer: inout CacheWriter) {
    writer.addNumber(lowerBound)
    writer.addNumber(upperBound)
  }
}

extension Array: Cacheable where Element: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> [Element] {
    var elements: [Element] = []
    for _ in 0..<(try reader.nextCount()) {
      let element: Element = try reader.next()
      elements.append(element)
    }
    return elements
  }

  func save(to writer: inout CacheWriter) {
    writer.addNumber(count)
    for element in self { writer.add(element) }
  }
}

extension Dictionary: Cacheable where Key: Cacheable, Value: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> [Key: Value] {
    var pairs: [Key: Value] = [:]
    for _ in 0..<(try reader.nextCount()) {
      let key: Key = try reader.next()
      let value: Value = try reader.next()
      pairs[key] = value
    }
    return pairs
  }

  func save(to writer: inout CacheWriter) {
    writer.addNumber(count)
    for (key, value) in self {
      writer.add(key)
      writer.add(value)
    }
  }
}

extension Cacheable where Self: RawRepresentable, Self.RawValue == Int {
  static func restored(from reader: inout CacheReader) throws -> Self {
    guard let value = Self(rawValue: try reader.nextNumber()) else { throw WireError.invalid }
    return value
  }

  func save(to writer: inout CacheWriter) { writer.addNumber(rawValue) }
}
