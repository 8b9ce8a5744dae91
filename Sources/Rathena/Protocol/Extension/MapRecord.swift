package import Wire

/// What a record of map state describes. Records of other types are stored and restored all the same.
package enum MapRecordType: UInt8, CaseIterable, Sendable {
  case boss = 1
  case monster, groundItem, variable, npc, map, market, world, instance, shop, player, waitingScript, boundItem

  /// Restored even when the rest of the state is in doubt.
  package var isEssential: Bool { self == .boss || self == .variable }
}

/// Names a record by type, map and name, which stay the same in every map-server.
package struct MapRecordKey: Hashable, Comparable, Sendable {
  package let rawType: UInt8
  package let map: [UInt8]
  package let name: [UInt8]

  package init(_ type: MapRecordType, map: [UInt8] = [], name: [UInt8]) {
    precondition(map.count <= UInt8.max && name.count <= UInt8.max, "a key's parts have a length byte")
    (rawType, self.map, self.name) = (type.rawValue, map, name)
  }

  package init(from reader: inout Reader) throws(WireError) {
    rawType = try reader.u8()
    (map, name) = try (reader.shortBytes(), reader.shortBytes())
  }

  package var type: MapRecordType? { MapRecordType(rawValue: rawType) }
  package var size: Int { 3 + map.count + name.count }

  package func write(into writer: inout Writer) {
    writer.u8(rawType)
    for part in [map, name] { writer.shortBytes(part) }
  }

  package static func < (left: MapRecordKey, right: MapRecordKey) -> Bool {
    if left.rawType != right.rawType { return left.rawType < right.rawType }
    if left.map != right.map { return left.map.lexicographicallyPrecedes(right.map) }
    return left.name.lexicographicallyPrecedes(right.name)
  }
}

/// A record's new value, or its removal.
package struct MapRecordChange: Hashable, Sendable {
  package static let valueLimit: Int = 60_000
  private static let lootField: UInt64 = 15

  package let key: MapRecordKey
  package let value: [UInt8]?

  package init(_ key: MapRecordKey, _ value: [UInt8]?) {
    self.key = key
    self.value = value
  }

  /// An upper bound for the change in a message or a journal entry.
  package var size: Int { ExtensionMessage.headerSize + key.size + (value?.count ?? 0) }

  /// Nil for an item on the ground. A monster loses what it has picked up.
  package var withoutDroppedItems: MapRecordChange? {
    guard key.type != .groundItem else { return nil }
    guard key.type == .monster || key.type == .boss, let value, var fields = try? RecordFields(bytes: value),
      fields.lists.removeValue(forKey: MapRecordChange.lootField) != nil
    else { return self }
    return MapRecordChange(key, fields.encoded)
  }
}

/// The fields of a boss record that the node shows to operators.
package struct BossRecord: Hashable, Sendable {
  /// Untrusted bytes.
  package let name: [UInt8]
  /// Unix milliseconds. Nil while the boss lives.
  package let respawnTime: UInt64?
  package let hp: UInt64
  package let maximumHP: UInt64
  package let x: UInt64
  package let y: UInt64

  package init(_ value: UnsafeRawBufferPointer) throws(WireError) {
    let fields = try RecordFields(value)
    func number(_ field: UInt64) -> UInt64 { fields.numbers[field] ?? 0 }
    (name, respawnTime) = (fields.texts[1] ?? [], number(2) == 0 ? nil : number(2))
    (hp, maximumHP, x, y) = (number(3), number(4), number(5), number(6))
  }
}
