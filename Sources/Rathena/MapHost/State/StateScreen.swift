package import RathenaProtocol
package import ScriptPermits
package import Wire

/// Checks map state that a volunteer may have written, before a class 0 map-server gets it.
package struct StateScreen {
  /// The extension drops and reports a record with this value, and keeps what its own start-up has produced.
  package static let refused: [UInt8] = [0]

  private static let tab: UInt8 = UInt8(ascii: "\t")

  private let permits: PermitTable
  private let shard: ShardID

  package init(_ permits: PermitTable, shard: ShardID) { (self.permits, self.shard) = (permits, shard) }

  /// Nil if the state needs no check. After a change of bridges, any admitted volunteer may have been the author.
  init?(_ permits: PermitTable?, shard: ShardID, authorClass: UInt8?, _ mesh: any MeshView) {
    guard let permits, mesh.host(mesh.ownHost).trustClass == 0,
      authorClass.map({ $0 > 0 }) ?? mesh.hosts(withRole: .host).contains(where: { $0.trustClass > 0 })
    else { return nil }
    self.init(permits, shard: shard)
  }

  package func corrections(of records: [MapRecordChange]) -> [MapRecordChange] {
    records.flatMap { record -> [MapRecordChange] in
      guard let fields = try? RecordFields(bytes: record.value ?? []),
        let changes = try? corrections(of: record.key, fields),
        changes.allSatisfy({ $0.value?.count ?? 0 <= MapRecordChange.valueLimit })
      else { return [MapRecordChange(record.key, Self.refused)] }
      return changes
    }
  }

  private func corrections(of key: MapRecordKey, _ original: RecordFields) throws(WireError) -> [MapRecordChange] {
    var fields = original
    let head = key.name.prefix { $0 != Self.tab }
    let name = Array(key.name.dropFirst(head.count + 1))
    func refuse(unless isValid: Bool) -> [MapRecordChange] { isValid ? [] : [MapRecordChange(key, Self.refused)] }
    // A shard also records what others have written. The bridge has those values.
    func erase(unless isOwn: Bool) -> [MapRecordChange] { isOwn ? [] : [MapRecordChange(key, nil)] }
    let aspect = String(decoding: head, as: UTF8.self)
    switch (key.type, aspect) {
    case (.boss, _), (.monster, _):
      return refuse(unless: [fields.text(12), fields.text(21), try fields.message(35).text(3)].allSatisfy(isEvent))
    case (.variable, _): return erase(unless: permits.allows(.write, key: key.name, on: shard))
    case (.npc, "var"):
      return erase(unless: name.first == UInt8(ascii: "i") || permits.allows(.write, key: ".".utf8 + name, on: shard))
    case (.npc, _), (.world, "command"):
      // What is marked as the result of start-up yields to the map-server's own start-up.
      guard fields.numbers[2] ?? 0 != 0, !fields.text(1).isEmpty else { return [] }
      return refuse(unless: try allows(aspect, of: name, fields.message(1)))
    case (.waitingScript, _) where key.map.elementsEqual("@dialogue".utf8):
      // The extension checks the script's commands itself.
      let events = try ScriptStack.events(in: fields, besides: try fields.message(2).text(2))
      guard events.allSatisfy(isEvent) else { return refuse(unless: false) }
      fields.lists[17] = fields.lists[17]?.filter { permits.allows(.timer, event: $0, on: nil) }
    case (.waitingScript, _): return refuse(unless: try mayResume(Array(head), fields))
    case (.world, "unconfirmed"): return erase(unless: permits.allows(.write, key: name, on: shard))
    case (.world, "guest"): return erase(unless: permits.allows(.copy, name, on: shard))
    // They would go out again as calls of class 0. The map-server publishes its own instead.
    case (.world, "start-up calls"): return erase(unless: false)
    case (.world, "sql run"):
      // The extension checks the place of the run itself.
      let npc = try fields.message(1)
      let events = try ScriptStack.events(in: try fields.message(7), besides: npc.text(2))
      if !events.allSatisfy(isEvent) { fields.lists[7] = nil }
      guard fields.lists[5] != nil else { break }
      // A refused waiting script lets the same loop of the new start-up go on.
      let sleeper = MapRecordKey(
        .waitingScript, map: Array(npc.text(1).prefix(100)), name: npc.text(2).prefix(100) + [Self.tab])
      fields.lists[5] = nil
      return [MapRecordChange(key, fields.encoded), MapRecordChange(sleeper, Self.refused)]
    // Without the checksum, neither a forged nor a missing record can undo `OnInit`.
    case (.world, "scripts"): (fields.numbers[1], fields.numbers[3]) = (nil, 1)
    case (.world, _) where key.map.elementsEqual("@team".utf8):
      // With field 5, the extension compares the events with its own `battleground_db.yml`.
      return refuse(
        unless: fields.numbers[5] == 1 || [fields.text(2), fields.text(3), fields.text(4)].allSatisfy(isEvent))
    case (.market, _) where aspect != "barter":
      // Without the flag of an added item, only its stock counts.
      let goods = try fields.messages(1)
      fields.lists[1] = goods.map { good in
        let offer = [good.numbers[1], good.numbers[2]].map { Array(String($0 ?? 0).utf8) }
        let isPermitted = permits.allows(.shop, key.name, offer, on: shard)
        return RecordFields(numbers: good.numbers.filter { isPermitted || $0.key != 4 }).encoded
      }
    case (.player, _) where key.map.elementsEqual("session".utf8):
      try ScriptSession.keepTimers(in: &fields) { permits.allows(.timer, event: $0, on: nil) }
    default: break
    }
    return fields == original ? [] : [MapRecordChange(key, fields.encoded)]
  }

  private func isEvent(_ text: [UInt8]) -> Bool {
    !text.contains(UInt8(ascii: ":")) || permits.allows(.event, event: text, on: shard)
  }

  private func allows(_ aspect: String, of name: [UInt8], _ value: RecordFields) throws(WireError) -> Bool {
    switch aspect {
    case "room": return isEvent(value.text(4))
    case "goods": return permits.allows(.shop, name, on: shard)
    case "presence" where value.lists[2] != nil:
      return permits.allows(.duplicate, try value.message(2).message(1).text(2), on: shard)
    case "command":
      let levels = [value.integer(2), value.integer(3)].map { Array(String($0).utf8) }
      return permits.allows(.bind, name, [value.text(1)] + levels, on: shard)
    default: return true
    }
  }

  private func mayResume(_ npc: [UInt8], _ script: RecordFields) throws(WireError) -> Bool {
    let events = try ScriptStack.events(in: script, besides: npc)
    let hasPlayer = script.numbers[5] != nil || script.numbers[7] ?? 0 != 0
    return permits.allows(hasPlayer ? .resumeWithPlayer : .resume, npc, on: shard) && events.allSatisfy(isEvent)
  }
}
