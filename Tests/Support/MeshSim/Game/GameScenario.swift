import MapShard
import NodeCore
package import RathenaBridge
import RathenaMapHost
package import RathenaProtocol
import StandIn
import Wire

/// A scripted game: a class 0 home that is voter, bridge and door, and three class 1 hosts that run all map-servers.
/// Home never fails, so every check applies without excuses.
package struct GameScenario: Sendable {
  package struct Outcome: Sendable {
    package let violation: Violation?
    /// Completed re-entries at the door.
    package let reentries: [LimboCause: Int]
    package let disconnects: Int
    package let logins: Int
    /// Changes of door.
    package let redirects: Int
    /// Players whose door was on the host of their map-server at the end.
    package let playersAtOwner: Int
    /// Of the first shard at the end, by machine: what the steward expects its players' ping to gain there.
    package let pingGains: [Int: Int]
    package let mapChanges: Int
    package let bridge: MultiplexerCounters
  }

  /// No door has a packet table for this client date.
  static let unknownClientDate: Int = 2000_01_01
  private static let hosts: Int = 4

  package var seed: UInt64
  package var players: Int = 8
  package var shards: Int = 2
  /// If false, the door only relays bytes: clients change map-servers themselves and log in again after a failover.
  package var doorKnowsClient: Bool = true
  /// If true, the map hosts are doors too.
  package var hasDoorsEverywhere: Bool = false
  /// Between any two hosts, in nanoseconds. Nil: one LAN.
  package var roundTrip: UInt64?
  package var prefersNearDoors: Bool = true
  /// All players are beside this machine, and all machines have class 0.
  package var playersBeside: Int?
  /// Of play before the first round, in nanoseconds.
  package var lead: UInt64 = 0
  /// The faults of a round come up to a second apart. The next round starts when every player has recovered.
  package var rounds: [[GameFault]]
  /// If true, all map-servers crash at the end and the clients leave during the outage.
  package var endsInLimbo: Bool = false
  /// Has no effect unless `MESH_PLANTED_BUGS` is defined.
  package var planted: DoorBugs = []

  package init(seed: UInt64, rounds: [[GameFault]]) {
    self.seed = seed
    self.rounds = rounds
  }

  package func run() -> Outcome {
    var chance = Chance(seed: seed)
    let (world, game) = SecureSimulation.playing(worldSettings, &chance)
    if lead > 0 { world.run(for: lead) }
    world.awaitRecovery(game)
    for round in rounds where world.violation == nil {
      for fault in round {
        world.run(for: chance.below(Nanoseconds.seconds(1)))
        world.apply(fault, game)
      }
      world.awaitRecovery(game)
    }
    let disconnects = game.ledger.disconnects
    let playersAtOwner = world.playersAtOwner(game)
    let pingGains = world.pingGains
    if endsInLimbo { world.crashAllMapServers(game) }
    world.endPlay(game)
    world.run(for: GameSoak.leaving)
    world.expectNobodyLeft(game, isSaved: !endsInLimbo)
    let violation = world.explainedViolation(game, seed: seed, replay: "the test that runs this scenario")
    return Outcome(
      violation: violation, reentries: game.ledger.reentries, disconnects: disconnects,
      logins: game.ledger.entries, redirects: game.ledger.redirects, playersAtOwner: playersAtOwner,
      pingGains: pingGains, mapChanges: game.ledger.mapChanges,
      bridge: world.homeBridge?.counters ?? MultiplexerCounters())
  }

  private var worldSettings: WorldSettings {
    var game = GameSettings()
    game.scenario = self
    game.planted = planted
    game.prefersNearDoors = prefersNearDoors
    var whole = WholeSettings()
    whole.shards = shards
    whole.clients = 0
    whole.game = game
    var settings = WorldSettings(seed: mix64(seed), hosts: GameScenario.hosts)
    settings.profile = .lanFast
    if let roundTrip { settings.network.delay = roundTrip / 2...roundTrip / 2 }
    settings.whole = whole
    return settings
  }
}

extension Simulation {
  fileprivate var homeBridge: Multiplexer? { machines[0].process?.node.rathena.multiplexer }

  /// Runs until the faults have ended and each player has been seen in a consistent state, then plays on briefly.
  fileprivate func awaitRecovery(_ game: Game) {
    run(until: max(time, game.ledger.isCalmFrom))
    let start = time
    var pending = Array(game.players.indices)
    while violation == nil, let first = pending.first {
      if time > start + GameSoak.calm {
        game.ledger.suspect = first
        return fail(.nobodyDoubled, "door, bridge, char-server and map-servers disagree about player \(first)")
      }
      run(for: Nanoseconds.milliseconds(100))
      pending.removeAll { game.ledger.players[$0].servedAt > start + Nanoseconds.seconds(1) && isConsistent($0, game) }
    }
    run(for: Nanoseconds.seconds(2))
  }

  /// The player is on exactly one map-server, and both the bridge and the char-server know it.
  private func isConsistent(_ player: Int, _ game: Game) -> Bool {
    let account = Game.firstAccount + UInt32(player)
    let servers = game.parts.values.filter { ($0.part as? StockMapServer)?.playing[account] != nil }
    guard servers.count == 1, case .mapServer(let server, let machine, _) = servers[0].role,
      let row = homeBridge?.presence.row(account: account)
    else { return false }
    return row.state == .playing && row.reign.shard == server.shard && directory.index(of: row.reign.host) == machine
      && (game.charServer?.part as? StockCharServer)?.isPlaying(account: account) == true
  }

  fileprivate var pingGains: [Int: Int] {
    let stewardship = machines[0].process?.node.stewardship
    let shard = stewardship?.directory.all.first { $0.shard != .bridge }?.shard
    let rows = shard.flatMap { stewardship?.explanation(of: $0) }?.rows ?? []
    return Dictionary(
      uniqueKeysWithValues: rows.compactMap { row in directory.index(of: row.host).map { ($0, row.pingGain) } })
  }

  fileprivate func playersAtOwner(_ game: Game) -> Int {
    game.players.indices.count { player in
      let row = homeBridge?.presence.row(account: Game.firstAccount + UInt32(player))
      return row.flatMap { directory.index(of: $0.reign.host) } == game.ledger.players[player].door
    }
  }

  fileprivate func crashAllMapServers(_ game: Game) {
    game.ledger.trouble(until: time)
    for part in game.parts.values.sorted(by: { $0.number < $1.number }) where part.machine != nil {
      signal(part, .kill, game)
    }
    run(for: Nanoseconds.milliseconds(500))
  }
}
