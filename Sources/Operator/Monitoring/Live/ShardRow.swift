package import Control

/// A shard as players experience it: its ownership combined with the state of its map-server.
package struct ShardRow: Encodable, Hashable, Sendable {
  package var name: String
  package var isServed: Bool
  package var epoch: UInt64
  package var owner: HostName?
  package var maps: Int
  package var replicas: Int
  package var replicasWanted: Int
  /// Players and standbys are nil while no bridge reports them.
  package var players: Int?
  package var standbys: [HostName]?
  package var why: String?
  package var epochReason: String?
  package var failedOver: Bool?

  package static func rows(of observation: Observation) -> [ShardRow] {
    let bridge = observation.bridge.flatMap { $0.view.role == .active ? $0 : nil }
    let servers = bridge.map { Dictionary(grouping: $0.servers, by: \.shard) }
    return (observation.maps?.shards ?? []).map { shard in
      var row = ShardRow(shard)
      if let servers { row.add(servers[shard.name] ?? []) }
      return row
    }
  }

  /// Home as a shard that is served while players can log in. Nil without failover of home.
  static func home(in status: StatusReply) -> ShardRow? {
    guard var row = status.homeShard.map(ShardRow.init) else { return nil }
    let outage = status.warnings.first { $0.isOne(of: ErrorCode.homeOutages) }
    // The bridge moves before the database does.
    let hasDatabase = status.home.map { $0.primary?.id == row.owner?.id } ?? true
    row.name = Failover.homeName
    row.isServed = row.isServed && hasDatabase && outage == nil
    row.why = outage?.sentence ?? row.why
    return row
  }

  private init(_ shard: MapsReply.Shard) {
    (name, epoch, owner) = (shard.name, shard.epoch, shard.owner)
    isServed = shard.state == .acting || shard.state == .moving
    (maps, replicas, replicasWanted) = (shard.maps.count, shard.copies.count, shard.wanted)
    (why, epochReason, failedOver) = (shard.why, shard.epochReason, shard.failedOver)
    (players, standbys) = (shard.players, shard.standbys)
  }

  private mutating func add(_ servers: [BridgeReply.MapServer]) {
    guard let serving = servers.first(where: { $0.state == .serving && $0.epoch >= epoch }) else {
      isServed = false
      why = why ?? servers.lazy.compactMap(\.why).first ?? "no map-server is in the game"
      return
    }
    // The bridge can hear of a new owner before the steward's directory arrives.
    guard serving.epoch > epoch else { return }
    (isServed, epoch, owner) = (true, serving.epoch, serving.host)
    (why, epochReason, failedOver) = (nil, nil, nil)
  }
}
