package import RathenaProtocol
import Wire

/// A cell of a map.
package struct Place: Hashable, Sendable {
  package var map: LinkMapName
  package var x: UInt16
  package var y: UInt16

  package init(map: LinkMapName, x: UInt16, y: UInt16) {
    self.map = map
    self.x = x
    self.y = y
  }
}

/// What the stand-ins know of a character: enough to see whether something was lost. Zeny and place are saved by 2b01, items
/// by 308b, the counter by 3004.
package struct GameCharacter: Hashable, Sendable {
  /// The item whose number is counted: a red potion.
  package static let countedItem: UInt32 = 501
  /// The item that is bound to the guild: an orange potion.
  static let boundItem: UInt32 = 502

  package let player: PlayerKey
  package var name: String
  package var place: Place
  package var savePoint: Place
  /// The last byte of the save point's name field. rAthena copies the struct whole and clears the byte with `savepoint`.
  var savePointPadding: UInt8 = 0
  package var zeny: UInt32 = 0
  /// Pieces of the counted item in his inventory.
  package var items: UInt16 = 0
  package var boundItems: UInt16 = 0
  package var cartItems: UInt16 = 0
  /// A script's variable of his.
  package var counter: UInt32 = 0
  /// When this status was saved, in tenths of a millisecond, or 0. It travels in the field for SP.
  package var stamp: UInt32 = 0
  /// Set by the login event, and cleared by the logout event. It travels in the field behind the stamp.
  package var isLoggedIn: Bool = false
  fileprivate static let stampOffset: Int = 68
  static let counterName = "counter"

  package init(player: PlayerKey, name: String, place: Place) {
    self.player = player
    self.name = name
    self.place = place
    savePoint = place
  }

  /// The one character that an account has from the beginning: 150000 for account 2000000, and so on.
  package static func firstCharacter(of account: UInt32) -> UInt32 { account &- 1_850_000 }

  /// From the status in a 2afd or 2b01. What he carries is not in it.
  init(_ status: CharStatus) throws(WireError) {
    player = PlayerKey(account: try status.account, character: try status.character)
    name = String(decoding: try status.name.prefix { $0 != 0 }, as: UTF8.self)
    place = Place(map: try status.lastMap, x: try status.lastX, y: try status.lastY)
    savePoint = Place(map: try status.saveMap, x: try status.saveX, y: try status.saveY)
    savePointPadding = try status.bytes[279]
    zeny = try status.zeny
    stamp = try status.bytes.loadUnaligned(fromByteOffset: GameCharacter.stampOffset, as: UInt32.self)
    isLoggedIn = try status.bytes[GameCharacter.stampOffset + 4] == 1
  }

  package static func stamp(at time: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: time / 100_000) }

  /// Nil unless the frame is a 2b01.
  package static func stamp(ofSave bytes: [UInt8]) -> UInt32? {
    bytes.withUnsafeBytes { bytes in
      guard Command.of(bytes) == Command.saveCharacter else { return nil }
      return try? GameCharacter(SaveFrame(Frame(bytes, table: .toCharServer)).status).stamp
    }
  }
}

extension Writer {
  /// `mmo_charstatus` of PACKETVER 20211103.
  mutating func status(of character: GameCharacter) {
    let start = count
    func gap(to offset: Int) -> Int { offset - (count - start) }
    u32(character.player.character)
    u32(character.player.account)
    zeros(gap(to: 40))
    u32(character.zeny)
    zeros(gap(to: 60))
    u32(40)  // hit points: alive
    zeros(gap(to: GameCharacter.stampOffset))
    u32(character.stamp)
    u8(character.isLoggedIn ? 1 : 0)
    zeros(gap(to: 169))
    linkText(character.name, size: 24)
    zeros(gap(to: 196))
    u32(1)  // base level
    zeros(gap(to: 238))
    place(character.place)
    zeros(gap(to: 264))
    linkText(character.savePoint.map.description, size: LinkMapName.size - 1)
    u8(character.savePointPadding)
    u16(character.savePoint.x)
    u16(character.savePoint.y)
    zeros(gap(to: CharStatus.usualSize))
  }

  private mutating func place(_ place: Place) {
    linkMapName(place.map)
    u16(place.x)
    u16(place.y)
  }
}

/// What 308a asks for, 388a answers and 308b saves.
enum StorageKind: UInt8, CaseIterable {
  case inventory = 1
  case cart = 2
  case storage = 3

  /// `s_storage`, a raw C struct.
  static let size = 46_224
  private static let itemsOffset = 24
  static let itemSize = 77

