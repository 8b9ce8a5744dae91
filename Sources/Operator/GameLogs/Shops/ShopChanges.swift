package import Wire

/// One step in a series that keeps a copy of some shops current.
package struct ShopChanges: Equatable, Sendable {
  /// Of the shops in one message.
  static let sizeLimit: Int = 96 << 10
  /// A key and a length.
  static let entrySize: Int = 11

  /// Step 0 starts from no shops.
  package var step: UInt64
  /// Each an encoded `Shop` that is not checked yet, or empty for one that has closed.
  package var shops: [Shop.Key: [UInt8]] = [:]

  package init(step: UInt64) { self.step = step }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      var changes = ShopChanges(step: try reader.varint())
      while !reader.isAtEnd {
        guard let kind = Shop.Kind(rawValue: try reader.u8()) else { throw .invalid }
        let key = try Shop.Key(kind, account: reader.u32(), character: reader.u32())
        changes.shops[key] = try reader.sizedBytes(atMost: Shop.sizeLimit)
      }
      return changes
    }
  }

  package var bytes: [UInt8] {
    written(shops.values.reduce(10) { $0 + ShopChanges.entrySize + $1.count }) { writer in
      writer.varint(step)
      for (key, shop) in shops {
        writer.u8(key.kind.rawValue)
        writer.u32(key.account)
        writer.u32(key.character)
        writer.sizedBytes(shop)
      }
    }
  }
}

/// The sender's side of such a series.
struct ShopSeries {
  private var sent: [Shop.Key: [UInt8]] = [:]
  private var step: UInt64 = 0
  /// The first shop that did not fit. The next step begins there, so that busy shops cannot hold up others.
  private var waiting: Shop.Key?

  mutating func next(towards shops: [Shop.Key: [UInt8]], room: inout Int) -> ShopChanges {
    var changes = ShopChanges(step: step)
    step += 1
    let keys = (sent.keys.filter { shops[$0] == nil } + shops.keys.filter { sent[$0] != shops[$0] }).sorted()
    let start = waiting.take().flatMap { first in keys.firstIndex { $0 >= first } } ?? 0
    for key in keys[start...] + keys[..<start] {
      room -= ShopChanges.entrySize + (shops[key]?.count ?? 0)
      guard room >= 0 else {
        waiting = key
        break
      }
      (changes.shops[key], sent[key]) = (shops[key] ?? [], shops[key])
    }
    return changes
  }
}
