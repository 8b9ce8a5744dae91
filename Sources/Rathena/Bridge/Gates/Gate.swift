import DequeModule

/// Holds items, in order, until a rising mark has passed theirs. The owner of a gate limits what it holds.
struct Gate<Item> {
  private var waiting: Deque<(mark: UInt64, item: Item)> = []

  var isEmpty: Bool { waiting.isEmpty }
  /// Oldest first.
  var entries: some Sequence<(mark: UInt64, item: Item)> { waiting }

  func holdsAny(through mark: UInt64) -> Bool { waiting.first.map { $0.mark <= mark } ?? false }

  func holdsAny(beyond mark: UInt64) -> Bool { waiting.last.map { $0.mark > mark } ?? false }

  mutating func hold(_ item: Item, until mark: UInt64) {
    invariant(!holdsAny(beyond: mark), "an item cannot pass before those ahead of it")
    waiting.append((mark, item))
  }

  mutating func release(through mark: UInt64) -> [Item] {
    var released: [Item] = []
    while holdsAny(through: mark) { released.append(waiting.removeFirst().item) }
    return released
  }

  mutating func discard(where isVoid: (Item) -> Bool) { waiting.removeAll { isVoid($0.item) } }
}
