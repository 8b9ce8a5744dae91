/// Ports of map-servers: the lowest free one, and the same again for the same shard.
struct MapServerPorts {
  let range: ClosedRange<UInt16>
  private var ports: [MapServerSlot: UInt16] = [:]
  /// Other programs listen there.
  private var taken: Set<UInt16> = []

  init(_ range: ClosedRange<UInt16>) { self.range = range }

  /// `nil`: none is left. Those that were taken are tried again then.
  mutating func port(for slot: MapServerSlot) -> UInt16? {
    if let port = ports[slot] { return port }
    let used = taken.union(ports.values)
    guard let port = range.first(where: { !used.contains($0) }) else {
      taken.removeAll()
      return nil
    }
    ports[slot] = port
    return port
  }

  mutating func isTaken(_ port: UInt16, for slot: MapServerSlot) {
    taken.insert(port)
    if ports[slot] == port { ports[slot] = nil }
  }

  /// A successor has taken its predecessor's slot.
  mutating func exchange(_ slot: MapServerSlot) { (ports[slot], ports[slot.other]) = (ports[slot.other], ports[slot]) }

  /// Forgets shards that are not kept when there are more than `limit`.
  mutating func forget(beyond limit: Int, keeping isKept: (MapServerSlot) -> Bool) {
    if ports.count > limit { ports = ports.filter { isKept($0.key) } }
  }
}
