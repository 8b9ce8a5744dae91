package import RathenaProtocol
import Wire

/// The map state of a fake map-server: on each map, a herd of bosses and a pile of the counted item.
package struct FakeField: Hashable, Sendable {
  /// On each map at the start. They never respawn.
  package static let bosses: UInt32 = 40
  /// For killing a boss, which also drops one item.
  package static let bounty: UInt32 = 100

  package struct Ground: Hashable, Sendable {
    package var kills: UInt32 = 0
    package var items: UInt32 = 0
    /// Drops, pick-ups, trades and kills so far, as a script variable would count them.
    package var deeds: UInt32 = 0
  }

  package private(set) var maps: [LinkMapName: Ground] = [:]

  subscript(map: LinkMapName) -> Ground {
    get { maps[map] ?? Ground() }
    set { maps[map] = newValue }
  }

  /// The records that differ from those of `earlier`, in key order.
  func changes(since earlier: FakeField) -> [MapRecordChange] {
    maps.keys.sorted().flatMap { map in
      FakeField.parts.compactMap { type, part in
        let count = self[map][keyPath: part]
        guard count != earlier[map][keyPath: part] else { return nil }
        // The count is field 3, which for a boss is its HP.
        let value = written(6) {
          $0.u8(3 << 3)
          $0.varint(UInt64(count))
        }
        return MapRecordChange(MapRecordKey(type, map: Array("\(map)".utf8), name: []), count == 0 ? nil : value)
      }
    }
  }

  /// False for a record that this field cannot use.
  mutating func restore(_ record: MapRecordChange) -> Bool {
    guard let map = LinkMapName(String(decoding: record.key.map, as: UTF8.self)),
      let part = FakeField.parts.first(where: { $0.type == record.key.type })?.part,
      let count = record.value?.withUnsafeBytes({ try? BossRecord($0).hp })
    else { return false }
    self[map][keyPath: part] = UInt32(clamping: count)
    return true
  }

  private static var parts: [(type: MapRecordType, part: WritableKeyPath<Ground, UInt32>)] {
    [(.boss, \.kills), (.groundItem, \.items), (.variable, \.deeds)]
  }
}
