import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import SimKernel
import StandIn
package import Wire

/// What can go wrong in a game. Each ends by itself.
package enum GameFault: Hashable, Sendable {
  /// kill -9 of the map-server that plays for a shard.
  case killMapServer(shard: Int)
  /// SIGTERM, and not from its node.
  case stopMapServer(shard: Int)
  /// It stands for a while, and then goes on as if nothing had been.
  case freezeMapServer(shard: Int, for: UInt64)
  case thaw(part: Int32)
  case killCharServer(for: UInt64)
  case startCharServer
  /// A node with its map-servers, by a signal or because the power goes; it starts again after the time.
  case killHost(Int, for: UInt64, losesPower: Bool)
  /// SIGTERM: its map-servers save everybody and its shards go to others first.
  case stopHost(Int, for: UInt64)
  case startHost(Int)
  case freezeNode(Int, for: UInt64)
  /// The node and its map-servers stand still, and on home also the char-server.
  case stallHost(Int, for: UInt64)
  /// All disks take up to this long for a write.
  case slowDisks(UInt64, for: UInt64)
  case late(LateAnswer)
  /// The guild expels the player, whose bound items then belong in its storage.
  case expel(player: Int)
  /// From all others, from players and from the char-server.
  case cutOff(Int, for: UInt64)
  case cut(Cut, for: UInt64)
  /// All paths between hosts lose this share of their packets.
  case loss(Double, for: UInt64)
  /// Its links to all others break, and can be made again at once.
  case breakLinks(Int)
  case drain(Int, for: UInt64)
  case pin(shard: Int, on: Int, for: UInt64)
  /// Of rAthena: all map-servers are replaced.
  case newFiles
  /// `killHost`, `freezeNode`, `cutOff` and `breakLinks` for the current owner of a shard.
  case killOwner(shard: Int, for: UInt64)
  case freezeOwner(shard: Int, for: UInt64)
  case cutOffOwner(shard: Int, for: UInt64)
  case breakLinksOfOwner(shard: Int)
  /// Pins a shard to the next host that runs map-servers.
  case move(shard: Int, for: UInt64)
  /// `stopHost` or `killHost` for the serving bridge.
  case endBridge(for: UInt64, isKilled: Bool)
  /// A replica of `@bridge` stops, and the voters' disks take this long to record that.
  case pauseBridgeShard(for: UInt64)
  /// As `home move` does. A slow disk at the other bridge makes the move fail.
  case moveBridge(isCancelled: Bool)
  /// The host must serve again, in the reign that it had before the move.
  case expectCancelledMove(host: Int, epoch: Epoch)
  /// `@bridge` is held briefly while one of its entries waits for the disks.
  case holdBridgeDuringWrite
  /// A bridge serves, and none has stopped since the count was taken.
  case expectBridge(stops: Int)
  /// All disks take up to this long for a write, and then all hosts lose their power together.
  case blackout(after: UInt64)
  /// The database rejects the saves of every third player, from this one on.
  case rejectSaves(player: Int, for: UInt64)
  case acceptSaves
  /// The client closes its connection and logs in again.
  case logOut(player: Int)
  /// A second client tries the same account, which ends the session of the first.
  case secondLogin(player: Int)
  /// A brief ban of the player's account.
  case ban(player: Int)
}

