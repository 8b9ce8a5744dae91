import MapShard
import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import SecureChannel
import SimKernel
import StandIn
import Wire
import WorldData

/// The map-servers of a host, as its supervisor has them. They end with its process.
struct HostedMapServers {
  var keeper: MapServerKeeper
  var effects = MapServerKeeperEffects()
  var running: [ShardID: GamePart] = [:]
  /// By their char-links.
  var links: [PlainConnectionID: MapServer] = [:]
  var doorClosing: DoorClosing = DoorClosing()
  var loggedSaves = FinalSaves()

  init(after last: ProcessNumber) {
    keeper = MapServerKeeper(MapServerKeeperSettings(ports: 17_000...17_999, loadingAtOnce: 4), lastProcess: last)
  }
}

/// What the simulated shell does for the rAthena beside a node, after `NodeRuntime/Rathena` and `Supervisor`.
extension Simulation {
  private var standbys: Int { 8 }

  func happen(_ event: GameEvent, _ game: Game) {
    switch event {
    case .arrives(let wire, let side): arrives(on: wire, at: side, game)
    case .due(let part, let at): due(part, at: at, game)
    case .input(let news, let machine, let life):
      if let process = current(machine, life) { input(.whole(.game(news)), to: Int(machine), process) }
    case .fault(let fault): apply(fault, game)
    case .check:
      checkGame(game)
      checkVerdicts(game)
      checkRecoveries(game)
      for machine in running { queueInput(.second, on: machine) }
      queue.insert(.whole(.game(.check)), at: time + Nanoseconds.seconds(1))
    }
  }

  private func queueInput(_ input: GameInput, on machine: Int) {
    guard let life = machines[machine].process?.life else { return }
    queue.insert(.whole(.game(.input(input, machine: Int32(machine), life: life))), at: time)
  }

  func beginGame(on machine: Int, _ process: Process<Channel>, _ game: Game) {
    process.whole.mapServers = HostedMapServers(after: game.lastProcess[machine] ?? ProcessNumber(0))
    var duties = RathenaDuties()
    duties.runsMapServers = game.settings.roles(of: machine).contains(.host)
    duties.isDoor = game.settings.roles(of: machine).contains(.door)
    duties.doorLimit = 1_000
    if game.settings.scenario?.doorKnowsClient == false { duties.clientDate = GameScenario.unknownClientDate }
    #if MESH_PLANTED_BUGS
      duties.doors.planted = game.settings.planted
    #endif
    if machine < game.settings.bridges {
      var bridge = MultiplexerSettings(user: "s1", password: "p1")
      bridge.checksSaves = true
      bridge.prefersNearDoors = game.settings.prefersNearDoors
      #if MESH_PLANTED_BUGS
        bridge.planted = game.settings.planted
      #endif
      duties.bridge = bridge
    }
    if let limits = game.settings.limits {
      duties.bridge?.waitingLimit = limits.backlog
      // A full queue waits for the next proof, which would now be once per save.
      duties.bridge?.proofWait = Nanoseconds.milliseconds(5)
      duties.bridge?.flushSlice = limits.backlogSlice
      duties.bridge?.commitLimit = limits.commit
      duties.queueLimits.waitingForLog = limits.waitingForLog
      duties.queueLimits.resentAtOnce = limits.resentAtOnce
    }
    tellSecrets(to: machine, process, game)
    handle(.rathena(.begin(duties)), on: machine, process)
    if game.settings.checksDatabase(on: machine) { beginDatabaseChecks(on: machine, process) }
  }

  func endGame(on machine: Int, _ process: Process<Channel>, losesPower: Bool, _ game: Game) {
    game.rareBranches.formUnion(process.node.rathena.bridgeCounters?.rareBranches ?? [])
    // Its doors go with it; who has said goodbye has nobody left at his map-servers.
    if process.saysGoodbye {
      game.ledger.troubles[machine] = time
    } else {
      game.ledger.trouble(until: time, at: machine)
    }
    let own: (GameEnd) -> Bool = { end in
      switch end {
      case .node(let other, let life, _): other == Int32(machine) && life == process.life
      case .part(let number, _): game.parts[number]?.machine == machine
      }
    }
    end(own, losesPower: losesPower, game)
    for number in game.parts.keys.sorted() where game.parts[number]?.machine == machine { game.parts[number] = nil }
  }

