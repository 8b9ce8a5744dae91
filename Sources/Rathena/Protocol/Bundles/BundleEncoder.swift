package import Wire

/// Writes the sections of one link's `OutputBundle`s.
///
/// The packet table only finds what can be shared. With a wrong table, the door still gets the exact bytes.
package struct BundleEncoder {
  private static let step: Int = OutputBundle.sectionLimit / 2

  private var slots: PacketSlots = PacketSlots()
  private var slotOfHash: [UInt64: Int] = [:]
  private var oldest: Int = 0

  package init() {}

  /// Writes one section with the start of `output`, and returns how many bytes it has taken.
  ///
  /// - Parameter unfinished: the bytes that remain of the stream's current packet.
  package mutating func writeSection(
    _ output: UnsafeRawBufferPointer, of stream: UInt64, unfinished: inout Int, table: FrameTable,
    into writer: inout Writer
  ) -> Int {
    var (written, taken, slot) = (0, 0, 0)
    func writePlainBytes(_ writer: inout Writer) {
      guard written < taken else { return }
      writer.u16(UInt16(taken - written))
      writer.append(UnsafeRawBufferPointer(rebasing: output[written..<taken]))
    }
    writer.u64(stream)
    while taken < min(output.count, BundleEncoder.step) {
      let rest = UnsafeRawBufferPointer(rebasing: output[taken...])
      let header = unfinished == 0 ? BundleEncoder.header(of: rest, table) : nil
      // Output usually ends with a whole packet, so cutting resumes there after an unknown one.
      let length = header?.length ?? (unfinished > 0 ? unfinished : rest.count)
      let count = min(length, rest.count, BundleEncoder.step)
      if let header, count == length, count <= PacketSlots.packetLimit, BundleEncoder.isPublic(header.id) {
        writePlainBytes(&writer)
        slot = write(UnsafeRawBufferPointer(rebasing: rest[..<count]), likelyIn: slot + 1, into: &writer)
        written = taken + count
      }
      (taken, unfinished) = (taken + count, length - count)
    }
    writePlainBytes(&writer)
    writer.u16(0)
    return taken
  }

  /// Returns the packet's slot. Neighbours see the same packets in the same order, so a guess saves most look-ups.
  private mutating func write(_ packet: UnsafeRawBufferPointer, likelyIn guess: Int, into writer: inout Writer) -> Int {
    func refer(to slot: Int) -> Bool {
      guard slots.withPacket(in: slot, { BundleEncoder.areEqual($0, packet) }) == true else { return false }
      writer.u16(UInt16(OutputBundle.knownPacket + slot))
      return true
    }
    if refer(to: guess) { return guess }
    let hash = BundleEncoder.hash(of: packet)
    if let slot = slotOfHash[hash], refer(to: slot) { return slot }
    let slot = oldest
    oldest = (oldest + 1) % PacketSlots.count
    if let replaced = slots.withPacket(in: slot, BundleEncoder.hash) { slotOfHash[replaced] = nil }
    slots.store(packet, in: slot)
    slotOfHash[hash] = slot
    writer.u16(UInt16(OutputBundle.newPacket + slot))
    writer.u8(UInt8(packet.count))
    writer.append(packet)
    return slot
  }

  private static func header(of bytes: UnsafeRawBufferPointer, _ table: FrameTable) -> (id: UInt16, length: Int)? {
    guard bytes.count >= Frame.variableHeader,
      case .success(let length) = FrameCutter.wholeLength(of: bytes, table: table)
    else { return nil }
    return (UInt16(bytes[0]) | UInt16(bytes[1]) << 8, length)
  }

  /// What everybody in sight gets. Chat is not shared, because a bundle's size would confirm a guess of private text.
  private static func isPublic(_ id: UInt16) -> Bool {
    switch id {
    // Units that walk, appear or stand, in the formats of several client versions
    case 0x09fd, 0x09fe, 0x09ff, 0x09db, 0x09dc, 0x09dd, 0x0914, 0x090f, 0x0915, 0x0856, 0x0857, 0x0858: true
    // Other movements, and departures
    case 0x0080, 0x0086, 0x0088, 0x009c, 0x01ff, 0x08d2: true
    // Attacks, casts and skills
    case 0x008a, 0x02e1, 0x08c8, 0x013e, 0x07fb, 0x0b1a, 0x01b9, 0x0114, 0x01de, 0x0117, 0x011a, 0x09cb: true
    // Skills on the ground
    case 0x011f, 0x08c7, 0x099f, 0x09ca, 0x0120, 0x01ac: true
    // Status icons, looks and effects
    case 0x0196, 0x043f, 0x08ff, 0x0983, 0x0984, 0x0229, 0x01d7, 0x01d0, 0x00c0, 0x019b, 0x01f3, 0x01c8, 0x0148: true
    // Items on the ground, and the signs of shops
    case 0x009d, 0x009e, 0x084b, 0x0add, 0x00a1, 0x0131, 0x0814: true
    default: false
    }
  }

  private static func areEqual(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
    guard left.count == right.count else { return false }
    var offset = 0
    while offset < left.count, word(of: left, at: offset) == word(of: right, at: offset) { offset += 8 }
    return offset >= left.count
  }

  private static func hash(of packet: UnsafeRawBufferPointer) -> UInt64 {
    var (hash, offset) = (UInt64(0), 0)
    while offset < packet.count {
      hash = (hash ^ hash >> 32 ^ word(of: packet, at: offset)) &* 0x9e37_79b9_7f4a_7c15
      offset += 8
    }
    return hash
  }

  /// The last word may overlap the one before it.
  @inline(__always)
  private static func word(of bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
    bytes.count < 8
      ? bytes.reduce(0) { $0 << 8 | UInt64($1) }
      : bytes.loadUnaligned(fromByteOffset: min(offset, bytes.count - 8), as: UInt64.self)
  }
}
