package import EventLoop
import SecureChannel
package import Wire

/// What the channel hears of its TCP connections.
protocol LinkSocketsClient: AnyObject {
  func accepted(_ connection: ConnectionID, from: Endpoint)
  func connected(_ connection: ConnectionID)
  func received(_ connection: ConnectionID, _ bytes: UnsafeRawBufferPointer)
  func drained(_ connection: ConnectionID)
  /// Also for a connection that could not be opened or that the channel closed itself; the last call for this number.
  func closed(_ connection: ConnectionID)
  /// The far side of a speed test has taken so many bytes in so many nanoseconds.
  func measured(_ bytes: UInt64, in span: UInt64)
}

/// The TCP connections of the mesh port, by the numbers under which the channel knows them.
package final class LinkSockets {
  package struct Counters {
    var acceptErrors: UInt64 = 0
    var connectErrors: UInt64 = 0
    package var bytesReceived: UInt64 = 0
    package var bytesSent: UInt64 = 0
    /// Connections ended because the channel wrote more than may wait.
    var overfull: UInt64 = 0
  }

  private struct Piece {
    let connection: ConnectionID
    let bytes: UnsafeRawBufferPointer
  }

  /// Bytes of one connection that may wait for the kernel: the channel has a credit of 1 MiB per link channel (4 MiB for
  /// the char-link) under way, and stops writing until `drained`.
  static let writeLimit = 16 << 20

  package private(set) var counters = Counters()
  weak var client: (any LinkSocketsClient)?
  private let loop: Loop
  private var streams: [ConnectionID: Stream] = [:]
  private var lastAccepted = ConnectionID.acceptedBit
  private var isClosing = false
  /// What this turn writes; at most what the links' credit allows. Points into the turn's buffer.
  private var gathered: [Piece] = []
  /// Bytes that the kernel took at once, so `drained` is due. Told in the next turn, since one connection to a quick
  /// reader must not fill this one; and for small writes, after which the channel has room for more, once a second.
  private var takenAtOnce: [ConnectionID: Int] = [:]
  /// Whether the channel may be waiting for `tellDrained`.
  private(set) var mustTellDrained: Bool = false
  /// Half of what the channel has under way at most (`StreamLimits.inFlight`).
  private static let tellAt = 64 << 10
  private var sentAtLastLook: [ConnectionID: UInt64] = [:]
  /// Of the speed test, of which there is one at a time.
  private var lastMeasure: (connection: ConnectionID, bytes: UInt64, at: UInt64)?

  package init(_ loop: Loop) { self.loop = loop }

  package var count: Int { streams.count }

  /// `counters` gains a connection's bytes only when the connection closes. This adds the open ones.
  package var totals: Counters {
    streams.values.reduce(into: counters) { totals, stream in
      totals.bytesReceived &+= stream.bytesReceived
      totals.bytesSent &+= stream.bytesSent
    }
  }

  /// Bytes in both directions of each open connection.
  package var traffic: [(peer: Endpoint, bytes: UInt64)] {
    streams.values.compactMap { stream in stream.peer.map { ($0, stream.bytesReceived &+ stream.bytesSent) } }
  }

  /// The kernel's round trip in nanoseconds, by address without a port. Only connections that have been written to since
  /// the last call count, because the others' measurements may be old.
  package func takeRoundTrips() -> [Endpoint: UInt64] {
    let earlier = sentAtLastLook
    sentAtLastLook = streams.mapValues(\.bytesSent)
    var roundTrips: [Endpoint: UInt64] = [:]
    for (connection, stream) in streams where stream.bytesSent != earlier[connection] {
      guard let address = stream.peer?.withPort(0), let quality = stream.quality else { continue }
      roundTrips[address] = max(roundTrips[address] ?? 0, 1_000 * UInt64(quality.roundTripMicroseconds))
    }
    return roundTrips
  }

  func perform(_ action: ChannelEffects.ConnectionAction, _ buffer: MessageBuffer) {
    switch action {
    case .connect(let connection, let endpoint): connect(connection, to: endpoint)
    case .write(let connection, let message):
      gathered.append(Piece(connection: connection, bytes: UnsafeRawBufferPointer(buffer.bytes(of: message))))
    case .read(let connection, let isWanted):
      if isWanted { streams[connection]?.resumeReading() } else { streams[connection]?.pauseReading() }
    case .measure(let connection):
      measure(connection)
    case .close(let connection, let reset):
      writeGathered()
      if reset { streams[connection]?.reset() } else { streams[connection]?.finish() }
    }
  }

  /// Small writes of a turn to one connection are one call of the kernel, and often one segment.
  func writeGathered() {
    guard !gathered.isEmpty else { return }
    // The sort is stable.
    gathered.sort { $0.connection.rawValue < $1.connection.rawValue }
    var start: Int = 0
    while start < gathered.count {
      let first: Piece = gathered[start]
      let pieces: ArraySlice<Piece> = gathered[start...].prefix { $0.connection == first.connection }
      start = pieces.endIndex
      guard let stream = streams[first.connection] else { continue }
      switch pieces.count == 1 ? stream.write(first.bytes) : stream.write(pieces.map(\.bytes)) {
      case .sent: tookAtOnce(pieces.reduce(0) { $0 + $1.bytes.count }, first.connection)
      case .queued: break
      case .refused:
        counters.overfull &+= 1
        stream.reset()
      }
    }
    gathered.removeAll(keepingCapacity: true)
  }

  private func measure(_ connection: ConnectionID) {
    guard let bytes = streams[connection]?.bytesAcknowledged else { return }
    let now = SystemClock.monotonic
    if let last = lastMeasure, last.connection == connection, bytes > last.bytes, now > last.at {
      client?.measured(bytes - last.bytes, in: now - last.at)
    }
    lastMeasure = (connection, bytes, now)
  }

  private func connect(_ connection: ConnectionID, to endpoint: Endpoint) {
    guard !isClosing else {
      client?.closed(connection)
      return
    }
    do throws(UVError) {
      let stream = try loop.connect(to: endpoint, client: self)
      stream.tag = connection.rawValue
      stream.writeLimit = LinkSockets.writeLimit
      streams[connection] = stream
    } catch {
      counters.connectErrors &+= 1
      client?.closed(connection)
    }
  }

  private func tookAtOnce(_ count: Int, _ connection: ConnectionID) {
    let total = takenAtOnce[connection, default: 0] + count
    takenAtOnce[connection] = total
    if total >= LinkSockets.tellAt { mustTellDrained = true }
  }

  func tellDrained() {
    let taken = takenAtOnce
    takenAtOnce.removeAll(keepingCapacity: true)
    mustTellDrained = false
    for (connection, _) in taken where streams[connection]?.queuedBytes == 0 { client?.drained(connection) }
  }

  package func closeAll() {
    isClosing = true
    for stream in streams.values { stream.reset() }
  }
}

