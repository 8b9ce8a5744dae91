import RathenaMapHost
import RathenaTree

/// Holds back the incomplete last line of a stream, so that two streams can share a file without mixing their lines.
/// It drops the line that each re-entry of a player causes.
package struct WholeLines {
  /// A longer line is passed on in parts.
  package static let limit: Int = 4 << 10

  private var incomplete: [UInt8] = []

  package init() {}

  /// Returns everything up to the last line end. rAthena ends progress messages with a carriage return.
  package mutating func add(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
    let end = bytes.lastIndex { $0 == 0x0a || $0 == 0x0d }.map { $0 + 1 } ?? 0
    var lines: [UInt8] = []
    if end > 0 { (lines, incomplete) = (incomplete + bytes[..<end], []) }
    // A start prints megabytes, and searching is far faster than splitting.
    if RuleText.offset(of: "not found in index list", in: lines) != nil {
      for line in lines.split(separator: 0x0a).filter(EntryPlacement.isEntryNoise).reversed() {
        lines.removeSubrange(line.startIndex...line.endIndex)
      }
    }
    incomplete += bytes[end...]
    return incomplete.count > WholeLines.limit ? lines + finish() : lines
  }

  /// Returns the incomplete line with a line end.
  package mutating func finish() -> [UInt8] {
    defer { incomplete = [] }
    return incomplete.isEmpty ? [] : incomplete + [0x0a]
  }
}
