import RathenaFirewall
import RathenaProtocol
import Wire

/// Guild-bound items that the char-server has taken from offline members, on their way into the guild's storage.
struct ReturnedItems {
  /// More than the largest storage has slots.
  private static let limit: Int = 4_096
  private static let listStart: Int = 8

  /// The reign that asked for the items. The save is queued among its frames.
  let reign: Reign
  private(set) var items: [[UInt8]] = []

  init(reign: Reign) { self.reign = reign }

  /// Takes the items of a 3857. False if some had no room.
  mutating func add(_ list: Frame, measured: [String: Int]) -> Bool {
    let (size, count) = (SaveLayout(measured).itemSize, Int((try? list.u16(at: 4)) ?? 0))
    let starts = stride(from: ReturnedItems.listStart, through: list.count - size, by: size).prefix(count)
    for start in starts {
      guard items.count < ReturnedItems.limit else { return false }
      items.append([UInt8](list.bytes[start..<start + size]))
    }
    return true
  }

  /// Hands the items to the operator, as 3857 frames.
  func record(guild: UInt32, _ step: inout Step) {
    guard let size = items.map(\.count).max() else { return }
    let capacity = (FrameTable.largest - ReturnedItems.listStart) / size
    for first in stride(from: 0, to: items.count, by: capacity) {
      let part = items[first...].prefix(capacity)
      let body = [UInt8](part.joined())
      let length = ReturnedItems.listStart + body.count
      let list: [UInt8] = written(length) {
        $0.command(Command.boundItems)
        $0.u16(UInt16(length))
        $0.u16(UInt16(part.count))
        $0.u16(UInt16(truncatingIfNeeded: guild))
        $0.append(body)
      }
      list.asFrame(.toMapServer) { step.record(undelivered: $0) }
    }
  }
}
