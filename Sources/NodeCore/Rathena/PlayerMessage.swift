import RathenaProtocol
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
package enum PlayerMessage {
  case open(UInt64, ShardID, Epoch)
  case toServer(UInt64, UnsafeRawBufferPointer)
  case leave(UInt64)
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
    case 0x41: self = .opened(stream)
    case 0x43: self = .ended(stream)
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package func encoded() -> [UInt8] {
    switch self {
    case .open(let stream, let shard, let epoch):
      PlayerMessage.written(1, stream, extra: 16) {
        $0.shardID(shard)
        $0.u64(epoch.rawValue)
      }
    case .toServer(let stream, let bytes): PlayerMessage.written(2, stream, extra: bytes.count) { $0.append(bytes) }
    case .leave(let stream): PlayerMessage.written(3, stream)
    case .opened(let stream): PlayerMessage.written(0x41, stream)
    case .toClient(let stream, let bytes): PlayerMessage.written(0x42, stream, extra: bytes.count) { $0.append(bytes) }
    case .ended(let stream): PlayerMessage.written(0x43, stream)
    }
  }

  private static func written(
    _ kind: UInt8, _ stream: UInt64, extra: Int = 0, _ body: (inout Writer) -> Void = { _ in }
  ) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: 9 + extra) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      writer.u8(kind)
      writer.u64(stream)
      body(&writer)
      count = writer.count
    }
  }
}
