import GameLogs
import RathenaBridge
import Wire

/// Writes the bridge's shared `$` variables to the operator's `mapreg` table, and marks how far the table is complete.
/// At the next start, a row that differs from a variable up to that mark is the operator's edit.
final class MapregMirror {
  /// A power loss can take the last half minute from a MyISAM table. So each change is written again after this many
  /// seconds, and only then does the mark pass it.
  private static let settlingTime: Int = 60

  private(set) var mark: TableMark?
  private unowned let node: VariableService
  private let table: MapregTable
  private var lineage: UInt64?
  private var sweep: VariableSweep = VariableSweep()
  /// The table has answered for all changes up to this version.
  private var written: UInt32 = 0
  /// What `written` was `age` seconds ago.
  private var settling: UInt32 = 0
  private var age: Int = 0
  private var whenFinished: (() -> Void)?

  init(_ table: MapregTable, mark: TableMark?, node: VariableService) {
    (self.table, self.mark, self.node) = (table, mark, node)
  }

  /// The table has answered for all changes of this lineage up to the result.
  func writtenVersion(of current: UInt64) -> UInt32 {
    lineage == current ? written : mark?.lineage == current ? mark?.version ?? 0 : 0
  }

  /// Once a second.
  func tick() {
    table.tick()
    guard table.isReady, let current = node.lineage else { return }
    if lineage != current {
      if mark?.lineage != current { mark = nil }
      (lineage, written, age) = (current, mark?.version ?? 0, 0)
      (settling, sweep) = (written, VariableSweep(after: written))
    }
    age += 1
    guard age > MapregMirror.settlingTime else { return sendNext {} }
    sweep = VariableSweep(after: mark?.version ?? 0)
    sendNext { [self] in (mark, settling, age) = (TableMark(lineage: current, version: settling), written, 0) }
  }

  /// After this host's map-servers have ended: writes the last changes if it can, and marks all that is written.
  func finish(canWrite: Bool, then done: @escaping () -> Void) {
    whenFinished = done
    guard canWrite, lineage != nil, table.isReady || table.isBusy else { return conclude() }
    if !table.isBusy { sendLast() }
  }

  /// Ends `finish`, also before its time.
  func conclude() {
    guard let done = whenFinished.take() else { return }
    if let lineage { mark = TableMark(lineage: lineage, version: written) }
    done()
  }

  /// Messages may have been lost, so the next tick starts from the mark.
  func stop() {
    table.stop()
    lineage = nil
    conclude()
  }

  /// The table is older than the mark says.
  func forget() {
    mark = nil
    stop()
  }

  private func sendLast() { sendNext { [self] in conclude() } }

  /// `done` runs once the table has all changes from before this call.
  private func sendNext(then done: @escaping () -> Void) {
    guard let changes = node.unwrittenVariables(&sweep) else { return conclude() }
    send(changes.compactMap(row)[...], then: done)
  }

  private func send(_ rows: ArraySlice<MapregChanges.Row>, then done: @escaping () -> Void) {
    guard !rows.isEmpty else {
      guard sweep.isAtRest else { return sendNext(then: done) }
      written = sweep.version
      done()
      if whenFinished != nil { sendLast() }
      return
    }
    table.ask(MapregChanges(Array(rows.prefix(MapregChanges.rowLimit))).bytes) { [weak self] answer in
      if answer == nil { self?.stop() } else { self?.send(rows.dropFirst(MapregChanges.rowLimit), then: done) }
    }
  }

  private func row(for change: SharedVariable) -> MapregChanges.Row? {
    do throws(WireError) {
      guard let variable = try change.permanent() else { return nil }
      guard let row = MapregChanges.Row(name: variable.name, index: variable.index, value: variable.value) else {
        throw .invalid
      }
      return row
    } catch {
      table.warn("the table cannot hold \(String(decoding: change.key, as: UTF8.self))")
      return nil
    }
  }
}
