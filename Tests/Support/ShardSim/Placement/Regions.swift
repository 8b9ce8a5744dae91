import MapShard
import Wire

extension ShardExperiment {
  package static let regions: ShardExperiment = ShardExperiment(
    name: "regions", summary: "players and hosts in three regions; mean ping over a day, beside one plain server",
    anchors: [], runs: 12
  ) { trial in
    let scenes: [(name: String, scene: RegionalScene)] = [
      ("usual", RegionalScene()), ("no_preference", RegionalScene(preference: 0)),
      ("half_preference", RegionalScene(preference: 0.5)), ("strong_preference", RegionalScene(preference: 0.8)),
      ("six_hosts", RegionalScene(hosts: 6)), ("one_core_hosts", RegionalScene(weight: 1)),
    ]
    for (name, scene) in scenes {
      trial.progress(name)
      let runs = (0..<trial.runs).map { run in
        [false, true].map { scene.run(days: 1, followsPlayers: $0, seed: trial.seed(of: run)) }
      }
      for (run, pair) in runs.enumerated() {
        if let complaint = pair.flatMap(\.complaints).first { trial.fail("\(name): \(complaint)", run: run) }
      }
      func mean(_ index: Int, _ figure: (RegionalScene.Outcome) -> Double) -> Double {
        runs.reduce(0) { $0 + figure($1[index]) } / Double(runs.count)
      }
      trial.report("\(name)_plain_ms", mean(0, \.plainPing))
      trial.report("\(name)_by_load_ms", mean(0, \.ping))
      trial.report("\(name)_ms", mean(1, \.ping))
      trial.report("\(name)_over_by_load", mean(1, \.ping) / mean(0, \.ping))
      trial.report("\(name)_worst_over_by_load", runs.map { $0[1].ping / $0[0].ping }.max() ?? 0)
      trial.report("\(name)_over_plain", mean(1, \.ping) / mean(0, \.plainPing))
      trial.report("\(name)_by_load_moves_per_shard", mean(0, \.movesPerShardAndDay))
      trial.report("\(name)_moves_per_shard", mean(1, \.movesPerShardAndDay))
    }
  }
}

/// `RegionalPlayers` on class 0 hosts that are spread evenly over their regions. The steward, the locating of players and
/// the averages are the product's. Each player uses the door beside the shard's owner, and logs in at the first host.
package struct RegionalScene: Sendable {
  package struct Outcome: Sendable {
    /// Means over all players and minutes, in milliseconds. The plain server is in the region that suits the run best.
    package var ping: Double = 0
    package var plainPing: Double = 0
    package var movesPerShardAndDay: Double = 0
    /// Moves that took a shard back to the region that it had left within the last three hours.
    package var quickReturns: Int = 0
    package var complaints: [String] = []
  }

  private static let day: Int = 24 * 60

  let preference: Double
  let hosts: Int
  let weight: Int
  let hasRhythm: Bool

  package init(preference: Double = 0.25, hosts: Int = 3, weight: Int = 4, hasRhythm: Bool = true) {
    (self.preference, self.hosts, self.weight, self.hasRhythm) = (preference, hosts, weight, hasRhythm)
  }

  /// Measures after a first day.
  ///
  /// - Parameter followsPlayers: false withholds the pings, so that shards are placed by load alone.
  package func run(days: Int, followsPlayers: Bool, seed: UInt64) -> Outcome {
    var players = RegionalPlayers(preference: preference, hasRhythm: hasRhythm, seed: seed)
    var world = PlacementWorld(
      hosts: hosts, shards: RegionalPlayers.shards, capacities: (weight, weight), load: .equal, seed: seed)
    world.shards = world.shards.map { PlacementShard(id: $0.id, maps: 1) }
    var mesh = RegionalMesh(world, players, firstRegion: Int(seed % 3))
    var outcome = Outcome()
    var (total, plain, minutes) = (0, [0, 0, 0], 0)
    var left = [[Int?]](repeating: [nil, nil, nil], count: RegionalPlayers.shards)
    for minute in 0..<(1 + days) * RegionalScene.day {
      let online = players.pass(minute: minute)
      let before = mesh.regionsOfOwners
      if minute == RegionalScene.day { mesh.stewarded.forgetCounts() }
      mesh.passMinute(online, of: players, followsPlayers: followsPlayers)
      guard minute >= RegionalScene.day else { continue }
      for (shard, region) in mesh.regionsOfOwners.enumerated() where region != before[shard] {
        if let then = left[shard][region], minute - then < 180 { outcome.quickReturns += 1 }
        left[shard][before[shard]] = minute
      }
      for player in online.lazy.map({ players.all[$0] }) {
        guard let shard = player.shard else { continue }
        total += player.roundTrips[before[shard]]
        for region in plain.indices { plain[region] += player.roundTrips[region] }
        minutes += 1
      }
    }
    outcome.ping = Double(total) / Double(minutes)
    outcome.plainPing = Double(plain.min() ?? 0) / Double(minutes)
    outcome.movesPerShardAndDay = Double(mesh.stewarded.unforcedMoves) / Double(days * RegionalPlayers.shards)
    outcome.complaints = mesh.stewarded.complaints
    return outcome
  }
}

