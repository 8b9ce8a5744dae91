import Wire

/// The hosts of one placement by index (sorted by id), with what is asked of each again and again. It never changes; an
/// object, because every shard's walk holds it.
final class HostTable: Sendable {
  let rules: PlacementRules
  let eligibility: Eligibility
  let hosts: [PlacementHost]
  /// May own shards of maps, load aside; may own `@bridge`; may hold copies of maps; of `@bridge`.
  let owns: [Bool]
  let ownsBridge: [Bool]
  let holds: [Bool]
  let holdsBridge: [Bool]
  private let hasVolunteers: Bool
  let weights: [UInt64]
  /// Of all hosts that may own shards of maps.
  let totalWeight: UInt64
  /// What load is divided by: the weight in eighths, less for a far or badly rated host. The total is over owners.
  let shares: [UInt64]
  let totalShare: UInt64
  /// Distinct weights of owners, the greatest first.
  let weightsOfOwners: [UInt64]
  private let indexOfHost: [HostID: Int]
  /// Distinct zones and contributors among hosts that may own: more than these no list can have.
  let zones: Int
  let contributors: Int

  init(_ given: [PlacementHost], _ rules: PlacementRules) {
    self.rules = rules
    let sorted = given.distinct(limit: PlacementView.hostsLimit) { $0.id.rawValue }
    hosts = sorted
    let eligibility = Eligibility(sorted, rules)
    self.eligibility = eligibility
    let toMaps = sorted.map { eligibility.obstacles(of: $0, for: .maps) }
    let toBridge = sorted.map { eligibility.obstacles(of: $0, for: .bridge) }
    owns = toMaps.map { $0.isEmpty }
    hasVolunteers = sorted.contains { $0.trustClass > 0 }
    ownsBridge = toBridge.map { $0.isEmpty }
    holds = sorted.indices.map { index in
      eligibility.mayHold(sorted[index], .maps, toMaps: toMaps[index], toBridge: toBridge[index])
    }
    holdsBridge = sorted.indices.map { index in
      eligibility.mayHold(sorted[index], .bridge, toMaps: toMaps[index], toBridge: toBridge[index])
    }
    weights = sorted.map { UInt64(Weight.clamped($0.weight)) }
    shares = zip(weights, sorted).map { $0 * $1.eighths }
    totalShare = zip(shares, owns).reduce(0) { $0 + ($1.1 ? $1.0 : 0) }
    var total: UInt64 = 0
    var distinct: Set<UInt64> = []
    var zones: Set<UInt64> = []
    var contributors: Set<UInt32> = []
    var operators = 0
    var index: [HostID: Int] = [:]
    index.reserveCapacity(sorted.count)
    for (position, host) in sorted.enumerated() {
      index[host.id] = position
      guard owns[position] else { continue }
      total += weights[position]
      distinct.insert(weights[position])
      zones.insert(host.zone)
      if host.contributor == 0 { operators += 1 } else { contributors.insert(host.contributor) }
    }
    totalWeight = total
    weightsOfOwners = distinct.sorted(by: >)
    indexOfHost = index
    self.zones = zones.count
    self.contributors = contributors.count + operators
  }

  func index(of host: HostID) -> Int? { indexOfHost[host] }

  /// What a ranking of these hosts consists of: whoever holds something, or will when it is back.
  var rankable: [Ranking.Entry] {
    hosts.indices.compactMap { index in
      let host = hosts[index]
      guard host.weight > 0, holds[index] || holdsBridge[index] || (host.presence == .gone && !host.isDraining) else {
        return nil
      }
      return Ranking.Entry(id: host.id, seed: host.ringSeed, weight: weights[index])
    }
  }

  /// Whether a shard or a copy that it did not have before may be given to it.
  func takesNew(_ index: Int) -> Bool { hosts[index].reservations.isEmpty }

  func owns(_ index: Int, _ kind: PlacementShard.Kind) -> Bool { kind == .maps ? owns[index] : ownsBridge[index] }
  func holds(_ index: Int, _ kind: PlacementShard.Kind) -> Bool { kind == .maps ? holds[index] : holdsBridge[index] }

  func owns(_ index: Int, _ shard: PlacementShard) -> Bool {
    owns(index, shard.kind) && shard.admits(hosts[index])
  }

  /// Whether the shard's SQL puts some hosts ahead of their rank.
  func isConfined(_ shard: PlacementShard) -> Bool { shard.queriesOften || shard.needsClassZero && hasVolunteers }

  /// Whether the shard would spend much time waiting for the database there.
  func isSlow(_ index: Int, for shard: PlacementShard) -> Bool { shard.queriesOften && !hosts[index].isNearDatabase }

  /// The weight from which a host is strong enough for a shard: 1.25 times its fair share of `totalLoad` reaches the
  /// shard's load class, or the class is at most a quarter of what the host can carry at all (a unit of weight is a core,
  /// 1,000). Without the second half a world of few or idle shards would use its strongest hosts only.
  func leastWeight(for shard: PlacementShard, of totalLoad: UInt64) -> UInt64 {
    guard shard.kind == .maps, totalLoad > 0, totalWeight > 0 else { return 0 }
    let loadClass: UInt64 = 1 << UInt64(min(32, max(0, shard.classExponent)))
    // 5/4 · total · w / W ≥ class. Loads sum to less than 2⁴⁵, weights to at most 2¹⁸: no product reaches 2⁵³.
    let unit = 5 * totalLoad
    let byShare = (loadClass * 4 * totalWeight + unit - 1) / unit
    return min(byShare, (loadClass + 249) / 250)
  }

  /// Two copies on machines of one person are one copy less when he leaves; the operator's own machines are trusted.
  func shareContributor(_ one: Int, _ other: Int) -> Bool {
    hosts[one].contributor != 0 && hosts[one].contributor == hosts[other].contributor
  }

  func shareZone(_ one: Int, _ other: Int) -> Bool { hosts[one].zone == hosts[other].zone }
}
