import RathenaProtocol
import Wire

/// Ports of map-servers: the lowest free one, and the same again for the same shard.
struct MapServerPorts {
  let range: ClosedRange<UInt16>
  private var ports: [ShardID: UInt16] = [:]
  /// Other programs listen there.
  private var taken: Set<UInt16> = []

  init(_ range: ClosedRange<UInt16>) { self.range = range }

  /// `nil`: none is left. Those that were taken are tried again then.
  mutating func port(for shard: ShardID) -> UInt16? {
    if let port = ports[shard] { return port }
    let used = taken.union(ports.values)
    guard let port = range.first(where: { !used.contains($0) }) else {
      taken.removeAll()
      return nil
    }
    ports[shard] = port
    return port
  }

  mutating func isTaken(_ port: UInt16, for shard: ShardID) {
    taken.insert(port)
    if ports[shard] == port { ports[shard] = nil }
  }

  /// Forgets shards that are not kept when there are more than `limit`.
  mutating func forget(beyond limit: Int, keeping isKept: (ShardID) -> Bool) {
    if ports.count > limit { ports = ports.filter { isKept($0.key) } }
  }
}
