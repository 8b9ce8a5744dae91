import Wire

/// Expands the `OutputBundle`s of one link, in the order in which they were written.
package struct BundleDecoder {
  private var slots: PacketSlots = PacketSlots()
  private var room: [UInt8] = []

  package init() {}

  /// Calls `body` with the stream and the output of each section. The output is valid during that call only.
  ///
  /// Returns false for a malformed bundle. Later bundles of that link cannot be expanded.
  package mutating func expand(_ bundle: UnsafeRawBufferPointer, _ body: (UInt64, UnsafeRawBufferPointer) -> Void)
    -> Bool
  {
    var reader = Reader(bundle)
    guard (try? reader.u8()) == OutputBundle.kind else { return false }
    while !reader.isAtEnd {
      guard let stream = try? reader.u64(), expandItems(&reader, { body(stream, $0) }) else { return false }
    }
    return true
  }

  /// The same for the items of one section, with their end.
  package mutating func expand(items: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
    var reader = Reader(items)
    return expandItems(&reader, body) && reader.isAtEnd
  }

  private mutating func expandItems(_ reader: inout Reader, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
    if room.isEmpty { room = [UInt8](repeating: 0, count: OutputBundle.sectionLimit) }
    return room.withUnsafeMutableBytes { room in
      var output = Writer(room)
      guard (try? BundleDecoder.expand(&reader, with: &slots, into: &output)) != nil else { return false }
      body(output.written)
      return true
    }
  }

  private static func expand(_ reader: inout Reader, with slots: inout PacketSlots, into output: inout Writer)
    throws(WireError)
  {
    while !output.overflowed {
      let item = Int(try reader.u16())
      if item >= OutputBundle.knownPacket {
        guard slots.withPacket(in: item - OutputBundle.knownPacket, { output.append($0) }) != nil else {
          throw .invalid
        }
      } else if item >= OutputBundle.newPacket {
        let (slot, length) = (item - OutputBundle.newPacket, Int(try reader.u8()))
        guard slot < PacketSlots.count, length <= PacketSlots.packetLimit else { throw .tooLarge }
        let packet = try reader.take(length)
        slots.store(packet, in: slot)
        output.append(packet)
      } else if item > 0 {
        output.append(try reader.take(item))
      } else {
        return
      }
    }
    throw .tooLarge
  }
}
