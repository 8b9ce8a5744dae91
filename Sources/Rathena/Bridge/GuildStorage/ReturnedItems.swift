import RathenaProtocol
import Wire

/// Guild-bound items that the char-server has taken from offline members, on their way into the guild's storage.
struct ReturnedItems {
  /// Offsets in `s_storage` and `item`, from the build profile or else upstream's.
  private struct Layout {
    let firstItem: Int
    let size: Int
    let id: Int
    let amount: Int
    let expiry: Int
    /// What does not keep two items from forming a stack.
    let ignored: [Range<Int>]

    init(_ measured: [String: Int]) {
      firstItem = measured["s_storage.u"] ?? 24
      size = measured["item"] ?? 77
      id = measured["item.nameid"] ?? 4
      amount = measured["item.amount"] ?? 8
      let (equip, favorite) = (measured["item.equip"] ?? 10, measured["item.favorite"] ?? 62)
      let equipSwitch = measured["item.equipSwitch"] ?? 72
      expiry = favorite - 4
      ignored = [
        0..<id, amount..<amount + 2, equip..<equip + 4, favorite..<favorite + 1, equipSwitch..<equipSwitch + 4,
      ]
    }

    func isAlike(_ left: ArraySlice<UInt8>, _ right: [UInt8]) -> Bool {
      zip(left, right).enumerated().allSatisfy { offset, bytes in
        bytes.0 == bytes.1 || ignored.contains { $0.contains(offset) }
      }
    }
  }

  /// More than the largest storage has slots.
  private static let limit: Int = 4_096
  /// `MAX_AMOUNT`.
  private static let stackLimit: Int = 30_000
  private static let listStart: Int = 8
  private static let capacityOffset: Int = 16

  /// The reign that asked for the items. The save is queued among its frames.
  let reign: Reign
  private var items: [[UInt8]] = []

  init(reign: Reign) { self.reign = reign }

  /// Takes the items of a 3857. False if some had no room.
  mutating func add(_ list: Frame, measured: [String: Int]) -> Bool {
    let (size, count) = (max(1, Layout(measured).size), Int((try? list.u16(at: 4)) ?? 0))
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

  /// An `s_storage` with the items. As in rAthena, rented items and those without room are lost.
  ///
  /// Only the item database knows what stacks, so two single items keep a slot each while there is one.
  func stored(in storage: [UInt8], measured: [String: Int]) -> [UInt8] {
    let layout = Layout(measured)
    var storage = storage
    let slots = Array(
      stride(from: layout.firstItem, through: storage.count - layout.size, by: max(1, layout.size))
        .prefix(storage.number(at: ReturnedItems.capacityOffset, size: 2)))
    for item in items where item.count == layout.size && item.number(at: layout.expiry, size: 4) == 0 {
      let amount = item.number(at: layout.amount, size: 2)
      let free = slots.first { storage.number(at: $0 + layout.id, size: 4) == 0 }
      let stack = slots.first {
        layout.isAlike(storage[$0..<$0 + layout.size], item)
          && (amount > 1 || storage.number(at: $0 + layout.amount, size: 2) > 1)
      }
      if let stack {
        let sum = min(ReturnedItems.stackLimit, storage.number(at: stack + layout.amount, size: 2) + amount)
        storage.overwrite(at: stack + layout.amount) { $0.u16(UInt16(sum)) }
      } else if let free {
        storage.replaceSubrange(free..<free + layout.size, with: item)
      }
    }
    return storage
  }
}

extension [UInt8] {
  /// Little-endian. Bytes outside the array count as zero.
  fileprivate func number(at offset: Int, size: Int) -> Int {
    (offset..<offset + size).reversed().reduce(0) { $0 << 8 | (indices.contains($1) ? Int(self[$1]) : 0) }
  }
}
