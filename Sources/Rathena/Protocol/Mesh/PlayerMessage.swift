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
  /// The player's IPv4 address, ahead of the first packet.
  case address(UInt64, UInt32)
  /// Ahead of the first packet: a door that knows the token may take the stream over.
  case keep(UInt64, token: UInt64)
  /// The next `toServer` ends at this offset of the client's bytes.
  case mark(UInt64, offset: UInt64)
  /// Instead of `open`: continue another door's stream, with the map-server's output from `offset` on.
  case takeOver(UInt64, from: PlayerStream, token: UInt64, offset: UInt64)
  /// Answers `takeOver` with the last offset that was marked and delivered.
  case takenOver(UInt64, delivered: UInt64)
  /// Another door has taken the stream over.
  case passedOn(UInt64)
  case opened(UInt64)
  case toClient(UInt64, UnsafeRawBufferPointer)
  /// The map-server or the way to it is gone, or there is none.
  case ended(UInt64)
  /// A map-server that goes on running has closed the connection.
  case forcedOut(UInt64)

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
    case 5: self = .keep(stream, token: try reader.u64())
    case 6: self = .mark(stream, offset: try reader.u64())
    case 7:
      self = try .takeOver(
        stream, from: PlayerStream(door: reader.hostID(), number: reader.u64()), token: reader.u64(),
        offset: reader.u64())
    case 0x44: self = .takenOver(stream, delivered: try reader.u64())
    case 0x45: self = .passedOn(stream)
    case 0x41: self = .opened(stream)
    case 0x43: self = .ended(stream)
    // 0x46 is an `OutputBundle`.
    case 0x47: self = .forcedOut(stream)
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  static let headerSize: Int = 9

  package var stream: UInt64 { fields.stream }
  package var isFromDoor: Bool { fields.kind & 0x40 == 0 }
  package var sizeLimit: Int { PlayerMessage.headerSize + (fields.body?.count ?? 32) }

  package func write(into writer: inout Writer) {
    let (kind, stream, body) = fields
    writer.u8(kind)
    writer.u64(stream)
    if let body { writer.append(body) }
    switch self {
    case .open(_, let shard, let epoch):
      writer.shardID(shard)
      writer.u64(epoch.rawValue)
    case .address(_, let address): writer.u32(address)
    case .keep(_, let value), .mark(_, let value), .takenOver(_, let value): writer.u64(value)
    case .takeOver(_, let from, let token, let offset):
      writer.hostID(from.door)
      for value in [from.number, token, offset] { writer.u64(value) }
    case .toServer, .leave, .opened, .toClient, .ended, .forcedOut, .passedOn: break
    }
  }

  private var fields: (kind: UInt8, stream: UInt64, body: UnsafeRawBufferPointer?) {
    switch self {
    case .open(let stream, _, _): (1, stream, nil)
    case .toServer(let stream, let bytes): (2, stream, bytes)
    case .leave(let stream): (3, stream, nil)
    case .address(let stream, _): (4, stream, nil)
    case .keep(let stream, _): (5, stream, nil)
    case .mark(let stream, _): (6, stream, nil)
    case .takeOver(let stream, _, _, _): (7, stream, nil)
    case .takenOver(let stream, _): (0x44, stream, nil)
    case .passedOn(let stream): (0x45, stream, nil)
    case .opened(let stream): (0x41, stream, nil)
    case .toClient(let stream, let bytes): (0x42, stream, bytes)
    case .ended(let stream): (0x43, stream, nil)
    case .forcedOut(let stream): (0x47, stream, nil)
    }
  }
}
