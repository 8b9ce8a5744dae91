/// One player's output that waits for its door, as `BundleEncoder` has cut it.
package struct WaitingOutput {
  enum Item {
    /// In the link's `PacketPool`.
    case packet(number: UInt32)
    /// The next bytes of `plain`.
    case plain(count: UInt32)
  }

  private static let keptCapacity: Int = 8 << 10

  /// In bytes of output.
  package private(set) var count: Int = 0
  /// The bytes that remain of the stream's current packet.
  var unfinished: Int = 0
  private var items: [Item] = []
  private var plain: [UInt8] = []
  private var taken: (items: Int, plain: Int) = (0, 0)

  package init() {}

  @inline(__always)
  mutating func append(packet number: UInt32, length: Int) {
    items.append(.packet(number: number))
    count += length
  }

  mutating func append(plain bytes: UnsafeRawBufferPointer) {
    guard !bytes.isEmpty else { return }
    plain.append(contentsOf: bytes)
    count += bytes.count
    if items.count > taken.items, case .plain(let before) = items[items.count - 1] {
      items[items.count - 1] = .plain(count: before + UInt32(bytes.count))
    } else {
      items.append(.plain(count: UInt32(bytes.count)))
    }
  }

  /// Removes up to `limit` bytes, and no part of a packet of the pool. `body` gets such a packet with its number.
  @inline(__always)
  mutating func take(upTo limit: Int, from pool: inout PacketPool, _ body: (UnsafeRawBufferPointer, UInt32?) -> Void) {
    var room: Int = limit
    while taken.items < items.count, room >= PacketSlots.packetLimit {
      switch items[taken.items] {
      case .packet(let number):
        pool.withPacket(number) { body($0, number) }
        room -= pool.length(of: number)
        pool.release(number)
        taken.items += 1
      case .plain(let whole):
        let part: Int = min(Int(whole), room)
        plain.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[taken.plain..<taken.plain + part]), nil) }
        (room, taken.plain) = (room - part, taken.plain + part)
        if part < whole { items[taken.items] = .plain(count: whole - UInt32(part)) } else { taken.items += 1 }
      }
    }
    count -= limit - room
    WaitingOutput.remove(&taken.items, from: &items)
    WaitingOutput.remove(&taken.plain, from: &plain)
  }

  /// Moving the rest only when it is the smaller part keeps a long queue linear.
  private static func remove<Element>(_ taken: inout Int, from elements: inout [Element]) {
    guard taken > 0, taken >= elements.count - taken else { return }
    if taken < elements.count {
      elements.removeFirst(taken)
    } else {
      elements.removeAll(keepingCapacity: taken * MemoryLayout<Element>.stride < keptCapacity)
    }
    taken = 0
  }
}
