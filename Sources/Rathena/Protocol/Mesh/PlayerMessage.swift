package import Wire

/// A player's connection from the host that has his socket to the host whose map-server serves him: as the first one
/// numbers it, never used twice.
package struct PlayerStream: Hashable, Comparable, Sendable {
  package var door: HostID
  package var number: UInt64

  package init(door: HostID, number: UInt64) {
    self.door = door
    self.number = number
  }

  package static func < (left: PlayerStream, right: PlayerStream) -> Bool {
    (left.door, left.number) < (right.door, right.number)
  }
}

/// One frame of link channel 3: {kind 1, stream 8, …}. The kinds of a door have no bit 0x40, those of an owner do.
package enum PlayerMessage: MeshMessage {
  case open(UInt64, ShardID, Epoch)
  case toServer(UInt64, UnsafeRawBufferPointer)
  case leave(UInt64)
  /// The player's IPv4 address, ahead of the first packet. Needs `LinkRevision.mapState`.
  case address(UInt64, UInt32)
  case opened(UInt64)
  case toClient(UInt64, UnsafeRawBufferPointer)
  /// The map-server has closed, or there is none.
  case ended(UInt64)

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    let (kind, stream) = (try reader.u8(), try reader.u64())
    switch kind {
    case 1: self = .open(stream, try reader.shardID(), Epoch(try reader.u64()))
    case 2, 0x42:
      let bytes = try reader.take(reader.remaining)
      self = kind == 2 ? .toServer(stream, bytes) : .toClient(stream, bytes)
    case 3: self = .leave(stream)
    case 4: self = .address(stream, try reader.u32())
    case 0x41: self = .opened(stream)
    case 0x43: self = .ended(stream)
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  static let headerSize: Int = 9

  package var stream: UInt64 { fields.stream }
  package var isFromDoor: Bool { fields.kind & 0x40 == 0 }
  package var sizeLimit: Int { PlayerMessage.headerSize + (fields.body?.count ?? 16) }

  package func write(into writer: inout Writer) {
    let (kind, stream, body) = fields
    writer.u8(kind)
    writer.u64(stream)
    if let body { writer.append(body) }
    if case .address(_, let address) = self { writer.u32(address) }
    guard case .open(_, let shard, let epoch) = self else { return }
    writer.shardID(shard)
    writer.u64(epoch.rawValue)
  }

  private var fields: (kind: UInt8, stream: UInt64, body: UnsafeRawBufferPointer?) {
    switch self {
    case .open(let stream, _, _): (1, stream, nil)
    case .toServer(let stream, let bytes): (2, stream, bytes)
    case .leave(let stream): (3, stream, nil)
    case .address(let stream, _): (4, stream, nil)
    case .opened(let stream): (0x41, stream, nil)
    case .toClient(let stream, let bytes): (0x42, stream, bytes)
    case .ended(let stream): (0x43, stream, nil)
    }
  }
}
