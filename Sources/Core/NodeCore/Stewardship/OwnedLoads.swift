package import MapShard
package import Wire

/// What the shards that a host owns cost it, from one report to the next: the load that placement balances by.
///
/// That is the processor time of its map-server, and the mesh's own work for it: an estimate that weighs writes and bytes
/// alike on every machine. Placement only compares.
package struct OwnedLoads: Sendable {
  /// Nanoseconds of a core that an owner spends for a write (checks, log, followers, answers) and for a byte of it.
  static let writeCost: UInt64 = 20_000
  static let byteCost: UInt64 = 10

  private var before: [ShardID: OwnedWork] = [:]
  private var processorTimes: [ShardID: UInt64] = [:]
  private var measured: UInt64?

  package init() {}

  /// - Parameters:
  ///   - work: of the shards that are owned now, since the process began.
  ///   - mapServers: of those shards that have one on this host.
  ///   - monotonic: now, in nanoseconds.
  /// - Returns: in the order of `work`; a shard that was not owned at the last report waits for the next.
  package mutating func measure(
    _ work: [OwnedWork], mapServers: [ShardID: MapServerWork] = [:], monotonic: UInt64
  ) -> [HostReport.Load] {
    let span = measured.map { monotonic &- $0 } ?? 0
    var loads: [HostReport.Load] = []
    for now in work {
      guard let then = before[now.shard], then.epoch == now.epoch, span > 0 else { continue }
      let writes = now.writes &- then.writes
      let bytes = now.bytes &- then.bytes
      var cost = writes &* OwnedLoads.writeCost &+ bytes &* OwnedLoads.byteCost
      let server = mapServers[now.shard]
      // A process that has taken the place of another one begins at zero.
      if let time = server?.processorTime { cost &+= time &- min(processorTimes[now.shard] ?? time, time) }
      // Thousandths of a core: ns of work per µs.
      let load = cost / max(1, span / 1_000)
      loads.append(
        HostReport.Load(
          shard: now.shard, load: UInt32(clamping: load), players: server?.players ?? 0,
          size: UInt32(clamping: now.stateBytes)))
    }
    before = Dictionary(work.map { ($0.shard, $0) }) { first, _ in first }
    processorTimes = mapServers.mapValues(\.processorTime)
    measured = monotonic
    return loads
  }
}

/// What a map-server of this host has done.
package struct MapServerWork: Hashable, Sendable {
  /// Since its process began, in nanoseconds.
  package var processorTime: UInt64
  /// Whom it serves now.
  package var players: UInt16

  package init(processorTime: UInt64, players: UInt16) {
    self.processorTime = processorTime
    self.players = players
  }
}
