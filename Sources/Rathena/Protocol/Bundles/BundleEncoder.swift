package import Wire

/// Writes the sections of one link's `OutputBundle`s.
///
/// Output is cut when it arrives, while it is in the processor's cache. The packet table only finds what can be shared.
/// With a wrong table, the door still gets the exact bytes.
package struct BundleEncoder {
  /// Which packets of the pool the door has in its slots.
  private struct Slots {
    private static let none: UInt32 = .max

    private var slotOfPacket: [UInt32] = []
    private var packetInSlot: [UInt32] = []
    private var oldest: Int = 0

    /// The number stands for another packet now.
    mutating func forget(_ number: UInt32) {
      if number == slotOfPacket.count { return slotOfPacket.append(Slots.none) }
      let slot: UInt32 = exchange(&slotOfPacket[Int(number)], with: Slots.none)
      if slot != Slots.none { packetInSlot[Int(slot)] = Slots.none }
    }

    @inline(__always)
    func slot(of number: UInt32) -> Int? {
      slotOfPacket[Int(number)] == Slots.none ? nil : Int(slotOfPacket[Int(number)])
    }

    /// Returns the oldest slot, which has this packet from now on.
    mutating func assign(_ number: UInt32) -> Int {
      if packetInSlot.isEmpty { packetInSlot = [UInt32](repeating: Slots.none, count: PacketSlots.count) }
      let slot: Int = exchange(&oldest, with: (oldest + 1) % PacketSlots.count)
      if packetInSlot[slot] != Slots.none { forget(packetInSlot[slot]) }
      (packetInSlot[slot], slotOfPacket[Int(number)]) = (number, UInt32(slot))
      return slot
    }
  }

  private var pool: PacketPool = PacketPool()
  private var slots: Slots = Slots()

  package init() {}

  /// Without a table, nothing is shared. The queue must be emptied by this encoder.
  package mutating func add(_ output: UnsafeRawBufferPointer, to queue: inout WaitingOutput, table: FrameTable?) {
    guard let table else { return queue.append(plain: output) }
    if pool.isOversized { self = BundleEncoder() }
    var (added, offset): (Int, Int) = (0, 0)
    while offset < output.count {
      let rest = UnsafeRawBufferPointer(rebasing: output[offset...])
      let header = queue.unfinished == 0 ? BundleEncoder.header(of: rest, table) : nil
      // Output usually ends with a whole packet, so cutting resumes there after an unknown one.
      let length = header?.length ?? (queue.unfinished > 0 ? queue.unfinished : rest.count)
      let count = min(length, rest.count)
      if let header, count == length, count <= PacketSlots.packetLimit, BundleEncoder.isPublic(header.id),
        let (number, isNew) = pool.hold(UnsafeRawBufferPointer(rebasing: rest[..<count]))
      {
        if isNew { slots.forget(number) }
        if added < offset { queue.append(plain: UnsafeRawBufferPointer(rebasing: output[added..<offset])) }
        queue.append(packet: number, length: count)
        added = offset + count
      }
      (offset, queue.unfinished) = (offset + count, length - count)
    }
    queue.append(plain: UnsafeRawBufferPointer(rebasing: output[added...]))
  }

  /// Writes one section with the start of the queue.
  package mutating func writeSection(from queue: inout WaitingOutput, of stream: UInt64, into writer: inout Writer) {
    writer.u64(stream)
    queue.take(upTo: OutputBundle.sectionLimit, from: &pool) { bytes, number in
      if let number, let slot = slots.slot(of: number) { return writer.u16(UInt16(OutputBundle.knownPacket + slot)) }
      if let number {
        writer.u16(UInt16(OutputBundle.newPacket + slots.assign(number)))
        writer.u8(UInt8(bytes.count))
      } else {
        writer.u16(UInt16(bytes.count))
      }
      writer.append(bytes)
    }
    writer.u16(0)
  }

  /// Writes the start of the queue as it came, and at most `OutputBundle.sectionLimit` bytes.
  package mutating func writeBytes(from queue: inout WaitingOutput, into writer: inout Writer) {
    queue.take(upTo: OutputBundle.sectionLimit, from: &pool) { bytes, _ in writer.append(bytes) }
  }

  package mutating func discard(_ queue: inout WaitingOutput) { queue.take(upTo: .max, from: &pool) { _, _ in } }

  @inline(__always)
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
}
