package import MapShard
package import Wire

/// What screens read of the steward's part. Only voters know reports; others know what they were told, and for a moment
/// after a `look` what the steward sees.
extension Stewardship {
  /// What a host has told this voter of its data directory and its vote; `nil`: nothing lately, or this host is no voter.
  package func seatReport(of host: HostID, now: Now) -> (store: UInt64, votes: UInt64)? {
    guard let received = reports[host], received.isRecent(at: now) else { return nil }
    return (received.report.store, received.report.votes)
  }

  /// Counted from its activation here, or the start of this node.
  package func isWorldOlder(than span: UInt64, now: Now) -> Bool { activated.map { now.monotonic &- $0 >= span } ?? false }

  /// The version that is active at a host, as it has told this voter lately; 0: none.
  package func activeWorld(of host: HostID, now: Now) -> UInt64? {
    reports[host].flatMap { $0.isRecent(at: now) ? $0.report.world : nil }
  }

  /// Hosts that have told this voter lately that their disk is full.
  package func hostsWithFullDisk(now: Now) -> [HostID] {
    reports.filter { $0.value.report.isDiskFull && $0.value.isRecent(at: now) }.keys.sorted()
  }

  /// What a host has told this voter of its machine; `nil`: nothing, or this host is no voter.
  package func resources(of host: HostID) -> HostResources? { reports[host]?.report.resources }

  /// What a shard takes of its owner, in thousandths of a core, as far as this host is told.
  package func load(of shard: ShardID) -> UInt64 { loads[shard]?.load.value ?? 0 }

  package func isDraining(_ host: HostID) -> Bool {
    orders.drained.contains(host) || reports[host]?.report.isDraining == true
      || view?.hosts.contains { $0.id == host && $0.isDraining } == true
  }

  /// The hosts that can hold copies when this one does not are fewer than the copies that must be; `nil` when they are
  /// enough, or what the steward sees is not known here.
  package func scarcity(without host: HostID) -> (holders: Int, minimum: Int)? {
    guard let view else { return nil }
    // Fewer hosts may hold `@bridge` than a shard of maps.
    for kind in [PlacementShard.Kind.maps, .bridge] {
      let held: [DirectoryEntry] = view.shards.filter { $0.kind == kind }.compactMap { directory[$0.id] }
      let minimum: Int = held.filter { $0.members.contains(host) }.map { Int($0.minimum) }.max() ?? 0
      let holders: Int = view.holders(of: kind).count { $0 != host }
      if holders < minimum { return (holders, minimum) }
    }
    return nil
  }

  /// What keeps hosts from owning any shard, one phrase each; empty out of the steward's sight.
  package var obstacles: [HostID: [String]] {
    guard let view else { return [:] }
    return Dictionary(view.obstacles().map { ($0.host.id, $0.unfit.texts($0.host, view.rules)) }) { first, _ in first }
  }

  /// Why a shard is where it is; `nil` out of the steward's sight.
  package func explanation(of shard: ShardID) -> Explanation? {
    guard let view else { return nil }
    // Drawn anew: this is asked by people, and the steward's own ranking stays as it is.
    var ranking = Ranking(salt: view.salt)
    return Explanation(of: shard, on: view, ranking: &ranking)
  }

  /// Whether the shard is kept from balancing moves; `nil` likewise.
  package func staysForGame(_ shard: ShardID) -> Bool? { view?.shards.first { $0.id == shard }?.staysForGame }

  /// What draining a host will change; `nil` likewise.
  package func plan(draining host: HostID) -> Plan? { view.flatMap { Plan(draining: host, on: $0) } }

  /// The shard that takes most of each owner, where one takes anything.
  package var heaviestShards: [HostID: ShardID] {
    var heaviest: [HostID: PlacementShard] = [:]
    for shard in view?.shards ?? [] where shard.load > 0 {
      guard let owner = shard.standing?.owner, shard.load > heaviest[owner]?.load ?? 0 else { continue }
      heaviest[owner] = shard
    }
    return heaviest.mapValues(\.id)
  }

  /// What keeps one host from owning the shard of a row, one phrase each.
  package func obstacles(in row: Explanation.Row) -> [String] {
    guard let view, let host = view.hosts.first(where: { $0.id == row.host }) else { return [] }
    return row.unfit.texts(host, view.rules)
  }
}
