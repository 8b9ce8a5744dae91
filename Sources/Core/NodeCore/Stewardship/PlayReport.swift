package import MapShard
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
package import Wire

/// The players at a host's door and the state of its map-servers. Sent with each `HostReport` to the voters and to the
/// hosts that share a shard with the sender.
///
/// Layout: {kind 160, flags 1 (1 door, 2 no bridge, 4 other tree, bits 3 to 5 the door distance), entering 2, count 2, per shard: id 8, map-server 1, its
/// users 2, served 2, waiting 2}.
package struct PlayReport: Hashable, Sendable {
  package enum Server: UInt8, Sendable { case absent, standby, starting, serving, frozen }

  package struct Shard: Hashable, Sendable {
    package var server: Server
    /// On this host's map-server.
    package var users: UInt16
    /// At this host's door, with and without a map-server.
    package var served: UInt16
    package var waiting: UInt16

    package init(server: Server = .absent, users: UInt16 = 0, served: UInt16 = 0, waiting: UInt16 = 0) {
      self.server = server
      self.users = users
      self.served = served
      self.waiting = waiting
    }
  }

  package var isDoor: Bool = false
  package var lacksBridge: Bool = false
  /// The host's rAthena tree is not that of the world.
  package var hasOtherTree: Bool = false
  package var doorDistance: DoorDistance = .none
  /// Players at the door who have had no shard yet.
  package var entering: UInt16 = 0
  package var shards: [ShardID: Shard]

  package init(shards: [ShardID: Shard]) { self.shards = shards }

  init(guests: [DoorGuest], links: [LinkSight], mayAct: (ShardID) -> Bool) {
    shards = [:]
    entering = UInt16(clamping: guests.count { $0.reign == nil })
    for (shard, group) in Dictionary(grouping: guests, by: { $0.reign?.shard }) {
      guard let shard else { continue }
      let served = group.count(where: \.isServed)
      shards[shard] = Shard(served: UInt16(clamping: served), waiting: UInt16(clamping: group.count - served))
    }
    for link in links where link.state != .gone {
      let shard = link.reign.shard
      let server: Server =
        !link.isOwner ? .standby : link.state != .serving ? .starting : mayAct(shard) ? .serving : .frozen
      shards[shard, default: Shard()].server = server
      shards[shard]?.users = link.isOwner ? UInt16(clamping: link.users) : 0
    }
  }

  var size: Int { 6 + 15 * shards.count }

  func write(into writer: inout Writer) {
    let entries = shards.sorted { $0.key < $1.key }.prefix(PlacementView.shardsLimit)
    writer.u8(StewardMessage.Kind.play.rawValue)
    writer.u8((isDoor ? 1 : 0) | (lacksBridge ? 2 : 0) | (hasOtherTree ? 4 : 0) | UInt8(doorDistance.steps << 3))
    writer.u16(entering)
    writer.u16(UInt16(entries.count))
    for (id, shard) in entries {
      writer.shardID(id)
      writer.u8(shard.server.rawValue)
      for count in [shard.users, shard.served, shard.waiting] { writer.u16(count) }
    }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    let flags = try reader.u8()
    guard flags < 64 else { throw .invalid }
    doorDistance = DoorDistance(steps: Int(flags >> 3))
    (isDoor, lacksBridge, hasOtherTree) = (flags & 1 != 0, flags & 2 != 0, flags & 4 != 0)
    entering = try reader.u16()
    shards = [:]
    let count = Int(try reader.u16())
    guard count <= PlacementView.shardsLimit else { throw .tooLarge }
    for _ in 0..<count {
      let id = try reader.shardID()
      guard let server = Server(rawValue: try reader.u8()), shards[id] == nil else { throw .invalid }
      shards[id] = try Shard(server: server, users: reader.u16(), served: reader.u16(), waiting: reader.u16())
    }
  }
}

/// The latest play report of each host, including this one.
package struct PlayReports: Sendable {
  /// One lost report is tolerated.
  private static let life: UInt64 = Stewardship.reportPeriod * 5 / 2
  /// The last report of a failed host tells which of its shards had players.
  private static let memory: UInt64 = Nanoseconds.seconds(600)

  private var received: [HostID: (report: PlayReport, at: UInt64)] = [:]

  package init() {}

  package mutating func note(_ report: PlayReport, from host: HostID, now: Now) {
    received[host] = (report, now.monotonic)
  }

  mutating func forget(_ host: HostID) { received[host] = nil }

  package func current(of host: HostID, now: Now) -> PlayReport? {
    received[host].flatMap { now.monotonic &- $0.at < PlayReports.life ? $0.report : nil }
  }

  /// For each shard of which some host has reported a map-server.
  func playersByServedShard(now: Now) -> [ShardID: Int] {
    var players: [ShardID: Int] = [:]
    for (report, at) in received.values where now.monotonic &- at < PlayReports.memory {
      for (shard, entry) in report.shards where entry.server != .absent && players[shard] == nil {
        players[shard] = lastKnownPlayers(of: shard, now: now)
      }
    }
    return players
  }

  /// An estimate from the doors or the map-server, whichever counted more.
  package func lastKnownPlayers(of shard: ShardID, now: Now) -> Int {
    var (atDoors, atServer) = (0, 0)
    for (report, at) in received.values where now.monotonic &- at < PlayReports.memory {
      guard let entry = report.shards[shard] else { continue }
      atDoors += Int(entry.served) + Int(entry.waiting)
      atServer = max(atServer, Int(entry.users))
    }
    return max(atDoors, atServer)
  }
}
