import RathenaProtocol
import Wire

/// A C struct of rAthena without its trailing zeros. Fields beyond the kept bytes read as zero.
package struct PackedStruct: Hashable, Sendable {
  package private(set) var bytes: [UInt8]
  package let size: Int

  package init(_ whole: UnsafeRawBufferPointer) {
    bytes = [UInt8](whole.withoutZerosAtEnd())
    size = whole.count
  }

  package init(_ whole: [UInt8]) { self = whole.withUnsafeBytes { PackedStruct($0) } }

  init(bytes: [UInt8], size: Int) {
    assert(bytes.count <= size)
    self.bytes = bytes
    self.size = size
  }

  package var whole: [UInt8] { bytes + [UInt8](repeating: 0, count: size - bytes.count) }

  package func integer<Value: FixedWidthInteger & BitwiseCopyable>(_ offset: Int, as type: Value.Type = Value.self)
    -> Value
  {
    bytes.withUnsafeBytes { $0.zeroExtended(at: offset) }
  }

  func field(_ offset: Int, count: Int) -> [UInt8] {
    let kept = bytes.dropFirst(offset).prefix(count)
    return kept + [UInt8](repeating: 0, count: count - kept.count)
  }

  /// Bytes beyond `size` are not written.
  mutating func set(_ offset: Int, to field: [UInt8]) {
    let end = min(size, offset + field.count)
    guard offset < end else { return }
    if bytes.count < end { bytes += repeatElement(0, count: end - bytes.count) }
    bytes.replaceSubrange(offset..<end, with: field.prefix(end - offset))
    bytes.removeLast(bytes.count - bytes.withUnsafeBytes { $0.withoutZerosAtEnd().count })
  }

  mutating func set(_ offset: Int, to value: some FixedWidthInteger) {
    set(offset, to: withUnsafeBytes(of: value.littleEndian, Array.init))
  }

  mutating func copy(_ offset: Int, count: Int, from other: PackedStruct) {
    set(offset, to: other.field(offset, count: max(0, count)))
  }
}

extension UnsafeRawBufferPointer {
  /// A little-endian integer, with zeros for the bytes beyond the end.
  func zeroExtended<Value: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Value {
    if offset + MemoryLayout<Value>.size <= count {
      return Value(littleEndian: loadUnaligned(fromByteOffset: offset, as: Value.self))
    }
    return dropFirst(offset).reversed().reduce(0) { $0 << 8 | Value(truncatingIfNeeded: $1) }
  }
}
