import DequeModule
import RathenaProtocol
import Wire

/// What the owner of a shard writes into the shard's log for its map-server: saves and map records, in one order.
struct MapState {
  /// How far the records have got on their way to one map-server.
  struct Restore {
    fileprivate let process: ProcessNumber
    /// Nil once all records are checked.
    fileprivate let screen: StateScreen?
    fileprivate var cursor: MapRecords.Cursor
    fileprivate var corrections: [MapRecordChange] = []
  }

  /// A crash within this time of a restore is blamed on the state.
  private static let probation: UInt64 = Nanoseconds.seconds(60)
  private static let crashLimit: UInt8 = 2
  private static let reportLimit: Int = 20

  /// The owner of this value empties the list.
  var events: [MapStateEvent] = []
  /// False from a failed write until the whole state has been written again.
  private(set) var isLogged: Bool = true

  private var reign: Reign
  private var journal: MapJournal = MapJournal()
  private var saves: LoggedSaves = LoggedSaves()
  private var isDamaged: Bool = false
  private var needsRewrite: Bool = false
  /// Batches that the log has not acknowledged.
  private var unacknowledged: Deque<(barrier: UInt64, since: UInt64)> = []
  private var lastBarrier: UInt64 = 0
  private var lastLag: UInt64 = 0
  /// The map-server that has received the records, and when.
  private var restoredInto: (process: ProcessNumber, time: UInt64)?
  private var reduction: RestoreReduction?
  private var lastRestore: RestoreSight?
  private var reports: [[UInt8]] = []

  init(_ reign: Reign) { self.reign = reign }

  /// What the map-server says next must wait for this barrier.
  var barrier: UInt64? { unacknowledged.last?.barrier }

  /// Messages that wait for this barrier or an earlier one may leave.
  var acknowledged: UInt64 { unacknowledged.first.map { $0.barrier - 1 } ?? .max }
  /// Nil unless a map-server has committed something.
  var records: MapRecords? { journal.hasState ? journal.snapshot : nil }

  func sight(now: Now) -> MapStateSight {
    MapStateSight(
      records: journal.snapshot, isLogged: isLogged,
      lag: unacknowledged.first.map { now.monotonic &- $0.since } ?? lastLag, lastRestore: lastRestore, reports: reports
    )
  }

  // MARK: A new reign

  /// Reads what earlier owners have left, and returns their saves for the outbox, in key order.
  mutating func recover(
    _ replayed: MapJournal, _ recovery: MapJournal.Recovery, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> [(key: [UInt8], value: [UInt8])] {
    func stored(_ prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] { mesh.entries(of: reign.shard, prefix: prefix) }
    journal = replayed
    let expanded = saves.recover(
      differences: stored(LoggedSaves.differencePrefix), bases: stored(LoggedSaves.basePrefix))
    for _ in 0..<expanded.unreadable { effects.commands.append(.countLostEntry) }
    isDamaged = recovery.isDamaged
    var kept: [(key: [UInt8], value: [UInt8])] = []
    for save in (stored(SaveKey.prefix) + expanded.saves).sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let key = save.key.withUnsafeBytes { try? SaveKey($0, shard: reign.shard) }
      if let key, let torn = recovery.torn, key.reign.epoch == torn.epoch, key.sequence > torn.savesAfter {
        write(saves.translate((save.key, nil)), &effects)
      } else {
        kept.append(save)
      }
    }
    // The marker of a torn batch goes after its saves.
    write((expanded.erased + recovery.erased).map { ($0, nil) }, &effects)
    // The last batches may be only in memory.
    if !kept.isEmpty, journal.hasState, !isDamaged { commit([], now: mesh.now, &effects) }
    return kept
  }

  /// Removes the records and saves of earlier owners without reading them.
  static func erase(_ shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for prefix in [SaveKey.prefix, LoggedSaves.differencePrefix, LoggedSaves.basePrefix, JournalEntry.prefix] {
      effects.writes += mesh.entries(of: shard, prefix: prefix).map { (shard, $0.key, nil) }
    }
  }

  /// Begins with the records of a backup.
  mutating func adopt(_ records: [MapRecordChange], now: Now, _ effects: inout RathenaEffects) {
    let dropped = journal.apply(records, replacesAll: true).dropped
    if dropped > 0 { events.append(.full(dropped: dropped)) }
    commit(nil, now: now, &effects)
  }

