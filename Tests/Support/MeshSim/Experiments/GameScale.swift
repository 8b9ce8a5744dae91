import NodeCore
import SecureChannel
import ShardSim
import SimKernel
import Wire

extension Experiment {
  /// Whole nodes with real cryptography. Every host is a door and may run map-servers, so each has a link to the bridge.
  package static let game: Experiment = Experiment(
    name: "game",
    summary: "24 shards, 300 players in one town, one bridge and three voters; a shard's owner is killed",
    anchors: [Anchor("commit 7882977", "its limit", [("bridge_links", 128)])], sizes: [500], loss: 0, runs: 1
  ) { trial in
    for run in 0..<trial.runs { GameScale.play(&trial, run: run) }
  }
}

private enum GameScale {
  private static let startLimit: UInt64 = Nanoseconds.seconds(90)
  private static let sampling: UInt64 = Nanoseconds.milliseconds(250)

  static func play(_ trial: inout Trial, run: Int) {
    guard let world = SecureSimulation(secure: settings(trial, run: run)), let game = world.whole?.game else {
      preconditionFailure("no memory for the secrets of a simulated world")
    }
    var chance = trial.chance(of: run)
    world.startAll(within: Nanoseconds.seconds(5))
    world.startGame(game, &chance)
    game.ledger.isCalmFrom = startLimit
    var links: Int {
      world.directory.identities.count {
        world.machines[0].process?.node.channel.linkRoom(.charLink, to: $0.host) ?? 0 > 0
      }
    }
    let hasStarted = world.run(atMost: startLimit, checkingEvery: Nanoseconds.seconds(1)) {
      trial.progress("\(seconds(world.time)) s, \(links) links at the bridge, \(game.ledger.entries) logins")
      return links == trial.nodes - 1 && world.astray(game) == nil
    }
    trial.expect(hasStarted, check: 0, "start", "not all hosts are linked and all players in", in: world, run: run)
    guard hasStarted else { return }
    trial.report("all_in_s", Double(world.time) / 1e9)
    trial.report("bridge_links", Double(links))
    trial.report("doors_in_use", Double(Set(game.ledger.players.map(\.door)).count))
    world.run(for: Nanoseconds.seconds(trial.options.isShortened ? 3 : 10))
    killOwner(&trial, world, game)
    world.expectEverybodyIn(game)
    let story = world.violation == nil ? [] : game.ledger.story + world.situation(game)
    world.violation?.lines += story
    trial.keepViolation(of: world, run: run)
  }

  /// Of the players' town, unless that is the only bridge.
  private static func killOwner(_ trial: inout Trial, _ world: SecureSimulation, _ game: Game) {
    guard let shard = (0..<2).first(where: { world.mapServer(playing: $0)?.machine != 0 }) else { return }
    let (start, victim) = (world.time, world.mapServer(playing: shard)?.machine)
    let elsewhere = game.players.indices.filter { game.ledger.players[$0].door != victim }
    game.ledger.isCalmFrom = start
    world.apply(.killOwner(shard: shard, for: Nanoseconds.seconds(20)), game)
    world.run(for: sampling)
    _ = world.run(atMost: startLimit, checkingEvery: sampling) {
      world.mapServer(playing: shard) != nil
        && elsewhere.allSatisfy { game.ledger.players[$0].servedAt > start + sampling }
    }
    trial.report("all_served_after_failure_s", Double(world.time - start) / 1e9)
    trial.report("players_at_its_door", Double(game.players.count - elsewhere.count))
    _ = world.run(atMost: startLimit, checkingEvery: sampling) { world.astray(game) == nil }
    trial.report("disconnects", Double(game.ledger.disconnects))
  }

  private static func settings(_ trial: Trial, run: Int) -> WorldSettings {
    var whole = WholeSettings()
    (whole.shards, whole.clients, whole.voters) = (min(24, trial.nodes), 0, 3)
    (whole.replicationFactor, whole.minimum) = (3, 2)
    whole.game = GameSettings()
    whole.game?.kind = .crowd
    var settings = WorldSettings(seed: mix64(trial.seed(of: run)), hosts: trial.nodes)
    settings.profile = trial.options.profile
    settings.network.loss = trial.loss
    settings.whole = whole
    return settings
  }
}
