/// Finds the first packet with which a client at the char door changes an existing character.
struct EditScanner {
  /// Deletions, their dates, renames and slot moves, with their sizes.
  private static let edits: [UInt16: Int] = [
    0x0068: 46, 0x01fb: 56, 0x0827: 6, 0x0829: 12, 0x082b: 6, 0x028f: 6, 0x08fc: 30, 0x08d4: 8,
  ]
  /// The other packets that a stock char-server takes from clients. No client version changes their sizes.
  private static let sizes: [UInt16: Int] = [
    0x0065: 17, 0x0066: 3, 0x0067: 37, 0x0187: 6, 0x028d: 34, 0x07e5: 8, 0x07e7: 32, 0x0841: 4, 0x08b8: 10, 0x08ba: 10,
    0x08be: 14, 0x08c5: 6, 0x0970: 31, 0x09a1: 2, 0x0a39: 36,
  ]

  /// Bytes of the current packet.
  private var remaining: Int = 0
  private var lowByte: UInt8?

  /// Returns where the edit begins, or 0 if its first byte ended the previous read.
  mutating func findEdit(in bytes: [UInt8]) -> Int? {
    for (index, byte) in bytes.enumerated() {
      if remaining > 0 {
        remaining -= 1
      } else if let low = lowByte {
        lowByte = nil
        let command: UInt16 = UInt16(low) | UInt16(byte) << 8
        if EditScanner.edits[command] != nil { return max(index - 1, 0) }
        // A fork's packet is taken to end with this read. A stock char-server closes the connection.
        guard let size = EditScanner.sizes[command] else { return EditScanner.lastEdit(in: bytes, after: index) }
        remaining = size - 2
      } else {
        lowByte = byte
      }
    }
    return nil
  }

  /// A client waits for the answer to an edit, so an edit behind a packet of unknown size ends the read.
  private static func lastEdit(in bytes: [UInt8], after index: Int) -> Int? {
    edits.compactMap { command, size -> Int? in
      let start: Int = bytes.count - size
      return start > index && UInt16(bytes[start]) | UInt16(bytes[start + 1]) << 8 == command ? start : nil
    }.min()
  }
}
