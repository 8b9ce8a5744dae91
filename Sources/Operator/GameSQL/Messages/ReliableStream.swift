package import Wire

/// One request or reply between a host and the bridge.
package struct StreamPacket: Equatable {
  /// Random numbers for the two ends. A restarted end has a new one, so it never accepts an old statement.
  package var sender: UInt64 = 0
  package var receiver: UInt64 = 0
  /// The payload's place in the sender's stream.
  package var offset: UInt64 = 0
  /// How much the sender has received.
  package var acknowledged: UInt64 = 0
  /// Only in a heartbeat: the host's clock, which home returns at once.
  package var stamp: UInt64 = 0
  /// The receiver is to continue from `acknowledged`.
  package var hasGap: Bool = false
  /// A host answers `closed` in kind once it has no open turn and no open statement.
  package var admission: Admission = .open
  /// The sender may become home, and asks for each `ReceiptCopy`.
  package var wantsCopies: Bool = false
  package var payload: [UInt8] = []

  package init() {}

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      var packet = StreamPacket()
      (packet.sender, packet.receiver, packet.offset) = try (reader.u64(), reader.u64(), reader.u64())
      (packet.acknowledged, packet.stamp) = try (reader.u64(), reader.u64())
      let flags = try reader.flags()
      (packet.hasGap, packet.payload) = (flags[0], try reader.restAsBytes())
      packet.admission = flags[3] ? .closed : flags[2] ? .blockingOnly : .open
      packet.wantsCopies = flags[4]
      return packet
    }
  }

  package var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.put(sender, receiver, offset, acknowledged, stamp)
    // The second flag is unused.
    bytes.put(flags: hasGap, false, admission == .blockingOnly, admission == .closed, wantsCopies)
    return bytes + payload
  }
}

/// Delivers each message once and in order, over packets that keep their order but are lost with a link.
struct ReliableStream {
  /// Milliseconds of silence after which both ends forget the stream.
  static let silenceLimit: UInt64 = 10_000
  private static let payloadLimit: Int = 32 << 10
  /// Saves share the link, and must not wait long behind a large result.
  private static let window: UInt64 = 256 << 10

  let own: UInt64
  /// 0 until the other end has answered.
  var peer: UInt64
  /// Goes into each packet.
  var admission: Admission = .open
  private var frames: SizedFrames
  /// From the offset `acknowledged` on.
  private var outgoing: ArraySlice<UInt8> = []
  private var acknowledged: UInt64 = 0
  private var sent: UInt64 = 0
  private var received: UInt64 = 0
  private var reported: UInt64 = 0
  private var hasGap: Bool = false

  init(own: UInt64, peer: UInt64, messageLimit: Int) {
    (self.own, self.peer, frames) = (own, peer, SizedFrames(limit: messageLimit))
  }

  /// Bytes that the other end has not acknowledged.
  var backlog: Int { outgoing.count }

  mutating func send(_ message: [UInt8]) { outgoing += SizedFrames.framed(message) }

  /// Returns the messages that are now complete.
  mutating func receive(_ packet: StreamPacket) throws(WireError) -> [[UInt8]] {
    assert(packet.sender == peer && packet.receiver == own)
    guard packet.acknowledged <= acknowledged + UInt64(backlog) else { throw .invalid }
    if packet.acknowledged > acknowledged {
      outgoing.removeFirst(Int(packet.acknowledged - acknowledged))
      if outgoing.isEmpty { outgoing = [] }
      acknowledged = packet.acknowledged
    }
    if packet.hasGap || sent < acknowledged { sent = acknowledged }
    hasGap = packet.offset > received
    guard !hasGap else { return [] }
    let news = packet.payload.dropFirst(Int(clamping: received - packet.offset))
    received += UInt64(news.count)
    return try frames.append(news)
  }

  /// What is due after `send` or `receive`.
  mutating func takePackets() -> [StreamPacket] {
    var packets: [StreamPacket] = []
    while sent - acknowledged < min(UInt64(backlog), ReliableStream.window) {
      var packet = header()
      packet.payload = Array(outgoing.dropFirst(Int(sent - acknowledged)).prefix(ReliableStream.payloadLimit))
      sent += UInt64(packet.payload.count)
      packets.append(packet)
    }
    return received - reported >= ReliableStream.payloadLimit ? [header()] : packets
  }

  /// Its offset shows the other end whether packets were lost.
  mutating func heartbeat(stamp: UInt64) -> StreamPacket {
    var packet = header()
    (packet.stamp, packet.hasGap) = (stamp, hasGap)
    return packet
  }

  private mutating func header() -> StreamPacket {
    var packet = StreamPacket()
    (packet.sender, packet.receiver, packet.offset, packet.acknowledged) = (own, peer, sent, received)
    packet.admission = admission
    reported = received
    return packet
  }
}
