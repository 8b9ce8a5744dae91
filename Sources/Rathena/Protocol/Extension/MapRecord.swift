package import Wire

/// What a record of map state describes. Records of other types are stored and restored all the same.
package enum MapRecordType: UInt8, CaseIterable, Sendable {
  case boss = 1
  case monster, groundItem, variable, npc, map, market, world, instance, shop, player, waitingScript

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
    map = [UInt8](try reader.take(Int(try reader.u8())))
    name = [UInt8](try reader.take(Int(try reader.u8())))
  }

  package var type: MapRecordType? { MapRecordType(rawValue: rawType) }
  package var size: Int { 3 + map.count + name.count }

  package func write(into writer: inout Writer) {
    writer.u8(rawType)
    for part in [map, name] {
      writer.u8(UInt8(part.count))
      writer.append(part)
    }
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

  package let key: MapRecordKey
  package let value: [UInt8]?

  package init(_ key: MapRecordKey, _ value: [UInt8]?) {
    self.key = key
    self.value = value
  }

  /// An upper bound for the change in a message or a journal entry.
  package var size: Int { ExtensionMessage.headerSize + key.size + (value?.count ?? 0) }
}

/// The fields of a boss record that the node shows to operators.
package struct BossRecord: Hashable, Sendable {
  /// Untrusted bytes.
  package private(set) var name: [UInt8] = []
  /// Unix milliseconds. Nil while the boss lives.
  package private(set) var respawnTime: UInt64?
  package private(set) var hp: UInt64 = 0
  package private(set) var maximumHP: UInt64 = 0
  package private(set) var x: UInt64 = 0
  package private(set) var y: UInt64 = 0

  package init(_ value: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(value)
    while !reader.isAtEnd {
      let tag = try reader.varint()
      switch tag & 7 {
      case 0: set(field: tag >> 3, to: try reader.varint())
      case 2:
        let bytes = try reader.take(try reader.count(atMost: MapRecordChange.valueLimit))
        if tag >> 3 == 1 { name = [UInt8](bytes) }
      default: throw .invalid
      }
    }
  }

  private mutating func set(field: UInt64, to number: UInt64) {
    switch field {
    case 2: respawnTime = number == 0 ? nil : number
    case 3: hp = number
    case 4: maximumHP = number
    case 5: x = number
    case 6: y = number
    default: break
    }
  }
}