extension GameFault: CustomStringConvertible {
  package var description: String {
    switch self {
    case .killMapServer(let shard): "kill the map-server of shard \(shard)"
    case .freezeMapServer(let shard, let span): "freeze the map-server of shard \(shard) for \(seconds(span)) s"
    case .stopMapServer(let shard): "stop the map-server of shard \(shard)"
    case .breakLinks(let host): "break the links of host \(host)"
    case .thaw(let part): "thaw process \(part)"
    case .killCharServer(let span): "char-server away for \(seconds(span)) s"
    case .startCharServer: "start the char-server"
    case .killHost(let host, let span, let losesPower):
      "\(losesPower ? "power of" : "kill") host \(host) for \(seconds(span)) s"
    case .stopHost(let host, let span): "stop host \(host) for \(seconds(span)) s"
    case .startHost(let host): "start host \(host)"
    case .freezeNode(let host, let span): "freeze node \(host) for \(seconds(span)) s"
    case .stallHost(let host, let span): "stall host \(host) for \(seconds(span)) s"
    case .slowDisks(let latency, let span): "disks take \(seconds(latency)) s for \(seconds(span)) s"
    case .late(let late):
      "the next \(String(late.command, radix: 16)) is \(seconds(late.delay)) s late"
        + late.faults.map { "; after \(seconds($0.after)) s, \($0.fault)" }.joined()
    case .expel(let player): "expel player \(player)"
    case .cutOff(let host, let span): "cut off host \(host) for \(seconds(span)) s"
    case .cut(let cut, let span): "cut \(cut) for \(seconds(span)) s"
    case .loss(let share, let span): "lose \(Int(100 * share)) % for \(seconds(span)) s"
    case .drain(let host, let span): "drain host \(host) for \(seconds(span)) s"
    case .pin(let shard, let host, let span): "pin shard \(shard) on host \(host) for \(seconds(span)) s"
    case .newFiles: "other files of rAthena"
    case .killOwner(let shard, let span): "kill the owner of shard \(shard) for \(seconds(span)) s"
    case .freezeOwner(let shard, let span): "freeze the owner of shard \(shard) for \(seconds(span)) s"
    case .cutOffOwner(let shard, let span): "cut off the owner of shard \(shard) for \(seconds(span)) s"
    case .breakLinksOfOwner(let shard): "break the links of the owner of shard \(shard)"
    case .move(let shard, let span): "move shard \(shard) for \(seconds(span)) s"
    case .endBridge(let span, let isKilled): "\(isKilled ? "kill" : "stop") the bridge for \(seconds(span)) s"
    case .moveBridge(let isCancelled): "move @bridge" + (isCancelled ? " to a slow host" : "")
    case .expectCancelledMove(let host, _): "expect that @bridge has stayed on host \(host)"
    case .holdBridgeDuringWrite: "hold @bridge during a slow write"
    case .expectBridge: "expect that the bridge still serves"
    case .pauseBridgeShard(let span): "pause @bridge for \(seconds(span)) s"
    case .rejectSaves(let player, let span): "reject the saves of player \(player) and others for \(seconds(span)) s"
    case .blackout(let span): "slow disks for \(seconds(span)) s, and then no power"
    case .acceptSaves: "accept all saves"
    case .ban(let player): "ban player \(player)"
    case .logOut(let player): "player \(player) logs out"
    case .secondLogin(let player): "second login of player \(player)"
    }
  }
}