  func reachedBranches(_ game: Game) -> Set<RareBranch> {
    game.rareBranches.union(running.flatMap { machines[$0].process?.node.rathena.bridgeCounters?.rareBranches ?? [] })
  }

  // MARK: What the node wants

  func carryOutGame(on machine: Int, _ process: Process<Channel>, _ game: Game) {
    for action in effects.rathena.actions { perform(action, on: machine, process, game) }
    var changes = false
    for event in effects.events {
      switch event {
      case .directoryChanged, .shardUnlocked, .shard(.acting), .shard(.held), .shard(.lost): changes = true
      case .shardSealed(let shard): game.sealing.sealedShards.insert(shard)
      case .rathena(let event): follow(event, on: machine, process, game)
      case .channel(let event):
        switch event {
        case .linkUp(let host):
          game.ledger.note("node \(machine): link to \(directory.index(of: host) ?? -1)", at: time)
        case .linkDown(let host):
          game.ledger.note("node \(machine): no link to \(directory.index(of: host) ?? -1)", at: time)
        default: break
        }
      default: break
      }
    }
    if changes { wishMapServers(machine, process, game) }
  }

  private func follow(_ event: RathenaEvent, on machine: Int, _ process: Process<Channel>, _ game: Game) {
    switch event {
    case .mapHost(.mapServer(let shard, .serving)):
      wishMapServers(machine, process, game)
      let links = process.whole.mapServers?.links.sorted { $0.key < $1.key } ?? []
      for (_, server) in links where server.shard == shard {
        keep(.news(.serving, of: server), machine, process, game)
      }
    case .mapHost(.mayInherit): wishMapServers(machine, process, game)
    case .bridge(.databaseCheck): askDatabase(on: machine, process)
    default: noted(event, by: machine, game)
    }
  }

  private func perform(
    _ action: RathenaEffects.Action, on machine: Int, _ process: Process<Channel>, _ game: Game
  ) {
    func end(_ id: PlainConnectionID) -> GameEnd { .node(Int32(machine), life: process.life, id) }
    func accept(_ part: GamePart?) -> (end: GameEnd, machine: Int?)? {
      part.map { (.part($0.number, .accepted(game.nextAccepted())), $0.machine) }
    }
    switch action {
    case .open(let id, .charServer): connect(end(id), of: machine, to: accept(game.charServer), game)
    case .open(let id, .mapServer(let shard, _)):
      let isLinked = process.whole.mapServers?.links.values.contains { $0.shard == shard } ?? false
      connect(end(id), of: machine, to: isLinked ? accept(process.whole.mapServers?.running[shard]) : nil, game)
    case .write(let id, let message): say(.bytes([UInt8](effects.rathena.bytes(of: message))), from: end(id), game)
    case .read(let id, let isWanted): pause(end(id), !isWanted, game)
    case .close(let id): close(id, machine, process, game)
    case .reset(let id):
      loseWords(from: end(id), game)
      close(id, machine, process, game)
    // Nobody here says half a packet.
    case .greeted: break
    case .fetch: preconditionFailure("simulated doors accept no tunnels")
    case .outdated(let id):
      if let server = process.whole.mapServers?.links[id] { keep(.news(.outdated, of: server), machine, process, game) }
      close(id, machine, process, game)
    case .kill(let shard): if let part = process.whole.mapServers?.running[shard] { signal(part, .kill, game) }
    case .stop(let shard):
      if case .mapServer(let server, _, _) = process.whole.mapServers?.running[shard]?.role {
        keep(.news(.moving, of: server), machine, process, game)
      }
    }
  }

  /// `closed` follows.
  private func close(_ id: PlainConnectionID, _ machine: Int, _ process: Process<Channel>, _ game: Game) {
    let end = GameEnd.node(Int32(machine), life: process.life, id)
    guard game.wireOf[end] != nil else { return }
    leave(end, game)
    queue.insert(.whole(.game(.input(.closed(id), machine: Int32(machine), life: process.life))), at: time)
  }

  // MARK: What it hears

