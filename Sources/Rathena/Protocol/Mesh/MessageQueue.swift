import DequeModule

/// A bounded queue of char-link or player messages.
///
/// Messages are stored without their trailing zeros, because saves consist mostly of empty item slots.
package struct MessageQueue {
  /// Twice the credit of the char-link channel.
  package static let usualLimit: Int = 8 << 20
  /// A message costs at least this fraction of its size, which bounds the work that can wait.
  private static let greatestPacking: Int = 16

  private struct Entry {
    let start: [UInt8]
    let size: Int

    var cost: Int { max(start.count, size / MessageQueue.greatestPacking) }
  }

  private var entries: Deque<Entry> = []
  private var cost: Int = 0

  package init() {}

  package var first: [UInt8]? {
    guard let entry = entries.first else { return nil }
    var message = [UInt8](repeating: 0, count: entry.size)
    message.replaceSubrange(entry.start.indices, with: entry.start)
    return message
  }

  /// False when there is no room.
  package mutating func append(_ message: UnsafeRawBufferPointer, limit: Int = usualLimit) -> Bool {
    let entry = Entry(start: [UInt8](message.withoutZerosAtEnd()), size: message.count)
    guard cost + entry.cost <= limit else { return false }
    entries.append(entry)
    cost += entry.cost
    return true
  }

  package mutating func removeFirst() { cost -= entries.popFirst()?.cost ?? 0 }
}
