import MapShard
import NodeCore
package import RathenaBridge
package import RathenaProtocol
import SecureChannel
import SimKernel
import StandIn
import Wire
import WorldData

/// What one world with a game did.
package struct GameSoakResult: Sendable {
  package let seed: UInt64
  package let hosts: Int
  package let hash: UInt64
  package let events: UInt64
  /// What was done to the world, in order.
  package let faults: [String]
  /// What players, servers and nodes have said, the last 10,000 lines at least.
  package let diary: [String]
  /// Changes of door.
  package let redirects: Int
  /// How often doors have taken a player off a running map-server, which logs the player out.
  package let logouts: Int
  /// How often a door has lost a player's map-server.
  package let reEntries: Int
  /// Proposed after the world has settled. Only for worlds in which no node restarts.
  package fileprivate(set) var takeovers: Int = 0
  /// Nil unless a cut has left some door able to serve.
  package let longestWaitInCut: UInt64?
  package let figures: String
  package let violation: Violation?

  package let rareBranches: Set<RareBranch>

  package var hashText: String { hexadecimal(hash) }

  init(of world: SecureSimulation, _ game: Game, seed: UInt64, faults: [String], replay: String) {
    let ledger = game.ledger
    (self.seed, self.faults, diary) = (seed, faults, ledger.diary)
    (hosts, hash, events) = (world.settings.hosts, world.trace.hash, world.counters.events)
    (redirects, logouts) = (ledger.redirects, ledger.limbos[.moved] ?? 0)
    reEntries = ledger.limbos[.lost] ?? 0
    figures =
      "\(ledger.entries) logins, \(ledger.disconnects) disconnects, \(ledger.mapChanges) changes of map, \(ledger.gains) gains, "
      + "\(ledger.losses) losses of up to \(seconds(ledger.longestLoss)) s, \(ledger.saves) saves, "
      + "longest gap \(seconds(ledger.longestGap)) s"
      + (game.settings.isEconomy ? ", \(game.economy.deeds) deeds" : "")
    longestWaitInCut = game.cut?.servedDoors.isEmpty == false ? ledger.longestWaitInCut : nil
    violation = world.explainedViolation(game, seed: seed, replay: replay)
    rareBranches = world.reachedBranches(game)
  }
}