  /// Returns the players' address. Every host measures it, because with equal distances no position can be inferred.
  private func timePlayer(_ game: Game) -> Endpoint? {
    guard let scenario = game.settings.scenario, let near = scenario.playersBeside else { return nil }
    let address = Endpoint(ipv4: 0x7f00_0001, port: 1)
    for machine in machines.indices {
      guard let process = machines[machine].process else { continue }
      let news = GameInput.timed(Nanoseconds.milliseconds(20) + (machine == near ? 0 : scenario.roundTrip ?? 0), address)
      queue.insert(.whole(.game(.input(news, machine: Int32(machine), life: process.life))), at: time)
    }
    return address
  }

  func take(_ news: GameInput, on machine: Int, _ process: Process<Channel>, _ game: Game) {
    switch news {
    case .accepted(let id, let guest):
      if case .mapServer(let shard, _) = guest, case .mapServer(let server, _, _) = mapServer(shard, process)?.role {
        process.whole.mapServers?.links[id] = server
        keep(.news(.linked, of: server), machine, process, game)
      }
      let peer: Endpoint? = guest == .player || guest == .charClient ? timePlayer(game) : nil
      handle(.rathena(.accepted(id, guest, from: peer)), on: machine, process)
    case .timed(let time, let peer): handle(.command(.steward(.playerRoundTrip(time, from: peer))), on: machine, process)
    case .opened(let id): handle(.rathena(.opened(id)), on: machine, process)
    case .received(let id, let bytes):
      if let server = process.whole.mapServers?.links[id] { keep(.news(.heard, of: server), machine, process, game) }
      bytes.withUnsafeBytes { handle(.rathena(.received(id, $0)), on: machine, process) }
    case .closed(let id):
      let server = process.whole.mapServers?.links.removeValue(forKey: id)
      handle(.rathena(.closed(id)), on: machine, process)
      if let server { keep(.news(.unlinked, of: server), machine, process, game) }
    case .started(let server, let wish): start(server, wish, machine, process, game)
    case .exited(let server, let exit):
      process.whole.mapServers?.running[server.shard] = nil
      keep(.exited(server, exit), machine, process, game)
    case .keeper(let timer): keep(.deadline(timer), machine, process, game)
    case .empty(let shard): handle(.rathena(.empty(shard)), on: machine, process)
    case .databaseAnswers(let withMail): takeDatabaseAnswer(withMail: withMail, on: machine, process, game)
    case .second:
      tellSecrets(to: machine, process, game)
      wishMapServers(machine, process, game)
      if game.settings.checksDatabase(on: machine) { handle(.rathena(.checkDatabase), on: machine, process) }
      var site = DoorSite()
      if whole?.draining.contains(machine) == true { site.drained = [directory.identities[machine].host] }
      handle(.rathena(.site(site)), on: machine, process)
      handle(.rathena(.checkHealth), on: machine, process)
      for address in process.node.doorsToProbe(now: clock(of: machine)) {
        let door = machineAt[Endpoint(ipv4: address.ipv4, port: address.port &- 1)]
        let isOpen = door.map { machines[$0].process != nil && !network.isCutOff($0) } ?? false
        handle(.rathena(.probed(address, isOpen: isOpen)), on: machine, process)
      }
    case .loggedSaves: releaseShards(on: machine, process)
    case .doorClosing: closeDoor(on: machine, process, game)
    }
  }

  private func mapServer(_ shard: ShardID, _ process: Process<Channel>) -> GamePart? {
    process.whole.mapServers?.running[shard]
  }

  // MARK: The supervisor

  func wishMapServers(_ machine: Int, _ process: Process<Channel>, _ game: Game) {
    guard let whole, !process.isLeaving, game.settings.roles(of: machine).contains(.host) else { return }
    let world = whole.document.world
    let seats = process.node.mapServerSeats(standbys: standbys, now: clock(of: machine))
    let wishes = world.shards.compactMap { shard in
      seats[shard.id].map { seat in
        var wish = MapServerWish(
          shard: shard.id, name: shard.name.text, maps: shard.maps.map { world.maps[$0].name.text },
          edition: game.edition, isOwner: seat.isOwner, isHeld: seat.isHeld)
        (wish.players, wish.isAwaited) = (seat.players, seat.isAwaited)
        return wish
      }
    }
    keep(.wishes(wishes), machine, process, game)
  }

