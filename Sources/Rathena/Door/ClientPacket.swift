import RathenaProtocol
import Wire

/// Packets between client and map-server that a door must know. They are the same in all versions of `FrameTable.client`.
enum ClientPacket {
  // Of the client.
  static let enter: UInt16 = 0x0436
  static let loadEnd: UInt16 = 0x007d
  static let askTick: UInt16 = 0x0360
  static let ping: UInt16 = 0x0b1c
  static let useSkill: UInt16 = 0x0438
  static let useSkillAt: UInt16 = 0x0366
  static let guildTalk: UInt16 = 0x017e

  // Of the map-server.
  static let tick: UInt16 = 0x007f
  static let vanished: UInt16 = 0x0080
  static let dismissal: UInt16 = 0x0081
  /// The reason in a dismissal that clients show as a disconnect by the staff.
  static let dismissedByStaff: UInt8 = 15
  static let walks: UInt16 = 0x0087
  static let stops: UInt16 = 0x0088
  static let mapChange: UInt16 = 0x0091
  static let mapChangeSize: Int = 22
  static let parameter: UInt16 = 0x00b0
  static let charSelectAnswer: UInt16 = 0x00b3
  static let resurrected: UInt16 = 0x0148
  static let quitAnswer: UInt16 = 0x018b
  static let skillDamage: UInt16 = 0x01de
  static let jumps: UInt16 = 0x01ff
  static let accountID: UInt16 = 0x0283
  static let accepted: UInt16 = 0x02eb
  static let damage: UInt16 = 0x08c8
  static let slides: UInt16 = 0x08d2
  static let otherServer: UInt16 = 0x0ac7
  static let otherServerSize: Int = 156
  static let otherServerBefore2017: UInt16 = 0x0092
  static let inventorySize: UInt16 = 0x0b18
  /// The character's attributes; follows the map-server's login steps.
  static let initialStatus: UInt16 = 0x00bd
  static let openWindow: UInt16 = 0x0ae2
  static let statusIcon: UInt16 = 0x0196
  static let timedStatusIcon: UInt16 = 0x0983
  static let partyRules: UInt16 = 0x07d8
  static let ownGuild: UInt16 = 0x016c
  static let newMail: UInt16 = 0x09e7
  static let quests: UInt16 = 0x09f8
  static let achievements: UInt16 = 0x0a23
  static let achievement: UInt16 = 0x0a24
  static let experience: UInt16 = 0x0acb
  static let attendanceWindow: UInt8 = 7

  /// The first packet has account, character and login id at these places since 2012, however long it is and whatever id it
  /// has.
  static func player(inFirst bytes: UnsafeRawBufferPointer) throws(WireError) -> DoorPlayer {
    var reader = Reader(bytes)
    _ = try reader.u16()
    let key = PlayerKey(account: try reader.u32(), character: try reader.u32())
    return DoorPlayer(key: key, loginID1: try reader.u32())
  }

  static func command(of packet: UnsafeRawBufferPointer) -> UInt16? {
    var reader = Reader(packet)
    return try? reader.u16()
  }

  /// A unit that walks, appears or stands. That is most of a crowd's output, and a door needs nothing from it.
  static func describesUnit(_ packet: UnsafeRawBufferPointer) -> Bool { packet[1] == 0x09 && packet[0] >= 0xfd }

  /// Writes a packet of a client for its map-server. A stock one cuts the last letter off what is said in a guild when it tells
  /// other map-servers (`clif_parse_GuildMessage` counts no terminator), so that gets a space behind it.
  static func pass(_ packet: UnsafeRawBufferPointer, into writer: inout Writer) {
    // No map-server takes a longer sentence (`CHAT_SIZE_MAX`).
    guard command(of: packet) == guildTalk, (5..<256).contains(packet.count) else { return writer.append(packet) }
    let end = packet.dropFirst(4).firstIndex(of: 0) ?? packet.count
    writer.u16(guildTalk)
    writer.u16(UInt16(end + 1))
    writer.append(UnsafeRawBufferPointer(rebasing: packet[4..<end]))
    writer.u8(UInt8(ascii: " "))
  }

  static func bytes(of command: UInt16) -> [UInt8] {
    [UInt8(truncatingIfNeeded: command), UInt8(truncatingIfNeeded: command >> 8)]
  }
}

extension Frame {
  /// Three bytes: 10 bits x, 10 bits y, 4 bits direction.
  func packedPlace(at offset: Int) throws(WireError) -> (x: UInt16, y: UInt16) {
    let bytes = try (u8(at: offset), u8(at: offset + 1), u8(at: offset + 2))
    return (
      UInt16(bytes.0) << 2 | UInt16(bytes.1) >> 6, (UInt16(bytes.1) & 0x3f) << 4 | UInt16(bytes.2) >> 4
    )
  }

  /// Where a walk ends: six bytes with both ends, 10 bits each number.
  func packedWalkEnd(at offset: Int) throws(WireError) -> (x: UInt16, y: UInt16) {
    let bytes = try (u8(at: offset + 2), u8(at: offset + 3), u8(at: offset + 4))
    return ((UInt16(bytes.0) & 0x0f) << 6 | UInt16(bytes.1) >> 2, (UInt16(bytes.1) & 0x03) << 8 | UInt16(bytes.2))
  }

  /// Clients know maps with ".gat".
  func clientMapName(at offset: Int) throws(WireError) -> LinkMapName {
    guard let name = try mapName(at: offset).ofClient else { throw .invalid }
    return name
  }
}

extension LinkMapName {
  private static let suffix = ".gat"

  /// As a client has it, without its ".gat"; nil when nothing is left.
  var ofClient: LinkMapName? {
    let text = description
    return LinkMapName(text.hasSuffix(LinkMapName.suffix) ? String(text.dropLast(LinkMapName.suffix.count)) : text)
  }
}

extension Writer {
  /// 0091, 22 bytes.
  mutating func mapChangePacket(_ place: DoorPlace) {
    command(ClientPacket.mapChange)
    linkText("\(place.map).gat", size: LinkMapName.size)
    u16(place.x)
    u16(place.y)
  }

  /// 0ac7. The address is in network order and the port is not. The empty rest is for a host name.
  mutating func otherServerPacket(_ place: DoorPlace, _ address: LinkAddress) {
    command(ClientPacket.otherServer)
    linkText("\(place.map).gat", size: LinkMapName.size)
    u16(place.x)
    u16(place.y)
    u32(address.ipv4.byteSwapped)
    u16(address.port)
    zeros(ClientPacket.otherServerSize - 28)
  }

  /// 007f, 6 bytes.
  mutating func tickPacket(_ tick: UInt32) {
    command(ClientPacket.tick)
    u32(tick)
  }
}
