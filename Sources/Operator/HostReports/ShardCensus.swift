package import Wire

/// The players and standbys of some shards, as the serving bridge sees them.
///
/// Layout: per shard, id 8, players 4, count 1, per standby: host 8.
package struct ShardCensus: Hashable {
  package struct Entry: Hashable {
    /// Including those who wait for the shard's next map-server.
    package let players: Int
    package let standbys: [HostID]

    package init(players: Int, standbys: [HostID]) { (self.players, self.standbys) = (players, standbys) }
  }

  package private(set) var entries: [ShardID: Entry] = [:]

  package init(_ entries: [ShardID: Entry]) { self.entries = entries }

  package init?(bytes: [UInt8]) {
    guard (try? bytes.withUnsafeBytes { try read($0) }) != nil else { return nil }
  }

  package var bytes: [UInt8] {
    written(entries.values.reduce(0) { $0 + 13 + 8 * $1.standbys.count }) { writer in
      for (shard, entry) in entries {
        let standbys = entry.standbys.prefix(Int(UInt8.max))
        writer.shardID(shard)
        writer.u32(UInt32(clamping: entry.players))
        writer.u8(UInt8(standbys.count))
        for host in standbys { writer.hostID(host) }
      }
    }
  }

  private mutating func read(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    while reader.remaining > 0 {
      let (shard, players) = (try reader.shardID(), Int(try reader.u32()))
      var standbys: [HostID] = []
      for _ in 0..<(try reader.u8()) { standbys.append(try reader.hostID()) }
      entries[shard] = Entry(players: players, standbys: standbys)
    }
  }
}