  /// Adds the records of a shard that has left the world.
  mutating func join(_ records: [MapRecordChange], of shard: ShardID, now: Now, _ effects: inout RathenaEffects) {
    let joined = JoinedRecords.changes(to: journal.all(), adding: records, of: shard)
    let (changes, dropped) = journal.apply(joined.changes, replacesAll: false)
    if dropped > 0 { events.append(.full(dropped: dropped)) }
    events.append(.joined(shard, records: records.count, dropped: joined.dropped))
    if !changes.isEmpty { commit(changes, now: now, &effects) }
  }

  /// What an heir may take over: the records that a restore would bring. Nil until the replicas have them.
  var legacy: MapRecords? {
    guard barrier == nil else { return nil }
    var kept = journal
    if isDamaged || journal.crashes >= MapState.crashLimit { kept.removeAll { $0.type?.isEssential != true } }
    return kept.snapshot
  }

  /// A later shard with the same name must not find these records.
  mutating func forgetRecords(_ effects: inout RathenaEffects) { write(journal.clear().map { ($0, nil) }, &effects) }

  /// Removes the records with characters' HP, status changes and cooldowns. When a stopped game reopens a shop, they would
  /// replace what the operator has edited in the database.
  mutating func forgetCharacters(now: Now, _ effects: inout RathenaEffects) {
    let keys: [MapRecordKey] = journal.snapshot.keys.filter { $0.type == .player && $0.map.isEmpty }.sorted()
    guard !keys.isEmpty else { return }
    commit(journal.apply(keys.map { MapRecordChange($0, nil) }, replacesAll: false).changes, now: now, &effects)
  }

  /// Writes all records anew, in the same reign or this host's next one.
  mutating func rewrite(in reign: Reign, now: Now, _ effects: inout RathenaEffects) {
    self.reign = reign
    write(saves.retireAll(), &effects)
    guard journal.hasState else { return }
    needsRewrite = false
    commit(nil, now: now, &effects)
  }

  // MARK: Map-servers

  /// Nil when the map-server has only reconnected, and so has the newest state itself.
  mutating func beginRestore(
    into process: ProcessNumber, isDistrusted: Bool, screen: StateScreen?, now: Now, _ effects: inout RathenaEffects
  ) -> Restore? {
    guard restoredInto?.process != process else { return nil }
    (restoredInto, reports) = (nil, [])
    reduction =
      journal.crashes >= MapState.crashLimit ? .crashes : isDamaged ? .damaged : isDistrusted ? .distrusted : nil
    if !journal.hasState { reduction = nil }
    if let reduction {
      let before = journal.count
      journal.removeAll { $0.type?.isEssential != true }
      events.append(.reduced(reduction, dropped: before - journal.count))
      commit(nil, now: now, &effects)
    }
    return Restore(process: process, screen: screen, cursor: MapRecords.Cursor(journal.snapshot))
  }

  /// Whether the last restore has brought all records of an earlier map-server.
  var isRestoredWhole: Bool { journal.hasState && reduction == nil }

  /// The next slice of the messages that precede the admission of a map-server.
  mutating func advance(_ restore: inout Restore, now: Now, _ effects: inout RathenaEffects) -> [ExtensionMessage] {
    if let screen = restore.screen {
      restore.corrections += screen.corrections(of: restore.cursor.next())
      guard restore.cursor.isAtEnd else { return [] }
      if !restore.corrections.isEmpty {
        commit(journal.apply(restore.corrections, replacesAll: false).changes, now: now, &effects)
      }
      restore = Restore(process: restore.process, screen: nil, cursor: MapRecords.Cursor(journal.snapshot))
    }
    let records: [ExtensionMessage] = restore.cursor.next().map { .change($0) }
    guard restore.cursor.isAtEnd else { return records }
    (restoredInto, isDamaged) = ((restore.process, now.monotonic), false)
    return records + [.restore(hasState: journal.hasState, isReduced: reduction != nil)]
  }

  func isRestored(into process: ProcessNumber) -> Bool { restoredInto?.process == process }

  mutating func noteRestored(applied: UInt32, dropped: UInt32, microseconds: UInt32, now: Now) {
    let sight = RestoreSight(
      time: now.wall, applied: Int(applied), dropped: Int(dropped), microseconds: Int(microseconds),
      reduction: reduction)
    lastRestore = sight
    events.append(.restored(sight))
  }

  /// Later reports are left to the map-server's own output, except those about limits and waits.
  mutating func noteReport(_ text: [UInt8]) {
    if let wait = WaitReport(text) { return events.append(.waiting(wait)) }
    let limit: LimitReport? = LimitReport(text)
    if let limit { events.append(.limit(limit)) }
    guard reports.count < MapState.reportLimit else { return }
    reports.append(text)
    if limit == nil { events.append(.report(text)) }
  }

