import Wire

/// Decodes text files as editors save them.
package enum SavedText {
  /// Why `normalized` has no result, as it follows a file's name in a message.
  package static let damage: String = "it is damaged UTF-16; save it as UTF-8"

  /// UTF-8 with LF line ends, from UTF-8 or UTF-16 with a byte order mark and with LF, CRLF or CR line ends.
  /// `nil` for damaged UTF-16. UTF-8 is not validated, because a comment or a secret may be in any code page.
  ///
  /// The result is the only copy made, so wiping it removes a secret from memory.
  package static func normalized(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count * 3 / 2)
    var previous: UInt8 = 0
    func append(_ byte: UInt8) {
      if byte != 0x0a || previous != 0x0d { result.append(byte == 0x0d ? 0x0a : byte) }
      previous = byte
    }
    guard hasUTF16Mark(bytes) else {
      for byte in bytes.withoutByteOrderMark { append(byte) }
      return result
    }
    guard bytes.count.isMultiple(of: 2) else { return nil }
    let high = bytes[0] == 0xfe ? 0 : 1
    let units = stride(from: 2, to: bytes.count, by: 2).lazy.map { (offset: Int) -> UInt16 in
      UInt16(bytes[offset + high]) << 8 | UInt16(bytes[offset + 1 - high])
    }
    let failed = transcode(units.makeIterator(), from: UTF16.self, to: UTF8.self, stoppingOnError: true, into: append)
    if failed { result.withUnsafeMutableBufferPointer { $0.update(repeating: 0) } }
    return failed ? nil : result
  }

  package static func normalized(_ bytes: [UInt8]) -> [UInt8]? { bytes.withUnsafeBytes { normalized($0) } }

  package static func hasUTF16Mark(_ bytes: some Collection<UInt8>) -> Bool {
    bytes.starts(with: [0xff, 0xfe]) || bytes.starts(with: [0xfe, 0xff])
  }
}
