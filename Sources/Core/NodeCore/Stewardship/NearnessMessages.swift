package import MapShard
package import RathenaProtocol
import Wire

/// What a class 0 host has measured in the last minute. Sent to the serving bridge.
///
/// Layout: {kind 164, table of round trips, count 2, per player: alias 4, ms 2}. A table is {count 1, per host: id 8, value 2}.
package struct SiteReport: Hashable, Sendable {
  package static let playerLimit: Int = 8_192

  /// To the other class 0 hosts.
  package var hosts: RoundTrips
  /// In milliseconds, of the connections that its doors have accepted.
  package var players: [AddressAlias: UInt16]

  package init(hosts: RoundTrips, players: [AddressAlias: UInt16]) { (self.hosts, self.players) = (hosts, players) }

  var size: Int { 3 + hosts.wireSize + 6 * players.count }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.site.rawValue)
    writer.table(hosts)
    writer.u16(UInt16(players.count))
    for (alias, time) in players.map({ ($0.key.endpoint.ipv4, $0.value) }).sorted(by: <) {
      writer.u32(alias)
      writer.u16(time)
    }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    (hosts, players) = (try reader.table(), [:])
    let count = Int(try reader.u16())
    guard count <= SiteReport.playerLimit else { throw .tooLarge }
    for _ in 0..<count {
      guard let alias = AddressAlias(ipv4: try reader.u32()), players[alias] == nil else { throw .invalid }
      players[alias] = try reader.u16()
    }
  }
}

/// Sent by the serving bridge to the voters.
///
/// Layout: {kind 165, count 1, per site: id 8, table of round trips; count 2, per shard: id 8, table of players, elsewhere 2}.
extension Whereabouts {
  var size: Int {
    4 + sites.roundTrips.values.reduce(0) { $0 + 8 + $1.wireSize }
      + shards.values.reduce(0) { $0 + 10 + $1.bySite.wireSize }
  }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.whereabouts.rawValue)
    writer.u8(UInt8(sites.roundTrips.count))
    for (site, roundTrips) in sites.roundTrips.sorted(by: { $0.key < $1.key }) {
      writer.hostID(site)
      writer.table(roundTrips)
    }
    writer.u16(UInt16(shards.count))
    for (shard, players) in shards.sorted(by: { $0.key < $1.key }) {
      writer.shardID(shard)
      writer.table(players.bySite)
      writer.u16(players.elsewhere)
    }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    self.init(sites: Sites())
    for _ in 0..<(try reader.siteCount()) {
      let site = try reader.hostID()
      guard sites.roundTrips.updateValue(try reader.table(), forKey: site) == nil else { throw .invalid }
    }
    let count = Int(try reader.u16())
    guard count <= PlacementView.shardsLimit else { throw .tooLarge }
    for _ in 0..<count {
      let shard = try reader.shardID()
      var players = Players()
      (players.bySite, players.elsewhere) = try (reader.table(), reader.u16())
      guard shards.updateValue(players, forKey: shard) == nil else { throw .invalid }
    }
  }
}

extension [HostID: UInt16] {
  var wireSize: Int { 1 + 10 * count }
}

extension Writer {
  mutating func table(_ table: [HostID: UInt16]) {
    assert(table.count <= Sites.limit)
    u8(UInt8(table.count))
    for (host, value) in table.sorted(by: { $0.key < $1.key }) {
      hostID(host)
      u16(value)
    }
  }
}

extension Reader {
  mutating func table() throws(WireError) -> [HostID: UInt16] {
    var table: [HostID: UInt16] = [:]
    for _ in 0..<(try siteCount()) {
      let host = try hostID()
      guard table.updateValue(try u16(), forKey: host) == nil else { throw .invalid }
    }
    return table
  }

  fileprivate mutating func siteCount() throws(WireError) -> Int {
    let count = Int(try u8())
    guard count <= Sites.limit else { throw .tooLarge }
    return count
  }
}
