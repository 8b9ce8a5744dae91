import Hashing
import RathenaProtocol
import Wire

/// Why a door closes a tunnel.
enum TunnelEnd: UInt8, Error { case sessionOver = 1, ticketRefused, tryAgain, protocolError, full }

/// A frame that a door sends to `libmeshclient` (`docs/internals/client-protocol.md`).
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