extension LinkSockets: ListenerClient {
  package func accepted(_ stream: Stream, by listener: Listener) -> (any StreamClient)? {
    guard !isClosing, let peer = stream.peer else { return nil }
    lastAccepted &+= 1
    let connection = ConnectionID(rawValue: lastAccepted | ConnectionID.acceptedBit)
    stream.tag = connection.rawValue
    stream.writeLimit = LinkSockets.writeLimit
    streams[connection] = stream
    client?.accepted(connection, from: peer)
    return self
  }

  package func acceptFailed(_ error: UVError, by listener: Listener) { counters.acceptErrors &+= 1 }
}

extension LinkSockets: StreamClient {
  private func connection(of stream: Stream) -> ConnectionID { ConnectionID(rawValue: stream.tag) }

  package func connected(_ stream: Stream) { client?.connected(connection(of: stream)) }

  package func received(_ bytes: UnsafeRawBufferPointer, on stream: Stream) {
    client?.received(connection(of: stream), bytes)
  }

  package func drained(_ stream: Stream) { client?.drained(connection(of: stream)) }

  // No stream of ours goes on in one direction only: the far side has closed, or is about to.
  package func ended(_ stream: Stream) { stream.finish() }

  package func closed(_ stream: Stream, _ error: UVError?) {
    let connection = connection(of: stream)
    guard streams.removeValue(forKey: connection) != nil else { return }
    if error != nil, !stream.isConnected { counters.connectErrors &+= 1 }
    counters.bytesReceived &+= stream.bytesReceived
    counters.bytesSent &+= stream.bytesSent
    client?.closed(connection)
  }
}
