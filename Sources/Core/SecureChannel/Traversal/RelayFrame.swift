package import Wire

/// A frame on a link to or from a relay: {leg 1, host 8, kind 1, content}. The content is encrypted end to end.
package struct RelayFrame {
  package enum Leg: UInt8 {
    /// `host` is the destination.
    case toRelay = 1
    /// `host` is the source.
    case fromRelay = 2
  }

  package enum Content {
    case datagram(UnsafeRawBufferPointer)
    /// {tunnel id 8, operation}.
    case tunnel(UInt64, TunnelOperation)
  }

  package enum TunnelOperation {
    case open
    case data(UnsafeRawBufferPointer)
    /// So many more bytes have arrived. The first one, of 0 bytes, accepts the tunnel.
    case acknowledge(UInt32)
    case close
  }

  private enum Kind: UInt8 {
    case datagram = 1
    case open, data, acknowledge, close
  }

  private static let headerLimit: Int = 22
  /// A sealed chunk with its framing.
  private static let dataLimit: Int = SealedStream.chunkLimit + 64

  package var leg: Leg
  package var host: HostID
  package var content: Content

  init(_ leg: Leg, _ host: HostID, _ content: Content) {
    self.leg = leg
    self.host = host
    self.content = content
  }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    guard let leg = Leg(rawValue: try reader.u8()) else { throw .invalid }
    let host = try reader.hostID()
    func rest(upTo limit: Int) throws(WireError) -> UnsafeRawBufferPointer {
      guard (1...limit).contains(reader.remaining) else { throw .invalid }
      return try reader.take(reader.remaining)
    }
    let content: Content
    switch Kind(rawValue: try reader.u8()) {
    case .datagram: content = .datagram(try rest(upTo: DatagramSize.maximum))
    case .open: content = .tunnel(try reader.u64(), .open)
    case .data: content = .tunnel(try reader.u64(), .data(try rest(upTo: RelayFrame.dataLimit)))
    case .acknowledge: content = .tunnel(try reader.u64(), .acknowledge(try reader.u32()))
    case .close: content = .tunnel(try reader.u64(), .close)
    case nil: throw .invalid
    }
    try reader.expectEnd()
    self.init(leg, host, content)
  }

  /// Datagrams have their own channel, so that probes and leases do not wait behind bulk data.
  var channel: LinkChannel {
    if case .datagram = content { .relayedDatagrams } else { .relayedStreams }
  }

  package var bytes: [UInt8] {
    written(RelayFrame.headerLimit + payload.count) { writer in
      writer.u8(leg.rawValue)
      writer.hostID(host)
      writer.u8(kind.rawValue)
      if case .tunnel(let id, _) = content { writer.u64(id) }
      if case .tunnel(_, .acknowledge(let count)) = content { writer.u32(count) }
      if !payload.isEmpty { writer.append(payload) }
    }
  }

  private var payload: UnsafeRawBufferPointer {
    switch content {
    case .datagram(let bytes), .tunnel(_, .data(let bytes)): bytes
    case .tunnel: UnsafeRawBufferPointer(start: nil, count: 0)
    }
  }

  private var kind: Kind {
    switch content {
    case .datagram: .datagram
    case .tunnel(_, .open): .open
    case .tunnel(_, .data): .data
    case .tunnel(_, .acknowledge): .acknowledge
    case .tunnel(_, .close): .close
    }
  }
}
