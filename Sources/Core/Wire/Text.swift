extension Reader {
  /// UTF-8 after its length in bytes. Malformed text is invalid.
  package mutating func text(atMost limit: Int) throws(WireError) -> String {
    guard let text = String(validating: try take(try count(atMost: limit)), as: UTF8.self) else { throw .invalid }
    return text
  }
}

extension Writer {
  package mutating func text(_ text: String) {
    varint(UInt64(text.utf8.count))
    append(Array(text.utf8))
  }
}

extension Collection<UInt8> {
  /// Of UTF-8.
  package var hasByteOrderMark: Bool { starts(with: [0xef, 0xbb, 0xbf]) }

  package var withoutByteOrderMark: SubSequence { dropFirst(hasByteOrderMark ? 3 : 0) }
}
