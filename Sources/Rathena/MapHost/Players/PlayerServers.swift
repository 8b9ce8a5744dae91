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

  /// Of one door at one map-server: connections that have not entered. Each takes one of about 1,000 sessions.
  package static let strangersLimit: Int = 64
  /// Twice the players that the bridge admits at one door.
  package static let doorLimit: Int = 16_384
  /// A map-server says less before it has accepted the login.
  private static let proofOfEntry: Int = 16
  /// A map-server's first packet, with the account of the connection.
  private static let greeting: UInt16 = 0x0283

  private struct Entrance: Sendable {
    var entering: [(stream: PlayerStream, since: UInt64)] = []
    var waiting: [HostID: Deque<PlayerStream>] = [:]
    var strangers: [HostID: Int] = [:]

    var isEmpty: Bool { entering.isEmpty && waiting.isEmpty && strangers.isEmpty }

    /// The door with the fewest strangers goes first.
    mutating func popWaiting() -> PlayerStream? {
      guard let door = waiting.keys.min(by: { (strangers[$0] ?? 0, $0) < (strangers[$1] ?? 0, $1) }),
        strangers[door] ?? 0 < PlayerServers.strangersLimit
      else { return nil }
      defer { if waiting[door]?.isEmpty == true { waiting[door] = nil } }
      return waiting[door]?.popFirst()
    }
  }

  private var entries: [PlayerStream: (shard: ShardID, connection: PlainConnectionID?, account: UInt32?)] = [:]
  private var streamOfConnection: [PlainConnectionID: PlayerStream] = [:]
  private var entrances: [ShardID: Entrance] = [:]
  /// What the map-server has said on each connection that has not entered, in bytes.
  private var strangers: [PlayerStream: Int] = [:]
  private var counts: [HostID: Int] = [:]

  package init() {}

  package var count: Int { entries.count }
  package var streams: [PlayerStream] { entries.keys.sorted() }

  package func contains(_ stream: PlayerStream) -> Bool { entries[stream] != nil }
  package func connection(of stream: PlayerStream) -> PlainConnectionID? { entries[stream]?.connection }
  func hasRoom(for door: HostID) -> Bool { counts[door] ?? 0 < PlayerServers.doorLimit }
  /// For a stream whose connection is open.
  func hasEntered(_ stream: PlayerStream) -> Bool { strangers.isEmpty || strangers[stream] == nil }
  func hasStream(to shard: ShardID) -> Bool { entries.values.contains { $0.shard == shard } }
  func shard(of stream: PlayerStream) -> ShardID? { entries[stream]?.shard }
  func stream(on connection: PlainConnectionID) -> PlayerStream? { streamOfConnection[connection] }

  func streams(of account: UInt32, to shard: ShardID) -> [PlayerStream] {
    entries.filter { $0.value.account == account && $0.value.shard == shard }.keys.sorted()
  }

  /// Call with the map-server's output, before `answered`.
  mutating func identify(_ stream: PlayerStream, by output: UnsafeRawBufferPointer) {
    guard !strangers.isEmpty, strangers[stream] == 0 else { return }
    var reader = Reader(output)
    if (try? reader.u16()) == PlayerServers.greeting { entries[stream]?.account = try? reader.u32() }
  }

  package mutating func add(_ stream: PlayerStream, to shard: ShardID) {
    entries[stream] = (shard, nil, nil)
    counts[stream.door, default: 0] += 1
    entrances[shard, default: Entrance()].waiting[stream.door, default: []].append(stream)
  }

  /// Who may be opened now; `opened` follows.
  package mutating func next(of shard: ShardID, now: UInt64, limit: Int = enteringLimit) -> PlayerStream? {
    guard var entrance = entrances.removeValue(forKey: shard) else { return nil }
    entrance.entering.removeAll { now &- $0.since >= PlayerServers.enteringTime }
    let next = entrance.entering.count < limit ? entrance.popWaiting() : nil
    if !entrance.isEmpty { entrances[shard] = entrance }
    return next
  }

  package mutating func opened(_ stream: PlayerStream, _ connection: PlainConnectionID, now: UInt64) {
    guard let shard = entries[stream]?.shard else { return }
    entries[stream]?.connection = connection
    streamOfConnection[connection] = stream
    strangers[stream] = 0
    entrances[shard, default: Entrance()].entering.append((stream, now))
    entrances[shard]?.strangers[stream.door, default: 0] += 1
  }

  /// When others are let in although nobody has had an answer; `nil`: nobody waits.
  package func nextLook(at shard: ShardID) -> UInt64? {
    guard let entrance = entrances[shard], !entrance.waiting.isEmpty else { return nil }
    return entrance.entering.first.map { $0.since &+ PlayerServers.enteringTime }
  }

  /// His map-server has said something. Returns its shard when somebody waits for that.
  package mutating func answered(_ stream: PlayerStream, with count: Int) -> ShardID? {
    guard !strangers.isEmpty, let heard = strangers[stream], let shard = entries[stream]?.shard else { return nil }
    entrances[shard]?.entering.removeAll { $0.stream == stream }
    strangers[stream] = heard + count
    if heard + count >= PlayerServers.proofOfEntry { forgetStranger(stream, at: shard) }
    return shard
  }

  private mutating func forgetStranger(_ stream: PlayerStream, at shard: ShardID) {
    guard strangers.removeValue(forKey: stream) != nil, let count = entrances[shard]?.strangers[stream.door] else {
      return
    }
    entrances[shard]?.strangers[stream.door] = count > 1 ? count - 1 : nil
  }

  private mutating func discount(_ door: HostID) { counts[door] = counts[door].flatMap { $0 > 1 ? $0 - 1 : nil } }

  /// Another door continues the stream. False unless its connection is open.
  mutating func rename(_ old: PlayerStream, to new: PlayerStream) -> Bool {
    guard let entry = entries[old], let connection = entry.connection else { return false }
    (entries[old], entries[new], streamOfConnection[connection]) = (nil, entry, new)
    discount(old.door)
    counts[new.door, default: 0] += 1
    guard let heard = strangers[old] else { return true }
    forgetStranger(old, at: entry.shard)
    strangers[new] = heard
    entrances[entry.shard]?.strangers[new.door, default: 0] += 1
    return true
  }

  /// Returns his connection, if it was opened, and the shard that may let in another one.
  package mutating func remove(_ stream: PlayerStream) -> (connection: PlainConnectionID?, shard: ShardID)? {
    guard let entry = entries.removeValue(forKey: stream) else { return nil }
    if let connection = entry.connection { streamOfConnection[connection] = nil }
    entrances[entry.shard]?.entering.removeAll { $0.stream == stream }
    if entry.connection == nil {
      entrances[entry.shard]?.waiting[stream.door]?.removeAll { $0 == stream }
      if entrances[entry.shard]?.waiting[stream.door]?.isEmpty == true {
        entrances[entry.shard]?.waiting[stream.door] = nil
      }
    }
    forgetStranger(stream, at: entry.shard)
    discount(stream.door)
    return (entry.connection, entry.shard)
  }
}
