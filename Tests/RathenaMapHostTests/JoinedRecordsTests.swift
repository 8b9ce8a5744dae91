import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@Suite struct JoinedRecordsTests {
  private func record(_ type: MapRecordType, _ name: String, _ fields: RecordFields, map: String = "")
    -> MapRecordChange
  {
    MapRecordChange(MapRecordKey(type, map: Array(map.utf8), name: Array(name.utf8)), fields.encoded)
  }

  /// Also checks that a second join, as after a crash, changes nothing.
  private func joined(_ own: [MapRecordChange], _ others: [MapRecordChange]) -> Set<MapRecordChange> {
    func join(_ records: [MapRecordChange]) -> [MapRecordChange] {
      let changes = JoinedRecords.changes(to: records, adding: others, of: ShardID(rawValue: 7)).changes
      return Dictionary((records + changes).map { ($0.key, $0) }) { $1 }.values.filter { $0.value != nil }
    }
    let once: [MapRecordChange] = join(own)
    #expect(Set(join(once)) == Set(once))
    return Set(once)
  }

  @Test func waitingScriptsAndItemsWithTheSameNumberBothStay() {
    for (type, name) in [(MapRecordType.waitingScript, "Npc\t1"), (.boundItem, "1")] {
      let (own, other) = (RecordFields(numbers: [1: 1]), RecordFields(numbers: [1: 2]))
      let records = joined([record(type, name, own)], [record(type, name, other)])
      #expect(Set(records.map(\.value)) == [own.encoded, other.encoded])
    }
  }

  @Test func playAndRunningTimersWin() {
    let running = record(.npc, "timer\tF", RecordFields(lists: [1: [RecordFields(numbers: [2: 1]).encoded]]))
    let stopped = record(.npc, "timer\tF", RecordFields(numbers: [2: 1]))
    let initial = record(.npc, "look\tF", RecordFields(lists: [1: [[1]]]))
    let played = record(.npc, "look\tF", RecordFields(numbers: [2: 1], lists: [1: [[2]]]))
    #expect(joined([running, initial], [stopped, played]) == [running, played])
    #expect(joined([stopped, played], [running, initial]) == [running, played])
  }

  @Test func summariesCoverBothShards() {
    func summary(_ number: UInt64, _ maps: [[UInt8]]) -> MapRecordChange {
      record(.world, "spawners", RecordFields(numbers: [2: number], lists: [1: maps]))
    }
    let calls = record(.world, "start-up calls\t0", RecordFields(numbers: [1: 1]))
    #expect(
      joined([summary(1, [[1], [2]]), calls], [summary(5, [[2], [3]]), calls]) == [summary(5, [[1], [2], [3]])])
  }

  @Test func nobodyGetsASeatInAStrangeTeam() {
    let own = record(.world, "1", RecordFields(numbers: [1: 1]), map: "@team")
    let others = [record(.world, "1", RecordFields(), map: "@team"), record(.world, "9", RecordFields(), map: "@seat")]
    #expect(joined([own], others) == [own])
    #expect(joined([], others) == Set(others))
  }
}
