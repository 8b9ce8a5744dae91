import RathenaProtocol
import Wire

/// The pings on the char-link of a serving map-server.
struct PingCount {
  let link: PlainConnectionID
  let sent: UInt64
  let answered: UInt64
}

/// Streams whose socket has closed, until it is known why. A map-server that answers a later ping has forced a logout.
/// One that ends loses its char-link too, and one that hangs is killed after `MapServerKeeper.silenceLimit`.
struct ClosedSockets {
  /// A ping to a process that has ended would reset its link, possibly before its last saves are read.
  static let pingDelay: UInt64 = Nanoseconds.milliseconds(250)

  private var entries: [PlayerStream: (shard: ShardID, atClose: PingCount)] = [:]

  var count: Int { entries.count }

  mutating func add(_ stream: PlayerStream, of shard: ShardID, pings: PingCount) { entries[stream] = (shard, pings) }
  mutating func remove(_ stream: PlayerStream) { entries[stream] = nil }

  /// After a restart, the door uses its numbers again.
  mutating func removeAll(of door: HostID) { entries = entries.filter { $0.key.door != door } }

  /// Another door continues the stream. False if it is not here.
  mutating func rename(_ old: PlayerStream, to new: PlayerStream) -> Bool {
    guard let entry = entries.removeValue(forKey: old) else { return false }
    entries[new] = entry
    return true
  }

  /// Whether a socket has closed since its map-server's last ping.
  func needPing(_ links: MapServerLinks) -> Bool {
    entries.values.contains { links.pings(of: $0.shard)?.sent == $0.atClose.sent }
  }

  /// Removes the streams whose cause is known now.
  mutating func takeDecided(_ links: MapServerLinks) -> [(stream: PlayerStream, isForced: Bool)] {
    guard !entries.isEmpty else { return [] }
    let decided: [(stream: PlayerStream, isForced: Bool)] = entries.compactMap { stream, entry in
      guard let pings = links.pings(of: entry.shard), pings.link == entry.atClose.link else { return (stream, false) }
      return pings.answered > entry.atClose.sent ? (stream, true) : nil
    }
    for (stream, _) in decided { remove(stream) }
    return decided.sorted { $0.stream < $1.stream }
  }
}
