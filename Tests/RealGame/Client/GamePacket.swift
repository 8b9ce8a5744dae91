import Glibc

/// One packet between a game client and a server, including its two-byte id.
struct GamePacket {
  enum Field {
    case u8(Int)
    case u16(Int)
    case u32(Int)
    case u64(Int)
    /// Padded with zeros to a fixed size.
    case text(String, size: Int)
    /// Followed by one zero.
    case line(String)
    /// Text in any encoding, padded with zeros to a fixed size, or else followed by one zero.
    case raw([UInt8], size: Int? = nil)

    static func name(_ name: String) -> Field { .text(name, size: 24) }

    fileprivate var bytes: [UInt8] {
      func littleEndian(_ value: Int, _ size: Int) -> [UInt8] {
        (0..<size).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
      }
      return switch self {
      case .u8(let value): littleEndian(value, 1)
      case .u16(let value): littleEndian(value, 2)
      case .u32(let value): littleEndian(value, 4)
      case .u64(let value): littleEndian(value, 8)
      case .text(let text, let size): Array((Array(text.utf8) + repeatElement(0, count: size)).prefix(size))
      case .line(let text): Array(text.utf8) + [0]
      case .raw(let text, let size): text + repeatElement(0, count: size.map { $0 - text.count } ?? 1)
      }
    }
  }

  let bytes: [UInt8]

  init(bytes: [UInt8]) { self.bytes = bytes }

  /// A packet of fixed length.
  init(_ id: Int, _ fields: Field...) { bytes = Field.u16(id).bytes + fields.flatMap(\.bytes) }

  /// A packet whose length follows its id.
  init(variable id: Int, _ fields: Field...) {
    let body = fields.flatMap(\.bytes)
    bytes = Field.u16(id).bytes + Field.u16(body.count + 4).bytes + body
  }

  var id: Int { u16(at: 0) }

  // Bytes beyond the end read as zero.
  func u8(at offset: Int) -> Int { number(at: offset, size: 1) }
  func u16(at offset: Int) -> Int { number(at: offset, size: 2) }
  func u32(at offset: Int) -> Int { number(at: offset, size: 4) }

  /// Two coordinates of ten bits each.
  func cell(at offset: Int) -> (x: Int, y: Int) {
    (u8(at: offset) << 2 | u8(at: offset + 1) >> 6, (u8(at: offset + 1) & 0x3f) << 4 | u8(at: offset + 2) >> 4)
  }

  /// The second of two such cells.
  func destination(at offset: Int) -> (x: Int, y: Int) {
    ((u8(at: offset + 2) & 0xf) << 6 | u8(at: offset + 3) >> 2, (u8(at: offset + 3) & 3) << 8 | u8(at: offset + 4))
  }

  /// The zero-terminated text that starts at `offset`.
  func text(at offset: Int) -> String {
    String(decoding: bytes.dropFirst(offset).prefix { $0 != 0 }, as: UTF8.self)
  }

  /// The zero-terminated text that follows the first occurrence of `marker`.
  func text(after marker: String) -> String? {
    // Every wait calls this for every packet, and Swift's own search is slow.
    let size = marker.utf8.count
    let end: Int? = marker.withCString { marker in
      bytes.withUnsafeBytes { bytes in
        guard let start = bytes.baseAddress else { return nil }
        var offset = 0
        while offset + size <= bytes.count,
          let found = memchr(start + offset, Int32(marker[0]), bytes.count - size - offset + 1)
        {
          offset = UnsafeRawPointer(found) - start
          if memcmp(found, marker, size) == 0 { return offset + size }
          offset += 1
        }
        return nil
      }
    }
    return end.map { String(decoding: bytes[$0...].prefix { $0 != 0 }, as: UTF8.self) }
  }

  private func number(at offset: Int, size: Int) -> Int {
    var (value, index) = (0, min(offset + size, bytes.count))
    while index > offset {
      index -= 1
      value = value << 8 | Int(bytes[index])
    }
    return value
  }
}
