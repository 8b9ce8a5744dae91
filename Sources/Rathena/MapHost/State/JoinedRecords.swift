package import RathenaProtocol
package import Wire

/// Makes one shard's records out of those of two. Most keys name a map, so few are in both.
package enum JoinedRecords {
  private static let tab: UInt8 = UInt8(ascii: "\t")
  /// Lists, and numbers that only rise.
  private static let summaries: Set<String> = [
    "clock", "instance ids", "instance witnesses", "scripts", "spawners", "sql time",
  ]
  private static let battleGroups: Set<[UInt8]> = Set(["@team", "@seat"].map { Array($0.utf8) })

  /// The changes to the heir's records. Repeating them changes nothing.
  ///
  /// - Returns: also the number of records that have no place beside the heir's.
  package static func changes(to own: [MapRecordChange], adding others: [MapRecordChange], of shard: ShardID)
    -> (changes: [MapRecordChange], dropped: Int)
  {
    let values = Dictionary(own.compactMap { record in record.value.map { (record.key, $0) } }) { $1 }
    // Scripts hold the ids of battleground teams, so a team cannot get another one.
    let hasTeamClash: Bool = others.contains {
      battleGroups.contains($0.key.map) && values[$0.key] != nil && values[$0.key] != $0.value
    }
    // The next map-server publishes the calls of the whole shard.
    var changes: [MapRecordChange] = own.filter { isStartUpCall($0.key) }.map { MapRecordChange($0.key, nil) }
    var dropped: Int = 0
    for record in others where !isStartUpCall(record.key) {
      guard let value = record.value, values[record.key] != value else { continue }
      if hasTeamClash, battleGroups.contains(record.key.map) {
        dropped += 1
      } else if let known = values[record.key] {
        changes += resolve(record.key, own: known, other: value, of: shard).map { [$0] } ?? []
      } else {
        changes.append(record)
      }
    }
    return (changes, dropped)
  }

  /// Nil keeps the heir's record.
  private static func resolve(_ key: MapRecordKey, own: [UInt8], other: [UInt8], of shard: ShardID) -> MapRecordChange?
  {
    guard let type = key.type else { return nil }
    if isNumbered(key) {
      let name: [UInt8] = key.name + "@\(shard)".utf8
      return MapRecordChange(MapRecordKey(type, map: key.map, name: Array(name.prefix(Int(UInt8.max)))), other)
    }
    guard var fields = try? RecordFields(bytes: own), let others = try? RecordFields(bytes: other) else { return nil }
    guard type == .world, summaries.contains(aspect(of: key)) else {
      return rank(of: key, others) > rank(of: key, fields) ? MapRecordChange(key, other) : nil
    }
    fields.numbers.merge(others.numbers, uniquingKeysWith: max)
    fields.lists.merge(others.lists) { known, new in known + new.filter { !known.contains($0) } }
    let merged: [UInt8] = fields.encoded
    return merged.count <= MapRecordChange.valueLimit ? MapRecordChange(key, merged) : nil
  }

  /// Every shard has the NPCs without a map and the templates. The shard where play has changed one knows best.
  private static func rank(of key: MapRecordKey, _ fields: RecordFields) -> Int {
    let isLedger: Bool = [.npc, .map, .market].contains(key.type) || aspect(of: key) == "command"
    let isRunningTimer: Bool = aspect(of: key) == "timer" && (try? fields.message(1))?.numbers[2] == 1
    return !isLedger ? 0 : isRunningTimer ? 2 : fields.numbers[2] ?? 0 != 0 ? 1 : 0
  }

  /// Each shard counts these for itself.
  private static func isNumbered(_ key: MapRecordKey) -> Bool {
    key.type == .boundItem || key.type == .waitingScript && !key.map.elementsEqual("@dialogue".utf8)
      || key.type == .world && aspect(of: key) == "sql run"
  }

  private static func isStartUpCall(_ key: MapRecordKey) -> Bool {
    key.type == .world && aspect(of: key) == "start-up calls"
  }

  private static func aspect(of key: MapRecordKey) -> String {
    String(decoding: key.name.prefix { $0 != tab }, as: UTF8.self)
  }
}
