import Wire

/// What the ledger tells items apart by.
struct ItemKey: Hashable, Comparable, Sendable {
  let id: UInt32
  /// 0 for most stackable items. Otherwise the issuing character in the high half and its counter in the low half.
  let unique: UInt64

  static func < (left: ItemKey, right: ItemKey) -> Bool { (left.id, left.unique) < (right.id, right.unique) }
}

struct ItemChange: Hashable, Sendable {
  let key: ItemKey
  let amount: Int64
}

/// An array of rAthena's `item` in a storage, mail or auction.
package struct ItemList {
  /// Equal items, whatever their slots.
  struct Stack: Hashable {
    /// The `item` without row id, amount and equipment state.
    let item: PackedStruct
    var amount: Int64
  }

  /// `MAX_AMOUNT`.
  private static let stackLimit: Int64 = 30_000
  /// Of `s_storage.max_amount`.
  private static let capacityOffset: Int = 16

  private(set) var packed: PackedStruct
  private let start: Int
  private let layout: SaveLayout

  /// Nil if the layout is unknown.
  package init?(storage: PackedStruct?, _ layout: SaveLayout) {
    guard let storage, layout.readsItems(ofSize: storage.size) else { return nil }
    self.init(storage, start: layout.firstItem, layout)
  }

  init(_ packed: PackedStruct, start: Int = 0, _ layout: SaveLayout) {
    self.packed = packed
    self.start = start
    self.layout = layout
  }

  /// Offsets of the whole slots within the first `count` bytes or overlapping their end.
  private func slots(within count: Int) -> StrideTo<Int> {
    stride(from: start, to: min(count, packed.size - layout.itemSize + 1), by: layout.itemSize)
  }

  private func content(_ bytes: UnsafeRawBufferPointer, _ slot: Int) -> ItemChange {
    let id: UInt32 = bytes.zeroExtended(at: slot + layout.itemID)
    let amount: Int16 = id == 0 ? 0 : bytes.zeroExtended(at: slot + layout.amount)
    return ItemChange(
      key: ItemKey(id: id, unique: bytes.zeroExtended(at: slot + layout.uniqueID)), amount: Int64(amount))
  }

  /// One entry per occupied slot.
  var contents: [ItemChange] {
    packed.bytes.withUnsafeBytes { bytes in
      slots(within: bytes.count).map { content(bytes, $0) }.filter { $0.amount != 0 }
    }
  }

  package var count: Int64 { contents.reduce(0) { $0 + max(0, $1.amount) } }

  /// Slot by slot, losses first: an item that changed its slot appears as a loss and a gain. `negative` is a changed slot
  /// with an amount below zero.
  func changes(since old: PackedStruct?) -> (changes: [ItemChange], negative: ItemChange?) {
    var losses: [ItemChange] = []
    var gains: [ItemChange] = []
    var negative: ItemChange?
    packed.bytes.withUnsafeBytes { new in
      (old?.bytes ?? []).withUnsafeBytes { old in
        for slot in slots(within: max(new.count, old.count)) {
          let (before, after) = (content(old, slot), content(new, slot))
          guard before != after else { continue }
          if before.amount > 0 { losses.append(ItemChange(key: before.key, amount: -before.amount)) }
          if after.amount > 0 { gains.append(after) } else if after.amount < 0 { negative = after }
        }
      }
    }
    return (losses + gains, negative)
  }

  private func stack(at slot: Int) -> Stack? {
    let amount = packed.bytes.withUnsafeBytes { content($0, slot).amount }
    guard amount > 0 else { return nil }
    var item = PackedStruct(packed.field(slot, count: layout.itemSize))
    for (offset, count) in [
      (0, 4), (layout.amount, 2), (layout.equip, 4), (layout.favorite, 1), (layout.equipSwitch, 4),
    ] {
      item.set(offset, to: [UInt8](repeating: 0, count: count))
    }
    return Stack(item: item, amount: amount)
  }

  /// One entry per occupied slot.
  var stacks: [Stack] { slots(within: packed.bytes.count).compactMap(stack) }

  var amounts: [PackedStruct: Int64] { Dictionary(stacks.map { ($0.item, $0.amount) }, uniquingKeysWith: +) }

  /// Splits this list into what `old` had too and the rest.
  func withoutGains(over old: ItemList, barring barred: Set<ItemKey> = []) -> (kept: PackedStruct, gains: [Stack]) {
    var allowance = old.amounts
    var kept = packed
    var gains: [Stack] = []
    for slot in slots(within: packed.bytes.count) {
      let content = packed.bytes.withUnsafeBytes { self.content($0, slot) }
      var allowed: Int64 = 0
      if let stack = stack(at: slot) {
        allowed = barred.contains(content.key) ? 0 : min(stack.amount, allowance[stack.item] ?? 0)
        allowance[stack.item]? -= allowed
        if allowed < stack.amount { gains.append(Stack(item: stack.item, amount: stack.amount - allowed)) }
      }
      if allowed == 0 {
        kept.set(slot, to: [UInt8](repeating: 0, count: layout.itemSize))
      } else if allowed < content.amount {
        kept.set(slot + layout.amount, to: Int16(allowed))
      }
    }
    return (kept, gains)
  }

  /// An `s_storage` with these items. As in rAthena, rented items and those without room are lost.
  ///
  /// Only the item database knows what stacks, so two single items keep a slot each while there is one.
  package static func storage(_ storage: PackedStruct, with items: [[UInt8]], _ layout: SaveLayout) -> PackedStruct {
    var list = ItemList(storage, start: layout.firstItem, layout)
    let slots = list.slots(within: storage.size).prefix(Int(storage.integer(capacityOffset, as: UInt16.self)))
    for item in items.map({ PackedStruct($0) }) where item.size == layout.itemSize {
      // `expire_time` precedes `favorite`.
      guard item.integer(layout.favorite - 4, as: UInt32.self) == 0, let new = ItemList(item, layout).stack(at: 0)
      else { continue }
      let alike: Int? = slots.first {
        list.stack(at: $0).map { $0.item == new.item && max($0.amount, new.amount) > 1 } ?? false
      }
      if let alike, let old = list.stack(at: alike) {
        list.packed.set(alike + layout.amount, to: Int16(min(stackLimit, old.amount + new.amount)))
      } else if let free = slots.first(where: { list.packed.integer($0 + layout.itemID, as: UInt32.self) == 0 }) {
        list.packed.set(free, to: item.whole)
      }
    }
    return list.packed
  }

  /// `bound` follows `favorite`, and is 2 for a guild.
  var withoutGuildBoundItems: PackedStruct {
    var rest = packed
    for slot in slots(within: packed.bytes.count) where packed.integer(slot + layout.favorite + 1, as: UInt8.self) == 2
    {
      rest.set(slot, to: [UInt8](repeating: 0, count: layout.itemSize))
    }
    return rest
  }

  /// `item 1201 +7, unique id 644245094400005`
  static func label(_ item: PackedStruct, _ layout: SaveLayout) -> String {
    let (refine, unique): (UInt8, UInt64) = (item.integer(layout.refine), item.integer(layout.uniqueID))
    return "item \(item.integer(layout.itemID, as: UInt32.self))" + (refine > 0 ? " +\(refine)" : "")
      + (unique > 0 ? ", unique id \(unique)" : "")
  }
}
