import NodeCore
import RathenaProtocol
import StandIn
import Wire

/// What an outage of home costs the players at other doors. Three hosts with default settings are 40 ms apart; all are doors
/// and run map-servers, and home is also the only bridge.
package struct HomeOutage: Sendable {
  package enum Kind: Sendable { case cutOff, killed }

  package struct Outcome: Sendable {
    package var violation: Violation?
    /// The longest time without an answer, among players whose door and shard were both on other hosts.
    package var longestPause: UInt64 = 0
    /// From home's return until every player at another door had been answered.
    package var resumedAfter: UInt64 = 0
    /// How many players `longestPause` covers.
    package var bystanders: Int = 0
    /// Players at other doors whose shard was on home. They wait for the bridge.
    package var stranded: Int = 0
    /// Shards of other hosts that changed their owner.
    package var shardsMoved: Int = 0
    /// Shards of other hosts, or taken over by them, that went to home.
    package var shardsGivenToHome: Int = 0
    /// Map-servers that were serving on other hosts, and ended.
    package var mapServersStopped: Int = 0
    /// Map-server processes at the end of the run.
    package var mapServers: Int = 0
  }

  package static let shards: Int = 4
  private static let settling: UInt64 = Nanoseconds.seconds(40)
  /// Covers home's hold-down and the grace of surplus standbys.
  private static let aftermath: UInt64 = Nanoseconds.seconds(150)
  private static let sampling: UInt64 = Nanoseconds.milliseconds(50)

  private let seed: UInt64
  private let voters: Int
  private let kind: Kind
  private let span: UInt64
  private let hasFixedDoors: Bool

  /// - Parameter hasFixedDoors: by default each player uses the door of the shard's owner, and nobody is stranded.
  package init(seed: UInt64, voters: Int, _ kind: Kind, for span: UInt64, hasFixedDoors: Bool) {
    self.hasFixedDoors = hasFixedDoors
    self.seed = seed
    self.voters = voters
    self.kind = kind
    self.span = span
  }

  package func run() -> Outcome {
    var chance = Chance(seed: seed)
    let (world, game) = SecureSimulation.playing(worldSettings, &chance)
    // Every host gets a shard, whichever of them started first.
    world.run(until: Nanoseconds.seconds(15))
    for shard in 0..<HomeOutage.shards {
      world.apply(.pin(shard: shard, on: (shard + 1) % 3, for: Nanoseconds.seconds(20)), game)
    }
    world.run(until: HomeOutage.settling + chance.below(Nanoseconds.seconds(5)))
    var outcome = watchOutage(world, game)
    world.expectEverybodyIn(game)
    outcome.violation = world.explainedViolation(game, seed: seed, replay: "the test that runs this outage")
    return outcome
  }

  private func watchOutage(_ world: SecureSimulation, _ game: Game) -> Outcome {
    func currentOwners() -> [Int?] { (0..<HomeOutage.shards).map { world.mapServer(playing: $0)?.machine } }
    let servers = (0..<HomeOutage.shards).compactMap { world.mapServer(playing: $0) }.filter { $0.machine != 0 }
    let away = game.players.indices.filter { game.ledger.players[$0].door != 0 }
    let bystanders = away.filter { player in
      servers.contains { ($0.part as? StockMapServer)?.playing[Game.firstAccount + UInt32(player)] != nil }
    }
    var outcome = Outcome(bystanders: bystanders.count, stranded: away.count - bystanders.count)
    var owners = currentOwners()
    let back = world.time + span
    let fault: GameFault = kind == .cutOff ? .cutOff(0, for: span) : .killHost(0, for: span, losesPower: true)
    world.apply(fault, game)
    while world.time < back + HomeOutage.aftermath, world.violation == nil {
      world.run(for: HomeOutage.sampling)
      for player in bystanders {
        outcome.longestPause = max(outcome.longestPause, world.time - game.ledger.players[player].servedAt)
      }
      if world.time > back, away.contains(where: { game.ledger.players[$0].servedAt < back }) {
        outcome.resumedAfter = world.time - back
      }
      for (shard, owner) in currentOwners().enumerated() where owner != nil && owner != owners[shard] {
        if owners[shard] != 0 { outcome.shardsMoved += 1 }
        if owner == 0 { outcome.shardsGivenToHome += 1 }
        owners[shard] = owner
      }
    }
    outcome.mapServersStopped = servers.count { game.parts[$0.number] == nil }
    outcome.mapServers = game.parts.values.count { $0.machine != nil }
    return outcome
  }

  private var worldSettings: WorldSettings {
    var whole = WholeSettings()
    (whole.shards, whole.clients, whole.voters) = (HomeOutage.shards, 0, voters)
    (whole.replicationFactor, whole.minimum) = (3, 2)
    whole.game = GameSettings()
    whole.game?.isSedentary = true
    whole.game?.prefersNearDoors = !hasFixedDoors
    var settings = WorldSettings(seed: mix64(seed), hosts: 3)
    settings.network.delay = Nanoseconds.milliseconds(19)...Nanoseconds.milliseconds(21)
    settings.whole = whole
    return settings
  }
}
