import DequeModule
import Wire

/// The one long-lived stream of a host pair.
///
/// Chunks are {channel 1, piece}: the pieces of one channel make frames {channel 1, flags 1, length 4, body}. Flag 1:
/// the body is {raw size 4, lz4 block}. Channel 0 is the link's own: keepalives and credit.
struct LinkState {
  /// Largest body of a frame.
  static let frameLimit = 1 << 20
  static let frameHeader = 6
  static let compressedFlag: UInt8 = 1
  static let keepaliveInterval = Nanoseconds.seconds(10)
  static let deadAfter = Nanoseconds.seconds(30)
  /// A link that neither side needs is closed then.
  static let needlessFor = Nanoseconds.seconds(30)
  static let retry = Nanoseconds.seconds(1)
  static let longestRetry = Nanoseconds.seconds(30)
  /// Frames that may wait in one channel, beside its credit.
  static let queuedFrames = 4096
  /// Consumed bytes are told to the sender when so many have come together, or with the next beat.
  static let creditStep = 64 << 10

  var isUp = false
  var isNeededByPeer = true
  /// The peer has been told that this host is behind a NAT.
  var isDeclaredUnreachable: Bool = false
  var awaitsPump: Bool = false
  var neededAt: UInt64
  var heardAt: UInt64
  var saidAt: UInt64
  var silence: LinkSilence = LinkSilence()
  /// When a direct link was last impossible or tried.
  var detourNeededAt: UInt64
  var outlets: [LinkOutlet] = LinkChannel.allCases.map { LinkOutlet(channel: $0) }
  var inlets: [LinkInlet] = LinkChannel.allCases.map { LinkInlet(channel: $0) }

  init(now: UInt64) {
    neededAt = now
    heardAt = now
    saidAt = now
    detourNeededAt = now
  }

  var mostUrgentOutlet: Int? {
    LinkChannel.byPriority.first { !outlets[Int($0.rawValue)].isEmpty }.map { Int($0.rawValue) }
  }
}

/// What waits to be sent in one channel.
struct LinkOutlet {
  let channel: LinkChannel
  /// Whole frames from `head` on. The byte before `head` is free, and takes the channel byte of the next chunk.
  private var bytes: [UInt8] = [0]
  private var head: Int = 1
  /// Unsent bytes of each waiting frame.
  private var frames: Deque<Int> = []
  /// Bytes of bodies that the peer would still take.
  private(set) var credit: Int
  /// A frame of this size was refused; the caller is told when it fits.
  private var wanted: Int?

  init(channel: LinkChannel) {
    self.channel = channel
    credit = channel.credit
  }

  var isEmpty: Bool { frames.isEmpty }
  /// Largest body that may be handed over now.
  var room: Int { frames.count < LinkState.queuedFrames ? min(credit, LinkState.frameLimit) : 0 }

  mutating func append(_ body: UnsafeRawBufferPointer, flags: UInt8 = 0, cost: Int) {
    credit -= cost
    bytes.append(channel.rawValue)
    bytes.append(flags)
    withUnsafeBytes(of: UInt32(body.count).littleEndian) { bytes.append(contentsOf: $0) }
    bytes.append(contentsOf: body)
    frames.append(LinkState.frameHeader + body.count)
  }

  mutating func refuse(_ size: Int) { wanted = max(wanted ?? 0, size) }

  /// True when a refused frame fits now.
  mutating func isReady() -> Bool {
    guard let size = wanted, size <= room else { return false }
    wanted = nil
    return true
  }

  /// False when the peer returns more than was ever taken.
  mutating func restore(_ count: Int) -> Bool {
    guard count <= channel.credit - credit else { return false }
    credit += count
    return true
  }

  /// Encrypts the next chunk from where its bytes wait. Nil when the buffer is full.
  mutating func sealChunk(with stream: SealedStream, into buffer: MessageBuffer) -> MessageRange? {
    var count = min(bytes.count - head, SealedStream.chunkLimit - 1)
    bytes[head - 1] = channel.rawValue
    let chunk = bytes[head - 1..<head + count].withUnsafeBytes { stream.seal($0, isLast: false, into: buffer) }
    guard let chunk else { return nil }
    head += count
    while let size = frames.first, size <= count {
      count -= size
      frames.removeFirst()
    }
    if count > 0 { frames[0] -= count }
    if head * 2 > bytes.count {
      bytes.removeSubrange(1..<head)
      head = 1
      if bytes.count == 1, bytes.capacity > LinkState.creditStep { bytes = [0] }
    }
    return chunk
  }
}

/// What has come in one channel.
struct LinkInlet {
  let channel: LinkChannel
  private var pending: [UInt8] = []
  /// Bytes of bodies that were delivered and not yet consumed.
  private(set) var outstanding = 0
  /// Consumed, and not yet told to the sender.
  var owed = 0

