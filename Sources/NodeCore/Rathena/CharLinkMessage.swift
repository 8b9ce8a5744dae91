package import RathenaProtocol
package import Wire

/// What hosts and the bridge tell each other about map-servers and doors: one frame of link channel 2 each.
///
/// Layout: {kind 1, fields, frame of the char-link to the end}. Integers are little-endian. `stream` is a number that the
/// host gives to the char-link of one of its map-servers, never used twice in a life of its node.
package enum CharLinkMessage {
  /// A view of a received message; `frame` is valid as long as its bytes.
  package enum FromHost {
    /// Whatever it has said before is over: its char-links begin anew.
    case begin
    /// A map-server has begun its char-link: for the reign that its host has, or as a standby behind this epoch.
    case open(stream: UInt32, ShardID, Epoch, ProcessNumber)
    case frame(stream: UInt32, Epoch, sequence: UInt64, UnsafeRawBufferPointer)
    /// A save that is left of an earlier reign, whoever had it. `by`: the epoch of this host's own reign.
    case left(Reign, by: Epoch, sequence: UInt64, UnsafeRawBufferPointer)
    case caughtUp(ShardID, Epoch)
    case close(stream: UInt32)
    /// The map-server of this reign is gone for good, and none takes its place here.
    case gone(ShardID, Epoch)
    /// It is about to give the shard to this host: players are to leave its map-server for the one there.
    case moving(ShardID, Epoch, to: HostID)
    /// Its host ends: players of this reign are to leave its map-server at once.
    case leaving(ShardID, Epoch)
    /// To the next owner instead of the bridge: a map-server of this shard should be ready soon.
    case prepare(ShardID)
    /// What the map door of one of its players has to say.
    case door(number: UInt64, DoorReport)
    /// The char door of a bridge, which may be another one than the bridge that serves, has sent a player to a map door: he
    /// will ask for this map.
    case chosen(PlayerKey, LinkMapName)
  }

  package enum FromBridge {
    case frame(stream: UInt32, UnsafeRawBufferPointer)
    /// A save that a player has come with to this map-server, as `PackedFrame` has it: the char-server does not have it yet.
    case comeAlong(stream: UInt32, UnsafeRawBufferPointer)
    /// Everything of the reign up to this sequence has reached the char-server, or needed not to. Of an earlier reign than
    /// today's it is told to the host that has handed it in.
    case taken(Reign, sequence: UInt64)
    /// The map-server is to begin its char-link anew; or, `isOutdated`, to be stopped: a younger one has its place.
    case close(stream: UInt32, isOutdated: Bool)
    case verdict(door: UInt64, DoorVerdict)
    /// Players of this reign are to leave their map-server as soon as each can, or at once.
    case leave(Reign, atOnce: Bool)
    /// No player of the reign is on its map-server any more, and all that it saved has come.
    case empty(ShardID, Epoch)
    /// The map-server of the reign has ended, and this host has one that stands by.
    case successor(ShardID, Epoch, HostID)
    /// The register has begun this reign: who was served by the one before is not any more.
    case reign(Reign)
    /// The map-server of this reign is to be killed, to see that its players go on.
    case kill(ShardID, Epoch)
    /// The map-server of this reign is to be stopped: its shard moves, and who is still there has no client (an `@autotrade` shop).
    /// A stock map-server keeps such shops in its tables when it stops, and the next one opens them again.
    case stop(ShardID, Epoch)
    /// The sender has begun to serve, or has room again: what it was told before and has not taken is lost.
    case serving
  }

  private enum Kind: UInt8 {
    case open = 1
    case frame = 2
    case left = 3
    case caughtUp = 4
    case close = 5
    case gone = 6
    case door = 7
    case moving = 8
    case prepare = 9
    case begin = 10
    case chosen = 11
    case leaving = 12
    case frameDown = 0x41
    case taken = 0x42
    case closeDown = 0x43
    case verdict = 0x44
    case reign = 0x45
    case leave = 0x46
    case empty = 0x47
    case successor = 0x48
    case kill = 0x49
    case serving = 0x4a
    case leaveAtOnce = 0x4b
    case stop = 0x4c
    case comeAlong = 0x4d
  }

  /// Fields in front of a frame of the char-link take no more.
  private static let fieldsLimit = 16 + max(DoorReport.sizeLimit, DoorVerdict.sizeLimit)

  /// Who sent it, by its first byte: a node that is host and bridge gets both.
  static func isOfBridge(_ bytes: UnsafeRawBufferPointer) -> Bool { (bytes.first ?? 0) & 0x40 != 0 }

  package static func fromHost(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> FromHost {
    var reader = Reader(bytes)
    let message: FromHost
    switch Kind(rawValue: try reader.u8()) {
    case .begin: message = .begin
    case .open:
      message = .open(
        stream: try reader.u32(), try reader.shardID(), Epoch(try reader.u64()), ProcessNumber(try reader.u64()))
    case .frame:
      return .frame(
        stream: try reader.u32(), Epoch(try reader.u64()), sequence: try reader.u64(), try reader.rest())
    case .left:
      return .left(
        try reader.reign(), by: Epoch(try reader.u64()), sequence: try reader.u64(), try reader.rest())
    case .caughtUp: message = .caughtUp(try reader.shardID(), Epoch(try reader.u64()))
    case .close: message = .close(stream: try reader.u32())
    case .gone: message = .gone(try reader.shardID(), Epoch(try reader.u64()))
    case .leaving: message = .leaving(try reader.shardID(), Epoch(try reader.u64()))
    case .moving:
      message = .moving(try reader.shardID(), Epoch(try reader.u64()), to: try reader.hostID())
    case .prepare: message = .prepare(try reader.shardID())
    case .door: message = .door(number: try reader.u64(), try DoorReport(from: &reader))
    case .chosen:
      message = .chosen(
        PlayerKey(account: try reader.u32(), character: try reader.u32()), try reader.linkMapName())
    default: throw .invalid
    }
    try reader.expectEnd()
    return message
  }

  package static func fromBridge(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> FromBridge {
    var reader = Reader(bytes)
    let message: FromBridge
    switch Kind(rawValue: try reader.u8()) {
    case .frameDown: return .frame(stream: try reader.u32(), try reader.rest())
    case .comeAlong: return .comeAlong(stream: try reader.u32(), try reader.rest())
    case .taken:
      message = .taken(try reader.reign(), sequence: try reader.u64())
    case .closeDown: message = .close(stream: try reader.u32(), isOutdated: try reader.u8() != 0)
    case .verdict: message = .verdict(door: try reader.u64(), try DoorVerdict(from: &reader))
    case .reign: message = .reign(try reader.reign())
    case .leave: message = .leave(try reader.reign(), atOnce: false)
    case .leaveAtOnce: message = .leave(try reader.reign(), atOnce: true)
    case .empty: message = .empty(try reader.shardID(), Epoch(try reader.u64()))
    case .serving: message = .serving
    case .kill: message = .kill(try reader.shardID(), Epoch(try reader.u64()))
    case .stop: message = .stop(try reader.shardID(), Epoch(try reader.u64()))
    case .successor:
      message = .successor(try reader.shardID(), Epoch(try reader.u64()), try reader.hostID())
    default: throw .invalid
    }
    try reader.expectEnd()
    return message
  }

  package static func encoded(_ message: FromHost) -> [UInt8] {
    switch message {
    case .begin: written(.begin)
    case .open(let stream, let shard, let epoch, let process):
      written(.open) {
        $0.u32(stream)
        $0.shardID(shard)
        $0.u64(epoch.rawValue)
        $0.u64(process.rawValue)
      }
    case .frame(let stream, let epoch, let sequence, let frame):
      written(.frame, frame) {
        $0.u32(stream)
        $0.u64(epoch.rawValue)
        $0.u64(sequence)
      }
    case .left(let reign, let epoch, let sequence, let frame):
      written(.left, frame) {
        $0.reign(reign)
        $0.u64(epoch.rawValue)
        $0.u64(sequence)
      }
    case .caughtUp(let shard, let epoch): written(.caughtUp, shard, epoch)
    case .close(let stream):
      written(.close) {
        $0.u32(stream)
      }
    case .gone(let shard, let epoch): written(.gone, shard, epoch)
    case .leaving(let shard, let epoch): written(.leaving, shard, epoch)
    case .moving(let shard, let epoch, let host):
      written(.moving) {
        $0.shardID(shard)
        $0.u64(epoch.rawValue)
        $0.hostID(host)
      }
    case .prepare(let shard):
      written(.prepare) {
        $0.shardID(shard)
      }
    case .door(let number, let report):
      written(.door) {
        $0.u64(number)
        report.write(into: &$0)
      }
    case .chosen(let player, let map):
      written(.chosen) {
        $0.u32(player.account)
        $0.u32(player.character)
        $0.linkMapName(map)
      }
    }
  }

  package static func encoded(_ message: FromBridge) -> [UInt8] {
    switch message {
    case .frame(let stream, let frame):
      written(.frameDown, frame) {
        $0.u32(stream)
      }
    case .comeAlong(let stream, let save):
      written(.comeAlong, save) {
        $0.u32(stream)
      }
    case .taken(let reign, let sequence):
      written(.taken) {
        $0.reign(reign)
        $0.u64(sequence)
      }
    case .close(let stream, let isOutdated):
      written(.closeDown) {
        $0.u32(stream)
        $0.u8(isOutdated ? 1 : 0)
      }
    case .verdict(let number, let verdict):
      written(.verdict) {
        $0.u64(number)
        verdict.write(into: &$0)
      }
    case .reign(let reign): written(.reign, reign)
    case .leave(let reign, let atOnce): written(atOnce ? .leaveAtOnce : .leave, reign)
    case .empty(let shard, let epoch): written(.empty, shard, epoch)
    case .kill(let shard, let epoch): written(.kill, shard, epoch)
    case .stop(let shard, let epoch): written(.stop, shard, epoch)
    case .serving: written(.serving)
    case .successor(let shard, let epoch, let host):
      written(.successor) {
        $0.shardID(shard)
        $0.u64(epoch.rawValue)
        $0.hostID(host)
      }
    }
  }

  private static func written(_ kind: Kind, _ reign: Reign) -> [UInt8] {
    written(kind) { $0.reign(reign) }
  }

  private static func written(_ kind: Kind, _ shard: ShardID, _ epoch: Epoch) -> [UInt8] {
    written(kind) {
      $0.shardID(shard)
      $0.u64(epoch.rawValue)
    }
  }

  private static func written(
    _ kind: Kind, _ frame: UnsafeRawBufferPointer = UnsafeRawBufferPointer(start: nil, count: 0),
    _ fields: (inout Writer) -> Void = { _ in }
  ) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: fieldsLimit + frame.count) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      writer.u8(kind.rawValue)
      fields(&writer)
      writer.append(frame)
      count = writer.count
    }
  }

  /// Such frames carry login ids next to text that players choose: compressed, their size would tell of them.
  static func holdsLoginIDs(_ message: [UInt8]) -> Bool {
    let offset: Int
    switch message.first.flatMap(Kind.init) {
    case .frame: offset = 21
    case .frameDown: offset = 5
    default: return false
    }
    guard message.count >= offset + 2 else { return false }
    switch UInt16(message[offset]) | UInt16(message[offset + 1]) << 8 {
    case Command.authRequest, Command.authAccepted, Command.authRefused, Command.changeServer,
      Command.changeServerAnswer, Command.backToCharSelect:
      return true
    default: return false
    }
  }
}

extension Reader {
  /// What is left, at least one byte.
  fileprivate mutating func rest() throws(WireError) -> UnsafeRawBufferPointer {
    guard remaining > 0 else { throw .truncated }
    return try take(remaining)
  }
}
