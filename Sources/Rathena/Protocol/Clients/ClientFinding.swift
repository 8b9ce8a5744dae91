package import Wire

/// A rule that doors apply to clients, or to what an untrusted map host sends them.
package enum ClientCheck: UInt8, CaseIterable, Sendable {
  case connections, connectionRate, blocked, login, state, length, unknownPacket, text, packetRate, byteRate
  case kindRate, clock, regularity, idle, hostTransfer, hostRate, hostPacket, files
}

/// What a door does about a finding, from mildest to hardest.
package enum ClientResponse: UInt8, CaseIterable, Comparable, Sendable {
  case log
  /// Packets are dropped, or the socket is read less often.
  case throttle
  /// Also stands for a refused connection.
  case disconnect
  case block

  package static func < (left: ClientResponse, right: ClientResponse) -> Bool { left.rawValue < right.rawValue }
}

/// What a client's packet asks for.
package enum PacketKind: UInt8, CaseIterable, Sendable {
  case other, move, action, skill, item, chat, invite, storage, npc, name, emote, tick, staff
  /// Bytes that the door cannot split into packets. Each read counts as one packet.
  case unreadable

  package static let count: Int = allCases.count
}

/// All that is kept of a packet as evidence.
package struct PacketHeader: Hashable, Sendable {
  package var id: UInt16
  package var length: UInt16
  /// Before the finding.
  package var milliseconds: UInt32

  package init(id: UInt16, length: UInt16, milliseconds: UInt32) {
    self.id = id
    self.length = length
    self.milliseconds = milliseconds
  }
}

/// A failed check, with its evidence.
package struct ClientFinding: Hashable, Sendable {
  package static let headerLimit: Int = 32
  static let sizeLimit: Int = 64 + 8 * headerLimit

  package var check: ClientCheck
  package var response: ClientResponse
  /// In the unit of the check: a count, bytes, a rate per second, per cent or a set of `BotFeatures`.
  package var measured: UInt32
  package var limit: UInt32
  /// Of the packet that failed the check; 0 for none.
  package var packet: UInt16
  package var kind: PacketKind = .other
  /// Nil until a map-server has accepted the client's login.
  package var account: UInt32?
  package var address: ClientAddress?
  /// The map host, for checks of its output.
  package var host: HostID?
  /// The client's last packets, oldest first.
  package var headers: [PacketHeader] = []

  package init(_ check: ClientCheck, _ response: ClientResponse, measured: Int = 0, limit: Int = 0, packet: UInt16 = 0)
  {
    self.check = check
    self.response = response
    self.measured = UInt32(clamping: measured)
    self.limit = UInt32(clamping: limit)
    self.packet = packet
  }

  init(from reader: inout Reader) throws(WireError) {
    (check, response, kind) = try (reader.choice(), reader.choice(), reader.choice())
    (measured, limit, packet) = try (reader.u32(), reader.u32(), reader.u16())
    if try reader.u8() != 0 { account = try reader.u32() }
    if try reader.u8() != 0 { address = try ClientAddress(from: &reader) }
    if try reader.u8() != 0 { host = try reader.hostID() }
    for _ in 0..<(try reader.count(atMost: ClientFinding.headerLimit)) {
      headers.append(try PacketHeader(id: reader.u16(), length: reader.u16(), milliseconds: reader.u32()))
    }
  }

  func write(into writer: inout Writer) {
    assert(headers.count <= ClientFinding.headerLimit)
    writer.append([check.rawValue, response.rawValue, kind.rawValue])
    for field in [measured, limit] { writer.u32(field) }
    writer.u16(packet)
    writer.u8(account == nil ? 0 : 1)
    if let account { writer.u32(account) }
    writer.u8(address == nil ? 0 : 1)
    address?.write(into: &writer)
    writer.u8(host == nil ? 0 : 1)
    if let host { writer.hostID(host) }
    writer.varint(UInt64(headers.count))
    for header in headers {
      writer.u16(header.id)
      writer.u16(header.length)
      writer.u32(header.milliseconds)
    }
  }
}

/// Signs of a program behind the keyboard. Each one also occurs in honest play.
package struct BotFeatures: OptionSet, Sendable {
  /// Most intervals between actions equal the interval before.
  package static let repeating: BotFeatures = BotFeatures(rawValue: 1)
  /// The intervals take few distinct values.
  package static let uniform: BotFeatures = BotFeatures(rawValue: 2)
  package static let tireless: BotFeatures = BotFeatures(rawValue: 4)
  /// No chat, emotes or name lookups.
  package static let mute: BotFeatures = BotFeatures(rawValue: 8)

  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }
}

extension Reader {
  mutating func choice<Choice: RawRepresentable<UInt8>>() throws(WireError) -> Choice {
    guard let choice = Choice(rawValue: try u8()) else { throw .invalid }
    return choice
  }
}