  init(channel: LinkChannel) { self.channel = channel }

  /// The next whole frame, with the bytes that it takes from `piece`; `nil` when more bytes are needed. Only a frame that
  /// spans pieces is buffered.
  ///
  /// - Throws: when the sender breaks the rules or goes beyond its credit.
  mutating func nextFrame(from piece: inout UnsafeRawBufferPointer) throws(WireError) -> [UInt8]? {
    let (channel, room) = (channel, channel.credit - outstanding)
    let frame: (size: Int, body: [UInt8])?
    let buffered = pending.count
    if buffered == 0 {
      frame = try LinkInlet.frame(in: piece, channel, room: room)
      if frame == nil { pending.append(contentsOf: piece) }
    } else {
      pending.append(contentsOf: piece)
      frame = try pending.withReadable { bytes throws(WireError) in try LinkInlet.frame(in: bytes, channel, room: room)
      }
    }
    guard let frame else { return nil }
    // What was buffered was less than a frame.
    piece = UnsafeRawBufferPointer(rebasing: piece[(frame.size - buffered)...])
    pending.removeAll(keepingCapacity: true)
    if channel != .keepalive { outstanding += frame.body.count }
    return frame.body
  }

  private static func frame(
    in bytes: UnsafeRawBufferPointer, _ channel: LinkChannel, room: Int
  ) throws(WireError) -> (Int, [UInt8])? {
    guard bytes.count >= LinkState.frameHeader else { return nil }
    var reader = Reader(bytes)
    guard try reader.u8() == channel.rawValue else { throw .invalid }
    let flags = try reader.u8()
    guard let count = Int(exactly: try reader.u32()), flags & ~LinkState.compressedFlag == 0, count > 0,
      count <= min(LinkState.frameLimit, max(room, 0)) || channel == .keepalive && count <= 64
    else { throw .tooLarge }
    let isCompressed = flags & LinkState.compressedFlag != 0
    var rawSize = count
    if isCompressed {
      guard channel != .keepalive else { throw .invalid }
      guard reader.remaining >= 4 else { return nil }
      // Refused before its bytes are waited for.
      guard count > 4, let size = Int(exactly: try reader.u32()), size > 0, size <= min(room, LinkState.frameLimit)
      else { throw .tooLarge }
      rawSize = size
    }
    let rest = isCompressed ? count - 4 : count
    guard reader.remaining >= rest else { return nil }
    let body = try reader.take(rest)
    let size = LinkState.frameHeader + count
    guard isCompressed else { return (size, [UInt8](body)) }
    guard let raw = Compression.decompress(body, size: rawSize, limit: LinkState.frameLimit) else { throw .invalid }
    return (size, raw)
  }

  /// The receiver has consumed so many bytes.
  mutating func consume(_ count: Int) {
    let taken = min(max(count, 0), outstanding)
    outstanding -= taken
    owed += taken
  }
}

/// What the link itself says, on channel 0.
enum LinkControl {
  /// {1, needed}: sent when nothing else is; tells whether the sender still needs the link.
  case keepalive(isNeeded: Bool)
  /// {2, channel, bytes 4}: so many bytes were consumed.
  case credit(LinkChannel, Int)
  /// {3, unreachable}: the sender needs relaying, or no longer does.
  case unreachable(Bool)

  private static let keepaliveKind: UInt8 = 1
  private static let creditKind: UInt8 = 2
  private static let unreachableKind: UInt8 = 3

  var body: [UInt8] {
    switch self {
    case .keepalive(let isNeeded): [LinkControl.keepaliveKind, isNeeded ? 1 : 0]
    case .unreachable(let isUnreachable): [LinkControl.unreachableKind, isUnreachable ? 1 : 0]
    case .credit(let channel, let count):
      [LinkControl.creditKind, channel.rawValue] + written(4) { $0.u32(UInt32(truncatingIfNeeded: count)) }
    }
  }

  init(_ body: [UInt8]) throws(WireError) {
    self = try body.withReadable { bytes throws(WireError) in
      var reader = Reader(bytes)
      let control: LinkControl
      switch try reader.u8() {
      case LinkControl.keepaliveKind:
        let isNeeded = try reader.u8()
        guard isNeeded <= 1 else { throw .invalid }
        control = .keepalive(isNeeded: isNeeded == 1)
      case LinkControl.unreachableKind:
        let isUnreachable = try reader.u8()
        guard isUnreachable <= 1 else { throw .invalid }
        control = .unreachable(isUnreachable == 1)
      case LinkControl.creditKind:
        guard let channel = LinkChannel(rawValue: try reader.u8()), channel != .keepalive,
          let count = Int(exactly: try reader.u32()), count > 0
        else { throw .invalid }
        control = .credit(channel, count)
      default: throw .invalid
      }
      try reader.expectEnd()
      return control
    }
  }
}
