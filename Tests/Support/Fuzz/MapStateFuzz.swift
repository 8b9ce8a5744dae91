import RathenaMapHost
import RathenaProtocol
import Wire

/// The extension's messages, and what a new owner reads from a shard's state: journal entries and differences of saves.
enum MapStateFuzz {
  static var seeds: [[UInt8]] {
    let boss = MapRecordChange(MapRecordKey(.boss, map: Array("gef_dun02".utf8), name: [1]), [0x0a, 1, 65, 0x18, 9])
    let messages: [ExtensionMessage] = [
      .change(boss), .change(MapRecordChange(boss.key, nil)), .commit(replacesAll: true), .report([65]),
      .restored(applied: 1, dropped: 2, microseconds: 3), .address(alias: 1, real: 2),
    ]
    let entry = JournalEntry(epoch: Epoch(1), number: 1, marker: .commit(oldest: 1, crashes: 0), changes: [boss])
    return [
      messages.flatMap { $0.encoded() }, entry.value, boss.value ?? [], Array("Waiting: é".utf8),
      entry.value.withUnsafeBytes { SaveDifference.between([1, 1], $0) },
    ]
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    var cutter = ExtensionCutter()
    for half in [bytes.prefix(bytes.count / 2), bytes.dropFirst(bytes.count / 2)] {
      let cut: Void? = try? cutter.cut(UnsafeRawBufferPointer(rebasing: half)) { message in
        precondition(message.encoded().withUnsafeBytes { (try? ExtensionMessage($0))?.encoded() } == message.encoded())
      }
      if cut == nil { break }
    }
    _ = try? BossRecord(bytes)
    if let wait = WaitReport(bytes) { precondition(wait.subject.utf8.allSatisfy { (0x20...0x7e).contains($0) }) }
    recoverJournal([UInt8](bytes))
    let old = [UInt8](bytes.reversed().dropFirst(3))
    _ = try? SaveDifference.apply(bytes, to: old)
    guard bytes.count <= FrameTable.largest else { return }
    precondition(
      SaveDifference.between(old, bytes).withUnsafeBytes { try? SaveDifference.apply($0, to: old) } == [UInt8](bytes))
    var saves = LoggedSaves()
    _ = saves.recover(
      differences: [(LoggedSaves.differencePrefix + bytes.prefix(24), [UInt8](bytes))],
      bases: [(LoggedSaves.basePrefix + bytes.prefix(24), old)])
  }

  /// Whatever is recovered can be written and recovered again.
  private static func recoverJournal(_ bytes: [UInt8]) {
    let stored = bytes.split(separator: 0xff).enumerated().map { index, value in
      let number = UInt64(value.count % 3 == 0 ? value.count : index + 1)
      return (
        key: JournalEntry(epoch: Epoch(1), number: number, marker: .part(savesAfter: 0), changes: []).key,
        value: Array(value)
      )
    }
    var (journal, next) = (MapJournal(), MapJournal())
    _ = journal.recover(from: stored)
    let written = journal.write(nil, epoch: Epoch(2), savesAfter: nil)
    let recovery = next.recover(from: (written.parts + [written.commit]).map { ($0.key, $0.value) })
    precondition(!recovery.isDamaged && next.all() == journal.all())
  }
}
