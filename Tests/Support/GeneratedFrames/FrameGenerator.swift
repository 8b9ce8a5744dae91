package import RathenaProtocol
import Wire

/// Makes frames from the catalogue's fields: valid ones of a visitor, and the same with a few fields out of place.
package struct FrameGenerator {
  private typealias Field = RecordLayout.Field

  private static let edges: [Int64] = [
    0, 1, 2, -1, 0x7f, 0x80, 0xff, 0x100, 0x7fff, 0x8000, 0xffff, 0x1_0000, 0x100_0000, 0x7fff_ffff, 0x8000_0000,
    0x1_0000_0000, .max, .min,
  ]
  private static let oddTexts: [[UInt8]] =
    ["", "a'b", "a\\", "\"", "%s%n", "twelve_bytes"].map { Array($0.utf8) } + [[0xb3, 0x5c, 0xff]]
  private static let oddVariables: [String] = [
    "", "Zeny", "bankvault", "BaseLevel", ".npc", ".@local", "'instance", "$global", "#CASHPOINTS", "#BankVault", "a'b",
    String(repeating: "n", count: 33), String(repeating: "'", count: 200),
  ]

  /// What valid frames have in the fields of these names. `struct.member` goes before `member`.
  package var values: [String: Int64] = [
    "final": 0, "partner_id": 0, "father": 0, "mother": 0, "child": 0, "equip": 0, "equipSwitch": 0, "card": 0,
    "expire_time": 0, "delete_date": 0, "unban_time": 0, "rename": 0, "option": 0, "stor_id": 0, "s_skill.flag": 0,
    "s_item_randomoption.id": 0, "nameid": 909, "x": 150, "y": 150, "hp": 40, "inventory_slots": 100, "tick": 60_000,
    "guild_skill": 10_000, "s_pet.class_": 1_002, "s_homunculus.class_": 6_001, "s_mercenary.class_": 6_017,
    "s_elemental.class_": 2_114, "party_id": 0, "guild_id": 0, "pet_id": 0, "hom_id": 0, "mer_id": 0, "ele_id": 0,
    "unique_id": 0, "source": 1_002,
  ]
  /// Ids of other players and their things, which odd frames try.
  package var foreignIDs: [Int64] = []
  /// The number of items, skills and other records in each array or list. Nil for a few.
  package var fill: Int?
  private let layouts: FrameLayouts
  private let table: FrameTable
  private var chance: Chance
  private var name: [UInt8] = []
  private var bytes: [UInt8] = []
  /// Of the current frame, with offsets from its start.
  private var leaves: [Field] = []

  package init(_ dialect: LinkDialect, seed: UInt64) {
    (layouts, table, chance) = (dialect.fields, dialect.toCharServer, Chance(seed: seed))
  }

  package mutating func visit(_ player: PlayerKey, name: String) {
    self.name = Array(name.utf8)
    values["account_id"] = Int64(player.account)
    for field in ["char_id", "send_id", "dest_id", "seller_id"] { values[field] = Int64(player.character) }
  }

  /// Later frames use the ids that the char-server hands out.
  package mutating func learn(answer: Frame) {
    let places: [UInt16: (offset: Int, fields: [String])] = [
      0x3820: (11, ["party_id"]), 0x3830: (6, ["guild_id"]), 0x3849: (6, ["mail_id"]), 0x3851: (4, ["auction"]),
      0x3870: (5, ["mercenary_id", "mer_id"]), 0x387c: (5, ["elemental_id", "ele_id"]), 0x3881: (17, ["pet_id"]),
      0x3890: (33, ["hom_id"]),
    ]
    guard let (offset, fields) = places[answer.command], let id = try? answer.u32(at: offset), id != 0 else { return }
    for field in fields { values[field] = Int64(id) }
  }

  /// - Parameter oddities: how many fields get a value at or beyond their limits.
  package mutating func frame(_ command: UInt16, oddities: Int = 0) -> [UInt8] {
    guard let row = layouts[command] else { preconditionFailure("the catalogue has no such row") }
    (bytes, leaves) = ([], [])
    append(row.head)
    appendTail(of: row, command: command, isOdd: oddities > 0)
    // A new companion has no id, and the founder of a guild has position 0.
    let zero = [0x3070: "mercenary_id", 0x307c: "elemental_id", 0x3090: "hom_id", 0x3030: "position"][Int(command)]
    for field in leaves where field.name == zero { put(0, in: field) }
    for _ in 0..<oddities { spoil(pick(leaves)) }
    if case .fixed(let length) = table.length(of: command) {
      bytes += repeatElement(0, count: max(0, length - bytes.count))
    } else {
      if oddities > 0, chance.happens(0.02) {
        bytes = Array((bytes + bytes).prefix(min(FrameTable.largest, 4 + chance.below(bytes.count + 64))))
      }
      bytes.overwrite(at: 2) { [count = bytes.count] in $0.u16(UInt16(count)) }
    }
    bytes.overwrite(at: 0) { $0.u16(command) }
    return bytes
  }

  private mutating func appendTail(of row: FrameLayouts.Row, command: UInt16, isOdd: Bool) {
    let count = fill ?? chance.below(4)
    switch row.tail {
    case .nothing: break
    case .opaque: bytes += repeatElement(0, count: 6)
    case .line:
      var field = row.head.fields[0]
      let line = name + (command == 0x3033 ? "\0" : " : hello\0").utf8
      (field.offset, field.size) = (bytes.count, line.count)
      leaves.append(field)
      bytes += line
    case .record(let record): append(record)
    case .list(let record, let isCounted):
      if isCounted, let counter = row.head.fields.last { put(Int64(count), in: counter) }
      for index in 0..<count { append(record, index: index) }
    case .variables:
      if let counter = row.head.fields.last { put(Int64(count), in: counter) }
      for _ in 0..<count { appendVariable(isOdd: isOdd && chance.happens(0.5)) }
    }
  }

  private mutating func appendVariable(isOdd: Bool) {
    let name = pick(
      isOdd ? FrameGenerator.oddVariables : ["quest", "#visits", "##votes", "note$", "#note$", "##note$"])
    bytes += [UInt8(name.utf8.count + 1)] + name.utf8 + [0, UInt8(chance.below(2)), 0, 0, 0]
    guard name.hasSuffix("$") || isOdd && chance.happens(0.2) else {
      let value = pick(FrameGenerator.edges)
      return bytes += [0] + written(8) { $0.integer(value) }
    }
    let text = isOdd ? [UInt8](repeating: 0x27, count: 255) : pick(FrameGenerator.oddTexts) + [0]
    bytes += [2, UInt8(text.count)] + text
  }

  private mutating func append(_ record: RecordLayout, index: Int = 0) {
    bytes += [UInt8](repeating: 0, count: record.size)
    write(record, at: bytes.count - record.size, index: index)
  }

  private mutating func write(_ record: RecordLayout, at start: Int, index: Int) {
    for var field in record.fields {
      for (place, offset) in field.offsets.prefix(field.count == nil ? 1 : fill ?? 2).enumerated() {
        field.offset = start + offset
        switch field.content {
        case .record(let inner):
          write(inner, at: field.offset, index: place)
          continue
        case .number(let type):
          let isKey = record.isUnique && record.key?.offset == offset
          let value = isKey ? key(of: record, index) : values["\(record.name).\(field.name)"] ?? values[field.name]
          let range = type.range ?? .min ... .max
          put(min(max(value ?? Int64(chance.below(4)), range.lowerBound), range.upperBound), in: field)
        case .text: put(field.name.hasSuffix("name") ? name : Array("T\(chance.below(1_000_000))".utf8), in: field)
        case .mapName: put(Array("prontera".utf8), in: field)
        case .opaque: break
        }
        leaves.append(field)
      }
    }
  }

  /// Ids that upstream's databases have.
  private func key(of record: RecordLayout, _ index: Int) -> Int64 {
    Int64((["quest": 1_000, "achievement": 110_000, "status_change_data": 30][record.name] ?? 1) + index)
  }

  private mutating func spoil(_ field: Field) {
    guard case .number(let type) = field.content else {
      return put(
        chance.happens(0.5) ? pick(FrameGenerator.oddTexts) : Array(repeating: 0x27, count: field.size), in: field)
    }
    let ends = type.range.map { [$0.lowerBound - 1, $0.upperBound, $0.upperBound &+ 1] } ?? []
    let random = [Int64(truncatingIfNeeded: chance.next()), Int64(chance.below(1_000))]
    put(pick(pick([FrameGenerator.edges, ends + random, foreignIDs + [0]])), in: field)
  }

  private mutating func pick<Value>(_ values: [Value]) -> Value { values[chance.below(values.count)] }

  private mutating func put(_ value: Int64, in field: Field) {
    for index in 0..<field.size { bytes[field.offset + index] = UInt8(truncatingIfNeeded: value >> (8 * index)) }
  }

  private mutating func put(_ content: [UInt8], in field: Field) {
    for index in 0..<field.size { bytes[field.offset + index] = index < content.count ? content[index] : 0 }
  }
}
