/// The public packets that wait for one door. Each is stored once, however many players wait for it.
struct PacketPool {
  private struct Entry {
    /// By queues, and by `recent`.
    var uses: Int32
    var length: UInt8
  }

  /// 32 MiB of packets. A crowd of 1,000 fills them when its link stands still for 10 s.
  static let limit: Int = 1 << 18
  private static let recentBits: Int = 14
  private static let none: UInt32 = .max

  private var entries: [Entry] = []
  private var bytes: [UInt8] = []
  private var free: [UInt32] = []
  /// The last packet with each hash.
  private var recent: [UInt32] = []
  private var queued: Int = 0

  /// No packet waits, but many once did.
  var isOversized: Bool { queued == 0 && entries.count > 2 << PacketPool.recentBits }

  /// The packet keeps its number until each `hold` has had its `release`. Nil when the pool is full.
  @inline(__always)
  mutating func hold(_ packet: UnsafeRawBufferPointer) -> (number: UInt32, isNew: Bool)? {
    if recent.isEmpty { recent = [UInt32](repeating: PacketPool.none, count: 1 << PacketPool.recentBits) }
    let place: Int = Int(truncatingIfNeeded: PacketPool.hash(of: packet) >> (64 - PacketPool.recentBits))
    let last: UInt32 = recent[place]
    guard last != PacketPool.none, withPacket(last, { PacketPool.areEqual($0, packet) }) else {
      return add(packet, at: place).map { ($0, true) }
    }
    entries[Int(last)].uses += 1
    queued += 1
    return (last, false)
  }

  @inline(__always)
  mutating func release(_ number: UInt32) {
    queued -= 1
    dropUse(of: number)
  }

  @inline(__always)
  func length(of number: UInt32) -> Int { Int(entries[Int(number)].length) }

  @inline(__always)
  func withPacket<Result>(_ number: UInt32, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    let (start, count): (Int, Int) = (Int(number) * PacketSlots.packetLimit, length(of: number))
    return bytes.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[start..<start + count])) }
  }

  private mutating func add(_ packet: UnsafeRawBufferPointer, at place: Int) -> UInt32? {
    if free.isEmpty {
      guard entries.count < PacketPool.limit else { return nil }
      free.append(UInt32(entries.count))
      entries.append(Entry(uses: 0, length: 0))
      bytes.append(contentsOf: repeatElement(0, count: PacketSlots.packetLimit))
    }
    let number: UInt32 = free.removeLast()
    entries[Int(number)] = Entry(uses: 2, length: UInt8(packet.count))
    bytes.withUnsafeMutableBytes {
      UnsafeMutableRawBufferPointer(rebasing: $0[(Int(number) * PacketSlots.packetLimit)...]).copyMemory(from: packet)
    }
    if recent[place] != PacketPool.none { dropUse(of: recent[place]) }
    recent[place] = number
    queued += 1
    return number
  }

  @inline(__always)
  private mutating func dropUse(of number: UInt32) {
    entries[Int(number)].uses -= 1
    if entries[Int(number)].uses == 0 { free.append(number) }
  }

  @inline(__always)
  private static func areEqual(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
    guard left.count == right.count else { return false }
    var difference: UInt64 = 0
    eachWord(of: left) { difference |= word(of: left, at: $0) ^ word(of: right, at: $0) }
    return difference == 0
  }

  /// A collision only sends a packet again.
  @inline(__always)
  private static func hash(of packet: UnsafeRawBufferPointer) -> UInt64 {
    var hash: UInt64 = 0
    eachWord(of: packet) { hash = (hash << 23 | hash >> 41) &+ word(of: packet, at: $0) }
    return (hash ^ hash >> 29) &* 0x9e37_79b9_7f4a_7c15
  }

  /// The last word may overlap the one before it.
  @inline(__always)
  private static func eachWord(of bytes: UnsafeRawBufferPointer, _ body: (_ offset: Int) -> Void) {
    var offset: Int = 0
    while offset < bytes.count &- 8 {
      body(offset)
      offset &+= 8
    }
    body(max(0, bytes.count &- 8))
  }

  @inline(__always)
  private static func word(of bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64 {
    bytes.count < 8
      ? bytes.reduce(0) { $0 << 8 | UInt64($1) } : bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
  }
}