extension Simulation {
  func apply(_ fault: GameFault, _ game: Game) {
    trace.note(fault: "\(fault)", host: 0, at: time)
    game.verdicts.lastFault = time
    game.ledger.note("fault: \(fault)", at: time)
    switch fault {
    case .killMapServer(let shard):
      guard let part = mapServer(playing: shard) else { return }
      game.ledger.trouble(until: time)
      signal(part, .kill, game)
    case .freezeMapServer(let shard, let span):
      guard let part = mapServer(playing: shard) else { return }
      game.ledger.trouble(until: time + span)
      game.ledger.longestFreeze = max(game.ledger.longestFreeze, span)
      signal(part, .freeze, game)
      queue.insert(.whole(.game(.fault(.thaw(part: part.number)))), at: time + span)
    case .stopMapServer(let shard):
      game.ledger.unrest(until: time)
      if let part = mapServer(playing: shard) { signal(part, .terminate, game) }
    case .breakLinks(let host):
      game.ledger.unrest(until: time)
      for other in machines.indices where other != host { apply(.breakStreams(host, other)) }
    case .thaw(let number): if let part = game.parts[number] { signal(part, .thaw, game) }
    case .killCharServer(let span):
      guard let part = game.charServer else { return }
      game.ledger.unrest(until: time + span)
      game.economy.mayLoseBoundItems = true
      end(part, .signal(9), game)
      queue.insert(.whole(.game(.fault(.startCharServer))), at: time + span)
    case .startCharServer: startCharServer(game)
    case .killHost(let host, let span, let losesPower):
      guard isRunning(host) else { return }
      game.ledger.trouble(until: time + span, at: host)
      if host < game.settings.bridges { game.economy.mayLoseBoundItems = true }
      apply(losesPower ? .powerLoss(host) : .crash(host))
      schedule(.restart(host), at: time + span)
    case .stopHost(let host, let span):
      game.ledger.unrest(until: time + span)
      apply(.leave(host))
      queue.insert(.whole(.game(.fault(.startHost(host)))), at: time + span)
    case .startHost(let host):
      // It takes as long as its map-servers take to save everybody.
      if machines[host].process?.isLeaving == true {
        queue.insert(.whole(.game(.fault(fault))), at: time + Nanoseconds.milliseconds(100))
        return
      }
      game.ledger.unrest(until: time)
      apply(.restart(host))
    case .freezeNode(let host, let span):
      game.ledger.trouble(until: time + span, at: host)
      game.ledger.nodeFreezes.append(time..<time + span)
      apply(.freeze(host, for: span))
    case .stallHost(let host, let span):
      apply(.freezeNode(host, for: span), game)
      for part in game.parts.values where part.machine == host || host == 0 && part === game.charServer {
        part.stalledUntil = max(part.stalledUntil, time + span)
      }
    case .slowDisks(let latency, let span):
      game.ledger.unrest(until: time + span)
      for host in machines.indices {
        apply(.slowStore(host, latency))
        schedule(.mendStore(host), at: time + span)
      }
    case .late(let late): game.lateAnswers.append(late)
    case .expel(let player):
      guard let charServer = game.charServer else { return }
      direct(charServer, game) { (server: inout StockCharServer, effects) in
        server.announceExpulsion(of: game.characters[player].player, into: &effects)
      }
    case .cutOff(let host, let span):
      game.ledger.trouble(until: time + span, at: host)
      apply(.split(1 << UInt64(host)))
      schedule(.mendSplit, at: time + span)
    case .cut(let cut, let span): begin(cut, for: span, game)
    case .loss(let share, let span):
      game.ledger.unrest(until: time + span)
      apply(Fault.loss(share))
      schedule(Fault.loss(0), at: time + span)
    case .drain(let host, let span):
      apply(.drain(host, true))
      schedule(.drain(host, false), at: time + span)
    case .pin(let shard, let host, let span):
      apply(.pin(shard: shard, on: host))
      schedule(.pin(shard: shard, on: nil), at: time + span)
    case .newFiles:
      game.edition &+= 1
      game.replacementEnd = time + MapServerKeeper.replacementPause * UInt64(2 + (whole?.shards.count ?? 0))
    case .killOwner(let shard, let span):
      if let owner = mapServer(playing: shard)?.machine { apply(.killHost(owner, for: span, losesPower: false), game) }
    case .freezeOwner(let shard, let span):
      if let owner = mapServer(playing: shard)?.machine { apply(.freezeNode(owner, for: span), game) }
    case .cutOffOwner(let shard, let span):
      if let owner = mapServer(playing: shard)?.machine { apply(.cutOff(owner, for: span), game) }
    case .breakLinksOfOwner(let shard):
      if let owner = mapServer(playing: shard)?.machine { apply(.breakLinks(owner), game) }
    case .move(let shard, let span):
      guard let owner = mapServer(playing: shard)?.machine else { return }
      game.ledger.unrest(until: time + span)
      apply(.pin(shard: shard, on: owner + 1 < machines.count ? owner + 1 : game.settings.bridges, for: span), game)
    case .endBridge(let span, let isKilled):
      guard let host = servingBridge else { return }
      apply(isKilled ? .killHost(host, for: span, losesPower: false) : .stopHost(host, for: span), game)
    case .moveBridge(let isCancelled):
      guard let host = servingBridge, let process = machines[host].process,
        let record = process.node.shards.newestRecord(of: .bridge),
        let target = record.members.first(where: { directory.index(of: $0.host) == 1 - host })
      else { return fail(.standbysReady, "no second bridge has a replica of @bridge") }
      let span = Nanoseconds.seconds(8)
      game.ledger.unrest(until: time + span)
      if isCancelled {
        apply(.slowStore(1 - host, span))
        schedule(.mendStore(1 - host), at: time + span)
        let check: GameFault = .expectCancelledMove(host: host, epoch: record.epoch)
        queue.insert(.whole(.game(.fault(check))), at: time + span)
      }
      // The move waits for this entry to reach the disks.
      let write = WriteRequest(entryClass: .normal, change: .delete, key: [0], value: [])
      command(.shards(.write(.bridge, write, request: 0)), on: host)
      command(.shards(.move(.bridge, to: target.host, reason: .order, plan: 0, request: 0)), on: host)
      if process.node.rathena.isActive { fail(.standbysReady, "a bridge serves while its shard moves") }
    case .expectCancelledMove(let host, let epoch):
      let newest: Epoch? = machines[host].process?.node.shards.newestRecord(of: .bridge)?.epoch
      guard newest == epoch else { return fail(.standbysReady, "the slow move of @bridge was not cancelled") }
      if servingBridge != host { fail(.standbysReady, "the bridge does not serve after its cancelled move") }
    case .holdBridgeDuringWrite:
      guard let host = servingBridge, let whole,
        let members = machines[host].process?.node.shards.newestRecord(of: .bridge)?.members,
        let replica = members.compactMap({ directory.index(of: $0.host) }).last(where: { $0 != host })
      else { return fail(.standbysReady, "@bridge has no replica") }
      // For this long, neither the entry nor a new record reaches a disk.
      let span: UInt64 = Nanoseconds.seconds(3)
      game.ledger.unrest(until: time + 3 * span)
      for voter in 0..<whole.settings.voters {
        apply(.slowStore(voter, 2 * span))
        schedule(.mendStore(voter), at: time + span)
      }
      let write = WriteRequest(entryClass: .critical, change: .delete, key: [0], value: [])
      command(.shards(.write(.bridge, write, request: 0)), on: host)
      apply(.freezeNode(replica, for: span / 2), game)
      let stops: Int = game.ledger.bridgeStops
      queue.insert(.whole(.game(.fault(.expectBridge(stops: stops)))), at: time + span - span / 10)
    case .expectBridge(let stops):
      if servingBridge == nil || game.ledger.bridgeStops != stops {
        fail(.slowIsNotFailed, "the bridge has not simply gone on after its pause")
      }
    case .pauseBridgeShard(let span):
      guard let host = servingBridge, let whole,
        let members = machines[host].process?.node.shards.newestRecord(of: .bridge)?.members,
        let replica = members.compactMap({ directory.index(of: $0.host) }).last(where: { $0 != host })
      else { return }
      for voter in 0..<whole.settings.voters {
        apply(.slowStore(voter, 2 * span))
        schedule(.mendStore(voter), at: time + span)
      }
      apply(.stopHost(replica, for: 4 * span), game)
    case .blackout(let span):
      game.ledger.unrest(until: time + span + Nanoseconds.seconds(1))
      for host in machines.indices {
        apply(.slowStore(host, span))
        let loss = GameFault.killHost(host, for: Nanoseconds.seconds(1), losesPower: true)
        queue.insert(.whole(.game(.fault(loss))), at: time + span)
        schedule(.mendStore(host), at: time + span)
      }
    case .rejectSaves(let player, let span):
      game.ledger.unrest(until: time + span)
      reject(stride(from: player, to: game.players.count, by: 3).map { game.characters[$0].player.character }, game)
      queue.insert(.whole(.game(.fault(.acceptSaves))), at: time + span)
    case .acceptSaves: reject([], game)
    case .logOut(let player):
      game.ledger.unrest(until: time)
      direct(game.players[player], game) { (client: inout Players, effects) in
        client.logOut(player: 0, now: time + GamePart.clockBegins, into: &effects)
      }
    case .ban(let player):
      guard let charServer = game.charServer else { return }
      game.ledger.unrest(until: time)
      game.ledger.players[player].expelledAt = time
      direct(charServer, game) { (server: inout StockCharServer, effects) in
        server.announceBan(of: Game.firstAccount + UInt32(player), into: &effects)
      }
    case .secondLogin(let player):
      game.ledger.unrest(until: time)
      game.ledger.players[player].expelledAt = time
      var settings = Players.Settings(charServer: Simulation.charDoor, account: Game.firstAccount + UInt32(player))
      settings.time = settings.pause
      settings.seed = time
      schedule(game.add(Players(settings: settings), .secondClient))
    }
  }

  func reject(_ characters: [UInt32], _ game: Game) {
    game.rejected = characters
    guard let part = game.charServer else { return }
    direct(part, game) { (server: inout StockCharServer, _) in server.rejected = Set(characters) }
  }

  var servingBridge: Int? {
    running.first { machines[$0].process.map { $0.node.rathena.isActive && $0.node.rathena.bridgePausedSince == nil } == true }
  }

  /// Of the host that acts for the shard.
  func mapServer(playing shard: Int) -> GamePart? {
    guard let id = whole?.shards[shard] else { return nil }
    for machine in machines.indices {
      guard let process = machines[machine].process, process.node.shards.acts(for: id, at: clock(of: machine)) else {
        continue
      }
      return process.whole.mapServers?.running[id]
    }
    return nil
  }
}
