import MapShard
package import NodeCore
package import SharedBook
package import Wire

/// What the operator has ordered of shards and hosts.
package struct OrderBook: Equatable {
  package static let limit: Int = 4_096

  package private(set) var drained: Set<HostID> = []
  package private(set) var pins: [ShardID: HostID] = [:]
  /// Of each day, at the bridge.
  package private(set) var drillMinute: UInt16?

  package init(_ book: Book) {
    drained = Set(book.values(under: BookKey.drains).compactMap { HostID($0.name) })
    for (name, host) in book.values(under: BookKey.pins) {
      if let shard = UInt64(name) { pins[ShardID(rawValue: shard)] = HostID(String(decoding: host, as: UTF8.self)) }
    }
    drillMinute = book[BookKey.drill].flatMap { UInt16(String(decoding: $0, as: UTF8.self)) }
  }

  package var steward: StewardOrders {
    var orders = StewardOrders()
    orders.drained = drained
    orders.pins = pins
    return orders
  }

  /// One order, as a key and value of the book.
  package typealias Order = (key: String, value: [UInt8])

  package static func drain(_ host: HostID, _ isWanted: Bool) -> Order {
    (BookKey.drains + host.description, isWanted ? [1] : [])
  }

  package static func pin(_ shard: ShardID, to host: HostID?) -> Order {
    (BookKey.pins + "\(shard.rawValue)", Array((host?.description ?? "").utf8))
  }

  package static func drill(at minute: UInt16?) -> Order { (BookKey.drill, Array((minute.map { "\($0)" } ?? "").utf8)) }
}

/// The file `orders` of releases up to 0.4.0: {drains here 1, drained hosts (varint, 8 each), pins (varint, {shard 8,
/// host 8} each), minute of the drill 2 or nothing}.
package struct StoredOrders {
  static let sizeLimit: Int = 3 + 20 + OrderBook.limit * 24

  /// These counted wherever they were stored.
  package private(set) var own: [OrderBook.Order] = []
  /// These counted only while their host was the steward.
  package private(set) var asSteward: [OrderBook.Order] = []

  package init(_ bytes: UnsafeRawBufferPointer, of host: HostID) throws(WireError) {
    var reader = Reader(bytes)
    if try reader.count(atMost: 1) == 1 { own.append(OrderBook.drain(host, true)) }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) {
      asSteward.append(OrderBook.drain(try reader.hostID(), true))
    }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) {
      asSteward.append(try OrderBook.pin(reader.shardID(), to: reader.hostID()))
    }
    if !reader.isAtEnd { own.append(OrderBook.drill(at: try reader.u16())) }
    try reader.expectEnd()
  }
}