/// Whole nodes that serve a game: players on stock clients, doors, map-servers, bridge and char-server. They settle, faults
/// come, all is well for a while, and everybody leaves.
package enum GameSoak {
  package enum Kind: CaseIterable, Sendable {
    /// Ten players, and all faults.
    case game
    /// Nothing dies, so nothing may be lost; but links break in the middle of stops and moves.
    case breaks
    /// Stops and moves with 300 players on shard 0, whose saves are more than a link or a log takes at once.
    case crowd
    /// Drops, pick-ups, trades and boss kills under all faults. Nothing may be duplicated.
    case economy
    /// The same play under stops and moves only. Nothing may be lost.
    case moves
    /// The same play with mail and guild-bound items, a late char-server, stalled hosts and small queues.
    case mail
    /// 1,000 players with mail, slow disks and stalled hosts. Nothing may be restarted, resent or taken over.
    case stalls
    /// The play of `economy`, while paths between hosts fail in one direction or both.
    case cuts

    var players: Int { self == .stalls ? StallPlan.players : self == .crowd ? 300 : 10 }
  }

  private static let settling = Nanoseconds.seconds(25)
  private static let faulty = Nanoseconds.seconds(40)
  static let calm = Nanoseconds.seconds(45)
  /// Whoever goes in the middle of a change of map-servers is waited for during 30 s: he may come by another door.
  static let leaving = Nanoseconds.seconds(45)

  /// - Parameter faults: what happens, in a world with three voters and two bridges; `nil`: whatever the seed says.
  package static func run(
    seed: UInt64, kind: Kind = .game, addsMail: Bool = false,
    planted: DoorBugs = [], sabotage: Sabotage = Sabotage(), faults: [GameFault]? = nil
  ) -> GameSoakResult {
    var chance = Chance(seed: mix64(seed ^ 0x6761_6d65))
    var settings = WorldSettings(seed: mix64(seed), hosts: 3 + chance.below(3))
    settings.profile = .lanFast
    settings.sabotage = sabotage
    var whole = WholeSettings()
    whole.shards = 4
    whole.clients = 0
    whole.voters = faults == nil && chance.below(2) == 0 ? 1 : 3
    var faults = faults
    if kind == .cuts, faults == nil {
      let cut = Cut(seed: seed, &chance)
      settings.hosts = cut.hosts
      whole.voters = seed.isMultiple(of: 2) ? 3 : 1
      // The product's defaults.
      (whole.replicationFactor, whole.minimum) = (3, 2)
      // Some outlast the 30 s after which a silent link closes.
      faults = [.cut(cut, for: Nanoseconds.seconds(15) + chance.below(Nanoseconds.seconds(25)))]
    }
    var game = GameSettings()
    game.bridges = whole.voters == 1 ? 1 : 2
    game.kind = kind
    game.planted = planted
    game.addsMail = addsMail
    if kind == .mail { MailPlan.choose(&game, voters: whole.voters, &chance) }
    if kind == .stalls { game.hasVolunteers = false }
    whole.game = game
    settings.whole = whole
    return play(settings, whole, seed: seed, faults, &chance)
  }

  private static func play(
    _ settings: WorldSettings, _ whole: WholeSettings, seed: UInt64, _ wanted: [GameFault]?, _ chance: inout Chance
  ) -> GameSoakResult {
    let (world, game) = SecureSimulation.playing(settings, &chance)
    // Brief runs, so that many seeds are cheap.
    let isBrief = game.settings.kind == .economy || game.settings.kind == .cuts || game.settings.hasMail
    let faulty = isBrief ? Nanoseconds.seconds(6) : faulty
    if game.settings.kind == .stalls { world.pinShards() }
    // The time in which players must play again presumes loaded standbys.
    world.run(until: isBrief && game.settings.kind != .cuts ? game.ledger.isCalmFrom : settling)
    if game.settings.kind == .stalls { world.forbidRecoveries(game) }
    var takeovers: Int { world.machines.reduce(0) { $0 + Int($1.process?.node.shards.counters.takes ?? 0) } }
    let takeoversAtStart: Int = takeovers
    var faults: [String] = []
    if world.violation == nil {
      let isMail = wanted == nil && game.settings.hasMail && !game.settings.addsMail
      let count = wanted != nil || isMail ? 0 : 1 + chance.below(isBrief ? 3 : 6)
      let all = wanted ?? (0..<count).map { _ in fault(settings, whole, &chance) }
      var plan = all.map { (at: world.time + chance.below(faulty), fault: $0) }
      if isMail {
        let timed =
          game.settings.kind == .stalls
          ? StallPlan.faults(hosts: settings.hosts, &chance)
          : MailPlan.faults(hosts: settings.hosts, shards: whole.shards, game.settings, &chance)
        plan = timed.map { (world.time + $0.after, $0.fault) }
      }
      if game.settings.kind == .breaks {
        // Within a millisecond as often as within seconds.
        plan += plan.map {
          (
            $0.at + chance.below(Nanoseconds.milliseconds(1) << chance.below(13)),
            .breakLinks(chance.below(settings.hosts))
          )
        }
      }
      if wanted == nil, [.breaks, .economy, .moves].contains(game.settings.kind) {
        plan += bridgeChange(from: world.time + chance.below(faulty), mayKill: game.settings.kind == .economy, &chance)
        if chance.below(2) == 0, let last = plan.last {
          let start = max(world.time, last.at - chance.below(Nanoseconds.seconds(8)))
          plan.append((start, .rejectSaves(player: chance.below(3), for: chance.below(Nanoseconds.seconds(20)))))
        }
        if game.settings.kind == .economy, chance.below(8) == 0 {
          plan.append((world.time + chance.below(faulty), .blackout(after: chance.below(Nanoseconds.seconds(2)))))
        }
      }
      if game.settings.addsMail {
        plan += MailPlan.delays(hosts: settings.hosts, &chance).map { (world.time + $0.after, $0.fault) }
      }
      for (at, fault) in plan.sorted(by: { $0.at < $1.at }) {
        faults.append("\(seconds(at)) s  \(fault)")
        world.queue.insert(.whole(.game(.fault(fault))), at: at)
      }
      world.run(until: max(world.time + faulty, plan.map(\.at).max() ?? 0))
    }
    if isBrief { world.finishBriefly(game) } else { world.finish(game) }
    var result = GameSoakResult(
      of: world, game, seed: seed, faults: faults,
      replay: "mesh-sim soak --world \(game.settings.kind)\(game.settings.addsMail ? " --mail" : "") --seeds 1 --first-seed \(seed)")
    result.takeovers = takeovers - takeoversAtStart
    return result
  }

  /// In two of three worlds the bridge ends while saves are unwritten, or while its state cannot be written.
  private static func bridgeChange(from start: UInt64, mayKill: Bool, _ chance: inout Chance)
    -> [(at: UInt64, fault: GameFault)]
  {
    let span = Nanoseconds.seconds(2) + chance.below(Nanoseconds.seconds(10))
    let end = GameFault.endBridge(
      for: Nanoseconds.milliseconds(100) + chance.below(span), isKilled: mayKill && chance.below(2) == 0)
    return switch chance.below(3) {
    case 0: [(start, .killCharServer(for: 2 * span)), (start + chance.below(2 * span), end)]
    case 1: [(start, .pauseBridgeShard(for: span / 3)), (start + chance.below(span), end)]
    default: []
    }
  }

  private static func fault(_ settings: WorldSettings, _ whole: WholeSettings, _ chance: inout Chance) -> GameFault {
    let host = chance.below(settings.hosts)
    let shard = whole.game?.kind == .crowd ? 0 : chance.below(whole.shards)
    let span = Nanoseconds.milliseconds(100) + chance.below(Nanoseconds.seconds(chance.below(3) == 0 ? 2 : whole.game?.kind == .economy || whole.game?.addsMail == true ? 8 : 30))
    guard whole.game?.kind == .game || whole.game?.kind == .economy else {
      let gentle: [GameFault] = [
        .stopMapServer(shard: shard), .drain(host, for: span), .pin(shard: shard, on: host, for: span),
        .stopHost(host, for: span), .killCharServer(for: span),
      ] + (whole.game?.kind == .moves ? [.newFiles] : [])
      return gentle[chance.below(gentle.count)]
    }
    return switch chance.below(15) {
    case 0, 1: .killMapServer(shard: shard)
    case 2: .freezeMapServer(shard: shard, for: span)
    case 3: .killCharServer(for: 2 * span)
    case 4, 5: .killHost(host, for: span, losesPower: false)
    case 6: .killHost(host, for: span, losesPower: true)
    case 7: .freezeNode(host, for: span)
    case 8: .cutOff(host, for: span)
    case 9: .drain(host, for: span)
    case 10: .pin(shard: shard, on: host, for: span)
    case 11, 12: .stopHost(host, for: span)
    case 13: whole.game?.kind == .economy ? .breakLinks(host) : .newFiles
    default: .killHost(0, for: span, losesPower: false)
    }
  }
}