  var capacity: UInt32 {
    switch self {
    case .inventory: 200
    case .cart: 100
    case .storage: 600
    }
  }

  /// How many of the counted and of the bound item are in a struct at `start`.
  static func content(of frame: Frame, at start: Int) throws(WireError) -> (items: UInt16, bound: UInt16) {
    var count: (items: UInt16, bound: UInt16) = (0, 0)
    for offset in stride(from: start + itemsOffset, to: start + size - itemSize + 1, by: itemSize) {
      switch try frame.u32(at: offset + 4) {
      case GameCharacter.countedItem: count.items &+= try frame.u16(at: offset + 8)
      case GameCharacter.boundItem: count.bound &+= try frame.u16(at: offset + 8)
      default: break
      }
    }
    return count
  }
}

extension Writer {
  /// 308a.
  mutating func request(for kind: StorageKind, of player: PlayerKey) {
    command(Command.askStorage)
    u8(kind.rawValue)
    u32(player.account)
    u32(player.character)
    u8(0)
    u8(3)
  }

  /// The account's storage is always empty.
  mutating func storage(_ kind: StorageKind, of player: PlayerKey, carrying character: GameCharacter?) {
    let carrier: GameCharacter? = kind == .inventory ? character : nil
    storage(
      of: kind == .storage ? player.account : player.character, table: UInt32(kind.rawValue), capacity: kind.capacity,
      items: (kind == .cart ? character?.cartItems : carrier?.items) ?? 0, bound: carrier?.boundItems ?? 0)
  }

  mutating func storage(of owner: UInt32, table: UInt32, capacity: UInt32, items: UInt16 = 0, bound: UInt16) {
    let start = count
    u16(0)
    u16(min(items, 1) + min(bound, 1))
    u32(0)
    u32(owner)
    u32(table)
    u32(capacity)
    u32(3)
    if items > 0 { item(GameCharacter.countedItem, amount: items) }
    if bound > 0 { item(GameCharacter.boundItem, amount: bound) }
    zeros(StorageKind.size - (count - start))
  }

  mutating func item(_ id: UInt32, amount: UInt16) {
    u32(1)  // its row
    u32(id)
    u16(amount)
    zeros(StorageKind.itemSize - 10)
  }
}

/// A number among the variables of a character, in 3004 and 3804.
enum Registry {
  /// Kinds of 3005 and 3804: of the character, of his account here, of his account everywhere.
  static let kinds: [UInt8] = [3, 2, 1]
  static let ofCharacter: UInt8 = 3
  /// Of the counter, with the name's zero.
  static let entrySize = 1 + GameCharacter.counterName.utf8.count + 1 + 4 + 8

  /// The counter in a 3004, nil when it is not among what has changed.
  static func counter(inSave frame: Frame) throws(WireError) -> UInt32? {
    var offset = 14
    var found: UInt32?
    for _ in 0..<(try frame.u16(at: 12)) {
      let (name, next) = try self.name(in: frame, at: offset)
      offset = next
      // 0 number, 1 no number any more, 2 text, 3 no text any more.
      let kind = try frame.u8(at: offset)
      offset += 1
      if name == GameCharacter.counterName, kind < 2 { found = kind == 0 ? try frame.u32(at: offset) : 0 }
      switch kind {
      case 0: offset += 8
      case 2: offset += 1 + Int(try frame.u8(at: offset))
      default: break
      }
    }
    return found
  }

  /// The counter in a 3804 of numbers.
  static func counter(inAnswer frame: Frame) throws(WireError) -> UInt32? {
    var offset = 16
    var found: UInt32?
    for _ in 0..<(try frame.u16(at: 14)) {
      let (name, next) = try self.name(in: frame, at: offset)
      if name == GameCharacter.counterName { found = try frame.u32(at: next) }
      offset = next + 8
    }
    return found
  }

  /// With its index behind it, which no variable here has.
  private static func name(in frame: Frame, at offset: Int) throws(WireError) -> (name: String, next: Int) {
    let length = Int(try frame.u8(at: offset))
    let name = String(decoding: try frame.bytes(at: offset + 1, count: length).prefix { $0 != 0 }, as: UTF8.self)
    return (name, offset + 1 + length + 4)
  }
}

extension Writer {
  mutating func counterName() {
    let size = GameCharacter.counterName.utf8.count + 1
    u8(UInt8(size))
    linkText(GameCharacter.counterName, size: size)
    u32(0)
  }
}
