/// What a client shows, as far as packets have told it. Times are those of `GameLoop.gameTime`.
struct GameView {
  struct Unit {
    let id: Int
    /// The job, monster or sprite.
    let kind: Int
    let name: String
    let isMonster: Bool
    /// Where it stands or is walking to.
    var x: Int
    var y: Int
    /// Bits for hiding, cloaking and similar.
    var options: Int
    let seenAt: Double
  }

  struct GroundItem {
    let id: Int
    let item: Int
    let amount: Int
    let x: Int
    let y: Int
  }

  /// Where the player stands or is walking to.
  private(set) var cell: (x: Int, y: Int) = (0, 0)
  /// When the client was last told to load a map.
  private(set) var enteredAt: Double = 0
  private(set) var units: [Int: Unit] = [:]
  private(set) var groundItems: [Int: GroundItem] = [:]
  /// The cells of traps, walls and similar skills.
  private(set) var groundSkills: [Int: (look: Int, x: Int, y: Int)] = [:]
  /// Titles of vending shops and buying stores, by account.
  private(set) var shops: [Int: String] = [:]
  private(set) var zeny: Int = 0
  /// When the cooldown of each skill ends.
  private(set) var cooldowns: [Int: Double] = [:]
  /// When an item of each kind last fell to the ground, and last disappeared from it.
  private(set) var drops: [Int: Double] = [:]
  private(set) var removals: [Int: Double] = [:]
  /// When a unit of each kind last died.
  private(set) var deaths: [Int: Double] = [:]
  /// When each announcement was last heard.
  private(set) var announcements: [String: Double] = [:]

  func unit(kind: Int) -> Unit? { units.values.first { $0.kind == kind } }
  func unit(named name: String) -> Unit? { units.values.first { $0.name == name } }
  func groundItem(_ item: Int) -> GroundItem? { groundItems.values.first { $0.item == item } }

  mutating func apply(_ packet: GamePacket, at now: Double) {
    let subject = packet.u32(at: 2)
    switch packet.id {
    case 0x0091, 0x02eb:
      (units, groundItems, groundSkills, shops) = ([:], [:], [:], [:])
      enteredAt = now
      cell = packet.id == 0x0091 ? (packet.u16(at: 18), packet.u16(at: 20)) : packet.cell(at: 6)
    case 0x0087: cell = packet.destination(at: 6)
    case 0x0086:
      let (x, y) = packet.destination(at: 6)
      units[subject]?.x = x
      units[subject]?.y = y
    case 0x09fd, 0x09fe, 0x09ff: addUnit(packet, at: now)
    case 0x0229: units[subject]?.options = packet.u32(at: 10)
    case 0x0080:
      if let unit = units.removeValue(forKey: subject), packet.u8(at: 6) == 1 { deaths[unit.kind] = now }
      shops[subject] = nil
    case 0x009d: addGroundItem(packet, place: 11, amount: 15)
    case 0x0add:
      addGroundItem(packet, place: 13, amount: 19)
      drops[packet.u32(at: 6)] = now
    case 0x00a1: if let removed = groundItems.removeValue(forKey: subject) { removals[removed.item] = now }
    case 0x09ca: groundSkills[packet.u32(at: 4)] = (packet.u32(at: 16), packet.u16(at: 12), packet.u16(at: 14))
    case 0x0120: groundSkills[subject] = nil
    case 0x0131, 0x0814: shops[subject] = packet.text(at: 6)
    case 0x0132, 0x0816: shops[subject] = nil
    case 0x0b72 where packet.bytes.count > 20: zeny = packet.u32(at: 16)
    case 0x00b1 where packet.u16(at: 2) == 20: zeny = packet.u32(at: 4)
    case 0x043d: cooldowns[packet.u16(at: 2)] = now + Double(packet.u32(at: 4)) / 1_000
    case 0x009a: announcements[packet.text(at: 4)] = now
    default: break
    }
  }

  private mutating func addUnit(_ packet: GamePacket, at now: Double) {
    let (x, y) = packet.id == 0x09fd ? packet.destination(at: 67) : packet.cell(at: 63)
    let id = packet.u32(at: 5)
    units[id] = Unit(
      id: id, kind: packet.u16(at: 23), name: packet.text(at: max(0, packet.bytes.count - 24)),
      isMonster: packet.u8(at: 4) == 5, x: x, y: y, options: packet.u32(at: 19), seenAt: units[id]?.seenAt ?? now)
  }

  private mutating func addGroundItem(_ packet: GamePacket, place: Int, amount: Int) {
    let id = packet.u32(at: 2)
    groundItems[id] = GroundItem(
      id: id, item: packet.u32(at: 6), amount: packet.u16(at: amount), x: packet.u16(at: place),
      y: packet.u16(at: place + 2))
  }
}