extension Game {
  static let firstAccount: UInt32 = 2_000_000
  static let largestGain: UInt32 = 9
}

extension SecureSimulation {
  /// A world whose hosts, servers and players are starting.
  static func playing(_ settings: WorldSettings, _ chance: inout Chance) -> (world: SecureSimulation, game: Game) {
    guard let world = SecureSimulation(secure: settings), let game = world.whole?.game else {
      preconditionFailure("no memory for the secrets of a simulated world")
    }
    world.startAll(within: Nanoseconds.seconds(1))
    world.startGame(game, &chance)
    return (world, game)
  }
}

extension Simulation {
  /// After the last fault: all is well for a while, and everybody leaves.
  func finish(_ game: Game) {
    run(until: max(max(time, game.ledger.isCalmFrom) + GameSoak.calm, game.replacementEnd))
    expectEverybodyIn(game)
    guard violation == nil else { return }
    endPlay(game)
    run(for: GameSoak.leaving)
    expectNobodyLeft(game, isSaved: !game.settings.isEconomy)
    expectStandbys(game)
    expectSealedShards(game)
    if game.settings.isEconomy { expectTotalsKept(game) }
  }

  /// The same, but each phase ends as soon as it can.
  func finishBriefly(_ game: Game) {
    game.lateAnswers = []
    let awaitsService: Bool = game.settings.hasMail || game.cut != nil
    let end = max(time, game.ledger.isCalmFrom) + GameSoak.calm
    run(until: max(time, game.ledger.isCalmFrom))
    run(until: end) { (game.settings.kind == .stalls || astray(game) == nil) && (!awaitsService || isEverybodyServed(game)) }
    // Of many players, one is always crossing.
    if game.settings.kind != .stalls { expectEverybodyIn(game) }
    if game.settings.hasMail { expectAnswersGiven(game) }
    if game.settings.kind == .stalls { expectEverybodyIn(game) }
    guard violation == nil else { return }
    // A stop can take longer than planned. The next bridge cannot know who has left meanwhile, and waits for their doors.
    let hasBridge: Bool = running.contains { machines[$0].process?.node.rathena.isActive == true }
    endPlay(game)
    run(until: time + GameSoak.leaving + (hasBridge ? 0 : LinkLimits.limbo)) { isAtRest(game) }
    expectNobodyLeft(game, isSaved: false)
    expectTotalsKept(game)
  }

