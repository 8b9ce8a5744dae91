import DequeModule

/// Holds messages, in order, until a rising mark has passed theirs.
package struct Gate {
  package private(set) var bytes: Int = 0
  private var messages: MessageQueue = MessageQueue()
  private var marks: Deque<UInt64> = []

  package init() {}

  package var count: Int { marks.count }
  package var isEmpty: Bool { marks.isEmpty }

  package func holdsAny(through mark: UInt64) -> Bool { marks.first.map { $0 <= mark } ?? false }

  /// False if the message exceeds the limit, which counts as in a `MessageQueue`. The message is held all the same.
  @discardableResult
  package mutating func hold(_ message: UnsafeRawBufferPointer, until mark: UInt64, limit: Int = .max) -> Bool {
    marks.append(mark)
    bytes += message.count
    if messages.append(message, limit: limit) { return true }
    _ = messages.append(message, limit: .max)
    return false
  }

  package mutating func releaseNext(through mark: UInt64) -> [UInt8]? {
    guard holdsAny(through: mark), let message = messages.first else { return nil }
    marks.removeFirst()
    messages.removeFirst()
    bytes -= message.count
    return message
  }

  package mutating func release(through mark: UInt64) -> [[UInt8]] {
    var released: [[UInt8]] = []
    while let message = releaseNext(through: mark) { released.append(message) }
    return released
  }
}
