import GameLogs
import RathenaBridge
import Wire

/// Writes the bridge's shared `$` variables to the operator's `mapreg` table. A map-server saves its own changes only
/// every five minutes, and there may be none with that database.
final class MapregMirror {
  private unowned let node: VariableService
  private let table: MapregTable
  private var sweep: VariableSweep = VariableSweep()
  private var onlyUpdates: Bool = false

  init(_ table: MapregTable, node: VariableService) { (self.table, self.node) = (table, node) }

  /// Once a second.
  func tick() {
    table.tick()
    guard table.isReady else { return }
    // The last map-server may have ended before it wrote a row.
    if onlyUpdates, !node.servesFromOperatorTable { sweep = VariableSweep() }
    onlyUpdates = node.servesFromOperatorTable
    sendNext()
  }

  /// Messages may have been lost, so the next tick starts from the first variable.
  func stop() {
    table.stop()
    sweep = VariableSweep()
  }

  private func sendNext() {
    if let changes = node.unwrittenVariables(&sweep) { send(changes.compactMap(row)[...]) }
  }

  private func send(_ rows: ArraySlice<MapregChanges.Row>) {
    guard !rows.isEmpty else {
      if !sweep.isAtRest { sendNext() }
      return
    }
    let changes = MapregChanges(Array(rows.prefix(MapregChanges.rowLimit)), onlyUpdates: onlyUpdates)
    table.ask(changes.bytes) { [weak self] answer in
      if answer == nil { self?.stop() } else { self?.send(rows.dropFirst(MapregChanges.rowLimit)) }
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
