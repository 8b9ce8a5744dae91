import MapShard
package import NodeCore
package import Wire

/// What the operator has ordered of shards and hosts, kept by the node that was told.
///
/// A host's own drain goes to the steward with its reports; pins and drains of other hosts count at the steward only.
package struct OrderBook: Equatable {
  package static let limit: Int = 4_096

  /// This host gives everything away.
  package var drainsHere: Bool = false
  package var drained: Set<HostID> = []
  package var pins: [ShardID: HostID] = [:]
  /// Of each day, at the bridge.
  package var drillMinute: UInt16?

  package init() {}

  package init(_ content: [UInt8]?) {
    guard let content else { return }
    content.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let book = try? OrderBook(&reader) else { return }
      self = book
    }
  }

  package var steward: StewardOrders {
    var orders = StewardOrders()
    orders.drained = drained
    orders.pins = pins
    return orders
  }

  /// {drains here 1, drained hosts (varint, 8 each), pins (varint, {shard 8, host 8} each), minute of the drill 2 or
  /// nothing}, sorted.
  package var encoded: [UInt8] {
    let size = 3 + 2 * 10 + drained.count * 8 + pins.count * 16
    return [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      writer.u8(drainsHere ? 1 : 0)
      writer.varint(UInt64(drained.count))
      for host in drained.sorted() { writer.hostID(host) }
      writer.varint(UInt64(pins.count))
      for (shard, host) in pins.sorted(by: { $0.key < $1.key }) {
        writer.shardID(shard)
        writer.hostID(host)
      }
      if let drillMinute { writer.u16(drillMinute) }
      count = writer.count
    }
  }

  static let sizeLimit: Int = 3 + 20 + limit * 24

  private init(_ reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 0: drainsHere = false
    case 1: drainsHere = true
    default: throw .invalid
    }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) { drained.insert(try reader.hostID()) }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) {
      let shard = try reader.shardID()
      pins[shard] = try reader.hostID()
    }
    if !reader.isAtEnd { drillMinute = try reader.u16() }
    try reader.expectEnd()
  }
}