  func closeDoor(on machine: Int, _ process: Process<Channel>, _ game: Game) {
    let now = clock(of: machine)
    let (moving, leaving) = (process.node.playersToMove(now: now), process.node.playersToLogOut(now: now))
    let step = process.whole.mapServers?.doorClosing.next(moving: moving, leaving: leaving, now: now) ?? .stop
    // The last open door has nowhere to send its players, and a stop does not wait for a bridge for ever.
    let others: [Int] = running.filter {
      $0 != machine && machines[$0].process?.isLeaving == false && whole?.draining.contains($0) != true
    }
    let hasBridge: Bool = running.contains {
      machines[$0].process?.node.rathena.isActive == true
        && ($0 == machine || !network.isCutOff($0) && !network.isCutOff(machine))
    }
    if others.isEmpty || step == .dismiss && moving > 0 && !hasBridge { game.ledger.troubles[machine] = time }
    if step == .dismiss { handle(.rathena(.dismissPlayers), on: machine, process) }
    guard step == .stop else { return lookAgain(.doorClosing, machine, process) }
    handle(.rathena(.ending), on: machine, process)
    keep(.stopAll, machine, process, game)
  }

  private func releaseShards(on machine: Int, _ process: Process<Channel>) {
    guard var wait = process.whole.mapServers?.loggedSaves,
      !process.node.mayReleaseShards(after: &wait, now: clock(of: machine))
    else { return leaveWhole(machine, process) }
    process.whole.mapServers?.loggedSaves = wait
    lookAgain(.loggedSaves, machine, process)
  }

  private func lookAgain(_ input: GameInput, _ machine: Int, _ process: Process<Channel>) {
    let look = GameEvent.input(input, machine: Int32(machine), life: process.life)
    queue.insert(.whole(.game(look)), at: time + FinalSaves.look)
  }

  func excuseMapServers(for stall: UInt64, _ machine: Int, _ process: Process<Channel>, _ game: Game) {
    keep(.stall(stall), machine, process, game)
  }

  private func keep(_ input: MapServerKeeperInput, _ machine: Int, _ process: Process<Channel>, _ game: Game) {
    guard var servers = process.whole.mapServers else { return }
    process.whole.mapServers = nil
    servers.keeper.handle(input, now: clock(of: machine), into: &servers.effects)
    let wanted = servers.effects
    servers.effects.removeAll()
    process.whole.mapServers = servers
    func later(_ news: GameInput, at: UInt64) {
      queue.insert(.whole(.game(.input(news, machine: Int32(machine), life: process.life))), at: max(at, time))
    }
    for deadline in wanted.deadlines {
      later(.keeper(deadline.timer), at: machines[machine].clock.worldTime(of: deadline.at))
    }
    for action in wanted.actions {
      switch action {
      case .start(let server, let wish):
        game.lastProcess[machine] = server.process
        later(.started(server, wish), at: time + Nanoseconds.milliseconds(50))
      case .signal(let server, let signal):
        if let part = mapServer(server.shard, process) { self.signal(part, signal, game) }
      case .empty(let server): later(.empty(server.shard), at: time)
      }
    }
    for event in wanted.events {
      switch event {
      case .exited(let server, let exit, let stop, _):
        handle(.rathena(.mapServerGone(server.shard, hasCrashed: exit.isCrash(after: stop))), on: machine, process)
      case .allStopped: releaseShards(on: machine, process)
      case .started, .stopping, .tooMany, .noPort: break
      }
    }
  }

  private func start(
    _ server: MapServer, _ wish: MapServerWish, _ machine: Int, _ process: Process<Channel>, _ game: Game
  ) {
    var settings = StockMapServer.Settings()
    settings.maps = wish.maps.compactMap { LinkMapName($0) }
    settings.noSaveMaps = game.noSaveMaps
    settings.stampsSaves = true
    settings.address.port = server.port
    let part = game.add(
      StockMapServer(settings: settings), .mapServer(server, machine: machine, life: process.life))
    part.edition = wish.edition
    part.beginsAt = time + Nanoseconds.seconds(1) + chance.below(Nanoseconds.seconds(2))
    process.whole.mapServers?.running[server.shard] = part
    schedule(part)
    keep(.started(server), machine, process, game)
  }
}
