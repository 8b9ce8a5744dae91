import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

/// A shard's state as the list of writes that made it.
struct WriteLog {
  var writes: [(key: [UInt8], value: [UInt8]?)] = []

  mutating func append(_ transaction: MapJournal.Transaction) {
    writes += (transaction.parts + [transaction.commit]).map { ($0.key, $0.value) }
  }

  mutating func erase(_ keys: [[UInt8]]) { writes += keys.map { ($0, nil) } }

  func entries(_ prefix: [UInt8] = [], after count: Int = .max) -> [(key: [UInt8], value: [UInt8])] {
    var state: [[UInt8]: [UInt8]] = [:]
    for (key, value) in writes.prefix(count) { state[key] = value }
    return state.filter { $0.key.starts(with: prefix) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }
}

func record(_ type: MapRecordType, _ name: String, _ value: [UInt8]? = [1]) -> MapRecordChange {
  MapRecordChange(MapRecordKey(type, map: Array("prontera".utf8), name: Array(name.utf8)), value)
}

@Suite struct MapJournalTests {
  private func commit(
    _ changes: [MapRecordChange], _ journal: inout MapJournal, _ log: inout WriteLog, epoch: UInt64 = 1,
    savesAfter: UInt64? = nil
  ) {
    let applied = journal.apply(changes, replacesAll: false).changes
    let transaction = journal.write(applied, epoch: Epoch(epoch), savesAfter: savesAfter)
    log.append(transaction)
    log.erase(transaction.erased)
  }

  @Test(arguments: [1, 2, 3] as [UInt64])
  func everyPrefixOfTheLogRecoversTheLastWholeBatch(seed: UInt64) {
    var (chance, journal, log) = (Chance(seed: seed), MapJournal(), WriteLog())
    var commits: [(writes: Int, records: [MapRecordChange])] = [(0, [])]
    for _ in 0..<60 {
      let changes = (0...chance.below(9)).map { _ in
        let value = [UInt8](repeating: UInt8(chance.below(256)), count: chance.below(3) == 0 ? 50_000 : 5)
        return record(.monster, "\(chance.below(12))", chance.below(4) == 0 ? nil : value)
      }
      let replacesAll = chance.below(20) == 0
      let applied = journal.apply(changes, replacesAll: replacesAll).changes
      let transaction = journal.write(
        replacesAll ? nil : applied, epoch: Epoch(1), savesAfter: chance.below(2) == 0 ? 7 : nil)
      log.append(transaction)
      commits.append((log.writes.count, journal.all()))
      log.erase(transaction.erased)
    }
    #expect(log.writes.contains { $0.value == nil } && log.writes.allSatisfy { $0.value?.count ?? 0 <= 128 << 10 })
    for count in 0...log.writes.count {
      var successor = MapJournal()
      let recovery = successor.recover(from: log.entries(after: count))
      #expect(!recovery.isDamaged && successor.all() == commits.last { $0.writes <= count }?.records, "\(count) writes")
    }
  }

  @Test func theJournalStaysSmallUnderSteadyChanges() {
    var (journal, log) = (MapJournal(), WriteLog())
    commit((0..<500).map { record(.npc, "\($0)") }, &journal, &log)
    for round in 0..<12_000 { commit([record(.monster, "a", [UInt8(round % 256)])], &journal, &log, savesAfter: 1) }
    var successor = MapJournal()
    #expect(!successor.recover(from: log.entries()).isDamaged && successor.all() == journal.all())
    #expect(journal.count == 501 && log.entries().count <= 4_100)
  }

  @Test func aBatchWithoutItsCommitVoidsItsSaves() {
    var (journal, log) = (MapJournal(), WriteLog())
    commit([record(.groundItem, "apple")], &journal, &log)
    commit([record(.groundItem, "apple", nil)], &journal, &log, savesAfter: 41)
    var successor = MapJournal()
    let recovery = successor.recover(from: log.entries(after: 2))
    #expect(
      recovery.torn?.epoch == Epoch(1) && recovery.torn?.savesAfter == 41 && recovery.erased == [log.writes[1].key])
    #expect(successor.all() == [record(.groundItem, "apple")])
  }

  @Test func lateEntriesOfAnEarlierOwnerDoNotCount() {
    var (first, second, third, log) = (MapJournal(), MapJournal(), MapJournal(), WriteLog())
    commit([record(.variable, "a")], &first, &log)
    _ = second.recover(from: log.entries())
    commit([record(.variable, "b")], &second, &log, epoch: 2)
    for name in ["late", "later"] { commit([record(.groundItem, name)], &first, &log) }
    let recovery = third.recover(from: log.entries())
    #expect(!recovery.isDamaged && recovery.erased.count == 2 && third.all() == second.all())
  }

  @Test(arguments: [0, 1])
  func aMissingOrUnreadableEntryIsDamage(index: Int) {
    var (journal, log) = (MapJournal(), WriteLog())
    for name in ["a", "b", "c"] { commit([record(.variable, name)], &journal, &log) }
    for value in [nil, [9, 9]] as [[UInt8]?] {
      var (damaged, successor) = (log, MapJournal())
      damaged.writes[index].value = value
      #expect(successor.recover(from: damaged.entries()).isDamaged && successor.count == 2)
    }
  }

  @Test func aRecordBeyondTheLimitIsDroppedWithItsEarlierValue() {
    var journal = MapJournal()
    let large = [UInt8](repeating: 1, count: MapRecordChange.valueLimit)
    _ = journal.apply([record(.npc, "last")], replacesAll: false)
    let result = journal.apply(
      (0..<300).map { record(.npc, "\($0)", large) } + [record(.npc, "last", large)], replacesAll: false)
    #expect(result.dropped == 22 && journal.count == 279 && journal.bytes <= MapJournal.bytesLimit)
    #expect(result.changes.last == record(.npc, "last", nil))
  }

  @Test func theStoredFormatIsStable() throws {
    let entry = JournalEntry(
      epoch: Epoch(2), number: 3, marker: .commit(oldest: 1, crashes: 1),
      changes: [
        MapRecordChange(MapRecordKey(.boss, map: [65], name: [66]), [8, 7]),
        MapRecordChange(MapRecordKey(.shop, name: []), nil),
      ])
    #expect(entry.key == Array("@map/".utf8) + [0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 3])
    #expect(entry.value == [1, 1, 1, 1, 1, 1, 65, 1, 66, 3, 8, 7, 10, 0, 0, 0])
  }
}
