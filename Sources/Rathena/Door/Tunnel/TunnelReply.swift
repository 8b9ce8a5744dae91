import Hashing
import RathenaProtocol
import Wire

/// Why a door closes a tunnel.
enum TunnelEnd: UInt8, Error { case sessionOver = 1, ticketRefused, tryAgain, protocolError, full }

/// A frame that a door sends to `libmeshclient`, framed like a `TunnelRequest`.
///
/// A body has at most 2 MiB. An address is {IPv4 4 in network order, port 2}.
///
///     0x81 welcome   version 1, host id 8, challenge 16
///     0x82 data      game bytes
///     0x83 pong      token 8
///     0x84 ticket    acknowledged 8, ticket length 2, ticket, game bytes. Takes effect once the frame is complete.
///     0x85 doors     count 1, each {host id 8, address 6}. Up to 8 addresses at which the session can resume.
///     0x86 world     version 8, root of the catalogue 32. After `welcome` and at each change.
///     0x87 object    type 1, hash 32, status 1, bytes. After `busy`, the client asks again in a second.
///     0x88 resumed   empty. The session continues on this tunnel.
///     0x89 end       a `TunnelEnd` 1. The door then closes.
///     0x8a transfer  address 6, game packet 0ac7 with its address at offset 22. The session goes to that door.
///     0x8b place     id of the shard's owner 8, map name 16. At each change.
enum TunnelReply {
  enum ObjectStatus: UInt8 { case found, unknown, busy }

  case welcome(HostID, challenge: [UInt8])
  case data
  case pong(UInt64)
  case ticket(acknowledged: UInt64, [UInt8])
  case doors([SpareDoors.Entry])
  case world(version: UInt64, root: Digest)
  case object(ClientObject, ObjectStatus)
  case resumed
  case end(TunnelEnd)
  case transfer(LinkAddress)
  case place(owner: HostID, LinkMapName)

  private static let version: UInt8 = 1
  private static let fieldsLimit: Int = 10 + ResumeTicket.sizeLimit

  /// - Parameter payload: the end of the frame's body, already in the buffer.
  func send(to client: PlainConnectionID, payload: [MessageRange] = [], _ effects: inout RathenaEffects) {
    let fields = written(TunnelReply.fieldsLimit) { writeFields(into: &$0) }
    let length = payload.reduce(fields.count) { $0 + $1.count }
    let frame = effects.buffer.store(maximum: TunnelReader.headerSize + length) { writer in
      writer.u8(kind)
      writer.u32(UInt32(length))
      writer.append(fields)
      for part in payload { writer.append(effects.bytes(of: part)) }
    }
    effects.actions.append(.write(client, frame))
  }

  private var kind: UInt8 {
    switch self {
    case .welcome: 0x81
    case .data: 0x82
    case .pong: 0x83
    case .ticket: 0x84
    case .doors: 0x85
    case .world: 0x86
    case .object: 0x87
    case .resumed: 0x88
    case .end: 0x89
    case .transfer: 0x8a
    case .place: 0x8b
    }
  }

  private func writeFields(into writer: inout Writer) {
    switch self {
    case .welcome(let host, let challenge):
      writer.u8(TunnelReply.version)
      writer.hostID(host)
      writer.append(challenge)
    case .data, .resumed: break
    case .pong(let token): writer.u64(token)
    case .ticket(let acknowledged, let ticket):
      writer.u64(acknowledged)
      writer.u16(UInt16(ticket.count))
      writer.append(ticket)
    case .doors(let entries):
      writer.u8(UInt8(entries.count))
      for entry in entries {
        writer.hostID(entry.host)
        writer.clientAddress(entry.address)
      }
    case .world(let version, let root):
      writer.u64(version)
      root.withBytes { writer.append($0) }
    case .object(let object, let status):
      writer.u8(object.type)
      object.hash.withBytes { writer.append($0) }
      writer.u8(status.rawValue)
    case .end(let reason): writer.u8(reason.rawValue)
    case .transfer(let address): writer.clientAddress(address)
    case .place(let owner, let map):
      writer.hostID(owner)
      writer.linkMapName(map)
    }
  }
}

extension Writer {
  fileprivate mutating func clientAddress(_ address: LinkAddress) {
    u32(address.ipv4.byteSwapped)
    u16(address.port)
  }
}
