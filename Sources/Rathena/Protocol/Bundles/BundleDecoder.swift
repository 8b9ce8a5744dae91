import Wire

/// Expands the `OutputBundle`s of one link, in the order in which they were written.
package struct BundleDecoder {
  private var slots: PacketSlots = PacketSlots()

  package init() {}

  /// Calls `body` with the stream and the output of each section. The output is valid during that call only.
  ///
  /// Returns false for a malformed bundle. Later bundles of that link cannot be expanded.
  package mutating func expand(_ bundle: UnsafeRawBufferPointer, _ body: (UInt64, UnsafeRawBufferPointer) -> Void)
    -> Bool
  {
    var reader = Reader(bundle)
    guard (try? reader.u8()) == OutputBundle.kind else { return false }
    return withUnsafeTemporaryAllocation(byteCount: OutputBundle.sectionLimit, alignment: 8) { room in
      while !reader.isAtEnd {
        var output = Writer(room)
        guard let stream = try? expandSection(&reader, into: &output) else { return false }
        body(stream, output.written)
      }
      return true
    }
  }

  private mutating func expandSection(_ reader: inout Reader, into output: inout Writer) throws(WireError) -> UInt64 {
    let stream = try reader.u64()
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
        return stream
      }
    }
    throw .tooLarge
  }
}