  mutating func mapServerEnded(hasCrashed: Bool, now: Now, _ effects: inout RathenaEffects) {
    write(saves.retireAll(), &effects)
    guard let restored = restoredInto.take(), hasCrashed, now.monotonic &- restored.time < MapState.probation else {
      return
    }
    journal.crashes = min(journal.crashes, MapState.crashLimit - 1) + 1
    commit([], now: now, &effects)
  }

  /// Called every few seconds while the shard may act.
  mutating func tick(now: Now, _ effects: inout RathenaEffects) {
    if needsRewrite {
      needsRewrite = false
      commit(nil, now: now, &effects)
    }
    guard journal.crashes > 0, let restored = restoredInto, now.monotonic &- restored.time >= MapState.probation else {
      return
    }
    journal.crashes = 0
    commit([], now: now, &effects)
  }

  // MARK: Writing

  /// Logs writes of the outbox that belong to no batch.
  mutating func log(_ outbox: [StateWrite], _ effects: inout RathenaEffects) {
    for entry in outbox { write(saves.translate((entry.key, entry.value)), &effects) }
  }

  /// Logs a batch, so that a successor finds all of it or nothing.
  ///
  /// - Parameters:
  ///   - batch: its records.
  ///   - outbox: the outbox's writes for its saves.
  ///   - savesAfter: the link's last sequence before the batch.
  ///   - now: the time.
  ///   - effects: gets the writes and the barrier.
  mutating func log(
    _ batch: ExtensionLink.Batch, outbox: [StateWrite], savesAfter: UInt64, now: Now,
    _ effects: inout RathenaEffects
  ) {
    let (changes, dropped) = journal.apply(batch.changes, replacesAll: batch.replacesAll)
    if dropped > 0 { events.append(.full(dropped: dropped)) }
    let hasSaves = outbox.contains { $0.value != nil }
    guard !needsRewrite, !changes.isEmpty || batch.replacesAll || hasSaves else {
      return log(outbox, &effects)
    }
    let writes = outbox.flatMap { saves.translate(($0.key, $0.value)) }
    commit(
      batch.replacesAll ? nil : changes, with: writes, savesAfter: hasSaves ? savesAfter : nil,
      isDurable: hasSaves, now: now, &effects)
  }

  /// `changes` is nil for all records. Saves wait for a durable commit: if the database had them and all replicas lost the
  /// batch, the next owner would restore the older records and saves beside them.
  private mutating func commit(
    _ changes: [MapRecordChange]?, with saves: [LoggedSaves.Write] = [], savesAfter: UInt64? = nil,
    isDurable: Bool = true, now: Now, _ effects: inout RathenaEffects
  ) {
    guard !needsRewrite else { return }
    let transaction = journal.write(changes, epoch: reign.epoch, savesAfter: savesAfter)
    write(transaction.parts.map { ($0.key, $0.value) } + saves.filter { $0.value != nil }, &effects)
    write([(transaction.commit.key, transaction.commit.value)], &effects)
    lastBarrier += 1
    effects.barriers.append((effects.writes.count - 1, lastBarrier, isDurable))
    unacknowledged.append((lastBarrier, now.monotonic))
    // A save that this batch replaces is needed until the batch counts.
    write(saves.filter { $0.value == nil } + transaction.erased.map { ($0, nil) }, &effects)
  }

  /// Mutating, or `write(saves.translate(…))` would hold a copy of `self` and so copy the tables of `saves`.
  private mutating func write(_ writes: [LoggedSaves.Write], _ effects: inout RathenaEffects) {
    for (key, value) in writes { effects.writes.append((reign.shard, key, value)) }
  }

  mutating func acknowledge(_ barrier: UInt64, now: Now) {
    while let first = unacknowledged.first, first.barrier <= barrier {
      unacknowledged.removeFirst()
      lastLag = now.monotonic &- first.since
      if !isLogged { events.append(.logged(true)) }
      isLogged = true
    }
  }

  /// The log has refused a write, so the journal may have a gap, and a save may lack its base.
  mutating func writeFailed(_ effects: inout RathenaEffects) {
    write(saves.retireAll(), &effects)
    guard journal.hasState else { return }
    if isLogged { events.append(.logged(false)) }
    (isLogged, needsRewrite, unacknowledged) = (false, true, [])
  }
}
