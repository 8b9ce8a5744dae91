/// A message inside a `MessageBuffer`.
public struct MessageRange: Hashable, Sendable {
  public let offset: Int
  public let count: Int

  @inlinable public init(offset: Int, count: Int) {
    self.offset = offset
    self.count = count
  }
}

/// The reusable buffer in which cores write the messages of one turn.
///
/// Each message has `headroom` free bytes before it and `tailroom` behind it, so that the secure channel adds its
/// header, frame headers, padding and tag in place. Ranges stay valid until `removeAll`; so do pointers for reading. A pointer
/// for writing is valid only until the next `append`, because the buffer may move when it grows. Not thread-safe.
public final class MessageBuffer {
  /// DATA header 16 + time frame 8 + frame header 4 = 28, rounded up to keep messages aligned.
  public static let headroom = 32
  /// Padding to 16 (at most 15) + tag 16.
  public static let tailroom = 32
  /// One turn's messages: 512 datagrams in, each answered by up to 6 packets of 1,188 B, would be 3.6 MB.
  public static let capacityLimit = 8 << 20

  /// A buffer without the usual limit gives back memory beyond this when it is emptied.
  public static let idleCapacity: Int = 1 << 20

  private let limit: Int
  /// Earlier blocks, kept so that a message can be read while others are appended.
  private var retired: [UnsafeMutableRawPointer] = []
  private var base: UnsafeMutableRawPointer
  private var capacity: Int
  private var end = 0
  /// Messages refused because the buffer was at its limit.
  public private(set) var refused: UInt64 = 0

  public init(capacity: Int = 64 << 10, limit: Int = MessageBuffer.capacityLimit) {
    self.limit = limit
    self.capacity = max(capacity, 4 << 10)
    base = .allocate(byteCount: self.capacity, alignment: 16)
  }

  deinit {
    base.deallocate()
    for block in retired { block.deallocate() }
  }

  /// Writes one message of at most `maximum` bytes. `nil` when it overflowed its room, stayed empty, or the buffer is
  /// at its limit; nothing is kept then.
  public func append(maximum: Int, _ body: (inout Writer) -> Void) -> MessageRange? {
    let start = (end + MessageBuffer.headroom + 15) & ~15
    guard reserve(start + maximum + MessageBuffer.tailroom) else {
      refused &+= 1
      return nil
    }
    var writer = Writer(UnsafeMutableRawBufferPointer(start: base + start, count: maximum))
    body(&writer)
    guard !writer.overflowed, writer.count > 0 else { return nil }
    end = start + writer.count + MessageBuffer.tailroom
    return MessageRange(offset: start, count: writer.count)
  }

  /// A copy of `bytes` as a message.
  public func append(_ bytes: UnsafeRawBufferPointer) -> MessageRange? {
    append(maximum: bytes.count) { $0.append(bytes) }
  }

  /// Extends a message by a header of exactly `count` bytes, written into its headroom.
  public func prepend(_ count: Int, to message: MessageRange, _ header: (inout Writer) -> Void) -> MessageRange {
    precondition(count <= MessageBuffer.headroom)
    var writer = Writer(bytes(of: MessageRange(offset: message.offset - count, count: count)))
    header(&writer)
    precondition(writer.count == count && !writer.overflowed)
    return MessageRange(offset: message.offset - count, count: count + message.count)
  }

  public func bytes(of range: MessageRange) -> UnsafeMutableRawBufferPointer {
    precondition(range.offset >= 0 && range.count >= 0 && range.offset + range.count <= capacity)
    return UnsafeMutableRawBufferPointer(start: base + range.offset, count: range.count)
  }

  /// Forgets all messages; the memory is kept for the next turn.
  public func removeAll() {
    end = 0
    while let block = retired.popLast() { block.deallocate() }
    guard limit > MessageBuffer.capacityLimit, capacity > MessageBuffer.idleCapacity else { return }
    base.deallocate()
    capacity = MessageBuffer.idleCapacity
    base = .allocate(byteCount: capacity, alignment: 16)
  }

  public var isEmpty: Bool { end == 0 }

  private func reserve(_ wanted: Int) -> Bool {
    if wanted <= capacity { return true }
    guard wanted <= limit else { return false }
    let larger = min(max(capacity * 2, wanted), limit)
    let moved = UnsafeMutableRawPointer.allocate(byteCount: larger, alignment: 16)
    moved.copyMemory(from: base, byteCount: end)
    retired.append(base)
    base = moved
    capacity = larger
    return true
  }
}

extension RangeReplaceableCollection {
  /// Removes everything and keeps the room. Most lists of a turn's effects are empty, and `removeAll` is not free for those.
  @inlinable public mutating func clear() { if !isEmpty { removeAll(keepingCapacity: true) } }
}
