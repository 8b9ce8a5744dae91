import RathenaProtocol
import Wire

/// The few packets between players and servers that the stand-ins speak (PACKETVER 20211103, not obfuscated).
enum ClientPacket {
  // To the login-server, and its answers.
  static let logIn: UInt16 = 0x0064
  static let loggedIn: UInt16 = 0x0ac4
  /// In `loggedIn`.
  static let charServerListOffset: Int = 64
  static let loginRefused: UInt16 = 0x083e
  // To the char-server.
  static let enter: UInt16 = 0x0065
  static let choose: UInt16 = 0x0066
  static let ping: UInt16 = 0x0187
  static let askCharacters: UInt16 = 0x09a1
  static let chooseTown: UInt16 = 0x0841
  // From it.
  static let slots: UInt16 = 0x082d
  static let characters: UInt16 = 0x006b
  static let pages: UInt16 = 0x09a0
  static let bans: UInt16 = 0x020d
  static let pincode: UInt16 = 0x08b9
  static let characterPage: UInt16 = 0x0b72
  static let towns: UInt16 = 0x0840
  static let mapServer: UInt16 = 0x0ac5
  // To the map-server.
  static let enterMap: UInt16 = 0x0436
  static let enterMapSize: Int = 23
  static let loaded: UInt16 = 0x007d
  static let askTick: UInt16 = 0x0360
  static let walk: UInt16 = 0x035f
  static let say: UInt16 = 0x00f3
  static let restart: UInt16 = 0x00b2
  static let quit: UInt16 = 0x018a
  // From it.
  static let account: UInt16 = 0x0283
  static let entered: UInt16 = 0x02eb
  static let friends: UInt16 = 0x0201
  static let tick: UInt16 = 0x007f
  static let walks: UInt16 = 0x0087
  static let saidBySelf: UInt16 = 0x008e
  /// In a colour, by a script.
  static let saidByScript: UInt16 = 0x02c1
  static let saidByOther: UInt16 = 0x008d
  static let changeMap: UInt16 = 0x0091
  static let changeServer: UInt16 = 0x0ac7
  static let restarts: UInt16 = 0x00b3
  static let quits: UInt16 = 0x018b
  static let initialStatus: UInt16 = 0x00bd
  static let largeValue: UInt16 = 0x00b1
  static let inventoryBegins: UInt16 = 0x0b08
  static let inventoryItems: UInt16 = 0x0b09
  static let inventoryEnds: UInt16 = 0x0b0b
  static let dialogNext: UInt16 = 0x00b5
  static let dialogClose: UInt16 = 0x00b6
  static let dialogMenu: UInt16 = 0x00b7
  // From both.
  static let refused: UInt16 = 0x0081

  /// Codes of 0081.
  enum Refusal {
    static let serverClosed: UInt8 = 1
    static let someoneElseLoggedIn: UInt8 = 2
    static let stillOnline: UInt8 = 8
    static let byOperator: UInt8 = 15
  }

  /// Of 00b1.
  static let zeny: UInt16 = 20
  /// What follows a character's number in 006b and 0b72, and that.
  static let characterSize = 175

  /// In bytes, with the name of who says it.
  static let longestSentence = 255

  static let toCharServer = table("0065 17, 0066 3, 0187 6, 09a1 2, 0841 4")
  static let toMapServer = table("0436 23, 007d 2, 0360 6, 035f 5, 00f3 -1, 00b2 3, 018a 4, 0187 6")
  static let toClient: FrameTable = {
    guard let table = FrameTable.client(date: 2021_11_03) else { preconditionFailure("no packets of that date") }
    return table
  }()

  /// Presses Next, Close or Cancel. An open dialog blocks all other scripts for the player.
  static func dismissal(ofDialog packet: Frame) throws(WireError) -> [UInt8] {
    let isMenu = packet.command == dialogMenu
    let npc = try packet.u32(at: isMenu ? 4 : 2)
    return .written(7) {
      $0.u16(isMenu ? 0x00b8 : packet.command == dialogNext ? 0x00b9 : 0x0146)
      $0.u32(npc)
      if isMenu { $0.u8(0xff) }
    }
  }

  private static func table(_ text: String) -> FrameTable {
    let lines = text.split(separator: ",").map { $0.drop { $0 == " " } }.joined(separator: "\n")
    guard let table = FrameTable(clientPackets: lines) else { preconditionFailure("a wrong line of packets") }
    return table
  }
}

extension Writer {
  /// With the ending that clients know.
  mutating func clientMapName(_ map: LinkMapName) { linkText(map.description + ".gat", size: LinkMapName.size) }

  /// In 0ac5 and 0ac7: the address in network order, the port, unlike everywhere else, not; then an empty domain.
  mutating func clientAddress(_ address: LinkAddress) {
    u32(address.ipv4.byteSwapped)
    u16(address.port)
    zeros(128)
  }

  /// Ten bits each, and where he looks.
  mutating func cell(x: UInt16, y: UInt16) {
    u8(UInt8(truncatingIfNeeded: x >> 2))
    u8(UInt8(truncatingIfNeeded: x << 6 | (y >> 4) & 0x3f))
    u8(UInt8(truncatingIfNeeded: y << 4))
  }

  /// From one cell to another, in the middle of both.
  mutating func way(from: Place, to: Place) {
    u8(UInt8(truncatingIfNeeded: from.x >> 2))
    u8(UInt8(truncatingIfNeeded: from.x << 6 | (from.y >> 4) & 0x3f))
    u8(UInt8(truncatingIfNeeded: from.y << 4 | (to.x >> 6) & 0x0f))
    u8(UInt8(truncatingIfNeeded: to.x << 2 | (to.y >> 8) & 0x03))
    u8(UInt8(truncatingIfNeeded: to.y))
    u8(0x88)
  }

  mutating func refusal(_ code: UInt8) {
    u16(ClientPacket.refused)
    u8(code)
  }

  mutating func sentence(_ text: String) { append([UInt8](text.utf8) + [0]) }
}

extension Frame {
  func clientMapName(at offset: Int) throws(WireError) -> LinkMapName {
    let text = try mapName(at: offset).description
    guard text.hasSuffix(".gat"), let name = LinkMapName(String(text.dropLast(4))) else { throw .invalid }
    return name
  }

  func clientAddress(at offset: Int) throws(WireError) -> LinkAddress {
    LinkAddress(ipv4: try u32(at: offset).byteSwapped, port: try u16(at: offset + 4))
  }

  func cell(at offset: Int) throws(WireError) -> (x: UInt16, y: UInt16) {
    let bytes = [try u8(at: offset), try u8(at: offset + 1), try u8(at: offset + 2)].map(UInt16.init)
    return (bytes[0] << 2 | bytes[1] >> 6, (bytes[1] & 0x3f) << 4 | bytes[2] >> 4)
  }

  /// Where a way (0087) ends.
  func wayEnd(at offset: Int) throws(WireError) -> (x: UInt16, y: UInt16) {
    let bytes = [try u8(at: offset + 2), try u8(at: offset + 3), try u8(at: offset + 4)].map(UInt16.init)
    return ((bytes[0] & 0x0f) << 6 | bytes[1] >> 2, (bytes[1] & 0x03) << 8 | bytes[2])
  }

  /// Text to the end, without the zero.
  func sentence(from offset: Int) throws(WireError) -> String {
    String(decoding: try bytes(at: offset, count: count - offset).prefix { $0 != 0 }, as: UTF8.self)
  }
}
