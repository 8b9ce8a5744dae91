/// A frame of link channel 3 with map-server output for several players of one door.
///
/// Layout: {kind 1, sections}. A section is {stream 8, items, 0 as 2 bytes}. The first two bytes of an item are:
///
/// - a length below 0x4000, followed by so many bytes;
/// - 0x4000 plus a slot, followed by {length 1, packet}. The door keeps the packet in that slot until the link ends;
/// - 0x8000 plus a slot, which stands for the packet in that slot.
///
/// Two bytes stand for at most 128, so no sender can make a door expand a bundle more than 64 times.
package enum OutputBundle {
  /// No `PlayerMessage` has this kind.
  package static let kind: UInt8 = 0x46
  /// Of the output in one section.
  package static let sectionLimit: Int = 0x3fff
  /// Of an encoded section. The smallest packet has two bytes, and its item has five.
  package static let encodedSectionLimit: Int = 3 * sectionLimit

  static let newPacket: Int = 0x4000
  static let knownPacket: Int = 0x8000
}

/// The recent public packets of one link, at its receiving end.
struct PacketSlots {
  static let count: Int = 4_096
  static let packetLimit: Int = 128

  private var bytes: [UInt8] = []
  private var lengths: [UInt8] = []

  mutating func store(_ packet: UnsafeRawBufferPointer, in slot: Int) {
    assert(slot < PacketSlots.count && packet.count <= PacketSlots.packetLimit)
    if lengths.isEmpty {
      lengths = [UInt8](repeating: 0, count: PacketSlots.count)
      bytes = [UInt8](repeating: 0, count: PacketSlots.count * PacketSlots.packetLimit)
    }
    lengths[slot] = UInt8(packet.count)
    bytes.withUnsafeMutableBytes {
      UnsafeMutableRawBufferPointer(rebasing: $0[(slot * PacketSlots.packetLimit)...]).copyMemory(from: packet)
    }
  }

  /// Nil if the slot is empty or does not exist.
  @inline(__always)
  func withPacket<Result>(in slot: Int, _ body: (UnsafeRawBufferPointer) -> Result) -> Result? {
    guard slot < lengths.count, lengths[slot] > 0 else { return nil }
    let start = slot * PacketSlots.packetLimit
    return bytes.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[start..<start + Int(lengths[slot])])) }
  }
}
