import Wire

/// Moves towards a shard's players, by `PlacementShard.pings`.
package enum NearnessRules {
  /// In milliseconds of the players' mean ping. The way back needs as much, so a shard does not go to and fro.
  package static let leastGain: Int = 30
  /// A shard with players stays this long after any move, because each is a loading screen.
  package static let residence: UInt64 = 3_600_000_000_000
  /// Thousandths of a host's capacity. Up to the first it takes shards beyond its fair share, and up to the second it
  /// keeps them. The rest is left for the node's own work, which the load omits.
  static let (takingLoad, keepingLoad): (UInt64, UInt64) = (250, 400)
}

extension PlacementShard {
  /// Whether the players' ping has a say in its place. SQL and pins come first.
  var followsPlayers: Bool { !pings.isEmpty && !queriesOften && pin == nil }

  /// By how many milliseconds the players' mean ping would fall. A volunteer counts as an average host, whatever it claims.
  func gain(from owner: PlacementHost, to other: PlacementHost) -> Int {
    guard !pings.isEmpty else { return 0 }
    func ping(at host: PlacementHost) -> Int {
      if host.trustClass == 0, let ping = pings[host.id] { return Int(ping) }
      return pings.values.reduce(0) { $0 + Int($1) } / pings.count
    }
    return ping(at: owner) - ping(at: other)
  }
}

extension Drafting {
  /// Hosts that belong in the replica list whatever their rank: a nearer one, and an owner that may have come as such.
  func favoured(_ row: Int, leastWeight: UInt64, ranked: () -> [Int]) -> [Int] {
    guard shards[row].followsPlayers, table.rules.movesByItself, let standing = shards[row].standing,
      let owner = livingOwner(shards[row])
    else { return [] }
    let holders = (standing.members + standing.learners).compactMap(table.index(of:))
    // A copy that has been made is kept at half the gain.
    let nearer = ranked().filter { host in
      host >= 0 && attracts(host, row) && table.weights[host] >= leastWeight
        && gain(row, from: owner, to: host) >= NearnessRules.leastGain / (holders.contains(host) ? 2 : 1)
    }
    let nearest = nearer.filter { host in !nearer.contains { gain(row, from: host, to: $0) >= NearnessRules.leastGain }
    }
    let next = nearest.first(where: holders.contains) ?? nearest.first
    return [isSite(owner, row) ? owner : nil, next].compactMap(\.self)
  }

  /// Chooses the moves of one round, the greatest gain first, and carries them out in this draft.
  mutating func approachPlayers(budget: Int, where mayMove: (PlacementShard) -> Bool) -> [Int] {
    var moved: [Int] = []
    while moved.count < budget {
      let steps = shards.indices.compactMap { row -> (gain: Int, row: Int, owner: Int, taker: Int)? in
        guard shards[row].followsPlayers, let owner = owners[row], owner == livingOwner(shards[row]),
          let taker = nearestTaker(among: Array(lists[row]), row), mayMove(shards[row]),
          shards[row].standing?.members.contains(table.hosts[taker].id) == true
        else { return nil }
        return (gain(row, from: owner, to: taker), row, owner, taker)
      }
      guard let step = steps.max(by: <), step.gain >= NearnessRules.leastGain else { break }
      give(step.row, to: step.taker, from: step.owner, .placement)
      moved.append(step.row)
    }
    return moved
  }

  /// For a shard that moves anyway: whether another candidate is much nearer to its players.
  func isFar(_ host: Int, among candidates: [Int], _ row: Int) -> Bool {
    guard shards[row].followsPlayers, let nearest = nearestTaker(among: candidates, row) else { return false }
    return gain(row, from: host, to: nearest) >= NearnessRules.leastGain
  }

  /// Whether relief leaves a host alone. It would otherwise undo these moves to balance hosts that are almost idle.
  func keepsForPlayers(_ host: Int, _ rows: [Int]) -> Bool {
    rows.contains { shards[$0].followsPlayers && isSite(host, $0) }
      && isWithin(NearnessRules.keepingLoad, host, load: ledger.loads[host])
  }

  /// The nearest of those that the shard would not overload.
  private func nearestTaker(among hosts: [Int], _ row: Int) -> Int? {
    let takers = hosts.filter { host in
      let load = ledger.loads[host] + weighed[row]
      return attracts(host, row) && hasRoom(host, for: shards[row], ledger)
        && (isWithin(NearnessRules.takingLoad, host, load: load) || !isAbove(host, ReliefRules.target, load: load))
    }
    return takers.min { gain(row, from: $1, to: $0) > 0 }
  }

  /// Without a door beside the host, its players would come by a detour.
  private func attracts(_ host: Int, _ row: Int) -> Bool {
    isSite(host, row) && table.owns(host, shards[row]) && table.takesNew(host) && table.hosts[host].presence == .alive
      && table.hosts[host].doorDistance == .none
  }

  private func isSite(_ host: Int, _ row: Int) -> Bool {
    table.hosts[host].trustClass == 0 && shards[row].pings[table.hosts[host].id] != nil
  }

  /// A share counts eighths of a core.
  private func isWithin(_ thousandths: UInt64, _ host: Int, load: UInt64) -> Bool {
    8 * load <= thousandths * table.shares[host]
  }

  private func gain(_ row: Int, from owner: Int, to other: Int) -> Int {
    shards[row].gain(from: table.hosts[owner], to: table.hosts[other])
  }
}
