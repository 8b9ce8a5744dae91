package import Wire

/// What the serving bridge knows about the game. A host is believed only about its own door and the shards that it serves.
package struct HealthEvidence {
  /// The bridge's own findings.
  package var troubles: [GameHealth.Trouble] = []
  package var shards: [ShardID] = []
  /// The hosts of the map-servers that the bridge has admitted.
  package var servers: [ShardID: HostID] = [:]
  /// Unless they have left the mesh.
  package var doors: [HostID] = []
  /// Only recent ones.
  package var pulses: [HostID: HostPulse] = [:]

  package init() {}

  package var health: GameHealth {
    let down = Set(shards.filter { !isServed($0) })
    var (health, stalled) = (GameHealth(troubles: troubles), 0)
    for door in doors {
      guard let pulse = pulses[door] else { continue }
      var (playing, waiting, frozen) = (0, Int(pulse.play.entering), Int(pulse.cutOff))
      for (shard, entry) in pulse.play.shards {
        waiting += Int(entry.waiting)
        if down.contains(shard) { frozen += Int(entry.served) } else { playing += Int(entry.served) }
      }
      health.doors[door] = playing + waiting + frozen
      health.waiting += waiting
      health.frozen += frozen
      stalled += frozen + min(waiting, Int(pulse.overdue))
    }
    health.online = health.doors.values.reduce(0, +)
    health.unreportedDoors = doors.count - health.doors.count
    if !down.isEmpty, down.count == shards.count { health.troubles.append(.noShard) }
    if stalled > 0 { health.troubles.append(.stalled(players: UInt16(clamping: stalled))) }
    health.troubles += down.sorted().map { .shard($0) }
    health.troubles += doors.filter(isSilent).sorted().map { .silentDoor($0) }
    health.troubles = Array(health.troubles.prefix(GameHealth.listLimit))
    return health
  }

  private func isSilent(_ host: HostID) -> Bool { pulses[host] == nil }

  private func isServed(_ shard: ShardID) -> Bool {
    servers[shard].map { !isSilent($0) && pulses[$0]?.play.shards[shard]?.server != .frozen } ?? false
  }
}
