import DequeModule
package import RathenaProtocol
package import Wire

/// Connections of players to the map-servers of this host, each for the door that has his socket.
///
/// After a failover all players of a map-server come at once. A stock one lets 5 connections wait that it has not accepted;
/// of more the kernel drops the first packet, and sends it again a second later. So few are opened at a time.
package struct PlayerServers: Sendable {
  /// Of one map-server, opened and without an answer.
  package static let enteringLimit: Int = 4
  /// Who has no answer after this does not keep others out.
  package static let enteringTime: UInt64 = Nanoseconds.milliseconds(250)

  private struct Entrance: Sendable {
    var entering: [(stream: PlayerStream, since: UInt64)] = []
    var waiting: Deque<PlayerStream> = []
  }

  private var entries: [PlayerStream: (shard: ShardID, connection: PlainConnectionID?)] = [:]
  private var streamOfConnection: [PlainConnectionID: PlayerStream] = [:]
  private var entrances: [ShardID: Entrance] = [:]

  package init() {}

  package var count: Int { entries.count }
  package var streams: [PlayerStream] { entries.keys.sorted() }

  package func contains(_ stream: PlayerStream) -> Bool { entries[stream] != nil }
  package func connection(of stream: PlayerStream) -> PlainConnectionID? { entries[stream]?.connection }
  func hasStream(to shard: ShardID) -> Bool { entries.values.contains { $0.shard == shard } }
  func shard(of stream: PlayerStream) -> ShardID? { entries[stream]?.shard }
  func stream(on connection: PlainConnectionID) -> PlayerStream? { streamOfConnection[connection] }

  package mutating func add(_ stream: PlayerStream, to shard: ShardID) {
    entries[stream] = (shard, nil)
    entrances[shard, default: Entrance()].waiting.append(stream)
  }

  /// Who may be opened now; `opened` follows.
  package mutating func next(of shard: ShardID, now: UInt64, limit: Int = enteringLimit) -> PlayerStream? {
    guard var entrance = entrances.removeValue(forKey: shard) else { return nil }
    entrance.entering.removeAll { now &- $0.since >= PlayerServers.enteringTime }
    let next = entrance.entering.count < limit ? entrance.waiting.popFirst() : nil
    if !entrance.waiting.isEmpty || !entrance.entering.isEmpty { entrances[shard] = entrance }
    return next
  }

  package mutating func opened(_ stream: PlayerStream, _ connection: PlainConnectionID, now: UInt64) {
    guard let shard = entries[stream]?.shard else { return }
    entries[stream]?.connection = connection
    streamOfConnection[connection] = stream
    entrances[shard, default: Entrance()].entering.append((stream, now))
  }

  /// When others are let in although nobody has had an answer; `nil`: nobody waits.
  package func nextLook(at shard: ShardID) -> UInt64? {
    guard let entrance = entrances[shard], !entrance.waiting.isEmpty else { return nil }
    return entrance.entering.first.map { $0.since &+ PlayerServers.enteringTime }
  }

  /// His map-server has said something. Returns its shard when somebody waits for that.
  package mutating func answered(_ stream: PlayerStream) -> ShardID? {
    guard !entrances.isEmpty, let shard = entries[stream]?.shard, var entrance = entrances[shard],
      let index = entrance.entering.firstIndex(where: { $0.stream == stream })
    else { return nil }
    entrance.entering.remove(at: index)
    entrances[shard] = entrance
    return shard
  }

  /// Another door continues the stream. False unless its connection is open.
  mutating func rename(_ old: PlayerStream, to new: PlayerStream) -> Bool {
    guard let entry = entries[old], let connection = entry.connection else { return false }
    (entries[old], entries[new], streamOfConnection[connection]) = (nil, entry, new)
    return true
  }

  /// Returns his connection, if it was opened, and the shard that may let in another one.
  package mutating func remove(_ stream: PlayerStream) -> (connection: PlainConnectionID?, shard: ShardID)? {
    guard let entry = entries.removeValue(forKey: stream) else { return nil }
    if let connection = entry.connection { streamOfConnection[connection] = nil }
    entrances[entry.shard]?.entering.removeAll { $0.stream == stream }
    entrances[entry.shard]?.waiting.removeAll { $0 == stream }
    return (entry.connection, entry.shard)
  }
}