/// What the mesh learns of the players, and does about it.
private struct RegionalMesh {
  /// In thousandths of a core: an idle map-server, and each player.
  private static let (idleLoad, playerLoad): (Int, Int) = (10, 1)

  var stewarded: StewardedMesh
  private let regions: [HostID: Int]
  private let sites: Sites
  private var known: [(measured: RoundTrips, door: HostID?, site: HostID?)]
  private var loads: [ShardLoad]
  private var audiences: Audiences = Audiences()

  init(_ world: PlacementWorld, _ players: RegionalPlayers, firstRegion: Int) {
    let regions = Dictionary(uniqueKeysWithValues: world.hosts.enumerated().map { ($1.id, ($0 + firstRegion) % 3) })
    self.regions = regions
    sites = Sites(regions.mapValues { own in regions.mapValues { UInt16(players.distances[own][$0]) } })
    stewarded = StewardedMesh(world)
    known = players.all.map { _ in ([:], nil, nil) }
    loads = world.shards.map { _ in ShardLoad() }
  }

  var regionsOfOwners: [Int] { stewarded.owners.map { $0.flatMap { regions[$0] } ?? 0 } }

  mutating func passMinute(_ online: [Int], of players: RegionalPlayers, followsPlayers: Bool) {
    var count = Whereabouts(sites: sites)
    var crowds = loads.map { _ in 0 }
    let (owners, ids) = (stewarded.owners, stewarded.world.shards.map(\.id))
    for index in online {
      guard let shard = players.all[index].shard, let door = owners[shard] else { continue }
      crowds[shard] += 1
      guard followsPlayers else { continue }
      if known[index].door != door {
        for host in [stewarded.world.hosts[0].id, door] {
          known[index].measured[host] = regions[host].map { UInt16(players.all[index].roundTrips[$0]) }
        }
        (known[index].door, known[index].site) = (door, sites.site(ofPlayerWith: known[index].measured))
      }
      count.count(playerOf: ids[shard], at: known[index].site)
    }
    audiences.note(count, now: stewarded.now)
    for (shard, crowd) in crowds.enumerated() {
      loads[shard].report(
        UInt64(RegionalMesh.idleLoad + crowd * RegionalMesh.playerLoad), monotonic: stewarded.now.monotonic)
      stewarded.world.shards[shard].load = loads[shard].value
      stewarded.world.shards[shard].classExponent = loads[shard].classExponent
      stewarded.world.shards[shard].players = crowd
      stewarded.world.shards[shard].pings = audiences.pings(of: ids[shard], now: stewarded.now)
    }
    // Nothing changes within the minute unless the steward has acted.
    var isActing = true
    for _ in 0..<6 {
      stewarded.pass(seconds: 10)
      if isActing { isActing = stewarded.decide() }
    }
  }
}
