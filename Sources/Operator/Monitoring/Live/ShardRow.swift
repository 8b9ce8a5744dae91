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
  /// Only the active bridge knows players and standbys.
  package var players: Int?
  package var standbys: [HostName]?
  package var why: String?
  package var epochReason: String?
  package var failedOver: Bool?

  package static func rows(of observation: Observation) -> [ShardRow] {
    let bridge = observation.bridge.flatMap { $0.view.role == .active ? $0 : nil }
    let servers = bridge.map { Dictionary(grouping: $0.servers, by: \.shard) }
    return (observation.maps?.shards ?? []).map { shard in
      var row = ShardRow(
        name: shard.name, isServed: shard.state == .acting || shard.state == .moving, epoch: shard.epoch,
        owner: shard.owner, maps: shard.maps.count, replicas: shard.copies.count, replicasWanted: shard.wanted,
        why: shard.why, epochReason: shard.epochReason, failedOver: shard.failedOver)
      if let servers { row.add(servers[shard.name] ?? []) }
      return row
    }
  }

  private mutating func add(_ servers: [BridgeReply.MapServer]) {
    standbys = servers.filter { $0.state == .standby }.map(\.host)
    let serving = servers.first { $0.state == .serving && $0.epoch >= epoch }
    players = serving?.players ?? 0
    guard let serving else {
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