  /// A planned stop can take longer than planned, and only a linked bridge shows what it owes.
  private func isEverybodyServed(_ game: Game) -> Bool {
    let processes = running.compactMap { machines[$0].process }
    return game.ledger.players.allSatisfy { $0.servedAt > game.ledger.isCalmFrom }
      && !processes.contains(where: \.isLeaving) && processes.contains { $0.node.rathena.isActive && $0.node.rathena.multiplexer?.isLinked == true }
  }

  /// With what led to it, and how to repeat it.
  func explainedViolation(_ game: Game, seed: UInt64, replay: String) -> Violation? {
    guard var explained = violation else { return nil }
    (explained.seed, explained.replay) = (seed, replay)
    explained.lines += game.ledger.story + situation(game)
    return explained
  }

  func maps(ofShard index: Int) -> [LinkMapName] {
    guard let world = whole?.document.world, let shard = world.shards.first(where: { $0.id == whole?.shards[index] })
    else { preconditionFailure("the world has no shard \(index)") }
    return shard.maps.compactMap { LinkMapName(world.maps[$0].name.text) }
  }

  func startGame(_ game: Game, _ chance: inout Chance) {
    guard let whole else { return }
    let world = whole.document.world
    let isTown = game.settings.kind == .crowd
    let maps = isTown ? maps(ofShard: 0) : world.maps.compactMap { LinkMapName($0.name.text) }
    game.characters = (0..<game.settings.players).map { index in
      let account = Game.firstAccount + UInt32(index)
      return GameCharacter(
        player: PlayerKey(account: account, character: GameCharacter.firstCharacter(of: account)),
        name: "Player\(index)",
        place: Place(map: maps[chance.below(maps.count)], x: 50, y: 50))
    }
    for index in game.characters.indices where game.settings.isEconomy {
      (game.characters[index].zeny, game.characters[index].items) = (Economy.startingZeny, Economy.startingItems)
      if game.settings.kind == .mail { game.characters[index].boundItems = Economy.startingBoundItems }
      if game.settings.isTranscribed { game.characters[index].place.map = self.maps(ofShard: index)[0] }
    }
    game.savePoints = game.characters.map(\.savePoint)
    if !game.settings.isTranscribed { game.noSaveMaps = Set(stride(from: 0, to: maps.count, by: 2).map { maps[$0] }) }
    startCharServer(game)
    let opening: UInt64 = game.settings.kind == .stalls ? StallPlan.opening : Nanoseconds.seconds(10)
    for index in 0..<game.settings.players {
      var settings = Players.Settings(charServer: Simulation.charDoor, account: Game.firstAccount + UInt32(index))
      settings.words = (0..<40).map { _ in words(maps, game.settings, &chance) }
      if game.settings.isTranscribed { settings.words = [] }
      if game.settings.isSedentary { settings.words = ["@zeny 1"] }
      if game.settings.players > 10 { settings.interval = Nanoseconds.seconds(2) }
      settings.repeatsWords = true
      settings.seed = chance.next()
      let player = game.add(Players(settings: settings), .player(index))
      player.beginsAt = opening + chance.below(Nanoseconds.seconds(2))
      game.players.append(player)
      schedule(player)
    }
    game.ledger.isCalmFrom = opening + Nanoseconds.seconds(5)
    queue.insert(.whole(.game(.check)), at: Nanoseconds.seconds(1))
  }

  private func words(_ maps: [LinkMapName], _ settings: GameSettings, _ chance: inout Chance) -> String {
    if settings.hasMail { return MailPlan.words(maps, players: settings.players, &chance) }
    if settings.isEconomy { return Economy.words(maps, &chance) }
    return switch chance.below(10) {
    case 0, 1: Economy.warp(maps, &chance)
    case 2: "@item 501 1"
    case 3: "@count 1"
    case 4: "@fight"
    default: "@zeny \(1 + chance.below(Int(Game.largestGain)))"
    }
  }
}
