import GameLogs
import NodeCore
import RathenaBridge

/// Hands the shards' `VariableBucket`s to `BucketImport`, until the bridge has variables of its own.
final class StoredBuckets {
  private unowned let node: VariableService
  private let table: MapregTable
  private var imported: Set<[UInt8]> = []
  private var isOver: Bool = false

  init(_ table: MapregTable, node: VariableService) { (self.table, self.node) = (table, node) }

  /// Once a second.
  func tick() {
    guard !isOver else { return }
    table.tick()
    var sweep = VariableSweep()
    guard table.isReady, let variables = node.unwrittenVariables(&sweep) else { return }
    guard variables.isEmpty else {
      (isOver, imported) = (true, [])
      return table.stop()
    }
    let stored: [[UInt8]] = node.heldStates.flatMap { state in
      VariableBucket.keys.compactMap { state.value(for: $0).map { Array($0.prefix(VariableBucket.sizeLimit + 1)) } }
    }
    send(Array(Set(stored).subtracting(imported))[...])
  }

  func stop() { table.stop() }

  private func send(_ buckets: ArraySlice<[UInt8]>) {
    guard let bucket = buckets.first else { return }
    table.ask(bucket) { [weak self] answer in
      guard let self, answer != nil else { return }
      imported.insert(bucket)
      send(buckets.dropFirst())
    }
  }
}
