import Control
import EventLoop
import GameLogs
import RathenaBridge
import Wire

/// Writes the bridge's shared `$` variables to the operator's `mapreg` table, for the time in which no
/// map-server with that database serves.
final class MapregMirror {
  /// Rows of one message, which then stays within a bucket's size.
  private static let batchSize: Int = 50

  private unowned let node: any VariableSyncNode
  private let table: MapregTable
  /// The latest version that has been turned into a change.
  private var version: UInt32 = 0
  private var lastTime: UInt64 = 0

  init(_ table: MapregTable, node: any VariableSyncNode) { (self.table, self.node) = (table, node) }

  /// Once a second.
  func tick() {
    table.tick()
    guard table.isReady else { return }
    let (messages, unfit) = messages(for: node.unwrittenVariables(after: version), at: SystemClock.wall / 1_000_000_000)
    if unfit > 0 {
      table.warn("\(Plural.of(unfit, "value")) in another encoding than UTF-8 cannot be written to mapreg")
    }
    send(messages[...])
  }

  /// Messages may have been lost, so the next tick starts from the first variable.
  func stop() {
    table.stop()
    version = 0
  }

  private func send(_ messages: ArraySlice<[UInt8]>) {
    guard let first = messages.first else { return }
    table.ask(first) { [weak self] answer in
      if answer == nil { self?.stop() } else { self?.send(messages.dropFirst()) }
    }
  }

  /// The messages for `mesh-logs`, and how many variables the table cannot hold.
  ///
  /// - Parameters:
  ///   - changes: the variables after `version`, in the order of their writes.
  ///   - seconds: the Unix time.
  private func messages(for changes: [SharedVariable], at seconds: UInt64) -> (messages: [[UInt8]], unfit: Int) {
    guard let last = changes.last else { return ([], 0) }
    // The table keeps the later of two changes.
    (version, lastTime) = (last.version, max(seconds, lastTime + 1))
    var (buckets, unfit) = ([VariableBucket](), 0)
    for change in changes {
      do throws(WireError) {
        guard let variable = try change.permanent() else { continue }
        guard let name = String(validating: variable.name, as: UTF8.self),
          let key = VariableKey(name: name, index: variable.index),
          let text = String(validating: variable.value, as: UTF8.self),
          let value = VariableVersion(changed: lastTime, value: String(text.unicodeScalars.prefix(255)))
        else { throw .invalid }
        if buckets.last?.variables.count ?? .max >= MapregMirror.batchSize { buckets.append(VariableBucket()) }
        buckets[buckets.count - 1].variables[key] = value
      } catch {
        unfit += 1
      }
    }
    return (buckets.map(\.encoded.bytes), unfit)
  }
}
