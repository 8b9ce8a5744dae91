import GameLogs
import RathenaBridge
import Wire

/// Turns the bridge's shared `$` variables into changes for the operator's `mapreg` table, for the time in which no
/// map-server with that database serves.
struct MapregMirror {
  /// Rows of one message, which then stays within a bucket's size.
  private static let batchSize: Int = 50

  /// The latest version that has been turned into a change.
  private(set) var version: UInt32 = 0
  private var lastTime: UInt64 = 0

  /// The messages for `mesh-logs`, and how many variables the table cannot hold.
  ///
  /// - Parameters:
  ///   - changes: the variables after `version`, in the order of their writes.
  ///   - seconds: the Unix time.
  mutating func messages(for changes: [SharedVariable], at seconds: UInt64) -> (messages: [[UInt8]], unfit: Int) {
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
